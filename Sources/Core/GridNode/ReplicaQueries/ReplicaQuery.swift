import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Asks other members what they hold of a request's keys, when this node must execute the request and cannot trust its own copy.
///
/// This node merges the newest entries, and the responses advance its clock. So the request sees every change that the
/// respondents know of, and gets a later version. A `Poll` is the state of one such query.
///
/// For a large entry the respondents send only the version. The request then *fetches* the entry from one of them in a second
/// query, and starts again. Other requests for the key wait meanwhile; otherwise every respondent would send the entry for each. A
/// large collection comes through ``CollectionTransfers``, for which requests wait as for a key lock, however long it takes.
struct ReplicaQuery: ~Copyable {
    typealias Key = GenerationalTable<Poll>.Key

    /// Why the members are asked.
    enum Reason: Hashable, Sendable {
        /// The primary lacks an entry that it may have evicted.
        case eviction
        /// The owners of the slot have changed; see ``PrimaryState``.
        case takeover
        /// The primary is out of reach.
        case standIn
        /// Another member has executed the request with this answer, but did not send the new entries.
        case copying(CacheAnswer)

        fileprivate var heedsVetoes: Bool { if case .copying = self { false } else { true } }
    }

    /// What the execution of a request needs to know of the replica query before it.
    struct Findings: Sendable {
        let ownership: Ownership
        /// Former owners that still hold a key; they are sent its change, so that they never hand an outdated value back.
        var holders: [(key: [UInt8], node: UInt16)] = []
        /// The keys whose entries may be borrowed, and which another request can therefore evict again before this one executes.
        var expectedKeys: [[UInt8]] = []
        /// Whether the query has ignored an outdated value, which its holder would still hand to a reader.
        var hasVetoedCopy = false
        /// Whether the query has ended early, because a former primary still has a lock on one of the keys, or one is being transferred.
        var isKeyLocked = false
    }

    struct Poll: Sendable {
        let forwarded: ForwardedRequest
        let reason: Reason
        let queryRequests: [ReplicaQueryRequest]
        /// Whether it asks for large entries as a whole.
        let isFetch: Bool
        let beganAt: Instant
        let stamp: HybridTimestamp
        let historyCheckRevision: UInt32
        var round: PeerRound
        var findings: Findings
        /// One for each of `queryRequests`.
        var queryResults: [ReplicaQueryResults]
        /// For each key, whether this node or a respondent has its slot synced, so that finding no entry proves that it is absent.
        var isSynced: [Bool]
        var tally: TakeoverTally
        /// Who is asked about which key; `nil` if all respondents are asked about all.
        var screening: HolderScreening?
    }

    /// How soon this node tries again to ask a respondent whose connection had no room.
    private static let pause = Duration.milliseconds(1)
    /// For how many write timeouts an entry node waits for its copy of a large collection.
    private static let timeoutsOfTransfer = 128

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var polls = GenerationalTable<Poll>()
    private var timetable = Timetable<Key>()
    private var fetches: [Key] = []
    /// The next steps of the requests that wait for a fetch or for replication.
    private var postponed = Timetable<ForwardingStep>()

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var count: Int { polls.count + postponed.count }

    var nextDeadline: Instant { min(timetable.next, postponed.next) }

    /// Begins a replica query; if there is a `source`, only that member is asked.
    mutating func begin(
        _ forwarded: ForwardedRequest, because reason: Reason, under ownership: Ownership,
        source: NodeID? = nil, isFetch: Bool = false,
        over rpc: inout PeerRPC, at now: Moment
    ) -> ForwardingStep? {
        if case .copying(let answer) = reason, let source, !isFetch,
            let hasArrived = AnswerAdoption(replica: replica).holdsLargeString(
                of: forwarded.operation, asNewAs: answer)
        {
            guard !hasArrived else { return .answer(forwarded, .decided(answer)) }
            // Wait for replication to bring the missing edits, which cost far less than the whole value.
            if now.instant < min(forwarded.beganAt + configuration.failoverTimeout, forwarded.endsAt) {
                postponed.add(.fetchCopies(forwarded, answer, from: source), at: now.instant + Self.pause)
                return nil
            }
        }
        if replica.transfers.isAwaited(anyOf: forwarded.operation.keys), !forwarded.operation.isBlind {
            return awaitTransfer(forwarded, because: reason, under: ownership, source: source, at: now)
        }
        if !fetches.isEmpty, now.instant < forwarded.endsAt, isFetching(anyOf: forwarded.operation.keys) {
            var step = ForwardingStep.route(forwarded)
            if case .copying(let answer) = reason, let source {
                step = .fetchCopies(forwarded, answer, from: source)
            }
            postponed.add(step, at: now.instant + Self.pause * 4)
            return nil
        }
        let stamp = replica.clock.stamp(at: now.wall)
        let queryRequests = queryRequests(for: forwarded, reason, isBrief: !isFetch)
        let screening =
            reason == .eviction && !isFetch && queryRequests.count > 1
            ? HolderScreening(of: queryRequests, in: ownership) : nil
        var nodes =
            source.map { [ownership.table.index(of: $0)].compactMap { $0 } }
            ?? screening?.nodes ?? respondents(of: forwarded.slots, reason, ownership)
        if reason == .standIn, !isFetch, let primary = ownership.ordering.primary(of: forwarded.slot) {
            // The stand-in does not wait for the silent primary again, but tells it, so that it marks the slot as unconfirmed.
            nodes.removeAll { $0 == primary }
            rpc.tell(ownership.addresses[Int(primary)], kind: DataKind.replicaQuery, at: now) {
                $0.write(ReplicaQueryRequest(key: forwarded.operation.key, isOfStandIn: true))
            }
        }
        let key = polls.insert(
            Poll(
                forwarded: forwarded, reason: reason, queryRequests: queryRequests, isFetch: isFetch,
                beganAt: now.instant,
                stamp: stamp,
                historyCheckRevision: replica.historyCheck.revision,
                round: PeerRound(asking: nodes, in: ownership), findings: Findings(ownership: ownership),
                queryResults: queryRequests.map { queryResults(for: $0, reason) },
                isSynced: queryRequests.map { replica.isSynced($0.slot) },
                tally: TakeoverTally(ownership, respondentCount: nodes.count), screening: screening))
        if isFetch { fetches.append(key) }
        return advance(key, over: &rpc, at: now)
    }

    /// Takes a respondent's response about one key; `queryResponse` is `nil` when that member cannot answer.
    mutating func receive(
        _ queryResponse: ReplicaQueryResponse?, from node: UInt16, about index: Int, for key: Key,
        over rpc: inout PeerRPC,
        at now: Moment
    ) -> ForwardingStep? {
        let historyCheck = replica.historyCheck
        let isOver = polls.update(key) { poll in
            guard let queryResponse else {
                poll.round.giveUp(node, over: &rpc)
                return poll.round.isOver
            }
            poll.round.noteAnswer(from: node, over: rpc)
            poll.tally.add(queryResponse, of: node)
            if queryResponse.isSynced { poll.isSynced[index] = true }
            let (queryRequest, ownership) = (poll.queryRequests[index], poll.round.ownership)
            let slot = KeySlot(of: queryRequest.key.span)
            if queryResponse.holdsKey, !ownership.table.owns(node, slot) {
                poll.findings.holders.append((queryRequest.key, node))
            }
            if poll.reason.heedsVetoes { poll.queryResults[index].add(veto: queryResponse.veto) }
            if let version = queryResponse.entry?.metadata.version ?? queryResponse.withheld,
                queryResponse.marks.isEmpty || historyCheck.trusts(queryResponse.marks)
            {
                let isOfOwner = ownership.table.owns(node, slot) || ownership.ordering.owns(node, slot)
                poll.queryResults[index].add(
                    .init(
                        node: node, isOfOwner: isOfOwner, isServed: isOfOwner || queryResponse.isSynced,
                        version: version, entry: queryResponse.entry))
            }
            return poll.round.isOver
        }
        return isOver == true ? conclude(key, over: &rpc, at: now) : nil
    }

    /// Takes a respondent's answer to the question of a ``HolderScreening`` at `position`.
    mutating func receive(
        holdings: [UInt8], from node: UInt16, position: Int, for key: Key, over rpc: inout PeerRPC,
        at now: Moment
    ) -> ForwardingStep? {
        let isOver = polls.update(key) { poll in
            poll.screening?.receive(holdings.span, toQuestionAt: position)
            poll.round.noteAnswer(from: node, over: rpc)
            return poll.round.isOver
        }
        return isOver == true ? conclude(key, over: &rpc, at: now) : nil
    }

    /// Tells the other members that a transaction has ended here, because a former primary may have granted its locks.
    ///
    /// Locks do not move to a new primary. One that remains at the former primary stops every other request for its key, and
    /// keeps the slot unconfirmed.
    func releaseFormerLocks(of forwarded: ForwardedRequest, over rpc: inout PeerRPC, at now: Moment) {
        guard let locking = forwarded.operation.locking, locking.releasesKeys,
            forwarded.hasSlot(where: { !replica.primaryState.confirmed.contains($0) })
        else { return }
        let ownership = replica.ownership
        let keys = locking.act == .commit ? locking.keys.filter { !$0.isEmpty } : forwarded.operation.keys
        for node in respondents(of: forwarded.slots, .takeover, ownership) {
            for key in keys {
                rpc.tell(ownership.addresses[Int(node)], kind: DataKind.replicaQuery, at: now) {
                    $0.write(ReplicaQueryRequest(key: key, lockHolder: locking.holder, releasesLock: true))
                }
            }
        }
    }

    /// Runs one task that is due; returns `false` when there is none.
    mutating func takeDue(into step: inout ForwardingStep?, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        guard let key = timetable.takeDue(at: now.instant) else {
            step = postponed.takeDue(at: now.instant)
            return step != nil
        }
        step = advance(key, over: &rpc, at: now)
        return true
    }

    // MARK: Asking

    private mutating func awaitTransfer(
        _ forwarded: ForwardedRequest, because reason: Reason, under ownership: Ownership, source: NodeID?,
        at now: Moment
    ) -> ForwardingStep? {
        guard case .copying(let answer) = reason else {
            return .decide(
                forwarded, under: ownership, after: Findings(ownership: ownership, isKeyLocked: true))
        }
        guard !readsBack(answer, of: forwarded.operation), let source else {
            return .answer(forwarded, .decided(answer))
        }
        var forwarded = forwarded
        forwarded.renewTimeout(upTo: configuration.writeTimeout * Self.timeoutsOfTransfer, at: now.instant)
        guard now.instant < forwarded.endsAt else { return .answer(forwarded, .timedOut(silent: [source])) }
        postponed.add(.fetchCopies(forwarded, answer, from: source), at: now.instant + Self.pause * 4)
        return nil
    }

    private mutating func isFetching(anyOf keys: [[UInt8]]) -> Bool {
        fetches.removeAll { [polls] in !polls.contains($0) }
        return fetches.contains {
            polls.read($0) { $0.queryRequests.contains { keys.contains($0.key) } } == true
        }
    }

    private func queryRequests(for forwarded: ForwardedRequest, _ reason: Reason, isBrief: Bool)
        -> [ReplicaQueryRequest]
    {
        var keys = reason == .eviction ? forwarded.operation.consultedKeys : forwarded.operation.keys
        if !reason.heedsVetoes, forwarded.hasSlot(where: replica.owns) {
            keys.removeAll { !replica.owns(KeySlot(of: $0.span)) }
        }
        let sorted = keys.sorted { $0.lexicographicallyPrecedes($1) }
        let wantsEntries = if case .copying = reason { true } else { !forwarded.operation.isBlind }
        return sorted.indices.filter { $0 == 0 || sorted[$0] != sorted[$0 - 1] }.map { index in
            let key = sorted[index]
            return ReplicaQueryRequest(
                key: key, wantsEntry: wantsEntries,
                known: replica.store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version,
                wantsWatermark: reason == .takeover, isBrief: isBrief && wantsEntries,
                lockHolder: forwarded.operation.locking?.holder)
        }
    }

    /// Reads this node's own veto before the others are asked, since a change that it has evicted may reach
    /// them after they respond.
    private func queryResults(for queryRequest: ReplicaQueryRequest, _ reason: Reason) -> ReplicaQueryResults
    {
        guard queryRequest.wantsEntry, queryRequest.known == nil, reason.heedsVetoes else {
            return ReplicaQueryResults(known: queryRequest.known, veto: 0)
        }
        let veto = Vetoes(replica: replica).veto(
            ofKey: queryRequest.key, in: KeySlot(of: queryRequest.key.span),
            asksOwnersOnly: reason == .eviction)
        return ReplicaQueryResults(known: nil, veto: veto)
    }

    private func respondents(of slots: [KeySlot], _ reason: Reason, _ ownership: Ownership)
        -> [UInt16]
    {
        slots.reduce(into: []) { nodes, slot in
            let areOwnersEnough =
                reason == .eviction
                || reason == .standIn && replica.isSynced(slot) && !replica.isPlacementDue
            let respondents = ownership.respondents(
                of: slot, limit: areOwnersEnough ? 0 : configuration.maximumBystanderCount)
            nodes += respondents.filter { !nodes.contains($0) }
        }
    }

    private mutating func advance(_ key: Key, over rpc: inout PeerRPC, at now: Moment) -> ForwardingStep? {
        guard var poll = polls[key] else { return nil }
        guard now.instant < poll.forwarded.endsAt else {
            let silent = poll.round.ownership.nodes(poll.round.waitingNodes)
            abandon(key, over: &rpc)
            if case .copying(let answer) = poll.reason, readsBack(answer, of: poll.forwarded.operation) {
                return .answer(poll.forwarded, .decided(answer))
            }
            if poll.reason == .takeover || poll.reason == .eviction, poll.forwarded.outlastsTimeout {
                return .route(poll.forwarded)
            }
            return .answer(poll.forwarded, .timedOut(silent: silent))
        }
        // The query ends, and the request is executed, before this is due again.
        if poll.reason == .standIn {
            replica.primaryState.noteStandIn(
                until: replica.clock.stamp(at: now.wall).wall + configuration.probeDelay)
        }
        let age = now.instant.elapsed(since: poll.beganAt)
        var round = poll.round
        round.advance(
            isOverdue: age >= configuration.probeDelay, patience: patience(of: poll, at: now),
            over: &rpc, at: now
        ) { node, rpc in
            poll.ask(node, for: key, over: &rpc, at: now)
        }
        poll.round = round
        polls[key] = poll
        guard !poll.round.isOver else { return conclude(key, over: &rpc, at: now) }
        guard !isWaitingInVain(poll, over: rpc, at: now) else {
            abandon(key, over: &rpc)
            return .retry(poll.forwarded, after: .again)
        }
        let delay = poll.round.hasUnasked ? Self.pause : configuration.probeDelay / 2
        timetable.add(key, at: min(now.instant + delay, poll.forwarded.endsAt))
        return nil
    }

    private mutating func abandon(_ key: Key, over rpc: inout PeerRPC) {
        var poll = polls.remove(key)
        poll?.round.giveUp(over: &rpc)
    }

    /// How long a query waits for a silent respondent.
    ///
    /// In a takeover that may be the former primary, which holds changes that it has yet to replicate. It may even go on executing
    /// them: a member that is computing a placement accepts no connection, so it is silent for a joiner alone. The wait outlasts the
    /// time for which members may disagree, but leaves a change the time to finish. A plain read has less time than that. So it
    /// waits only for the former primary, just after the placement, and then times out sooner than return an older value.
    private func patience(of poll: Poll, at now: Moment) -> Duration {
        guard poll.reason == .takeover else { return .zero }
        let (forwarded, ownership) = (poll.forwarded, poll.round.ownership)
        let waits =
            forwarded.operation.isPlainRead
            ? now.wall < ownership.placedAt.wall + configuration.writeTimeout * 2
                && ownership.predecessors(in: forwarded.slot).first.map(poll.round.waitingNodes.contains)
                    == true
            : now.instant + configuration.longestRoundTrip * 2 < forwarded.endsAt
        return waits ? configuration.writeTimeout / 10 * 7 : .zero
    }

    /// Whether this node's readers see the writes that `answer` reports, although their copies could not be fetched in time.
    private func readsBack(_ answer: CacheAnswer, of operation: KeyOperation) -> Bool {
        replica.readsFromPrimary
            || (0..<operation.stepCount).allSatisfy { step in
                guard let key = operation.update(atStep: step)?.key,
                    let version = answer.version(atStep: step),
                    replica.owns(KeySlot(of: key.span))
                else { return true }
                return replica.store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version ?? .least
                    >= version
            }
    }

    /// Whether the query waits for a silent respondent on behalf of a write whose deadline has passed.
    ///
    /// Such a write is refused at once, so that the sender's next attempt is here when the wait ends; afterwards there would be little
    /// time for a retry. A query that waits only for busy respondents goes on, because its result may spare the next attempt a query.
    private func isWaitingInVain(_ poll: Poll, over rpc: borrowing PeerRPC, at now: Moment) -> Bool {
        poll.forwarded.operation.isUpdate
            && poll.round.waitingNodes.contains {
                rpc.isSilent(poll.round.ownership.addresses[Int($0)], at: now)
            }
            && poll.forwarded.isExpired(by: replica.clock, at: now.wall)
    }

    // MARK: Concluding

    private mutating func conclude(_ key: Key, over rpc: inout PeerRPC, at now: Moment)
        -> ForwardingStep?
    {
        let hasScreened = polls.update(key) { poll in
            guard poll.screening?.isOver == false else { return false }
            poll.screening?.end()
            poll.round = PeerRound(asking: poll.screening?.nodes ?? [], in: poll.round.ownership)
            return true
        }
        guard hasScreened != true else { return advance(key, over: &rpc, at: now) }
        guard var poll = polls.remove(key) else { return nil }
        timetable.skip { [polls] in !polls.contains($0) }
        let ownership = poll.round.ownership
        var forwarded = poll.forwarded
        // As a dispute, this would make the sender insist, and an attempt to lock would keep its other locks while it retries.
        if poll.tally.isKeyLocked, !forwarded.operation.access.passesLocks {
            return .decide(
                forwarded, under: ownership, after: Findings(ownership: ownership, isKeyLocked: true))
        }
        let isBehind = mayHaveMissedChanges(for: forwarded, at: now.wall)
        // A respondent that still considers this node dead has no veto against its copy, so a node that is behind cannot insist.
        if poll.reason == .takeover || poll.reason == .standIn, !poll.isFetch,
            !forwarded.options.insists || isBehind, let dispute = poll.tally.dispute
        {
            rpc.effects.dissenter = ownership.addresses[Int(dispute.node)]
            guard dispute.isConfirmed, ownership === replica.ownership else {
                return .retry(forwarded, after: .notPrimary)
            }
            return .route(forwarded, rival: ownership.table.members[Int(dispute.node)].id)
        }
        for (index, queryRequest) in poll.queryRequests.enumerated() where poll.reason.heedsVetoes {
            poll.queryResults[index].vetoFormerOwners(in: KeySlot(of: queryRequest.key.span), at: replica)
        }
        guard !discardOutdated(in: poll, over: &rpc, at: now) else { return .retry(forwarded, after: .again) }
        let isCurrent: Bool
        do throws(OperationFailure) {
            isCurrent = try mergeEntries(of: poll, for: &forwarded, at: now.wall, into: &rpc.effects)
        } catch {
            return .answer(forwarded, .decided(.failed(error)))
        }
        if !isCurrent, replica.transfers.isAwaited(anyOf: forwarded.operation.keys) {
            let source = ownership.nodes(poll.queryResults.compactMap(\.newest?.node)).first
            return awaitTransfer(
                forwarded, because: poll.reason, under: replica.ownership, source: source, at: now)
        }
        if let source = holderOfWithheld(in: poll) {
            return begin(
                forwarded, because: poll.reason, under: replica.ownership, source: source, isFetch: true,
                over: &rpc, at: now)
        }
        if case .copying(let answer) = poll.reason { return .answer(forwarded, .decided(answer)) }
        guard !poll.isFetch else { return step(afterFetch: poll, for: forwarded, isCurrent: isCurrent) }
        guard isCurrent, !isBehind || hasHeardOwners(poll) else { return .retry(forwarded, after: .again) }
        let lacksEntry = poll.queryRequests.indices.contains {
            poll.queryRequests[$0].wantsEntry && poll.queryRequests[$0].known == nil
                && poll.queryResults[$0].newest?.entry == nil && !poll.isSynced[$0]
        }
        if lacksEntry, !poll.round.missed.isEmpty, poll.reason != .eviction {
            return retryOrFail(forwarded, after: poll, over: &rpc, at: now)
        }
        if poll.reason == .takeover, poll.round.missed.isEmpty {
            poll.tally.confirm(forwarded.slots, at: replica)
        }
        var findings = poll.findings
        findings.hasVetoedCopy = poll.queryResults.contains(where: \.hasVetoedCopy)
        findings.expectedKeys = zip(poll.queryRequests, poll.queryResults).filter {
            replica.slots.isIncomplete(KeySlot(of: $0.key.span))
                && ($1.newest?.entry?.metadata.isLive(at: now.wall) ?? ($0.known?.standsForLoss == false))
        }.map(\.0.key)
        return .decide(forwarded, under: ownership, after: findings)
    }

    /// Decides how a request starts again; the store may have no room for the fetched entries beside other large ones.
    private func step(afterFetch poll: Poll, for forwarded: ForwardedRequest, isCurrent: Bool)
        -> ForwardingStep
    {
        let hasLostEntry = zip(poll.queryRequests, poll.queryResults).contains { queryRequest, queryResults in
            (queryRequest.known != nil || queryResults.newest?.entry != nil)
                && replica.store.metadata(forKey: queryRequest.key.span, in: queryRequest.slot) == nil
        }
        if hasLostEntry {
            // The entry node answers this refusal of a joint part with one request for each slot.
            let isJoint =
                forwarded.hasSeveralSlots && (!forwarded.isForUser || forwarded.jointTransaction != nil)
            return .retry(forwarded, after: isJoint ? .notPrimary : .again)
        }
        // During a pause the fetch of another request could evict the entries again.
        let hasRegained = poll.reason == .eviction && isCurrent && poll.round.missed.isEmpty
        return hasRegained ? .route(forwarded) : .retry(forwarded, after: .again)
    }

    /// Whether the request depends on entries that other members may have changed while this node was paused.
    private func mayHaveMissedChanges(for forwarded: ForwardedRequest, at wall: WallTime) -> Bool {
        replica.stalls.isRecovering(at: wall) && !forwarded.operation.isBlind
            && !forwarded.slots.allSatisfy(replica.primaryState.confirmed.contains)
    }

    /// Whether every respondent has answered; a stand-in does not ask the primary, and so needs a third owner.
    private func hasHeardOwners(_ poll: Poll) -> Bool {
        poll.round.missed.isEmpty
            && (poll.reason != .standIn
                || poll.round.ownership.otherOwners(of: poll.forwarded.slot).count > 1)
    }

    /// Decides how a request goes on when no respondent has its entry, but a member that did not answer may have it.
    private func retryOrFail(
        _ forwarded: ForwardedRequest, after poll: Poll, over rpc: inout PeerRPC, at now: Moment
    ) -> ForwardingStep {
        let ownership = poll.round.ownership
        let missed = ownership.nodes(poll.round.missed)
        // The others close their connections to a member that has announced its departure.
        if replica.primaryState.hasResigned { return .retry(forwarded, after: .notPrimary) }
        if replica.completeness.haveLeft(missed) { return .retry(forwarded, after: .again) }
        // A silent member may only have stalled, and nobody can stand in for it, so ask again for as long as there is time.
        let mayAnswer = poll.round.missed.contains { rpc.isSilent(ownership.addresses[Int($0)], at: now) }
        if mayAnswer, now.instant + configuration.probeDelay < forwarded.endsAt {
            return .retry(forwarded, after: .again)
        }
        // If an owner does not answer, the request fails instead of treating the key as missing.
        let failure = OperationFailure.ownersUnreachable(answered: 0, required: 1, unreachable: missed)
        return .answer(forwarded, .decided(.failed(failure)))
    }

    /// Evicts the vetoed values here and at the respondents; returns whether there were any, in which case the query is repeated.
    private func discardOutdated(in poll: Poll, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        let (ownership, store) = (poll.round.ownership, replica.store)
        var hasDiscarded = false
        for (queryRequest, queryResults) in zip(poll.queryRequests, poll.queryResults) {
            let (key, slot) = (queryRequest.key, KeySlot(of: queryRequest.key.span))
            if let known = queryResults.outdatedKnown,
                store.metadata(forKey: key.span, in: slot)?.isTombstone == false
            {
                store.evict(key.span, upTo: known)
                hasDiscarded = true
            }
            for copy in queryResults.outdated {
                let selection = SlotSelection([KeyVersion(copy.version, ofKey: key.span)])
                rpc.tell(ownership.addresses[Int(copy.node)], kind: DataKind.discard, at: now) {
                    $0.write([EntryRequest(slot: slot, selection: selection)])
                }
                hasDiscarded = true
            }
        }
        return hasDiscarded
    }

    /// The respondent with the newest of the large entries that this node still lacks.
    private func holderOfWithheld(in poll: Poll) -> NodeID? {
        let lacking = zip(poll.queryRequests, poll.queryResults).compactMap {
            queryRequest, queryResults -> ReplicaQueryResults.Copy? in
            guard let copy = queryResults.newest, copy.entry == nil else { return nil }
            let key = queryRequest.key
            let held = replica.store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version
            return held.map { $0 < copy.version } ?? true ? copy : nil
        }
        return lacking.max { $0.version < $1.version }.map {
            poll.round.ownership.table.members[Int($0.node)].id
        }
    }

    /// Returns `false` when an entry has left the store during the query, because it may have been newer than the responses.
    private func mergeEntries(
        of poll: Poll, for forwarded: inout ForwardedRequest, at wall: WallTime,
        into effects: inout DataPlaneEffects
    ) throws(OperationFailure) -> Bool {
        let store = replica.store
        for (queryRequest, queryResults) in zip(poll.queryRequests, poll.queryResults)
        where queryRequest.wantsEntry {
            let (slot, entry) = (KeySlot(of: queryRequest.key.span), queryResults.newest?.entry)
            if store.metadata(forKey: queryRequest.key.span, in: slot) == nil,
                queryRequest.known != nil || store.evictedStamp(in: slot) > poll.stamp.packed
            {
                return false
            }
            guard let entry,
                replica.historyCheck.isCurrent(poll.historyCheckRevision)
                    || !replica.historyCheck.isOld(entry.metadata.version, at: wall)
            else { continue }
            let receipt = replica.merge(
                key: queryRequest.key.span, metadata: entry.metadata, stored: entry.bytes.span,
                despiteEvictionsUpTo: .maximum, at: wall)
            if receipt == .lacksBase, entry.isReference, let node = queryResults.newest?.node {
                let source = poll.round.ownership.table.members[Int(node)].id
                replica.transfers.add(
                    .init(key: queryRequest.key, source: source, excluded: poll.stamp, isAwaited: true))
            }
            // Otherwise a collection has changed, here or at the respondent, during the query.
            if receipt == .lacksBase || entry.isOutline { return false }
            if receipt == .merged, queryRequest.known == nil, poll.reason.heedsVetoes {
                repair(entry, ofKey: queryRequest.key, queryResults, after: poll, into: &effects)
            }
            guard receipt == .refusedEntries, replica.slots.isIncomplete(slot),
                entry.metadata.isLive(at: wall)
            else { continue }
            if case .copying = poll.reason { continue }
            guard try borrow(entry, ofKey: queryRequest.key, for: &forwarded, at: wall) else { return false }
        }
        return true
    }

    /// Sends an entry that this node has regained to the other owners that did not show it.
    ///
    /// This node may have handed the slot off without the entry, and anti-entropy seldom compares a slot with evictions.
    private func repair(
        _ entry: StoredForm, ofKey key: [UInt8], _ queryResults: ReplicaQueryResults, after poll: Poll,
        into effects: inout DataPlaneEffects
    ) {
        let (slot, ownership, version) = (KeySlot(of: key.span), poll.round.ownership, entry.metadata.version)
        guard ownership.owns(slot), entry.metadata.isLive(at: poll.stamp.wall) else { return }
        // A fetch asks only one owner, so the others are offered the version first.
        let offer = poll.isFetch ? PriorVersion(version, isOfCollection: entry.metadata.isCollection) : nil
        for node in ownership.otherOwners(of: slot) where !queryResults.isHeld(version, by: node) {
            guard let outbox = ownership.outboxes[Int(node)] else { continue }
            effects.wake(
                outbox,
                after: outbox.enqueue(key.span, in: slot, version: version, delta: offer, isRepetition: true))
        }
    }

    /// Stores an entry that the full store has refused, so that the request finds its key; returns `false` for
    /// a patch without base.
    private func borrow(
        _ entry: StoredForm, ofKey key: [UInt8], for forwarded: inout ForwardedRequest, at wall: WallTime
    )
        throws(OperationFailure) -> Bool
    {
        guard forwarded.operation.mayBorrow, !entry.isReference else { throw .outOfMemory }
        forwarded.borrowed.append((key, entry.metadata.version))
        do throws(StoreError) {
            let outcome = try replica.store.merge(
                entry.bytes.span, forKey: key.span, in: KeySlot(of: key.span), metadata: entry.metadata,
                isAdmitted: true, at: wall)
            return outcome != .lacksBase
        } catch {
            throw .outOfMemory
        }
    }
}

extension ReplicaQuery.Poll {
    /// Sends a respondent its messages; returns `nil`, and leaves nothing pending, when the connection has no room for all of them.
    fileprivate func ask(_ node: UInt16, for key: ReplicaQuery.Key, over rpc: inout PeerRPC, at now: Moment)
        -> [PeerRequest.Key]?
    {
        let address = round.ownership.addresses[Int(node)]
        if let screening, !screening.isOver {
            let questions = screening.questions
            return Self.askAll(questions.indices.filter { questions[$0].node == node }, over: &rpc) {
                position, rpc in
                rpc.ask(
                    address, kind: DataKind.sharedPoll,
                    purpose: .forwarding(.screening(key, node: node, position: position)), at: now
                ) {
                    questions[position].write(into: &$0) { index, writer in
                        let key = queryRequests[index].key
                        writer.writeCountedBytes(key.span)
                    }
                }
            }
        }
        return Self.askAll(screening?.indices(for: node) ?? Array(queryRequests.indices), over: &rpc) {
            index, rpc in
            rpc.ask(
                address, kind: DataKind.replicaQuery,
                purpose: .forwarding(.queryRequest(key, node: node, index: index)), tracedBy: forwarded.trace,
                at: now
            ) { $0.write(queryRequests[index]) }
        }
    }

    private static func askAll(
        _ indices: [Int], over rpc: inout PeerRPC, ask: (Int, inout PeerRPC) -> PeerRequest.Key?
    ) -> [PeerRequest.Key]? {
        var requests: [PeerRequest.Key] = []
        for index in indices {
            guard let request = ask(index, &rpc) else {
                for request in requests { rpc.take(request) }
                return nil
            }
            requests.append(request)
        }
        return requests
    }
}
