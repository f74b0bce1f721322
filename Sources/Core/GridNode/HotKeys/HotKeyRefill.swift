import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Gives hot entries back to owners that have evicted them.
///
/// An owner refuses an entry below its eviction stamp, because it may have evicted a newer version. So the sender first proves by
/// watermarks that it has every write up to the time of the request, and the owner then disregards its evictions up to that time.
/// Whatever fails is requested again after the next report of the key.
struct HotKeyRefill: ~Copyable {
    private struct Request: Sendable {
        let address: NodeAddress
        var keys: ArraySlice<[UInt8]>
        /// No earlier than any entry that the owner had evicted when it asked.
        let stamp: HybridTimestamp
        let endsAt: Instant
    }

    private static let shortestInterval = Duration.milliseconds(100)
    /// Further requests are dropped while so many bytes of keys wait.
    private static let maximumWaitingByteCount = 1 << 20
    /// What an entry counts against the rate beside its bytes, so that small entries do not take more CPU than large ones.
    private static let entryOverheadByteCount = 4 << 10

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var questions: WatermarkQuestions
    private var requests: [Request] = []
    private var waitingByteCount = 0
    private var rate: RateLimit

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        questions = WatermarkQuestions(for: .hotKeyRefill, timeout: configuration.batchTimeout)
        rate = RateLimit(
            countPerSecond: configuration.handoffBytesPerSecond, burst: Self.shortestInterval * 2)
    }

    // MARK: As the holder of the entries

    /// Takes an owner's request, which has the layout of ``GridReplication/DataKind/missingHotKeys``.
    mutating func serveRequest(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        guard let outbox = rpc.outbox(behind: message.link, in: replica.ownership),
            message.isClockAcceptable, waitingByteCount < Self.maximumWaitingByteCount
        else { return }
        var keys: [[UInt8]] = []
        while reader.remainingByteCount > 0 { keys.append(try reader.readKey()) }
        waitingByteCount += keys.reduce(0) { $0 + $1.count }
        requests.append(
            Request(
                address: outbox.address, keys: keys[...], stamp: replica.clock.stamp(at: now.wall),
                endsAt: now.instant + configuration.batchTimeout))
        // The requests of the other owners follow at once, and one proof serves them all.
        nextDeadline = min(nextDeadline, now.instant + configuration.watermarkInterval)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard nextDeadline <= now.instant else { return }
        let ownership = replica.ownership
        questions.follow(ownership, over: &rpc)
        sendProven(over: &rpc, at: now)
        guard let latest = requests.last else { return nextDeadline = .distantFuture }
        nextDeadline = now.instant + max(Self.shortestInterval, ownership.backgroundInterval)
        if replica.completeness.absentees.isEmpty { questions.ask(upTo: latest.stamp, over: &rpc, at: now) }
    }

    /// A member has answered; `watermark` is `nil` when it cannot.
    mutating func receive(
        _ watermark: Watermark?, to request: PeerRequest.Key, over rpc: inout PeerRPC, at now: Moment
    ) {
        if questions.receive(watermark, to: request) { sendProven(over: &rpc, at: now) }
    }

    private mutating func sendProven(over rpc: inout PeerRPC, at now: Moment) {
        let proven = questions.isCurrent(at: replica) ? questions.watermarks.completeUpTo ?? .zero : .zero
        for index in requests.indices where requests[index].stamp <= proven {
            while !requests[index].keys.isEmpty, rate.pause(at: now.instant) == nil,
                rpc.links.canSend(to: requests[index].address, isBulk: true, at: now.instant)
            {
                sendBatch(ofRequestAt: index, over: &rpc, at: now)
            }
        }
        requests.removeAll { $0.keys.isEmpty || $0.endsAt <= now.instant }
        waitingByteCount = requests.reduce(0) { $1.keys.reduce($0) { $0 + $1.count } }
    }

    private mutating func sendBatch(ofRequestAt index: Int, over rpc: inout PeerRPC, at now: Moment) {
        let (ownership, marks) = (questions.watermarks.ownership, replica.historyCheck.marks)
        var (entries, entryCount, cost) = (WireWriter(), 0, 0)
        while entries.count + cost < configuration.batchByteLimit, let key = requests[index].keys.popFirst() {
            cost += Self.entryOverheadByteCount
            let slot = KeySlot(of: key.span)
            guard ownership.owns(slot), replica.isSynced(slot) else { continue }
            replica.store.visitStoredEntry(forKey: key.span, in: slot) { metadata, stored in
                guard metadata.isLive(at: now.wall) else { return }
                entries.writeEntry(key: key.span, metadata: metadata, stored: stored)
                entryCount += 1
            }
        }
        rate.spend(entries.count + cost)
        guard entryCount > 0 else { return }
        let request = requests[index]
        rpc.tell(request.address, kind: DataKind.hotEntries, isBulk: true, at: now) { [entries] writer in
            writer.write(ownership.table.fingerprint, request.stamp.packed)
            writer.write(marks: marks)
            writer.writeCount(entryCount)
            writer.writeBytes(entries.span)
            writer.write(SlotSet())
        }
    }

    // MARK: As the owner that lacks them

    /// Merges the entries of a ``GridReplication/DataKind/hotEntries`` message.
    func serveEntries(
        _ message: PeerMessage, _ reader: inout WireReader, from sender: NodeID?, at now: Moment
    ) throws(WireError) {
        let (placement, stamp) = (try reader.readUInt64(), HybridTimestamp(packed: try reader.readUInt64()))
        let (marks, replica, ownership) = (try reader.readMarks(), replica, replica.ownership)
        // After another placement this node may have forgotten evictions, and after a long transit a later delete.
        guard message.isClockAcceptable, stamp <= message.header.clock,
            placement == ownership.table.fingerprint, ownership.placedAt <= stamp,
            !replica.store.mayHaveForgottenDeletion(
                of: Version(timestamp: stamp, origin: replica.origin), at: now.wall)
        else { return }
        let (isTrusted, entries) = (replica.historyCheck.trusts(marks), HotEntries(of: replica.store))
        _ = try reader.readBatch(prefetchingIn: replica.store) { key, slot, metadata, stored in
            guard ownership.owns(slot),
                isTrusted || !replica.historyCheck.isOld(metadata.version, at: now.wall)
            else { return }
            let receipt = replica.merge(
                key: key, in: slot, metadata: metadata, stored: stored, despiteEvictionsUpTo: stamp,
                at: now.wall)
            if receipt == .lacksBase, let sender {
                replica.transfers.add(.init(key: [UInt8](copying: key), source: sender, excluded: stamp))
            }
            entries.mark(key, in: slot)
        }
    }
}
