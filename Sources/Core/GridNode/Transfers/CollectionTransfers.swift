import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Fetches the large collections of which this node has been sent only a reference, a part at a time, and serves such parts.
///
/// The sender of the reference is told that its base is lacking, and repeats it until this node holds the collection. So a transfer
/// that fails is simply given up, and nothing is confirmed before it is true.
struct CollectionTransfers: ~Copyable {
    private struct Transfer {
        let key: [UInt8]
        let source: NodeAddress
        let historyCheckRevision: UInt32
        var cursor: CollectionPart.Cursor
        var assembly: CollectionAssembly?
        var hasAllParts = false
        /// When the next part is asked for, or the comparison with this node's own copy goes on.
        var dueAt: Instant
    }

    /// How long the answer to a reference may wait, so that its sender does not repeat it in a busy loop.
    static let answerDelay = Duration.milliseconds(20)

    /// Lets the plane serve its other events between two steps of a comparison.
    private static let stepPause = Duration.microseconds(100)

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let timeout: Duration
    private var transfers: [Transfer] = []
    /// The pace of the transfers that no request waits for.
    private var rate: RateLimit

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        timeout = configuration.batchTimeout
        rate = RateLimit(countPerSecond: configuration.handoffBytesPerSecond)
    }

    /// Answers a request, laid out as ``GridReplication/DataKind/collectionPart`` states.
    func serve(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment)
        throws(WireError)
    {
        let key = try reader.readKey()
        let part = CollectionPart(ofKey: key.span, at: try .init(from: &reader), in: replica.store)
        rpc.outbox(behind: message.link, in: replica.ownership)?.noteFetchedPart()
        rpc.reply(kind: DataKind.collectionPartAnswer, to: message.header.request, on: message.link, at: now)
        {
            part?.write(into: &$0)
        }
    }

    /// Takes up the transfers that have been ordered, unless another plane has done so.
    @inline(__always)
    mutating func claim(at now: Moment) {
        if let orders = replica.transfers.claim() { begin(orders, at: now) }
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard nextDeadline <= now.instant else { return }
        for transfer in transfers where transfer.dueAt <= now.instant {
            if transfer.hasAllParts {
                finish(transfer, at: now)
            } else {
                ask(for: transfer, over: &rpc, at: now)
            }
        }
        nextDeadline = transfers.map(\.dueAt).min() ?? .distantFuture
    }

    /// Takes the next part of a collection; `part` is `nil` when there is none.
    mutating func receive(_ part: CollectionPart?, ofKey key: [UInt8], at now: Moment) {
        guard let index = transfers.firstIndex(where: { $0.key == key }) else { return }
        guard let part, replica.observe(part.metadata.version.timestamp, at: now.wall),
            let order = order(for: transfers[index])
        else { return end(key) }
        guard !part.records.isEmpty else {
            let patch = part.changes ?? []
            _ = replica.merge(key: key.span, metadata: part.metadata, stored: patch.span, at: now.wall)
            return end(key)
        }
        do throws(StoreError) {
            try add(part, toTransferAt: index, at: now.wall)
        } catch {
            EntryMerger(replica: replica).refuse(
                part.metadata.version, ofKey: key, because: error, at: now.wall)
            return end(key)
        }
        transfers[index].cursor = .init(version: part.metadata.version, position: part.next)
        transfers[index].hasAllParts = part.next == nil
        // The pause is short, so that a request which comes to wait meanwhile does not wait for the rate.
        let pause = order.isAwaited ? nil : rate.pause(afterSpending: part.records.count, at: now.instant)
        transfers[index].dueAt = now.instant + min(pause ?? .zero, .seconds(1))
        nextDeadline = min(nextDeadline, transfers[index].dueAt)
    }

    @inline(never)
    private mutating func begin(_ orders: [TransferRegistry.Order], at now: Moment) {
        let ownership = replica.ownership
        for order in orders {
            let key = order.key
            guard let source = ownership.table.index(of: order.source) else {
                replica.transfers.remove(key)
                continue
            }
            let held = replica.store.metadata(forKey: key.span, in: KeySlot(of: key.span))
            transfers.append(
                Transfer(
                    key: key, source: ownership.addresses[Int(source)],
                    historyCheckRevision: replica.historyCheck.revision,
                    cursor: .init(version: held?.version),
                    dueAt: now.instant))
            nextDeadline = now.instant
        }
    }

    private mutating func ask(for transfer: Transfer, over rpc: inout PeerRPC, at now: Moment) {
        let key = transfer.key
        let request = rpc.ask(
            transfer.source, kind: DataKind.collectionPart, purpose: .collectionPart(key), at: now
        ) {
            $0.writeCountedBytes(key.span)
            transfer.cursor.write(into: &$0)
        }
        guard let request, let index = transfers.firstIndex(where: { $0.key == key }) else { return end(key) }
        transfers[index].dueAt = .distantFuture
        rpc.set(.request(request), at: now.instant + timeout)
    }

    private mutating func add(_ part: CollectionPart, toTransferAt index: Int, at wall: WallTime)
        throws(StoreError)
    {
        if let assembly = transfers[index].assembly, part.changes != nil {
            return try assembly.add(part, at: wall)
        }
        // A transfer that starts again frees its memory first.
        transfers[index].assembly = nil
        let (key, records) = (transfers[index].key, part.records)
        transfers[index].assembly = try CollectionAssembly(
            ofKey: key.span, part.metadata, records: records.span, in: replica.store, at: wall)
    }

    /// Takes a step of the comparison, and merges the collection after the last.
    private mutating func finish(_ transfer: Transfer, at now: Moment) {
        let key = transfer.key
        guard let assembly = transfer.assembly, let order = order(for: transfer),
            let index = transfers.firstIndex(where: { $0.key == key })
        else { return end(key) }
        guard !assembly.compare(withCopyOf: key.span) else {
            return transfers[index].dueAt = now.instant + Self.stepPause
        }
        EntryMerger(replica: replica).merge(assembly, of: order, at: now.wall)
        end(key)
    }

    /// `nil` if this node has discarded old entries since the transfer began, because the collection may be among them.
    private func order(for transfer: Transfer) -> TransferRegistry.Order? {
        replica.historyCheck.isCurrent(transfer.historyCheckRevision) ? replica.transfers[transfer.key] : nil
    }

    private mutating func end(_ key: [UInt8]) {
        transfers.removeAll { $0.key == key }
        replica.transfers.remove(key)
    }
}
