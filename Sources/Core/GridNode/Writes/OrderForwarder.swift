import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// Brings orders to the member that decides them, and tries again until their time is over.
///
/// A busy primary is waited for, and a silent one is replaced by the next member of the ``OrderRoute``. An order that must not be
/// carried out twice then takes its ``OrderTerms/Doubt`` along, and its first attempt stays open in case the answer still comes.
struct OrderForwarder: ~Copyable {
    typealias Key = GenerationalTable<Attempt>.Key

    /// What has been tried for one order.
    struct History: Sendable {
        fileprivate var retryCount = 0
        /// Whom the latest attempt went to.
        fileprivate var target: NodeID?
        /// The clock of the member that answered last, which may be too far ahead to be merged.
        fileprivate var peerClock = HybridTimestamp.zero
        /// That an attempt of this node may have been carried out.
        fileprivate var doubt: OrderTerms.Doubt?
        /// That attempt, as long as its answer may come.
        fileprivate var abandoned: Key?
        /// The deadline of an attempt that was given up, which the clock has to pass before the next one.
        fileprivate var expiredDeadline: HybridTimestamp?
        /// The member whose connection broke during the last attempt; there is no time to wait for it twice.
        fileprivate var cutOff: NodeID?
        /// The outbox whose writes it has begun to wait for, and where these end.
        fileprivate var awaited: (outbox: UInt32, mark: UInt64)?

        /// Whether a write that is harmless to repeat, and so needs no doubt, may have been carried out.
        fileprivate var isRepeated = false

        /// Whether the primary was passed over.
        fileprivate(set) var hasDetoured = false

        /// Whether an attempt that has not been answered may have changed something.
        var mayHaveWritten: Bool { isRepeated || doubt != nil }

        /// The doubt that a decision has to heed: the earlier one, of the sender or of this node.
        func doubt(inheriting terms: OrderTerms) -> OrderTerms.Doubt? { terms.doubt ?? doubt }
    }

    struct Sent: Sendable {
        let order: Order
        let ownership: Ownership
        let node: UInt16
        let request: PeerRequest.Key
        let dispatch: Dispatch
        let dialect: OrderDialect
    }

    /// When an attempt was sent, and until when it may be carried out.
    struct Dispatch: Sendable {
        let stamp: HybridTimestamp
        let deadline: HybridTimestamp
        /// When the clocks have passed the deadline.
        let deadlineAt: Instant
    }

    enum Attempt: Sendable {
        case sent(Sent)
        case pausing(Order)
        case abandoned(PeerRequest.Key, answer: OrderAnswer?)
    }

    /// How often an order is passed on at most, however the members differ in whom they take for the primary.
    private static let maximumHopCount: UInt8 = 2
    private static let longestPause = Duration.milliseconds(16)
    /// How much longer a member is waited for with each byte that it has to receive first: 16 MB in a second.
    private static let nanosecondsPerByte = 60

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var attempts = GenerationalTable<Attempt>()
    private var timetable = Timetable<Key>()

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    var count: Int { attempts.count }

    var nextDeadline: Instant { timetable.next }

    /// Sends an order on its way, or says that it is to be decided here.
    mutating func route(_ order: Order, rival: UInt16?, over rpc: inout PeerRPC, at now: Moment) -> OrderStep?
    {
        var order = order
        if let answer = takeAnswerOfAbandoned(&order) { return .answer(order, answer) }
        // It lies within the permitted offset, unless a clock is wrong; a stand-in then stamps as it can.
        if let deadline = order.history.expiredDeadline.take() {
            try? replica.clock.observe(deadline, at: now.wall)
        }
        guard now.instant < order.endsAt else { return timeOut(order) }
        let ownership = replica.ownership
        if order.terms.nearFloor != nil {
            if !order.isForUser { return decideNearby(order) }
            let owner = nearOwner(for: order, in: ownership, over: rpc, at: now)
            if let owner, owner == ownership.localIndex, order.decision.isUpdate { return .decide(order) }
            if let owner, owner != ownership.localIndex {
                let choice = OrderRoute.Choice(node: owner, skipped: [])
                return send(order, choice, OrderRoute(of: order, in: ownership), over: &rpc, at: now)
            }
            order.terms.nearFloor = nil
        }
        let isPrimary = ownership.isPrimary(of: order.slot) && order.terms.passedOver.isEmpty
        if rival == nil, isPrimary || order.terms.insists && !order.isForUser {
            return isPrimary || ownership.owns(order.slot)
                ? .decide(order) : .retry(order, after: .notPrimary)
        }
        guard order.slots.count == 1 else { return .answer(order, .decided(.failed(.notReady))) }
        let route = OrderRoute(of: order, in: ownership, by: relay(for: order, in: ownership, at: now))
        var choice = rival.flatMap {
            Int($0) < ownership.addresses.count ? OrderRoute.Choice(node: $0, skipped: []) : nil
        }
        choice = choice ?? route.choose(avoiding: order.history.cutOff.take(), over: rpc, at: now)
        if choice == nil, order.decision.isPlainRead { return .answer(order, .notPrimary) }
        // A primary that has just said good-bye needs no stand-in.
        let isEarly = now.instant < order.beganAt + configuration.probeDelay
        if choice?.skipped.isEmpty != true, isEarly, replica.isPlacementDue { return pause(order, at: now) }
        guard let choice = choice ?? route.lastResort(over: rpc, at: now) else {
            // The others close their connections to a member that has said good-bye.
            if !order.isForUser, replica.primacy.hasResigned { return .retry(order, after: .notPrimary) }
            let failure = OperationFailure.ownersUnreachable(
                answered: 0, required: 1, unreachable: ownership.nodes(route.candidates))
            return .answer(order, .decided(.failed(failure)))
        }
        if !choice.skipped.isEmpty { order.history.hasDetoured = true }
        guard choice.node != ownership.localIndex else { return .decide(order) }
        // A node that is about to end passes nothing on: nobody would learn what has become of it.
        guard order.isForUser || order.terms.hopCount < Self.maximumHopCount && !replica.primacy.hasResigned
        else {
            return .retry(order, after: .notPrimary)
        }
        return send(order, choice, route, over: &rpc, at: now)
    }

    /// Looks after an order that was sent in a request batch; returns the request under which its answer is expected.
    mutating func adopt(
        _ order: consuming Order, sentTo node: UInt16, in ownership: Ownership, _ dispatch: Dispatch,
        over rpc: inout PeerRPC, at now: Moment
    ) -> PeerRequest.Key {
        order.history.target = ownership.table.members[Int(node)].id
        let key = attempts.insert(.abandoned(PeerRequest.Key(rawValue: 0), answer: nil))
        let request = rpc.reserve(.write(.order(key)), at: now)
        attempts[key] = .sent(
            Sent(
                order: order, ownership: ownership, node: node, request: request, dispatch: dispatch,
                dialect: .current))
        timetable.add(key, at: now.instant)
        return request
    }

    /// Forgets an order that still waits for the answer to this attempt; returns whether there was one.
    mutating func withdraw(_ key: Key) -> Bool {
        guard case .sent = attempts[key] else { return false }
        return takeSent(key, abandonedWith: .again) != nil
    }

    /// Tries again after an answer that is no decision, or passes it on to the peer that is to do so.
    ///
    /// A retry that the ``RetryBudget`` does not cover waits longer.
    mutating func retry(
        _ order: consuming Order, after answer: OrderAnswer, over rpc: inout PeerRPC, at now: Moment
    ) -> OrderStep? {
        let isPassedUp = if case .peer(_, _, .current) = order.client { true } else { false }
        let age = now.instant.elapsed(since: order.beganAt)
        let mayGoOn: Bool
        switch answer {
        case .decided, .read, .unsettled:
            preconditionFailure("an order that has its answer is not tried again")
        case .again:
            mayGoOn = replica.clock.stamp(at: now.wall) <= order.terms.deadline
        case .inDoubt:
            mayGoOn = order.history.abandoned != nil
        case .notPrimary where order.decision.isPlainRead:
            // With the version of the write, any owner that has it can answer.
            let version = replica.recentWrites.exactVersion(ofKey: order.decision.key, at: replica, now.wall)
            mayGoOn =
                !isPassedUp && age < configuration.patience && (version == nil || replica.readsFromPrimary)
        case .notPrimary:
            mayGoOn = !isPassedUp && (order.isForUser || !order.terms.insists)
            if order.terms.insists {
                order.terms.passedOver.append(order.history.target.map(OriginTag.init) ?? replica.origin)
            }
            if age >= configuration.writeTimeout / 2 { order.terms.insists = true }
        }
        guard !mayGoOn else {
            let isCovered = rpc.mayRetry(at: now)
            if isCovered { rpc.retries.spend(retryCount: 1) }
            return pause(order, atLeast: isCovered ? .zero : configuration.probeDelay / 2, at: now)
        }
        let isDoubtUnknown = order.terms.doubt == nil && (order.history.doubt != nil || answer == .inDoubt)
        return isDoubtUnknown ? timeOut(order) : .answer(order, answer)
    }

    /// Takes the answer to an attempt; `clock` is that of its sender.
    mutating func receive(
        _ answer: OrderAnswer, isMerged: Bool = false, clock: HybridTimestamp, for key: Key,
        over rpc: inout PeerRPC, at now: Moment
    ) -> OrderStep? {
        let answer = answer.withoutBlame(on: replica.node)
        guard let sent = takeSent(key, abandonedWith: answer) else { return nil }
        var order = sent.order
        order.history.peerClock = clock
        switch answer {
        case .decided(let decided, let copies):
            guard order.decision.isAnswered(by: decided) else { return timeOut(order) }
            // A node that became an owner meanwhile did not ask for copies.
            let lacksCopies =
                order.terms.wantsCopies
                ? !sent.dialect.hasTerms
                    || order.isForUser
                        && !AnswerAdoption(replica: replica).mergeDifferences(
                            among: copies, of: order, at: now.wall)
                : replica.owns(order.slot) && !isMerged
            guard lacksCopies, order.decision.isUpdate, order.isForUser else {
                return .answer(order, answer)
            }
            return .fetchCopies(order, decided, from: sent.ownership.table.members[Int(sent.node)].id)
        case .read(let form, let marks, _, _):
            guard case .read = order.decision else { return timeOut(order) }
            let key = order.decision.key
            if let form, !order.terms.watches,
                AnswerAdoption(replica: replica).isOvertaken(
                    form, ofKey: key.span, askedAt: sent.dispatch.stamp.wall,
                    awaitsFences: now.instant < order.beganAt + configuration.patience, at: now.wall)
            {
                return .retry(order, after: .again)
            }
            return .answer(order, marks.isEmpty || replica.kinship.trusts(marks) ? answer : .notPrimary)
        case .unsettled:
            if order.terms.nearFloor.take() != nil { return .route(order) }
            return order.decision.isPlainRead ? .answer(order, answer) : timeOut(order)
        case .notPrimary:
            order.terms.nearFloor = nil
            rpc.effects.dissenter = sent.ownership.addresses[Int(sent.node)]
            return .retry(order, after: answer)
        case .again where order.terms.nearFloor != nil && !mayCatchUp(order, at: now):
            order.terms.nearFloor = nil
            return .route(order)
        case .again, .inDoubt:
            return .retry(order, after: answer)
        }
    }

    /// The connection of an attempt is gone; `wasSent` tells whether the order may have arrived all the same.
    mutating func fail(_ key: Key, wasSent: Bool, at now: Moment) -> OrderStep? {
        guard let sent = takeSent(key, abandonedWith: .inDoubt) else { return nil }
        guard wasSent else { return .route(sent.order) }
        guard var order = doubting(sent) else { return timeOut(sent.order) }
        guard order.decision.isUpdate, sent.dialect.hasTerms else { return pause(order, at: now) }
        // Until its deadline the attempt may yet be carried out, and would undo what comes after the next one.
        order.history.expiredDeadline = sent.dispatch.deadline
        if order.isForUser, !order.terms.insists { order.history.cutOff = order.history.target }
        timetable.add(
            attempts.insert(.pausing(order)),
            at: min(max(sent.dispatch.deadlineAt, now.instant), order.endsAt))
        return nil
    }

    /// Does one thing that is due; returns `false` when there is none.
    mutating func takeDue(into step: inout OrderStep?, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        guard let key = timetable.takeDue(at: now.instant) else { return false }
        switch attempts[key] {
        case .pausing(let order):
            attempts.remove(key)
            step = .route(order)
        case .sent(let sent):
            step = supervise(sent, key, over: &rpc, at: now)
        case .abandoned, nil:
            break
        }
        return true
    }

    /// The answer to an order that may have written: a refusal of its last attempt must not say that nothing has changed.
    @inline(never)
    func doubtful(_ answer: OrderAnswer, to order: Order) -> OrderAnswer {
        guard case .decided(.failed(let failure), _) = answer, !failure.leavesWriteInDoubt else {
            return answer
        }
        return .timedOut(silent: silentMembers(of: order))
    }

    /// An order has been answered.
    mutating func forget(_ history: History, over rpc: inout PeerRPC) {
        if let key = history.abandoned, case .abandoned(let request, _) = attempts.remove(key) {
            rpc.take(request)
        }
    }

    // MARK: Near owners

    /// The owner that decides an order with a ``OrderTerms/nearFloor``; `nil` when the primary has to after all.
    private func nearOwner(
        for order: borrowing Order, in ownership: Ownership, over rpc: borrowing PeerRPC, at now: Moment
    ) -> UInt16? {
        guard let owner = ownership.nearestOwner(of: order.slot) else { return nil }
        guard owner != ownership.localIndex else { return owner }
        let address = ownership.addresses[Int(owner)]
        let isReached = !rpc.isSilent(address, at: now) && !rpc.isUnreachable(address, at: now)
        return isReached && rpc.member(owner, of: ownership, supports: .zones) ? owner : nil
    }

    /// What this node does with such an order of a peer; the entry node retries it, or turns to the primary.
    private func decideNearby(_ order: Order) -> OrderStep {
        guard let floor = order.terms.nearFloor, order.decision.mayBeUnordered else {
            return .answer(order, .unsettled)
        }
        let key = order.decision.key
        return
            switch NearRoute.readiness(
                of: replica, for: order.decision.update(atStep: 0)?.rule, ofKey: key.span, in: order.slot,
                atLeast: floor)
        {
        case .ready: .decide(order)
        case .behind: .answer(order, .again)
        case .unable: .answer(order, .unsettled)
        }
    }

    /// Whether it is worth waiting for a near owner that is behind.
    private func mayCatchUp(_ order: borrowing Order, at now: Moment) -> Bool {
        guard let floor = order.terms.nearFloor, !floor.standsForLoss else { return false }
        // What this node has stamped reaches the primary no sooner; otherwise time has to remain for a silent primary.
        let time = floor.origin == replica.origin ? configuration.patience : configuration.longestRoundTrip
        return now.instant < order.beganAt + time
    }

    /// The near owner, if it may lately have stamped a write of this node to a key of the order.
    private func relay(for order: borrowing Order, in ownership: Ownership, at now: Moment) -> UInt16? {
        guard order.isForUser, replica.recentWrites.hasUnordered(at: now.wall), !order.terms.insists,
            let owner = ownership.nearerOwner(of: order.slot), owner != ownership.localIndex
        else { return nil }
        let origin = OriginTag(of: ownership.table.members[Int(owner)].id)
        let hasStamped = order.decision.keys.contains { key in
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
        _ order: consuming Order, _ choice: OrderRoute.Choice, _ route: OrderRoute, over rpc: inout PeerRPC,
        at now: Moment
    ) -> OrderStep? {
        let (ownership, address) = (route.ownership, route.ownership.addresses[Int(choice.node)])
        order.history.target = ownership.table.members[Int(choice.node)].id
        let dialect = OrderDialect(of: choice.node, in: ownership, over: rpc)
        let isInDoubt = order.history.doubt(inheriting: order.terms) != nil
        if let refusal = dialect.refusal(
            of: order.decision, isInDoubt: isInDoubt, by: choice.node, in: ownership, over: rpc)
        {
            return refusal == .inDoubt ? timeOut(order) : .answer(order, refusal)
        }
        if wouldOvertake(&order, at: ownership.outboxes[Int(choice.node)], at: now) {
            rpc.probe(address, at: now)
            return pause(order, at: now)
        }
        if order.isForUser {
            order.terms.wantsCopies =
                ownership.owns(order.slot)
                || rpc.spansZones && dialect.hasTerms
                    && order.decision.update(atStep: 0)?.rule.hidesVersion == true
        }
        let stamp = replica.clock.stamp(at: now.wall)
        let (timeout, allowance) = (
            order.endsAt.elapsed(since: now.instant), allowance(of: order, at: choice, route)
        )
        var terms = order.terms
        terms.doubt = order.history.doubt(inheriting: terms)
        if order.isForUser { terms.takesDeltas = terms.wantsCopies }
        // A millisecond less, because the clock counts whole ones.
        let deadline = max(stamp, order.history.peerClock).wall + min(timeout, allowance) - .milliseconds(1)
        terms.deadline = min(terms.deadline, HybridTimestamp(wall: deadline, counter: 0))
        if !order.isForUser {
            terms.hopCount += 1
            terms.wantsNews = false
            terms.awaitsChange = false
            terms.passedOver = Array(
                (terms.passedOver + choice.skipped.map(route.tag)).suffix(OwnerList.capacity))
        }
        let message = OrderMessage(
            decision: order.decision, concern: order.concern, terms: terms, timeout: timeout)
        let key = attempts.insert(.abandoned(PeerRequest.Key(rawValue: 0), answer: nil))
        let request = rpc.ask(
            address, kind: dialect.kind(of: order.decision), purpose: .write(.order(key)),
            tracedBy: order.trace, at: now
        ) { dialect.write(message, into: &$0) }
        guard let request else {
            // The connection is full: the order waits for room.
            attempts.remove(key)
            rpc.probe(address, at: now)
            return pause(order, at: now)
        }
        let writeCount = order.decision.isUpdate ? 1 : 0
        rpc.zone(at: address)?.count(readCount: 1 - writeCount, writeCount: writeCount)
        timetable.add(key, at: min(now.instant + configuration.probeDelay, order.endsAt))
        attempts[key] = .sent(
            Sent(
                order: order, ownership: ownership, node: choice.node, request: request,
                dispatch: Dispatch(
                    stamp: stamp, deadline: terms.deadline, deadlineAt: now.instant + allowance),
                dialect: dialect))
        return nil
    }

    /// For how long the member that is chosen may decide: whoever is not the primary may have to wait for it first.
    private func allowance(of order: borrowing Order, at choice: OrderRoute.Choice, _ route: OrderRoute)
        -> Duration
    {
        let transfer = Duration.nanoseconds(order.decision.byteCount * Self.nanosecondsPerByte)
        guard route.candidates.count > 1 || order.decision.isPlainRead else {
            return configuration.writeTimeout
        }
        let decidesItself =
            choice.node == route.ownership.ordering.primary(of: order.slot) || order.terms.nearFloor != nil
        let patience = max(configuration.patience, route.ownership.proximity.roundTrip(to: choice.node) * 2)
        return patience * (decidesItself ? 1 : 2) + transfer
    }

    /// Whether a write of concern `local` that was made here has yet to reach the member, and is worth waiting for.
    ///
    /// Later writes do not count, or a key that is written all the time would hold up every request for as long as it may wait.
    private func wouldOvertake(_ order: inout Order, at outbox: Outbox?, at now: Moment) -> Bool {
        guard replica.recentWrites.hasUnordered(at: now.wall), let outbox,
            now.instant < order.beganAt + configuration.patience,
            order.decision.keys.contains(where: outbox.isSending)
        else { return false }
        if let awaited = order.history.awaited, awaited.outbox == outbox.number {
            return !outbox.hasDeliveredKeys(before: awaited.mark)
        }
        order.history.awaited = (outbox.number, outbox.mark)
        return true
    }

    /// Looks after an attempt that takes long.
    private mutating func supervise(_ sent: Sent, _ key: Key, over rpc: inout PeerRPC, at now: Moment)
        -> OrderStep?
    {
        guard now.instant < sent.order.endsAt else {
            attempts.remove(key)
            rpc.take(sent.request)
            return timeOut(sent.order)
        }
        // A node that has said good-bye could learn neither the answer nor who decides instead.
        if sent.order.isForUser, !replica.acceptsRequests {
            replica.recentWrites.noteOverdue(until: sent.order.endsAt)
        }
        let (address, route) = (
            sent.ownership.addresses[Int(sent.node)], OrderRoute(of: sent.order, in: replica.ownership)
        )
        let mayGoElsewhere =
            rpc.isSilent(address, at: now)
            && (sent.order.decision.isPlainRead || route.choose(over: rpc, at: now) != nil)
        if mayGoElsewhere, let link = rpc[sent.request]?.link, rpc.links.contains(link),
            !rpc.links.isEstablished(link)
        {
            // The attempt has not left this node, so taking it back leaves no doubt.
            rpc.set(.withdraw(link), at: now.instant)
        } else if mayGoElsewhere, sent.dispatch.deadlineAt <= now.instant, var order = doubting(sent) {
            order.history.expiredDeadline = sent.dispatch.deadline
            if order.history.doubt != nil, sent.order.history.doubt == nil {
                attempts[key] = .abandoned(sent.request, answer: nil)
                order.history.abandoned = key
            } else {
                attempts.remove(key)
                rpc.take(sent.request)
            }
            return .route(order)
        }
        // The next ones may be behind the same partition, and there is time to wait for one silence only.
        rpc.probe(address, at: now)
        for node in route.candidates where node != route.ownership.localIndex {
            rpc.probe(route.ownership.addresses[Int(node)], at: now)
        }
        timetable.add(key, at: min(now.instant + configuration.probeDelay / 2, sent.order.endsAt))
        return nil
    }

    /// The order as it may go elsewhere although its attempt may have been carried out; `nil` when nobody could tell there.
    private func doubting(_ sent: Sent) -> Order? {
        var order = sent.order
        guard !order.decision.isRepeatable else {
            order.history.isRepeated = order.decision.isUpdate
            return order
        }
        let suspect = OriginTag(of: sent.ownership.table.members[Int(sent.node)].id)
        guard sent.dialect.hasTerms, sent.node == sent.ownership.ordering.primary(of: order.slot),
            order.history.doubt(inheriting: order.terms)?.suspect ?? suspect == suspect
        else { return nil }
        order.history.doubt =
            order.history.doubt ?? OrderTerms.Doubt(suspect: suspect, since: sent.dispatch.stamp)
        // The answer to an earlier attempt would end the doubt, and says nothing about this one.
        return order.history.abandoned == nil ? order : nil
    }

    /// Returns the decision of an abandoned attempt; when that was refused instead, the doubt is over.
    private mutating func takeAnswerOfAbandoned(_ order: inout Order) -> OrderAnswer? {
        guard let key = order.history.abandoned, case .abandoned(_, let answer?) = attempts[key] else {
            return nil
        }
        attempts.remove(key)
        order.history.abandoned = nil
        switch answer {
        case .decided(let decided, _) where order.decision.isAnswered(by: decided): return answer
        case .again, .notPrimary: order.history.doubt = nil
        case .decided, .read, .unsettled, .inDoubt: break
        }
        return nil
    }

    /// Removes an attempt that an order waits for; one that was abandoned keeps `answer` instead.
    private mutating func takeSent(_ key: Key, abandonedWith answer: OrderAnswer) -> Sent? {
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

    private mutating func pause(_ order: consuming Order, atLeast shortest: Duration = .zero, at now: Moment)
        -> OrderStep?
    {
        let delay = min(.milliseconds(1 << min(order.history.retryCount, 8)), Self.longestPause)
        order.history.retryCount += 1
        let dueAt = min(now.instant + max(delay, shortest), order.endsAt)
        timetable.add(attempts.insert(.pausing(order)), at: dueAt)
        return nil
    }

    private func timeOut(_ order: Order) -> OrderStep {
        .answer(order, .timedOut(silent: silentMembers(of: order)))
    }

    private func silentMembers(of order: Order) -> [NodeID] {
        // Whoever passed the order on has answered; the member in doubt has not.
        let suspect = order.history.doubt.flatMap { replica.ownership.member(withOrigin: $0.suspect) }
        return (suspect ?? order.history.target).map { [$0] } ?? []
    }
}
