import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// How the comparison with the owner behind one outbox stands.
struct OwnerComparison: Sendable {
    /// The question that has not been answered.
    var request: PeerRequest.Key?
    /// The slots that are being compared.
    var slots = ReplicaComparison()
    /// What this node lacks of them.
    var lacking: [EntryRequest] = []
    /// Versions that end before this are left out.
    var cutoff = WallTime(milliseconds: 0)
    /// What the latest check is about.
    var checked: (slots: [KeySlot], digest: SharedDigest)?

    var isUnderWay: Bool { request != nil }
}

/// Anti-entropy: the owners of a slot find out what they lack, and get it.
///
/// Owners ask each other regularly whether anything differs at all. The slots that do, those of which an outbox had to give
/// up remembering the keys, and those that have a new owner are compared one by one, and what an owner lacks is sent
/// through its outbox like any other change.
extension DataPlane {
    /// How many versions of a slot are listed; larger slots are sent as a whole.
    private static var maximumVersionCount: Int { 1 << 18 }

    // MARK: Asking

    /// Asks the owner behind an outbox what is to be asked next, unless a question is open.
    mutating func compare(_ number: UInt32, at now: Moment, into effects: inout DataPlaneEffects) {
        guard let index = flushes.firstIndex(where: { $0.outbox.number == number }),
            !flushes[index].comparison.isUnderWay
        else { return }
        let outbox = flushes[index].outbox
        guard outbox.needsComparison else { return }
        guard replica.store.prepareDigests(at: now.wall) else {
            return schedule(number, after: configuration.batchWindow, at: now)
        }
        if flushes[index].comparison.slots.isEmpty, !beginComparison(at: index, at: now) {
            if outbox.takeCheck() { check(index, at: now, into: &effects) }
            return
        }
        let questions = flushes[index].comparison.slots.ask()
        let cutoff = flushes[index].comparison.cutoff
        let request = rpc.ask(
            outbox.address, kind: DataKind.compare, purpose: .comparison(outbox), at: now, into: &effects
        ) { writer in
            writer.write(cutoff.milliseconds)
            writer.write(questions)
        }
        expect(request, at: index, at: now)
    }

    /// Takes up the next slots of an outbox; returns whether there are any.
    private mutating func beginComparison(at index: Int, at now: Moment) -> Bool {
        let outbox = flushes[index].outbox
        while let batch = outbox.beginComparison() {
            guard batch.reason != .repair else {
                flushes[index].comparison.cutoff = now.wall + SharedDigest.margin
                flushes[index].comparison.slots.begin(repairing: batch.slots)
                return true
            }
            let isHandOver = batch.reason == .handOver
            let digests = replica.store.digests(asOf: WallTime(milliseconds: 0))
            let filled = digests.filled(among: batch.slots)
            outbox.finishComparison(ofEmpty: batch.slots.subtracting(filled), isHandOver: isHandOver)
            guard !filled.isEmpty else { continue }
            // Whatever has not ended yet counts.
            flushes[index].comparison.cutoff = now.wall
            flushes[index].comparison.slots.begin(
                comparing: filled, digests: digests, isHandOver: isHandOver, lostAt: outbox.lostAt,
                hottest: isHandOver && configuration.handsOverHottestFirst ? replica.store.hottestSlots : [])
            return true
        }
        return false
    }

    /// Asks whether the copy of another owner differs from this one.
    private mutating func check(_ index: Int, at now: Moment, into effects: inout DataPlaneEffects) {
        let outbox = flushes[index].outbox
        let seconds = (now.wall + SharedDigest.margin).milliseconds / 1_000
        let cutoff = WallTime(milliseconds: seconds * 1_000)
        guard let checked = sharedDigest(with: outbox.peer, asOf: cutoff) else { return }
        guard !checked.slots.isEmpty else {
            outbox.finishCheck(at: now.wall)
            return _ = outbox.takeUrgentSlots()
        }
        let digest = checked.digest
        flushes[index].comparison.cutoff = cutoff
        flushes[index].comparison.checked = checked
        let request = rpc.ask(
            outbox.address, kind: DataKind.check, purpose: .comparison(outbox), at: now, into: &effects
        ) { writer in
            writer.write(UInt32(truncatingIfNeeded: seconds))
            writer.write(digest.root)
        }
        rpc.statistics.checkCount += 1
        expect(request, at: index, at: now)
    }

    private mutating func expect(_ request: PeerRequest.Key?, at index: Int, at now: Moment) {
        guard let request else { return abandonComparison(at: index, at: now) }
        flushes[index].comparison.request = request
        let timeout = flushes[index].patienceWithQuestions.timeout(atMost: configuration.batchTimeout)
        deadlines.add(.request(request), at: now.instant + timeout)
    }

    /// The slots that this node shares with another owner, and their digest; `nil` while either is not known or not complete.
    ///
    /// - Precondition: the store has digests.
    private func sharedDigest(
        with peer: NodeID, asOf cutoff: WallTime
    ) -> (slots: [KeySlot], digest: SharedDigest)? {
        let ownership = replica.ownership
        let store = replica.store
        guard let index = ownership.table.index(of: peer) else { return nil }
        let slots = ownership.slots(sharedWith: index)
        guard slots.allSatisfy(replica.isSettled) else { return nil }
        let digest = SharedDigest(
            of: slots, store.digests(asOf: cutoff), asOf: cutoff, placement: ownership.table.fingerprint)
        return (slots, digest)
    }

    // MARK: Learning

    /// The other owner said whether its copy differs.
    mutating func receivedCheckAnswer(
        _ answer: DigestAnswer, of outbox: Outbox, sentAt: Instant, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        guard let index = takeComparison(with: outbox, sentAt: sentAt, at: now) else { return }
        // Whatever a peer says, a question about slots is not answered like a check.
        guard flushes[index].comparison.slots.isEmpty else { return abandonComparison(at: index, at: now) }
        if let (slots, digest) = flushes[index].comparison.checked.take() {
            let marks: [UInt16]? =
                switch answer {
                case .same: digest.marks
                case .different(digest.basis, let marks): marks
                case .different, .incomplete: nil
                }
            if let marks {
                let differing = SlotSet(digest.differences(from: marks).map { slots[$0] })
                rpc.statistics.differingSlotCount += UInt64(differing.count)
                _ = outbox.enqueue(repairing: differing)
                let uncertain = digest.differences(from: marks, withEvictions: true).map { slots[$0] }
                _ = outbox.enqueue(
                    repairing: flushes[index].uncertain.next(of: uncertain, urgent: outbox.takeUrgentSlots()))
                outbox.finishCheck(at: now.wall)
            }
        }
        flush(outbox.number, at: now, into: &effects)
    }

    /// The other owner said what it holds of some slots.
    mutating func receivedSlotAnswers(
        _ answers: [SlotAnswer], of outbox: Outbox, sentAt: Instant, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        guard let index = takeComparison(with: outbox, sentAt: sentAt, at: now) else { return }
        let store = replica.store
        let cutoff = flushes[index].comparison.cutoff
        let outcomes = flushes[index].comparison.slots.receive(
            answers, ownEvictedStamp: store.evictedStamp(in:),
            ownVersions: { store.keyVersions(of: $0, asOf: cutoff, limit: Self.maximumVersionCount) })
        for outcome in outcomes {
            let difference = outcome.difference
            outbox.finishComparison(
                of: outcome.slot, isHandOver: outcome.isHandOver, lacking: difference.toSend)
            if !outcome.isHandOver { replica.counters.count(.repaired(entryCount: difference.toSend.count)) }
            // Who hands a slot over may find that its new owner has more already, and has no use for it.
            guard difference.toRequest != .nothing, replica.owns(outcome.slot) else { continue }
            replica.counters.count(.repaired(entryCount: difference.toRequest.count))
            flushes[index].comparison.lacking.append(
                EntryRequest(slot: outcome.slot, selection: difference.toRequest))
        }
        // The repair may be lost, and a third owner may lack the same.
        let uncertain = flushes[index].uncertain.latest
        let repaired = outcomes.filter { $0.difference != SlotDifference() && uncertain.contains($0.slot) }
        replica.ownership.markUrgent(SlotSet(repaired.map(\.slot)))
        let comparison = flushes[index].comparison
        if comparison.slots.isEmpty || comparison.lacking.count >= EntryRequest.gatheredCount {
            requestEntries(at: index, at: now, into: &effects)
        }
        flush(outbox.number, at: now, into: &effects)
    }

    /// Asks for what this node lacks; when the message is lost, the next check finds the difference again.
    private mutating func requestEntries(at index: Int, at now: Moment, into effects: inout DataPlaneEffects)
    {
        let requests = flushes[index].comparison.lacking
        guard !requests.isEmpty else { return }
        flushes[index].comparison.lacking.removeAll()
        let address = flushes[index].outbox.address
        rpc.tell(address, kind: DataKind.request, at: now, into: &effects) { $0.write(requests) }
    }

    /// Notes that a question was answered; returns the position of its outbox among the flushes.
    private mutating func takeComparison(with outbox: Outbox, sentAt: Instant, at now: Moment) -> Int? {
        guard let index = flushes.firstIndex(where: { $0.outbox === outbox }) else { return nil }
        flushes[index].comparison.request = nil
        flushes[index].patienceWithQuestions.confirmed(after: now.instant.elapsed(since: sentAt))
        return index
    }

    /// A question was not answered: everything that was being compared waits again.
    mutating func comparisonFailed(with outbox: Outbox, at now: Moment) {
        guard let index = flushes.firstIndex(where: { $0.outbox === outbox }) else { return }
        abandonComparison(at: index, at: now)
    }

    private mutating func abandonComparison(at index: Int, at now: Moment) {
        flushes[index].comparison = OwnerComparison()
        flushes[index].outbox.abandonComparison()
        schedule(flushes[index].outbox.number, after: configuration.retryDelay, at: now)
    }

    // MARK: Serving

    mutating func receiveCheck(
        _ reader: inout WireReader, _ header: DataHeader, on link: LinkID, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let cutoff = WallTime(milliseconds: UInt64(try reader.readUInt32()) * 1_000)
        let root = try reader.readUInt64()
        var answer = DigestAnswer.incomplete
        if let peer = links.peer(of: link) {
            if !replica.store.prepareDigests(at: now.wall) {
                // Going on with the digests is the first thing that a check of its own does.
                wake(outbox(of: peer), into: &effects) { $0.requestCheck() }
            } else if let digest = sharedDigest(with: peer, asOf: cutoff)?.digest {
                answer = digest.root == root ? .same : .different(basis: digest.basis, marks: digest.marks)
            }
        }
        rpc.reply(kind: DataKind.checkAnswer, to: header.request, on: link, at: now) { $0.write(answer) }
    }

    mutating func receiveQuestions(
        _ reader: inout WireReader, _ header: DataHeader, on link: LinkID, at now: Moment
    ) throws(WireError) {
        let cutoff = WallTime(milliseconds: try reader.readUInt64())
        let questions = try reader.readSlotQuestions()
        let store = replica.store
        let isPrepared = store.prepareDigests(at: now.wall)
        var digests: SlotDigests?
        var listedCount = 0
        let answers = questions.map { question -> SlotAnswer in
            switch question {
            case .digest(let slot, let digest):
                guard isPrepared else { return .different }
                let own = digests ?? store.digests(asOf: WallTime(milliseconds: 0))
                digests = own
                if own[slot] == digest { return .same }
                guard own[slot] == 0 else { return .different }
                return .versions([], evictedStamp: evictedStamp(of: slot))
            case .symbols(let slot, let start, let count):
                // Who asks for more at once is made to ask again.
                guard listedCount < ReplicaComparison.slotsAtOnce else { return .different }
                listedCount += 1
                return SlotAnswer(
                    holding: store.keyVersions(of: slot, asOf: cutoff, limit: Self.maximumVersionCount),
                    evictedStamp: evictedStamp(of: slot), to: start..<start + count)
            }
        }
        rpc.reply(kind: DataKind.compareAnswer, to: header.request, on: link, at: now) { $0.write(answers) }
    }

    /// Who does not know yet that it owns a slot will want everything of it.
    private func evictedStamp(of slot: KeySlot) -> UInt64 {
        replica.owns(slot) ? replica.store.evictedStamp(in: slot) : 0
    }

    /// Another owner lacks some entries: they go where all changes for it go.
    mutating func receiveRequests(
        _ reader: inout WireReader, on link: LinkID, into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let requests = try reader.readEntryRequests()
        guard let peer = links.peer(of: link) else { return }
        for request in requests {
            wake(outbox(of: peer), into: &effects) { $0.enqueue(request.selection, of: request.slot) }
        }
    }

    func outbox(of peer: NodeID) -> Outbox? { replica.ownership.outbox(of: peer) }

    private func wake(
        _ outbox: Outbox?, into effects: inout DataPlaneEffects, after enqueue: (Outbox) -> Outbox.Admission
    ) {
        guard let outbox, enqueue(outbox) == .wakesFlusher else { return }
        effects.wokenOutboxes.append(outbox)
    }
}
