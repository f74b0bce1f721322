import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Takes the batches of other members: merges them, passes on what is for others, and sets the pace of handoffs to this node.
struct ReplicationReceiver: ~Copyable {
    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    /// The pace at which this plane calls for slots.
    private var pulledBytes: RateLimit
    private var awaited = AwaitedReferences()
    private var postponement = HandoffPostponement()

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        pulledBytes = RateLimit(countPerSecond: configuration.handoffBytesPerSecond)
    }

    var nextDeadline: Instant { awaited.nextDeadline }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        while let batch = awaited.takeDue(from: replica.store, at: now.instant) {
            var told = batch.answer
            if !batch.references.isEmpty {
                let missing = batch.references.map { Self.refusal(of: $0.key.span, at: replica) }
                (told.receipt, told.missing) = (.lacksBase, told.receipt == .merged ? missing : [])
            }
            answer(batch.request, on: batch.link, with: told, over: &rpc, at: now)
        }
    }

    /// Merges a batch, laid out as ``GridReplication/DataKind/replicate`` states, and answers it.
    ///
    /// `sender` is the member that accepted or held its entries.
    mutating func serveBatch(
        _ message: PeerMessage, _ reader: inout WireReader, from sender: NodeID?, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(WireError) {
        let isClockAcceptable = message.isClockAcceptable
        let placement = try reader.readUInt64()
        // The published ownership is used, because this plane's own may be outdated and name former owners.
        let relay = Relay(from: sender, placedBy: placement, replica.ownership)
        var relayed: [Outbox] = []
        var receipt = isClockAcceptable ? ReplicationReceipt.merged : .clockTooFarAhead
        var (isOwner, hasDropped, isFetching) = (true, false, false)
        var late: [KeySlot] = []

        let (replica, relayLimit) = (replica, configuration.writeTimeout)
        let lateBound = now.wall - relayLimit
        let isOverdue = isOverdue(message, at: now)
        let (marks, byteCount) = (try reader.readMarks(), reader.remainingByteCount)
        var (missing, references): ([RefusedDelta], [AwaitedReferences.Reference]) = ([], [])
        if message.kind == DataKind.replicateWithDeltas {
            missing = try mergeDeltas(
                &reader, relay, if: isClockAcceptable, at: now.wall, awaiting: &references, waking: &relayed,
                hasDropped: &hasDropped)
        }
        let crossesZones = rpc.spansZones && relay.crossesZones
        let entries = reader.rest
        var (position, slotStart) = (-1, Int?.none)

        let slots = try reader.readBatch(prefetchingIn: replica.store) { key, slot, metadata, stored in
            position += 1
            guard isClockAcceptable else { return }

            if replica.historyCheck.isOld(metadata.version, at: now.wall)
                && !replica.historyCheck.trusts(marks)
                || isOverdue && replica.store.mayHaveForgottenDeletion(of: metadata.version, at: now.wall)
            {
                receipt = .tooOld
                return
            }
            if !replica.countsAsOwner(of: slot) { isOwner = false }
            relay.noteArrival(of: metadata.version, in: slot, at: replica)
            var (isRelayed, isPatch) = (relay.isNeeded(for: slot), false)
            if isRelayed, metadata.isCollection, CollectionExtent.isPatch(stored) {
                // A patch from an owner is not passed on: it only keeps the copy of a former owner current.
                (isRelayed, isPatch) = (!relay.comesFromOwner(of: slot), true)
            }
            let held =
                isRelayed || crossesZones && metadata.isCollection
                ? replica.store.metadata(forKey: key, in: slot)?.version : nil
            if _slowPath(replica.changedKeys.isRecording),
                !replica.changedKeys.isRecent(metadata.version.timestamp)
            {
                // The entries before those of a handoff or repair are writes, so they count as changed keys however old their
                // stamps are.
                if slotStart == nil { slotStart = WireReader.firstSlotEntry(inBatch: entries) }
                if let slotStart, position < slotStart { replica.changedKeys.note(key) }
            }
            var outcome = EntryMerger(replica: replica).merge(
                key: key, in: slot, metadata: metadata, stored: stored, at: now.wall)
            switch outcome {
            case .merged: break
            case .lacksBase:
                if let sender, CollectionExtent.isReference(metadata, stored) {
                    replica.transfers.add(.init(key: [UInt8](copying: key), source: sender))
                }
                // The sender also repeats its patches until the collection is here.
                isFetching =
                    isFetching || CollectionExtent.isReference(metadata, stored)
                    || metadata.isCollection && replica.transfers[[UInt8](copying: key)] != nil
                return missing.append(Self.refusal(of: key, at: replica))
            // An entry that was dropped for the eviction stamp is still passed on.
            case .evicted: (outcome, hasDropped) = (.merged, true)
            case .refusedEntries, .clockTooFarAhead, .unreachable, .tooOld:
                if outcome.rawValue > receipt.rawValue { receipt = outcome }
            }
            if metadata.version.timestamp.wall < lateBound, replica.isSynced(slot) { late.append(slot) }
            if _slowPath(crossesZones), case .merged = outcome,
                metadata.isCollection || stored.count >= PriorVersion.minimumReferencedByteCount
            {
                for outbox in relay.neighbors(expecting: metadata.version, in: slot) {
                    if slotStart == nil { slotStart = WireReader.firstSlotEntry(inBatch: entries) }
                    guard let slotStart, position < slotStart else { break }
                    let isPatch = metadata.isCollection && CollectionExtent.isPatch(stored)
                    let delta: PriorVersion? =
                        isPatch ? held.map { PriorVersion($0, isOfCollection: true) } : nil
                    let admission = outbox.enqueue(
                        key, in: slot, version: metadata.version, delta: delta, isRepetition: true)
                    if admission == .wakesFlusher { relayed.append(outbox) }
                }
            }
            guard case .merged = outcome, isRelayed else { return }
            if !replica.owns(slot) { replica.slots.noteStray(in: slot) }
            if metadata.version.timestamp.wall < lateBound {
                if slotStart == nil { slotStart = WireReader.firstSlotEntry(inBatch: entries) }
                if let slotStart, position >= slotStart { return }
            }
            // An entry that this node does not store would look new each time it arrives, so only its age stops the relaying.
            let isKept = replica.store.metadata(forKey: key, in: slot) != nil
            guard isKept || now.wall < metadata.version.timestamp.wall + relayLimit else { return }
            let isNew = held.map { $0 < metadata.version } ?? true
            let isReference = CollectionExtent.isReference(metadata, stored)
            guard isKept || !isReference else { return }
            guard isPatch || isReference || isKept && stored.count > CollectionExtent.briefByteCount
            else { return relayed += relay.passOn(key, metadata, stored, isNew: isNew) }
            // The owners usually have a large entry already, so they get only its version or its delta, and ask for the rest if
            // they lack it.
            let base = isPatch || !isNew ? held ?? metadata.version : metadata.version
            let delta = PriorVersion(
                metadata.isCollection ? base : metadata.version, isOfCollection: metadata.isCollection)
            relayed += relay.passOn(key, metadata.version, as: delta, isNew: isNew)
        }
        if hasDropped, receipt == .merged { receipt = .evicted }
        if !missing.isEmpty {
            // Naming keys would tell the sender that all other entries are held. After a refusal none are named, so it sends the
            // whole batch again.
            missing =
                receipt != .merged
                ? [] : missing + references.map { Self.refusal(of: $0.key.span, at: replica) }
            receipt = .lacksBase
        }
        rpc.effects.wokenOutboxes += relayed

        let remarks = try reader.readBatchRemarks(batchByteCount: byteCount)
        replica.ownership.suspect(remarks.gaps)
        for key in remarks.hotKeys { HotEntries(of: replica.store).mark(key.span, in: KeySlot(of: key.span)) }
        // A third owner may also lack what a repair has brought, and the sender may evict it before those two compare.
        if remarks.slotByteCount > 0 { replica.ownership.suspect(SlotSet(late)) }
        let pause =
            remarks.slotByteCount > 0
            ? pause(afterPulling: position + 1, byteCount: remarks.slotByteCount, at: now.instant) : .zero
        if receipt.isForNow {
            replica.slots.expectHandoff(at: now.instant)
        } else {
            for veto in remarks.vetoes { adopt(veto, sentAt: message.header.clock) }
            replica.slots.receivedWhole(slots, placedAs: placement, at: now.instant)
        }
        if remarks.slotByteCount > 0 {
            postponement.noteSlots(on: message.link, at: replica, over: &rpc, now: now)
        }
        let answer = BatchAnswer(receipt: receipt, isOwner: isOwner, pause: pause, missing: missing)
        guard references.isEmpty || receipt.isForNow else {
            let batch = AwaitedReferences.Batch(
                request: message.header.request, link: message.link, answer: answer,
                references: references[...],
                receivedAt: now.instant)
            return awaited.add(batch, at: now.instant)
        }
        let mayWait = isFetching || remarks.allowsDelay && answer == BatchAnswer(receipt: .merged)
        let delay =
            isFetching
            ? CollectionTransfers.answerDelay
            : DelayedAcknowledgements.maximumDelay
        self.answer(
            message.header.request, on: message.link, with: answer,
            by: mayWait ? now.instant + delay : nil, over: &rpc, at: now)
    }

    /// For how long no more slots are wanted; changed keys in the same batch count, too, since they keep the node busy.
    private mutating func pause(afterPulling entryCount: Int, byteCount: Int, at now: Instant) -> Duration {
        max(
            pulledBytes.pause(afterSpending: byteCount, at: now) ?? .zero,
            replica.entryPace.pause(afterPulling: entryCount, at: now) ?? .zero)
    }

    /// Raises the slot's eviction stamp to the sender's veto, so that this node refuses the vetoed values from any member.
    private func adopt(_ veto: SlotStamp, sentAt clock: HybridTimestamp) {
        replica.store.adoptEvictions(upTo: min(HybridTimestamp(packed: veto.stamp), clock), in: veto.slot)
        if !replica.owns(veto.slot) { replica.slots.noteStray(in: veto.slot) }
    }

    /// Whether a batch was under way for so long that its entries may have been deleted since, and the deletions forgotten.
    private func isOverdue(_ message: PeerMessage, at now: Moment) -> Bool {
        message.header.clock.wall + configuration.batchTimeout < now.wall
    }

    @inline(never)
    private static func refusal(of key: Span<UInt8>, at replica: Replica) -> RefusedDelta {
        RefusedDelta(
            key: [UInt8](copying: key),
            held: replica.store.metadata(forKey: key, in: KeySlot(of: key))?.version)
    }

    /// Merges the deltas of a batch; returns those that do not apply.
    private func mergeDeltas(
        _ reader: inout WireReader, _ relay: Relay, if isWelcome: Bool, at wall: WallTime,
        awaiting references: inout [AwaitedReferences.Reference], waking woken: inout [Outbox],
        hasDropped: inout Bool
    ) throws(WireError) -> [RefusedDelta] {
        var missing: [RefusedDelta] = []
        let crossesZones = relay.crossesZones
        for _ in 0..<(try reader.readCount(of: "deltas", maximum: WireReader.maximumBatchCount)) {
            let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
            let slot = KeySlot(of: key)
            let delta = try reader.readDelta()
            guard isWelcome else { continue }
            let (version, base) = (delta.metadata.version, PriorVersion(delta.base, isOfCollection: false))
            if crossesZones, delta.isOffering, relay.hasGateway(in: slot) {
                if !AwaitedReferences.needsNothing(version, ofKey: key, in: slot, replica.store) {
                    references.append(
                        AwaitedReferences.Reference(key: [UInt8](copying: key), version: version))
                } else if replica.store.hasDropped(version, ofKey: key, in: slot) {
                    hasDropped = true
                }
                continue
            }
            relay.noteArrival(of: version, in: slot, at: replica)
            let isRelayed = relay.isNeeded(for: slot) && !relay.comesFromOwner(of: slot)
            let held = isRelayed ? replica.store.metadata(forKey: key, in: slot)?.version : nil
            guard DeltaMerger(replica: replica).merge(delta, forKey: key, at: wall) else {
                missing.append(Self.refusal(of: key, at: replica))
                continue
            }
            if crossesZones, delta.pieces.byteCount >= PriorVersion.minimumReferencedByteCount {
                woken += relay.neighbors(expecting: version, in: slot).filter {
                    $0.enqueue(key, in: slot, version: version, delta: base, isRepetition: true)
                        == .wakesFlusher
                }
            }
            guard isRelayed, held.map({ $0 < version }) ?? true else { continue }
            if !replica.owns(slot) { replica.slots.noteStray(in: slot) }
            woken += relay.passOn(key, version, as: base, isNew: true)
        }
        return missing
    }

    /// Takes a batch that another member sends through this node, or has sent through a third one.
    mutating func serveIndirectBatch(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let (source, target) = (try reader.readNodeID(), try reader.readNodeID())
        guard !replica.forgotten.contains(source) else { return }
        guard target != rpc.links.local.node else {
            return try serveBatch(message, &reader, from: source, over: &rpc, at: now)
        }
        let (link, asked) = (message.link, message.header.request)
        if message.isClockAcceptable, !isOverdue(message, at: now),
            try Intermediary(replica: replica, timeout: configuration.batchTimeout).passOn(
                message, &reader, from: source, to: target, for: .indirectBatch(link, request: asked),
                over: &rpc, at: now)
        {
            return rpc.statistics.indirectBatchCount += 1
        }
        let refusal = BatchAnswer(receipt: message.isClockAcceptable ? .unreachable : .clockTooFarAhead)
        answer(asked, on: link, with: refusal, over: &rpc, at: now)
    }

    /// Tells the sender of a batch what has become of it, here or at the owner that it was passed on to.
    func answer(
        _ request: UInt64, on link: LinkID, with answer: BatchAnswer, by deadline: Instant? = nil,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        rpc.reply(kind: DataKind.replicated, to: request, on: link, by: deadline, at: now) {
            $0.write(answer.receipt.rawValue)
            $0.write(ownerMark: answer.isOwner)
            guard !answer.missing.isEmpty else { return $0.write(pause: answer.pause) }
            // The list of keys follows the pause field, which is left out if it is zero.
            $0.write(pause: max(answer.pause, .nanoseconds(1)))
            $0.write(answer.missing)
        }
    }

    /// Reads an owner's answer to a batch, laid out as ``GridReplication/DataKind/replicated`` states.
    func readAnswer(_ reader: inout WireReader) throws(WireError) -> BatchAnswer {
        BatchAnswer(
            receipt: ReplicationReceipt(rawValue: try reader.readUInt8()) ?? .refusedEntries,
            isOwner: try reader.readOwnerMark() || replica.isAheadOfPeers, pause: try reader.readPause(),
            missing: try reader.readRefusedDeltas())
    }
}

/// What has become of a batch.
struct BatchAnswer: Hashable, Sendable {
    var receipt: ReplicationReceipt
    /// Whether its receiver considers itself an owner of all entries.
    var isOwner = true
    /// How long the sender is to wait before it sends further slots.
    var pause = Duration.zero
    /// The only keys that have to be sent again, if the receiver names them.
    var missing: [RefusedDelta] = []
}
