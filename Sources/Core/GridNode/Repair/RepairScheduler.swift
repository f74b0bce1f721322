import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Anti-entropy with one other owner: finds out what either of them lacks, one question at a time.
///
/// Owners ask each other regularly whether anything differs at all. The slots that do, and all others that wait in the outbox to be
/// compared, are compared one by one. What an owner lacks is sent through its outbox like any other change.
struct RepairScheduler: Sendable {
    enum Answer: Sendable {
        /// Whether the other owner's copy differs.
        case check(DigestAnswer)
        /// What it holds of some slots.
        case slots([SlotAnswer])
        /// It has evicted what it was told to.
        case discarded
    }

    private struct Comparison: Sendable {
        /// The question that has not been answered.
        var request: PeerRequest.Key?
        /// Whether the ``Upkeep`` is comparing the answers with this node's versions; it has taken a copy of ``slots`` for that.
        var isListing = false
        /// The slots that are being compared.
        var slots = ReplicaComparison()
        /// The slots that are compared key by key after the others, in reverse order, each with the time at which that was
        /// decided.
        var large: [(keys: KeyComparison, beganAt: WallTime)] = []
        var reason = RepairReason.repair
        /// The requests for entries that this node lacks, until they are sent.
        var lacking: [EntryRequest] = []
        /// The slots that are finished when the other owner has discarded what is doubtful.
        var doubted: [ReplicaComparison.Outcome] = []
        /// Entries that expire before this time are not compared.
        var cutoff = WallTime(milliseconds: 0)
        /// The shared slots and this node's digest of them, as of the open check.
        var checked: (slots: [KeySlot], digest: SharedDigest)?
        /// The slots whose veto the open check cannot end, because a third owner still lacked changes when it was sent.
        var undelivered = SlotSet()

        var isByKey: Bool { slots.isEmpty && !large.isEmpty }
    }

    /// How many versions of a slot are listed at most.
    static let maximumVersionCount = 1 << 18
    /// A comparison by key waits while more entries than this have been found and not sent.
    private static let maximumBacklog = 16_384
    /// A check that finds more differing slots than this is repeated, because most of them differ only by writes in flight.
    static let maximumCertainCount = 32
    /// How long these writes are given to arrive, beside a round trip.
    private static let recheckDelay = Duration.milliseconds(50)

    private let outbox: Outbox
    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var comparison = Comparison()
    /// The slots with evictions that the latest check had compared.
    private var evicted = SlotSet()
    /// The slots with a veto that the latest check queued; the veto ends if that comparison finds nothing to send.
    private var lastComparisons = SlotSet()
    /// The differing slots of a check that is being repeated, and when they were found.
    private var firstLook: (differing: SlotSet, at: Moment)?
    private var retransmission = RetransmissionTimeout()
    /// Caches that the store has digests, because asking it takes the lock of every shard.
    private var hasDigests = false

    init(for outbox: Outbox, replica: Replica, configuration: DataPlaneConfiguration) {
        self.outbox = outbox
        self.replica = replica
        self.configuration = configuration
    }

    private var vetoes: Vetoes { Vetoes(replica: replica) }

    var isUnderWay: Bool { comparison.request != nil || comparison.isListing }

    /// Asks what is to be asked next, unless a question is open; returns after how long to try again if that is not possible now.
    mutating func advance(over rpc: inout PeerRPC, at now: Moment) -> Duration? {
        guard !isUnderWay, outbox.needsComparison else { return nil }
        hasDigests = hasDigests || replica.store.prepareDigests(at: now.wall)
        guard hasDigests else { return configuration.batchWindow }
        guard comparison.doubted.isEmpty else {
            let requests = comparison.doubted.map {
                EntryRequest(slot: $0.slot, selection: $0.difference.doubtful, range: $0.range)
            }
            return ask(DataKind.discard, over: &rpc, at: now) { $0.write(requests) }
        }
        while comparison.isByKey {
            guard outbox.namedEntryCount <= Self.maximumBacklog else { return configuration.retryDelay }
            if let question = nextQuestionByKey() { return ask([question], over: &rpc, at: now) }
        }
        if comparison.slots.isEmpty, !takeUpSlots(at: now) {
            if let firstLook,
                now.instant < firstLook.at.instant + Self.recheckDelay
                    + rpc.proximity.roundTrip(to: outbox.address)
            {
                return configuration.batchWindow
            }
            return outbox.takeCheck() ? check(over: &rpc, at: now) : nil
        }
        let questions = comparison.slots.ask()
        return ask(questions, over: &rpc, at: now)
    }

    /// Takes the answer to the open question; returns `false` when there is none that fits, and it has to be asked again.
    mutating func receive(_ answer: Answer?, sentAt: Instant, over rpc: inout PeerRPC, at now: Moment) -> Bool
    {
        comparison.request = nil
        if answer != nil { retransmission.confirmed(after: now.instant.elapsed(since: sentAt)) }
        switch answer {
        case .discarded where !comparison.doubted.isEmpty:
            for outcome in exchange(&comparison.doubted, with: []) { finish(outcome) }
        case .check(let answer)
        where comparison.slots.isEmpty && comparison.large.isEmpty && comparison.doubted.isEmpty:
            rpc.statistics.differingSlotCount += UInt64(learn(answer, at: now))
        case .slots(let answers) where comparison.doubted.isEmpty && comparison.isByKey:
            guard let outcome = outcome(ofPage: answers) else { return false }
            learn([outcome], over: &rpc, at: now)
        case .slots(let answers) where comparison.doubted.isEmpty:
            list(for: answers, on: rpc.plane)
        case .check, .slots, .discarded, nil:
            abandon()
            return false
        }
        return true
    }

    /// Takes what the ``Upkeep`` has made of the latest answers.
    mutating func receive(
        _ outcomes: [ReplicaComparison.Outcome], rest: ReplicaComparison, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        guard exchange(&comparison.isListing, with: false) else { return }
        comparison.slots = rest
        learn(known(outcomes, at: now), over: &rpc, at: now)
    }

    mutating func noteTimeout(after age: Duration) { retransmission.expired(after: age) }

    func checkInvariants(over rpc: borrowing PeerRPC) {
        if let request = comparison.request {
            precondition(rpc.isPending(request), "a question is neither open nor answered")
        }
    }

    // MARK: Asking

    /// Begins to compare the next slots of the outbox; returns whether there are any.
    private mutating func takeUpSlots(at now: Moment) -> Bool {
        while let batch = outbox.beginComparison(at: now.instant) {
            comparison.reason = batch.reason
            guard batch.reason != .repair else {
                comparison.cutoff = now.wall + SharedDigest.margin
                comparison.slots.begin(repairing: batch.slots)
                return true
            }
            let isHandoff = batch.reason == .handoff
            if isHandoff {
                // The sync state is read before the store, because another thread may receive the rest of a slot in between.
                let synced = replica.slots.synced(among: batch.slots)
                outbox.noteHandoff(unsynced: batch.slots.subtracting(synced))
            }
            let digests = replica.store.digests(asOf: WallTime(milliseconds: 0))
            let vetoed = vetoes.vetoes(against: outbox, in: batch.slots).map(\.slot)
            let filled = digests.filled(among: batch.slots).union(SlotSet(vetoed))
            outbox.finishComparison(ofEmpty: batch.slots.subtracting(filled), isHandoff: isHandoff)
            guard !filled.isEmpty else { continue }
            // Unlike a repair, this comparison includes entries that are about to expire.
            comparison.cutoff = now.wall
            comparison.slots.begin(
                comparing: filled, digests: digests, isHandoff: isHandoff, lostAt: outbox.lostAt,
                hottest: isHandoff && configuration.handsOffHottestFirst
                    ? replica.store.hotKeys(limit: .max).map { KeySlot(of: $0.key.span) } : [])
            return true
        }
        return false
    }

    /// Asks whether the copy of the other owner differs from this one.
    private mutating func check(over rpc: inout PeerRPC, at now: Moment) -> Duration? {
        let seconds = (now.wall + SharedDigest.margin).milliseconds / 1_000
        let cutoff = WallTime(milliseconds: seconds * 1_000)
        guard let checked = RepairResponder(replica: replica).digest(sharedWith: outbox.peer, asOf: cutoff)
        else {
            firstLook = nil
            return nil
        }
        comparison.undelivered = vetoes.awaitingDelivery(against: outbox, at: now.wall)
        guard !checked.slots.isEmpty else {
            firstLook = nil
            _ = outbox.finishCheck(differing: SlotSet(), evicted: [], at: now.wall)
            reviewMissed(differing: [])
            return nil
        }
        (comparison.cutoff, comparison.checked) = (cutoff, checked)
        rpc.statistics.checkCount += 1
        return ask(DataKind.check, over: &rpc, at: now) { writer in
            writer.write(UInt32(truncatingIfNeeded: seconds))
            writer.write(checked.digest.root)
        }
    }

    /// The next question about the slot that is compared key by key; without one, that slot is finished.
    private mutating func nextQuestionByKey() -> SlotQuestion? {
        guard let last = comparison.large.popLast() else { return nil }
        var keys = last.keys
        let slot = keys.slot
        let needsListing = replica.owns(slot) || replica.store.evictedStamp(in: slot) != 0
        if let question = keys.ask(of: replica.store, asOf: comparison.cutoff, needsListing: needsListing) {
            comparison.large.append((keys, last.beganAt))
            return question
        }
        if keys.hasSent || keys.hasRequested {
            replica.ownership.suspect(evicted.intersection(SlotSet([slot])))
        } else {
            outbox.pauseComparisons(
                ComparisonPause(of: slot, keyCount: keys.keyCount, comparedAt: last.beganAt))
        }
        if !keys.hasSent, !keys.hasWithheld { outbox.forgetRefusal(in: slot) }
        finish(slot, isHandoff: keys.isHandoff, with: SlotDifference(), isRepaired: !keys.hasSent)
        return nil
    }

    private mutating func ask(_ questions: [SlotQuestion], over rpc: inout PeerRPC, at now: Moment)
        -> Duration?
    {
        let cutoff = comparison.cutoff
        return ask(DataKind.compare, over: &rpc, at: now) { writer in
            writer.write(cutoff.milliseconds)
            writer.write(questions)
        }
    }

    private mutating func ask(
        _ kind: UInt8, over rpc: inout PeerRPC, at now: Moment, _ payload: (inout WireWriter) -> Void
    ) -> Duration? {
        comparison.request = rpc.ask(
            outbox.address, kind: kind, purpose: .comparison(outbox), at: now, payload)
        guard let request = comparison.request else {
            abandon()
            return configuration.retryDelay
        }
        rpc.set(
            .request(request), at: now.instant + retransmission.timeout(atMost: configuration.batchTimeout))
        return nil
    }

    /// Puts the slots back into the queue; a comparison by key keeps its position, or it would never finish on a bad link.
    private mutating func abandon() {
        guard !comparison.isByKey else { return }
        (comparison, firstLook) = (Comparison(), nil)
        outbox.abandonComparison()
    }

    // MARK: Learning

    /// Has the slots compared that a check found to differ; returns how many they are.
    private mutating func learn(_ answer: DigestAnswer, at now: Moment) -> Int {
        guard let (slots, digest) = comparison.checked.take() else { return 0 }
        let first = firstLook.take()
        let marks: [UInt16]? =
            switch answer {
            case .same: digest.marks
            case .different(digest.basis, let marks): marks
            case .different, .incomplete: nil
            }
        guard let marks else { return 0 }
        var differing = SlotSet(digest.differences(from: marks).map { slots[$0] })
        if let first {
            differing = differing.intersection(first.differing)
        } else if differing.count > Self.maximumCertainCount {
            firstLook = (differing, now)
            _ = outbox.requestCheck()
            return 0
        }
        let uncertain = digest.differences(from: marks, withEvictions: true).map { slots[$0] }
        evicted = outbox.finishCheck(differing: differing, evicted: uncertain, at: (first?.at ?? now).wall)
        reviewMissed(differing: uncertain)
        return differing.count
    }

    /// A check has been answered: missed slots are compared once more if they have a veto and are `differing`, and forgotten otherwise.
    ///
    /// The veto in a slot that this node has lost lasts until its cleanup.
    private mutating func reviewMissed(differing: [KeySlot]) {
        var missed = outbox.missed.slots.subtracting(comparison.undelivered)
        guard !missed.isEmpty, !outbox.isHandingOff else { return }
        // A third owner whose repair is unfinished could still pass an outdated value on.
        for case let other? in replica.ownership.outboxes
        where other !== outbox && other.missing.slotCount > 0 {
            missed = missed.subtracting(other.missed.slots)
        }
        let vetoed = SlotSet(vetoes.vetoes(against: outbox, in: missed).map(\.slot))
        lastComparisons = vetoed.intersection(SlotSet(differing))
        outbox.forgetMissed(
            missed.subtracting(lastComparisons).subtracting(vetoed.subtracting(replica.ownership.localSlots)))
        _ = outbox.enqueue(lastComparisons, for: .repair)
    }

    /// Whether the peer also gets versions older than its own, as it must when this node gives up a slot that may hold
    /// collections.
    ///
    /// Collections merge element by element, so an older version may hold elements that the newer one lacks.
    private static func sendsOlder(in slot: KeySlot, from replica: Replica) -> Bool {
        replica.collections.isUsed && (replica.isLeaving || !replica.owns(slot))
    }

    /// The difference in the page that was asked about; `nil` if the question has to be repeated.
    private mutating func outcome(ofPage answers: [SlotAnswer]) -> ReplicaComparison.Outcome? {
        guard answers.count == 1 else { return nil }
        let last = comparison.large.count - 1
        let sendsOlder = Self.sendsOlder(in: comparison.large[last].keys.slot, from: replica)
        return comparison.large[last].keys.receive(answers[0], at: replica.store, sendsOlder: sendsOlder)
    }

    /// Has the ``Upkeep`` compare the answers with this node's versions of the slots.
    private mutating func list(for answers: [SlotAnswer], on plane: Int) {
        let (replica, outbox, asked) = (replica, outbox, comparison.slots)
        let (cutoff, limit) = (comparison.cutoff, configuration.maximumVersionCount)
        comparison.isListing = true
        replica.upkeep.compare(for: plane) {
            var slots = asked
            let outcomes = slots.receive(
                answers, ownEvictedStamp: replica.store.evictedStamp(in:),
                leastOwnCount: KeyCensus(of: replica.store).entryCount(in:),
                ownVersions: { replica.store.keyVersions(of: $0, asOf: cutoff, limit: limit) },
                sendsOlder: { Self.sendsOlder(in: $0, from: replica) })
            return .outcomes(outcomes, rest: slots, outbox)
        }
    }

    /// The outcomes whose difference is known; the other slots are compared by key later.
    private mutating func known(
        _ outcomes: [ReplicaComparison.Outcome], at now: Moment
    ) -> [ReplicaComparison.Outcome] {
        for index in outcomes.indices where outcomes[index].difference.isUnknown {
            let (slot, isHandoff) = (outcomes[index].slot, outcomes[index].isHandoff)
            let latest = comparison.reason == .repair ? replica.clock.latest : nil
            let keys = KeyComparison(of: slot, isHandoff: isHandoff, lostAt: outbox.lostAt, upTo: latest)
            comparison.large.append((keys, now.wall))
        }
        return outcomes.filter { !$0.difference.isUnknown }
    }

    private mutating func learn(
        _ outcomes: [ReplicaComparison.Outcome], over rpc: inout PeerRPC, at now: Moment
    ) {
        let mayDiscard = rpc.links.isConnected(to: outbox.address)
        for outcome in outcomes where hasLapsed(outcome) {
            RepairResponder(replica: replica).discard(
                EntryRequest(slot: outcome.slot, selection: outcome.difference.withheld, range: outcome.range)
            )
        }
        let missed = outbox.missed
        for outcome in outcomes {
            let difference = outcome.difference
            if mayDiscard, difference.doubtful != .nothing,
                missed.veto(in: outcome.slot, evictedStamp: vetoes.stamp) != 0
            {
                comparison.doubted.append(outcome)
            } else {
                finish(outcome)
            }
            if !outcome.isHandoff { replica.counters.count(.repaired, times: difference.toSend.count) }
            // In a handoff the new owner may already have more than this node, which has no use for entries of a slot that it has
            // lost.
            guard difference.toRequest != .nothing, replica.owns(outcome.slot) else { continue }
            replica.counters.count(.repaired, times: difference.toRequest.count)
            comparison.lacking.append(
                EntryRequest(slot: outcome.slot, selection: difference.toRequest, range: outcome.range))
        }
        // The repair may be lost, and a third owner may lack the same.
        let repaired = outcomes.filter {
            ($0.difference.toSend != .nothing || $0.difference.toRequest != .nothing)
                && $0.range == nil && evicted.contains($0.slot)
        }
        replica.ownership.suspect(SlotSet(repaired.map(\.slot)))
        guard comparison.slots.isEmpty || comparison.lacking.count >= EntryRequest.gatheredCount,
            !comparison.lacking.isEmpty
        else { return }
        // When the message is lost, the next check finds the difference again.
        let requests = exchange(&comparison.lacking, with: [])
        rpc.tell(outbox.address, kind: DataKind.request, at: now) { $0.write(requests) }
    }

    /// Whether this node has regained the slot, and the other owner has evicted something that was written meanwhile.
    ///
    /// This node then treats the other owner's eviction stamp as a veto against itself: it evicts its own entries up to that
    /// stamp whose keys the other owner lacks.
    private func hasLapsed(_ outcome: ReplicaComparison.Outcome) -> Bool {
        guard outcome.difference.withheld != .nothing, replica.owns(outcome.slot) else { return false }
        // Others may have placed the slots a little earlier.
        return replica.slots.lapse(of: outcome.slot).map {
            $0.wall <= outcome.difference.evictedStamp.wall + configuration.writeTimeout
        } ?? false
    }

    private mutating func finish(_ outcome: ReplicaComparison.Outcome) {
        let (slot, difference) = (outcome.slot, outcome.difference)
        if let range = outcome.range {
            return outbox.finishComparison(
                of: slot, in: range, isHandoff: outcome.isHandoff, lacking: difference.toSend,
                mayReplace: difference.mayReplace)
        }
        if difference.toSend == .nothing, difference.withheld == .nothing { outbox.forgetRefusal(in: slot) }
        // An owner that has discarded the whole slot holds nothing outdated either.
        let isRepaired = difference.toSend == .nothing || difference.doubtful == .everything
        finish(slot, isHandoff: outcome.isHandoff, with: difference, isRepaired: isRepaired)
    }

    /// `isRepaired`: whether the other owner holds no older version of a key than this node.
    private mutating func finish(
        _ slot: KeySlot, isHandoff: Bool, with difference: SlotDifference, isRepaired: Bool
    ) {
        if !isHandoff, isRepaired, lastComparisons.remove(slot) { outbox.forgetMissed(SlotSet([slot])) }
        // The owner adopts the veto as its eviction stamp, so that it does not accept the outdated value from a third member.
        let hasVeto = outbox.missed.veto(in: slot, evictedStamp: vetoes.stamp) != 0
        outbox.finishComparison(
            of: slot, isHandoff: isHandoff, lacking: difference.toSend, mayReplace: difference.mayReplace,
            hasVeto: hasVeto)
    }
}
