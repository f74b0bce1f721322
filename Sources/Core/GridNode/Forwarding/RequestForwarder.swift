import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// Sends forwarded requests to the member that executes them, and retries until they time out.
///
/// The forwarder waits for a busy primary, and replaces a silent one by the next member of the ``ForwardingRoute``. A request
/// that must not run twice then carries a ``ForwardedRequestOptions/Doubt``, and its first attempt stays open in case the answer
/// still comes.
struct RequestForwarder: ~Copyable {
    typealias Key = GenerationalTable<Attempt>.Key

    /// What has been tried for one request.
    struct History: Sendable {
        fileprivate var retryCount = 0
        /// Whom the latest attempt went to.
        fileprivate var target: NodeID?
        /// The clock of the member that answered last, which may be too far ahead to be merged.
        fileprivate var peerClock = HybridTimestamp.zero
        /// Set if an attempt of this node got no answer, and may have been executed.
        fileprivate var doubt: ForwardedRequestOptions.Doubt?
        /// That unanswered attempt, for as long as its answer may still come.
        fileprivate var abandoned: Key?
        /// The deadline of an attempt that was given up, which the clock has to pass before the next one.
        fileprivate var expiredDeadline: HybridTimestamp?
        /// The member whose connection broke during the last attempt; there is no time to wait for it twice.
        fileprivate var cutOff: NodeID?
        /// The outbox whose `local` writes the request waits for, and the mark at which those writes end.
        fileprivate var awaited: (outbox: UInt32, mark: UInt64)?

        /// Whether an unanswered attempt of an idempotent write, which needs no `doubt`, may have been executed.
        fileprivate var isRepeated = false

        /// Whether the latest attempt has outlasted the write timeout, after which no stand-in can tell whether it was executed.
        fileprivate var isOverdue = false

        /// Whether a member has denied being the primary.
        fileprivate var isDisputed = false

        /// Whether the primary was passed over.
        fileprivate(set) var hasDetoured = false

        /// Whether an attempt that has not been answered may have changed something.
        var mayHaveWritten: Bool { isRepeated || doubt != nil }

        /// The history with which a share of the request begins; see ``DividedRequests``.
        var ofShare: History { History(peerClock: peerClock, cutOff: cutOff) }

        /// Records that an idempotent write may have been executed before it became this request.
        mutating func noteRepetition() { isRepeated = true }

        /// The doubt that applies to the request: the sender's, which is the earlier one, or else this node's.
        func doubt(inheriting options: ForwardedRequestOptions) -> ForwardedRequestOptions.Doubt? {
            options.doubt ?? doubt
        }
    }

    struct Sent: Sendable {
        var forwarded: ForwardedRequest
        let ownership: Ownership
        let node: UInt16
        let request: PeerRequest.Key
        let dispatch: Dispatch
    }

    /// When an attempt was sent, and until when it may be carried out.
    struct Dispatch: Sendable {
        let stamp: HybridTimestamp
        let deadline: HybridTimestamp
        /// When the clocks have passed the deadline.
        let deadlineAt: Instant
        /// The wall clock's reading, which is later than the stamp after a jump that the ``SteadyWallClock`` ignores.
        let wall: WallTime

        /// An entry that had expired by this time did not expire in transit.
        var askedAt: WallTime { max(stamp.wall, wall) }
    }

    enum Attempt: Sendable {
        case sent(Sent)
        case pausing(ForwardedRequest)
        case abandoned(PeerRequest.Key, answer: ForwardedAnswer?)
    }

    /// How often members may pass a request on, which prevents loops when they disagree on the primary.
    private static let maximumHopCount: UInt8 = 2
    private static let longestPause = Duration.milliseconds(16)
    /// How much longer the forwarder waits for each byte of a request; this assumes 16 MB per second.
    private static let nanosecondsPerByte = 60
    /// For how many write timeouts a request waits behind key locks, which is longer than any of them lasts.
    private static let timeoutsBehindLocks = 128
    /// For how many write timeouts a part of a transaction waits for a busy primary; the others may have committed theirs.
    private static let timeoutsOfPart = 10

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var attempts = GenerationalTable<Attempt>()
    private var timetable = Timetable<Key>()
    private var grace: PrimaryGrace

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        grace = PrimaryGrace(configuration)
    }

    var count: Int { attempts.count }

    var nextDeadline: Instant { timetable.next }

    /// Sends a request to the next member, or returns the step that executes it here.
    mutating func route(
        _ forwarded: ForwardedRequest, rival: NodeID?, over rpc: inout PeerRPC, at now: Moment
    ) -> ForwardingStep? {
        var forwarded = forwarded
        if let answer = takeAnswerOfAbandoned(&forwarded) { return .answer(forwarded, answer) }
        // This fails only if a clock is off by more than the permitted offset; the stand-in may then stamp below the deadline.
        if let deadline = forwarded.history.expiredDeadline.take() {
            try? replica.clock.observe(deadline, at: now.wall)
        }
        if forwarded.endsAt <= now.instant, forwarded.outlastsTimeout {
            guard forwarded.isForUser else { return .answer(forwarded, .again) }
            renewIfPrimaryAnswers(&forwarded, over: rpc, at: now)
        }
        guard now.instant < forwarded.endsAt else { return timeOut(forwarded) }
        // Delay this node's departure: a large commit goes out part by part.
        if !replica.acceptsRequests, forwarded.isForUser, forwarded.operation.locking?.releasesKeys == true {
            replica.recentWrites.noteOverdue(until: now.instant + configuration.probeDelay * 2)
        }
        let ownership = replica.ownership
        if forwarded.options.nearFloor != nil {
            if !forwarded.isForUser { return decideNearby(forwarded, under: ownership) }
            let owner = nearOwner(for: forwarded, in: ownership, over: rpc, at: now)
            if let owner, owner == ownership.localIndex, forwarded.operation.isUpdate {
                return .decide(forwarded, under: ownership)
            }
            if let owner, owner != ownership.localIndex {
                let choice = ForwardingRoute.Choice(node: owner, skipped: [])
                return send(
                    forwarded, choice, ForwardingRoute(of: forwarded, in: ownership), over: &rpc, at: now)
            }
            forwarded.options.nearFloor = nil
        }
        if forwarded.hasSeveralSlots {
            return routeTogether(forwarded, isDisputed: rival != nil, in: ownership, over: &rpc, at: now)
        }
        let isPrimary = ownership.isPrimary(of: forwarded.slot) && forwarded.options.passedOver.isEmpty
        if rival == nil, isPrimary || forwarded.options.insists && !forwarded.isForUser {
            return isPrimary || ownership.owns(forwarded.slot)
                ? .decide(forwarded, under: ownership) : .retry(forwarded, after: .notPrimary)
        }
        let route = ForwardingRoute(
            of: forwarded, in: ownership, by: relay(for: forwarded, in: ownership, at: now))
        var choice = rival.flatMap(ownership.table.index).map {
            ForwardingRoute.Choice(node: $0, skipped: [])
        }
        choice = choice ?? route.choose(avoiding: forwarded.history.cutOff.take(), over: rpc, at: now)
        if choice == nil, forwarded.operation.isPlainRead { return .answer(forwarded, .notPrimary) }
        if replica.isPlacementDue,
            awaitsPlacement(
                forwarded, isPrimarySkipped: choice?.skipped.isEmpty != true, in: ownership, at: now)
        {
            return pause(forwarded, at: now)
        }
        guard let choice = choice ?? route.lastResort(over: rpc, at: now) else {
            // The others close their connections to a member that has announced its departure.
            if !forwarded.isForUser, replica.primaryState.hasResigned {
                return .retry(forwarded, after: .notPrimary)
            }
            let failure = OperationFailure.ownersUnreachable(
                answered: 0, required: 1, unreachable: ownership.nodes(route.candidates))
            return .answer(forwarded, .decided(.failed(failure)))
        }
        if forwarded.options.passedOver.isEmpty, let primary = ownership.ordering.primary(of: forwarded.slot),
            choice.skipped.contains(primary), !forwarded.isForUser || choice.node == ownership.localIndex,
            grace.holds(forwarded, for: ownership.addresses[Int(primary)], over: rpc, at: now)
        {
            probe(route, over: &rpc, at: now)
            return pause(forwarded, at: now)
        }
        if !choice.skipped.isEmpty { forwarded.history.hasDetoured = true }
        guard choice.node != ownership.localIndex else { return .decide(forwarded, under: ownership) }
        // A node that is about to stop passes nothing on, because the sender would never learn the outcome.
        guard
            forwarded.isForUser
                || forwarded.options.hopCount < Self.maximumHopCount && !replica.primaryState.hasResigned
        else {
            return .retry(forwarded, after: .notPrimary)
        }
        // The sender has spent one failover timeout already. An attempt would have to be waited out until its deadline, whereas the
        // pending probe shows sooner whether the member is silent.
        let address = ownership.addresses[Int(choice.node)]
        if !forwarded.isForUser, choice.node != route.candidates.last, rpc.isStalled(address, at: now),
            !rpc.isSilent(address, at: now)
        {
            return pause(forwarded, at: now)
        }
        return send(forwarded, choice, route, over: &rpc, at: now)
    }

    @inline(never)
    private func renewIfPrimaryAnswers(
        _ forwarded: inout ForwardedRequest, over rpc: borrowing PeerRPC, at now: Moment
    ) {
        let ownership = replica.ownership
        guard let primary = ownership.ordering.primary(of: forwarded.slot),
            primary == ownership.localIndex || rpc.mayAnswer(ownership.addresses[Int(primary)], at: now)
        else { return }
        forwarded.renewTimeout(upTo: configuration.writeTimeout * Self.timeoutsOfPart, at: now.instant)
    }

    /// Keeps a request that a key lock has just stopped from timing out; `false` if its sender has to be told that it is still waiting.
    ///
    /// Even usual locks can outlast a timeout: one after the other on several keys, or at a former primary and the present one.
    func keepsWaitingForLock(_ forwarded: inout ForwardedRequest, at now: Moment) -> Bool {
        guard outlastsLocks(forwarded) else { return true }
        forwarded.renewTimeout(upTo: configuration.writeTimeout * Self.timeoutsBehindLocks, at: now.instant)
        let end = min(forwarded.endsAt, forwarded.beganAt + configuration.failoverTimeout)
        return forwarded.isForUser || now.instant + configuration.probeDelay < end
    }

    private func outlastsLocks(_ forwarded: borrowing ForwardedRequest) -> Bool {
        forwarded.operation.isLockless && replica.ownership.isSupported(.longLocks)
    }

    /// Whether a request waits for the placement that is due, because the primary has announced its departure or may have.
    ///
    /// A stand-in would execute changes beside the next primary, which may have that placement already. An attempt at the primary
    /// would have an unknown outcome if that exits meanwhile.
    private func awaitsPlacement(
        _ forwarded: borrowing ForwardedRequest, isPrimarySkipped: Bool, in ownership: Ownership,
        at now: Moment
    ) -> Bool {
        guard !forwarded.operation.isPlainRead, let primary = ownership.primaryOrigin(of: forwarded.slot),
            replica.completeness.hasLeft(primary)
        else { return isPrimarySkipped && now.instant < forwarded.beganAt + configuration.probeDelay }
        return now.instant + configuration.writeTimeout / 2 < forwarded.endsAt
    }

    /// Probes all members of a route: they may be behind the same partition, and there is no time to wait for each in turn.
    private func probe(_ route: ForwardingRoute, over rpc: inout PeerRPC, at now: Moment) {
        for node in route.candidates where node != route.ownership.localIndex {
            rpc.probe(route.ownership.addresses[Int(node)], at: now)
        }
    }

    /// Routes a transaction with several slots, which only their common primary executes; nobody passes it on or stands in.
    @inline(never)
    private mutating func routeTogether(
        _ forwarded: ForwardedRequest, isDisputed: Bool, in ownership: Ownership, over rpc: inout PeerRPC,
        at now: Moment
    ) -> ForwardingStep? {
        let (joint, history) = (forwarded.jointTransaction, forwarded.history)
        let isUndisturbed =
            joint == nil || !history.isDisputed && history.cutOff == nil && forwarded.division == nil
        if !isDisputed, isUndisturbed, let node = ownership.ordering.primary(of: forwarded.slot),
            !forwarded.hasSlot(where: { ownership.ordering.primary(of: $0) != node })
        {
            guard node != ownership.localIndex else { return .decide(forwarded, under: ownership) }
            let hasRelay =
                ownership.proximity.spansZones
                && forwarded.hasSlot { replica.recentWrites.hasUnordered(in: $0, at: now.wall) }
            if joint != nil, !hasRelay, rpc.mayAnswer(ownership.addresses[Int(node)], at: now) {
                let choice = ForwardingRoute.Choice(node: node, skipped: [])
                return send(
                    forwarded, choice, ForwardingRoute(of: forwarded, in: ownership), over: &rpc, at: now)
            }
        }
        guard forwarded.isForUser else { return .answer(forwarded, .notPrimary) }
        return joint?.isRepeatedBySlot == false
            ? .divide(forwarded) : .answer(forwarded, .decided(.failed(.notReady)))
    }

    /// Takes over a request that was sent in a batch; returns the key under which its answer is expected.
    mutating func adopt(
        _ forwarded: consuming ForwardedRequest, sentTo node: UInt16, in ownership: Ownership,
        _ dispatch: Dispatch,
        over rpc: inout PeerRPC, at now: Moment
    ) -> PeerRequest.Key {
        forwarded.history.target = ownership.table.members[Int(node)].id
        let key = attempts.insert(.abandoned(PeerRequest.Key(rawValue: 0), answer: nil))
        let request = rpc.reserve(.forwarding(.forwarded(key)), at: now)
        attempts[key] = .sent(
            Sent(
                forwarded: forwarded, ownership: ownership, node: node, request: request, dispatch: dispatch))
        timetable.add(key, at: now.instant)
        return request
    }

    /// Drops a request that still waits for the answer to this attempt; returns whether there was one.
    mutating func withdraw(_ key: Key) -> Bool {
        guard case .sent = attempts[key] else { return false }
        return takeSent(key, abandonedWith: .again) != nil
    }

    /// Retries a request that was refused, or passes the refusal back to the peer that sent the request, which then retries.
    ///
    /// A retry that the ``RetryBudget`` does not cover waits longer.
    mutating func retry(
        _ forwarded: consuming ForwardedRequest, after answer: ForwardedAnswer, over rpc: inout PeerRPC,
        at now: Moment
    ) -> ForwardingStep? {
        let isPassedUp = if case .peer = forwarded.client { true } else { false }
        let age = now.instant.elapsed(since: forwarded.beganAt)
        let mayGoOn: Bool
        switch answer {
        case .decided, .read, .unsettled, .postponed:
            preconditionFailure("an order that has its answer is not tried again")
        case .again:
            mayGoOn = !forwarded.isExpired(by: replica.clock, at: now.wall)
            if !mayGoOn, forwarded.lockTicket != nil, outlastsLocks(forwarded) {
                return .answer(forwarded, .decided(SlotTransaction.busyAnswer))
            }
        case .inDoubt:
            mayGoOn = forwarded.history.abandoned != nil
        case .notPrimary where forwarded.operation.isPlainRead:
            // If the version of this node's write is known, any owner that has it can answer.
            let version = replica.recentWrites.exactVersion(
                ofKey: forwarded.operation.key.span, at: replica, now.wall)
            mayGoOn =
                !isPassedUp && age < configuration.failoverTimeout
                && (version == nil || replica.readsFromPrimary)
        case .notPrimary:
            mayGoOn = !isPassedUp && (forwarded.isForUser || !forwarded.options.insists)
            forwarded.history.isDisputed = true
            if forwarded.options.insists {
                forwarded.options.passedOver.append(
                    forwarded.history.target.map(OriginTag.init) ?? replica.origin)
            }
            if age >= configuration.writeTimeout / 2 { forwarded.options.insists = true }
        }
        guard !mayGoOn else {
            let isCovered = rpc.mayRetry(causedBy: forwarded.history.target, at: now)
            if isCovered { rpc.retries.spend(retryCount: 1, causedBy: forwarded.history.target) }
            return pause(forwarded, atLeast: isCovered ? .zero : configuration.probeDelay / 2, at: now)
        }
        let isDoubtUnknown =
            forwarded.options.doubt == nil && (forwarded.history.doubt != nil || answer == .inDoubt)
        return isDoubtUnknown ? timeOut(forwarded) : .answer(forwarded, answer)
    }

    /// Takes the answer to an attempt; `clock` is that of its sender.
    mutating func receive(
        _ answer: ForwardedAnswer, isMerged: Bool = false, clock: HybridTimestamp, for key: Key,
        over rpc: inout PeerRPC, at now: Moment
    ) -> ForwardingStep? {
        let answer = answer.withoutBlame(on: replica.node)
        guard let sent = takeSent(key, abandonedWith: answer) else { return nil }
        var forwarded = sent.forwarded
        forwarded.history.peerClock = clock
        switch answer {
        case .decided(SlotTransaction.busyAnswer, _)
        where forwarded.isForUser && forwarded.operation.isLockless:
            forwarded.renewTimeout(
                upTo: configuration.writeTimeout * Self.timeoutsBehindLocks, at: now.instant)
            return .route(forwarded)
        case .decided(let decided, var copies):
            guard forwarded.operation.isAnswered(by: decided) else { return timeOut(forwarded) }
            // A node that became an owner meanwhile did not ask for copies.
            let lacksCopies =
                forwarded.options.wantsCopies
                ? forwarded.isForUser
                    && !AnswerAdoption(replica: replica).mergeDifferences(
                        among: &copies, of: forwarded, at: now.wall)
                : forwarded.hasSlot(where: replica.owns) && !isMerged
            guard lacksCopies, forwarded.operation.isUpdate, forwarded.isForUser else {
                return .answer(forwarded, .decided(decided, copies: copies))
            }
            return .fetchCopies(forwarded, decided, from: sent.ownership.table.members[Int(sent.node)].id)
        case .read(let form, let marks, _, _):
            guard case .read = forwarded.operation else { return timeOut(forwarded) }
            let key = forwarded.operation.key
            if let form, !forwarded.options.watches,
                AnswerAdoption(replica: replica).isOvertaken(
                    form, ofKey: key.span, askedAt: sent.dispatch.askedAt,
                    awaitsFences: now.instant < forwarded.beganAt + configuration.failoverTimeout,
                    at: now.wall)
            {
                return .retry(forwarded, after: .again)
            }
            return .answer(
                forwarded, marks.isEmpty || replica.historyCheck.trusts(marks) ? answer : .notPrimary)
        case .unsettled:
            if forwarded.options.nearFloor.take() != nil { return .route(forwarded) }
            return forwarded.operation.isPlainRead ? .answer(forwarded, answer) : timeOut(forwarded)
        case .notPrimary:
            forwarded.options.nearFloor = nil
            rpc.effects.dissenter = sent.ownership.addresses[Int(sent.node)]
            return .retry(forwarded, after: answer)
        case .again where forwarded.options.nearFloor != nil && !mayCatchUp(forwarded, at: now):
            forwarded.options.nearFloor = nil
            return .route(forwarded)
        case .again, .inDoubt:
            return .retry(forwarded, after: answer)
        case .postponed:
            return forwarded.postponability == .never ? timeOut(forwarded) : .answer(forwarded, answer)
        }
    }

    /// Handles the loss of an attempt's connection; `wasSent` tells whether the request may have arrived nonetheless.
    mutating func fail(_ key: Key, wasSent: Bool, at now: Moment) -> ForwardingStep? {
        guard let sent = takeSent(key, abandonedWith: .inDoubt) else { return nil }
        guard wasSent else { return .route(sent.forwarded) }
        guard var forwarded = doubting(sent) else { return timeOut(sent.forwarded) }
        guard forwarded.operation.isUpdate else { return pause(forwarded, at: now) }
        // Until its deadline the lost attempt may still be executed, and would then undo writes that follow the retry.
        forwarded.history.expiredDeadline = sent.dispatch.deadline
        if forwarded.isForUser, !forwarded.options.insists {
            forwarded.history.cutOff = forwarded.history.target
        }
        timetable.add(
            attempts.insert(.pausing(forwarded)),
            at: min(max(sent.dispatch.deadlineAt, now.instant), forwarded.endsAt))
        return nil
    }

    /// Runs one task that is due; returns `false` when there is none.
    mutating func takeDue(into step: inout ForwardingStep?, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        guard let key = timetable.takeDue(at: now.instant) else { return false }
        switch attempts[key] {
        case .pausing(let forwarded):
            attempts.remove(key)
            step = .route(forwarded)
        case .sent(let sent):
            step = supervise(sent, key, over: &rpc, at: now)
        case .abandoned, nil:
            break
        }
        return true
    }

    /// Turns a failure into a timeout for a request whose earlier attempt may have written, so it does not imply "no change".
    @inline(never)
    func doubtful(_ answer: ForwardedAnswer, to forwarded: ForwardedRequest) -> ForwardedAnswer {
        guard case .decided(.failed(let failure), _) = answer, !failure.leavesWriteInDoubt else {
            return answer
        }
        return .timedOut(silent: silentMembers(of: forwarded))
    }

    /// Releases the abandoned attempt of a request that has been answered.
    mutating func forget(_ history: History, over rpc: inout PeerRPC) {
        if let key = history.abandoned, case .abandoned(let request, _) = attempts.remove(key) {
            rpc.take(request)
        }
    }

    // MARK: Near owners

    /// The owner that executes a request with a ``ForwardedRequestOptions/nearFloor``; `nil` when it must go to the primary.
    private func nearOwner(
        for forwarded: borrowing ForwardedRequest, in ownership: Ownership, over rpc: borrowing PeerRPC,
        at now: Moment
    ) -> UInt16? {
        guard let owner = ownership.nearestOwner(of: forwarded.slot) else { return nil }
        guard owner != ownership.localIndex else { return owner }
        return rpc.mayAnswer(ownership.addresses[Int(owner)], at: now) ? owner : nil
    }

    /// Handles a peer's request that has a near floor; after a refusal the entry node retries or turns to the primary.
    private func decideNearby(_ forwarded: ForwardedRequest, under ownership: Ownership) -> ForwardingStep {
        guard let floor = forwarded.options.nearFloor, forwarded.operation.mayBeUnordered else {
            return .answer(forwarded, .unsettled)
        }
        let key = forwarded.operation.key
        return
            switch NearRoute.readiness(
                of: replica, for: forwarded.operation.update(atStep: 0)?.rule, ofKey: key.span,
                in: forwarded.slot,
                atLeast: floor)
        {
        case .ready: .decide(forwarded, under: ownership)
        case .behind: .answer(forwarded, .again)
        case .unable: .answer(forwarded, .unsettled)
        }
    }

    /// Whether it is worth waiting for a near owner that is behind.
    private func mayCatchUp(_ forwarded: borrowing ForwardedRequest, at now: Moment) -> Bool {
        guard let floor = forwarded.options.nearFloor, !floor.standsForLoss else { return false }
        // A write that this node has stamped reaches the primary no sooner than the near owner, so waiting longer costs nothing.
        // For other writes, enough time has to remain to replace a silent primary.
        let time =
            floor.origin == replica.origin ? configuration.failoverTimeout : configuration.longestRoundTrip
        return now.instant < forwarded.beganAt + time
    }

    /// The near owner, if it may recently have executed a `local` write of this node to one of the request's keys.
    private func relay(for forwarded: borrowing ForwardedRequest, in ownership: Ownership, at now: Moment)
        -> UInt16?
    {
        guard forwarded.isForUser, replica.recentWrites.hasUnordered(in: forwarded.slot, at: now.wall),
            !forwarded.options.insists,
            let owner = ownership.nearerOwner(of: forwarded.slot), owner != ownership.localIndex
        else { return nil }
        let origin = OriginTag(of: ownership.table.members[Int(owner)].id)
        let hasStamped = forwarded.operation.keys.contains { key in
            let fingerprint = replica.fingerprint(of: key.span)
            return
                switch replica.recentWrites.requirement(ofKey: key.span, fingerprint, at: replica, now.wall)
            {
            case .nothing: false
            case .atLeast(let version): version.origin == origin || version.standsForLoss
            case .primary: true
            }
        }
        return hasStamped ? owner : nil
    }

    // MARK: Private

    private mutating func send(
        _ forwarded: consuming ForwardedRequest, _ choice: ForwardingRoute.Choice, _ route: ForwardingRoute,
        over rpc: inout PeerRPC,
        at now: Moment
    ) -> ForwardingStep? {
        let (ownership, address) = (route.ownership, route.ownership.addresses[Int(choice.node)])
        forwarded.history.target = ownership.table.members[Int(choice.node)].id
        forwarded.history.isOverdue = false
        if wouldOvertake(&forwarded, at: ownership.outboxes[Int(choice.node)], at: now) {
            rpc.effects.prompt(ownership.outboxes[Int(choice.node)])
            rpc.probe(address, at: now)
            return pause(forwarded, at: now)
        }
        if forwarded.isForUser {
            forwarded.options.wantsCopies =
                forwarded.hasSlot(where: ownership.owns)
                || rpc.spansZones
                    && forwarded.operation.update(atStep: 0)?.rule.hidesVersion == true
        }
        let stamp = replica.clock.stamp(at: now.wall)
        let (timeout, allowance) = (
            forwarded.endsAt.elapsed(since: now.instant), allowance(of: forwarded, at: choice, route)
        )
        var options = forwarded.options
        options.doubt = forwarded.history.doubt(inheriting: options)
        options.postponability = forwarded.postponability
        // A millisecond less, because the clock counts whole ones.
        let deadline =
            max(stamp, forwarded.history.peerClock).wall + min(timeout, allowance) - .milliseconds(1)
        options.deadline = min(options.deadline, HybridTimestamp(wall: deadline, counter: 0))
        if !forwarded.isForUser {
            options.hopCount += 1
            options.wantsInvalidation = false
            options.awaitsChange = false
            options.passedOver = Array(
                (options.passedOver + choice.skipped.map(route.tag)).suffix(OwnerList.capacity))
        }
        let message = ForwardedMessage(
            operation: forwarded.operation, concern: forwarded.concern, options: options, timeout: timeout)
        let key = attempts.insert(.abandoned(PeerRequest.Key(rawValue: 0), answer: nil))
        let request = rpc.ask(
            address, kind: DataKind.forwardedRequest, purpose: .forwarding(.forwarded(key)),
            tracedBy: forwarded.trace, at: now
        ) { $0.write(message) }
        guard let request else {
            // The connection is full, so the request waits for room.
            attempts.remove(key)
            rpc.probe(address, at: now)
            return pause(forwarded, at: now)
        }
        let writeCount = forwarded.operation.isUpdate ? 1 : 0
        rpc.zone(at: address)?.count(readCount: 1 - writeCount, writeCount: writeCount)
        timetable.add(key, at: min(now.instant + configuration.probeDelay, forwarded.endsAt))
        attempts[key] = .sent(
            Sent(
                forwarded: forwarded, ownership: ownership, node: choice.node, request: request,
                dispatch: Dispatch(
                    stamp: stamp, deadline: options.deadline, deadlineAt: now.instant + allowance,
                    wall: now.wall)))
        return nil
    }

    /// How long the chosen member has to execute the request; a stand-in gets twice as long, because it first
    /// waits for the primary.
    private func allowance(
        of forwarded: borrowing ForwardedRequest, at choice: ForwardingRoute.Choice, _ route: ForwardingRoute
    )
        -> Duration
    {
        let transfer = Duration.nanoseconds(forwarded.operation.byteCount * Self.nanosecondsPerByte)
        guard route.candidates.count > 1 || forwarded.operation.isPlainRead else {
            return configuration.writeTimeout
        }
        let decidesItself =
            choice.node == route.ownership.ordering.primary(of: forwarded.slot)
            || forwarded.options.nearFloor != nil
        let attemptTimeout = max(
            configuration.failoverTimeout, route.ownership.proximity.roundTrip(to: choice.node) * 2)
        return attemptTimeout * (decidesItself ? 1 : 2) + transfer
    }

    /// Whether a write of concern `local` that was made here has yet to reach the member, and is worth waiting for.
    ///
    /// Later writes do not count, or a key that is written all the time would hold up every request for as long as it may wait.
    private func wouldOvertake(_ forwarded: inout ForwardedRequest, at outbox: Outbox?, at now: Moment)
        -> Bool
    {
        guard forwarded.hasSlot(where: { replica.recentWrites.hasUnordered(in: $0, at: now.wall) }),
            let outbox,
            now.instant < forwarded.beganAt + configuration.failoverTimeout,
            forwarded.operation.keys.contains(where: outbox.isSending)
        else { return false }
        if let awaited = forwarded.history.awaited, awaited.outbox == outbox.number {
            return !outbox.hasDeliveredKeys(before: awaited.mark)
        }
        forwarded.history.awaited = (outbox.number, outbox.mark)
        return true
    }

    /// Checks on an overdue attempt: probes the members, and moves on to the next one if the target is silent.
    private mutating func supervise(_ sent: Sent, _ key: Key, over rpc: inout PeerRPC, at now: Moment)
        -> ForwardingStep?
    {
        var sent = sent
        if sent.forwarded.endsAt <= now.instant,
            !sent.forwarded.operation.isLockless || sent.forwarded.outlastsTimeout,
            !rpc.isSilent(sent.ownership.addresses[Int(sent.node)], at: now)
        {
            sent.forwarded.renewTimeout(
                upTo: configuration.writeTimeout * Self.timeoutsOfPart, at: now.instant)
            sent.forwarded.history.isOverdue = true
            attempts[key] = .sent(sent)
        }
        guard now.instant < sent.forwarded.endsAt else {
            attempts.remove(key)
            rpc.take(sent.request)
            return timeOut(sent.forwarded)
        }
        // Delay this node's departure: afterwards it could learn neither the answer nor which member stands in.
        if sent.forwarded.isForUser, !replica.acceptsRequests {
            replica.recentWrites.noteOverdue(until: sent.forwarded.endsAt)
        }
        let (address, route) = (
            sent.ownership.addresses[Int(sent.node)],
            ForwardingRoute(of: sent.forwarded, in: replica.ownership)
        )
        let mayGoElsewhere =
            rpc.isSilent(address, at: now)
            && (sent.forwarded.operation.isPlainRead || route.choose(over: rpc, at: now) != nil)
        if mayGoElsewhere, let link = rpc[sent.request]?.link, rpc.links.contains(link),
            !rpc.links.isEstablished(link)
        {
            // The attempt has not left this node, so it can be withdrawn without the risk of running twice.
            rpc.set(.withdraw(link), at: now.instant)
        } else if mayGoElsewhere, sent.dispatch.deadlineAt <= now.instant, var forwarded = doubting(sent) {
            forwarded.history.expiredDeadline = sent.dispatch.deadline
            if forwarded.history.doubt != nil, sent.forwarded.history.doubt == nil {
                attempts[key] = .abandoned(sent.request, answer: nil)
                forwarded.history.abandoned = key
            } else {
                attempts.remove(key)
                rpc.take(sent.request)
            }
            return .route(forwarded)
        }
        rpc.probe(address, at: now)
        probe(route, over: &rpc, at: now)
        timetable.add(key, at: min(now.instant + configuration.probeDelay / 2, sent.forwarded.endsAt))
        return nil
    }

    /// Prepares a request for another member although its attempt may have been executed; `nil` if it could then run twice.
    private func doubting(_ sent: Sent) -> ForwardedRequest? {
        var forwarded = sent.forwarded
        guard !forwarded.operation.isRepeatable else {
            forwarded.history.isRepeated = forwarded.operation.isUpdate
            return forwarded
        }
        let suspect = OriginTag(of: sent.ownership.table.members[Int(sent.node)].id)
        guard !forwarded.history.isOverdue,
            sent.node == sent.ownership.ordering.primary(of: forwarded.slot),
            forwarded.history.doubt(inheriting: forwarded.options)?.suspect ?? suspect == suspect
        else { return nil }
        forwarded.history.doubt =
            forwarded.history.doubt
            ?? ForwardedRequestOptions.Doubt(suspect: suspect, since: sent.dispatch.stamp)
        // Only one attempt may be abandoned: a refusal of the earlier one would clear the doubt, but says nothing about this one.
        return forwarded.history.abandoned == nil ? forwarded : nil
    }

    /// Returns the answer of an abandoned attempt that was executed after all; if it was refused instead, clears the doubt.
    private mutating func takeAnswerOfAbandoned(_ forwarded: inout ForwardedRequest) -> ForwardedAnswer? {
        guard let key = forwarded.history.abandoned, case .abandoned(_, let answer?) = attempts[key] else {
            return nil
        }
        attempts.remove(key)
        forwarded.history.abandoned = nil
        switch answer {
        case .decided(let decided, _) where forwarded.operation.isAnswered(by: decided): return answer
        case .again, .notPrimary, .postponed: forwarded.history.doubt = nil
        case .decided, .read, .unsettled, .inDoubt: break
        }
        return nil
    }

    /// Removes and returns an attempt that a request waits for; an abandoned attempt stays, and records `answer`.
    private mutating func takeSent(_ key: Key, abandonedWith answer: ForwardedAnswer) -> Sent? {
        if let request = attempts.read(
            key, { if case .abandoned(let request, _) = $0 { request } else { nil } }) ?? nil
        {
            attempts[key] = .abandoned(request, answer: answer)
            return nil
        }
        guard case .sent(let sent) = attempts.remove(key) else { return nil }
        timetable.skip { [attempts] in !attempts.contains($0) }
        return sent
    }

    private mutating func pause(
        _ forwarded: consuming ForwardedRequest, atLeast shortest: Duration = .zero, at now: Moment
    )
        -> ForwardingStep?
    {
        let delay = min(.milliseconds(1 << min(forwarded.history.retryCount, 8)), Self.longestPause)
        forwarded.history.retryCount += 1
        let dueAt = min(now.instant + max(delay, shortest), forwarded.endsAt)
        timetable.add(attempts.insert(.pausing(forwarded)), at: dueAt)
        return nil
    }

    private func timeOut(_ forwarded: ForwardedRequest) -> ForwardingStep {
        .answer(forwarded, .timedOut(silent: silentMembers(of: forwarded)))
    }

    private func silentMembers(of forwarded: ForwardedRequest) -> [NodeID] {
        // Name the member of the unanswered attempt, not the stand-in, which has answered.
        let suspect = forwarded.history.doubt.flatMap { replica.ownership.member(withOrigin: $0.suspect) }
        return (suspect ?? forwarded.history.target).map { [$0] } ?? []
    }
}
