import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Answers the questions that the ``RepairScheduler`` of another owner asks about this node's copy.
///
/// Whatever looks at the store is done by the ``Upkeep``.
struct RepairResponder: Sendable {
    let replica: Replica

    /// The slots that this node shares with another owner, and their digest; `nil` while either is not known or not complete.
    ///
    /// - Precondition: the store has digests.
    func digest(sharedWith peer: NodeID, asOf cutoff: WallTime) -> (slots: [KeySlot], digest: SharedDigest)? {
        let ownership = replica.ownership
        let store = replica.store
        guard let index = ownership.table.index(of: peer) else { return nil }
        let slots = ownership.slots(sharedWith: index)
        guard slots.allSatisfy({ replica.slots.hasReceived($0) }) else { return nil }
        let digest = SharedDigest(
            of: slots, store.digests(asOf: cutoff), asOf: cutoff, placement: ownership.table.fingerprint)
        return (slots, digest)
    }

    /// Answers a check, which is a cutoff time in seconds (32 bits) and the root of the peer's digest (64).
    func serveCheck(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let cutoff = WallTime(milliseconds: UInt64(try reader.readUInt32()) * 1_000)
        let root = try reader.readUInt64()
        let peer = rpc.links.peer(of: message.link)
        let isPrepared = replica.store.prepareDigests(at: now.wall)
        // The digests are not ready. Requesting a check makes this node's own scheduler continue to build them.
        if !isPrepared, let outbox = peer.flatMap(replica.ownership.outbox) {
            rpc.effects.wake(outbox, after: outbox.requestCheck())
        }
        answer(message, as: DataKind.checkAnswer, over: rpc) { writer in
            guard isPrepared, let peer, let digest = digest(sharedWith: peer, asOf: cutoff)?.digest else {
                return writer.write(DigestAnswer.incomplete)
            }
            writer.write(
                digest.root == root ? DigestAnswer.same : .different(basis: digest.basis, marks: digest.marks)
            )
        }
    }

    func serveQuestions(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: borrowing PeerRPC, at now: Moment
    ) throws(WireError) {
        let cutoff = WallTime(milliseconds: try reader.readUInt64())
        let questions = try reader.readSlotQuestions()
        answer(message, as: DataKind.compareAnswer, over: rpc) {
            $0.write(answers(to: questions, asOf: cutoff, at: now.wall))
        }
    }

    private func answer(
        _ message: PeerMessage, as kind: UInt8, over rpc: borrowing PeerRPC,
        _ payload: @escaping @Sendable (inout WireWriter) -> Void
    ) {
        guard !replica.upkeep.isBehind else { return }
        let (request, link) = (message.header.request, message.link)
        replica.upkeep.compare(for: rpc.plane) {
            var writer = WireWriter()
            payload(&writer)
            return .answer(kind: kind, payload: writer.takeBytes(), request: request, link: link)
        }
    }

    private func answers(to questions: [SlotQuestion], asOf cutoff: WallTime, at wall: WallTime)
        -> [SlotAnswer]
    {
        let store = replica.store
        let isPrepared = store.prepareDigests(at: wall)
        var digests: SlotDigests?
        var listedCount = 0
        return questions.map { question -> SlotAnswer in
            if !replica.owns(question.slot) { replica.slots.noteReliance(on: question.slot) }
            switch question {
            case .digest(let slot, let digest):
                guard isPrepared else { return .different }
                let own = digests ?? store.digests(asOf: WallTime(milliseconds: 0))
                digests = own
                if own[slot] == digest { return .same }
                guard own[slot] == 0 else { return .different }
                return .versions([], evictedStamp: evictedStamp(of: slot))
            case .symbols where listedCount >= ReplicaComparison.slotsAtOnce, .page where listedCount > 0:
                // One message gets only a limited number of listings; this answer makes the peer ask again for the rest.
                return .different
            case .keys(let slot, let keys):
                let versions = keys.map { store.metadata(forKey: $0.span, in: slot)?.version }
                return .keys(versions, evictedStamp: evictedStamp(of: slot))
            case .page(let slot, let cursor):
                listedCount += 1
                let page = VersionPage(of: slot, from: cursor, asOf: cutoff, in: store)
                return .page(page, evictedStamp: evictedStamp(of: slot))
            case .symbols(let slot, let start, let count):
                listedCount += 1
                return SlotAnswer(
                    holding: store.keyVersions(
                        of: slot, asOf: cutoff, limit: RepairScheduler.maximumVersionCount),
                    evictedStamp: evictedStamp(of: slot), to: start..<start + count)
            }
        }
    }

    /// Queues the entries that another owner has requested in this node's outbox for it.
    func serveRequests(_ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC)
        throws(WireError)
    {
        let requests = try reader.readEntryRequests()
        guard let outbox = rpc.outbox(behind: message.link, in: replica.ownership) else { return }
        for request in requests {
            rpc.effects.wake(
                outbox, after: outbox.enqueue(request.selection, of: request.slot, in: request.range))
        }
    }

    /// Evicts the values that another member has vetoed; see ``Vetoes``.
    func serveDiscards(_ message: PeerMessage, _ reader: inout WireReader, over rpc: borrowing PeerRPC)
        throws(WireError)
    {
        let requests = try reader.readEntryRequests()
        answer(message, as: DataKind.discardAnswer, over: rpc) { _ in
            for request in requests { discard(request) }
        }
    }

    func discard(_ request: EntryRequest) {
        var cursor: ScanCursor? = request.range?.start ?? .start
        while let position = cursor {
            var doomed: [(key: [UInt8], version: Version)] = []
            cursor = replica.store.scan(slot: request.slot, from: position, to: request.range?.end) { _, _ in
                .outline
            } _: { key, metadata, _ in
                guard !metadata.isTombstone,
                    request.selection.contains(KeyVersion(metadata.version, ofKey: key))
                else { return }
                doomed.append(([UInt8](copying: key), metadata.version))
            }
            for (key, version) in doomed { replica.store.evict(key.span, upTo: version) }
        }
    }

    /// The eviction stamp to report; zero for a slot that this node does not know it owns, so that the handoff sends everything.
    private func evictedStamp(of slot: KeySlot) -> UInt64 {
        replica.owns(slot) ? replica.store.evictedStamp(in: slot) : 0
    }

}
