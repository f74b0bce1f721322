internal import GridCache
internal import GridCollections
internal import GridDeterminism
internal import GridDriver
internal import GridLink
internal import GridMembership
internal import GridNode
internal import GridReplication
internal import GridSimulatedCluster
internal import GridVersioning

/// One process of a simulated member, as its `GridCache` uses it.
///
/// Operations run synchronously: each advances virtual time until its answer arrives, or its caller stops waiting.
final class SimulatedHost: NodeHost {
    let identity: LinkIdentity
    let replica: Replica
    private let member: Int
    private let life: Int
    private let world: SharedWorld
    private let initialMembers: Locked<InitialMembers>

    /// How far virtual time advances between checks for the initial members.
    private static let waitingStep = Duration.milliseconds(10)

    init(
        of process: SimulatedCluster.Process, member: Int, in world: SharedWorld,
        awaiting initial: InitialMembers
    ) {
        identity = process.identity
        replica = process.replica
        life = process.life
        self.member = member
        self.world = world
        initialMembers = Locked(initial)
        // Reading the overview counts the members that are already visible toward the initial members.
        _ = overview
    }

    var clock: MemberClock {
        let (world, replica, member, life) = (world, replica, member, life)
        return .simulated {
            world.use { world in
                let now = world.moment(of: member)
                // A process that has ended must not serve reads from its old store.
                if world.process(of: member)?.life != life { replica.refuseRequests() }
                return now
            }
        }
    }

    var overview: NodeOverview {
        var overview = world.use { $0.overview(ofLife: life, of: member) }
        let liveCount = overview.liveMemberCount
        overview.awaitedMemberCount = initialMembers.withLock { initial in
            initial.note(liveCount: liveCount)
            return initial.awaitedCount
        }
        return overview
    }

    func observeMembers(_ observer: @escaping @Sendable (MemberChange) -> Void) {
        world.use { $0.observeMembers(ofLife: life, of: member, observer) }
    }

    var isStopped: Bool { world.use { $0.process(of: member)?.life != life } }

    var listeningProblem: String? { nil }

    func waitUntilReady(within timeout: Duration) async -> Bool {
        var rest = max(timeout, .zero)
        while replica.snapshots.hold == .gathering {
            guard rest > .zero, !isStopped else { return false }
            let step = min(rest, Self.waitingStep)
            world.use { $0.advance(by: step) }
            rest -= step
        }
        return world.use { [rest] in $0.waitUntilReady(life: life, of: member, within: rest) }
    }

    func storeLocally(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, expiry: WallTime?,
        _ concern: GridReplication.WriteConcern
    ) throws(OperationFailure) -> Version? {
        // The simulation records the request, so the key and the value have to be copied here.
        let update = EntryUpdate(
            key: [UInt8](copying: key), value: .store([UInt8](copying: value)),
            expiry: expiry.map { .at($0) } ?? .never)
        let version = try world.use { (world) throws(OperationFailure) in
            try world.change(update, concern: concern, life: life, of: member)
        }
        if version != nil { deliverUpdates() }
        return version
    }

    /// Leaves every change to a data plane, which records it.
    func changeLocally(_ request: CacheRequest) -> CacheAnswer? { nil }

    func submit(
        _ request: CacheRequest, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (CacheAnswer) -> Void
    ) {
        guard ticket.send() else { return }
        let found = answer(holding: ticket) { $0.begin(request, life: life, of: member, $1) }
        let answer = world.use { $0.conclude(request, with: found, of: member) }
        guard ticket.isAwaited else { return }
        switch request {
        // Claiming a loader's lease does not wake the waiting tasks, so there is nothing to deliver.
        case .update(let update, _) where update.labelling == .leasing && update.reportsPrevious: break
        case .update, .transaction: deliverUpdates()
        case .read, .boundedRead, .orderedRead: break
        }
        completion(answer)
    }

    func submit(
        _ transaction: CrossSlotTransaction, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (CrossSlotTransaction.Outcome) -> Void
    ) {
        let outcome = answer(holding: ticket) {
            $0.begin(transaction, holding: ticket, life: life, of: member, $1)
        }
        guard ticket.isAwaited else { return }
        deliverUpdates()
        completion(outcome ?? .torn(.interrupted(writes: true)))
    }

    func submit(
        _ clusterQuery: ClusterQuery, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) {
        guard ticket.send() else { return }
        let result = answer(holding: ticket) { $0.begin(clusterQuery, life: life, of: member, $1) }
        guard ticket.isAwaited else { return }
        switch clusterQuery {
        case .invalidate, .flush: deliverUpdates()
        default: break
        }
        completion(result ?? .failure(.interrupted(writes: clusterQuery.isUpdate)))
    }

    func send(_ background: BackgroundRequest) { world.use { $0.send(background, life: life, of: member) } }

    /// Lets time pass until what `begin` starts is answered; `nil` if the process or the caller's wait ends first.
    private func answer<Answer: Sendable>(
        holding ticket: RequestTicket,
        to begin: (borrowing SimulatedCluster, @escaping @Sendable (Answer) -> Void) -> Instant
    ) -> Answer? {
        let answer = Locked<Answer?>(nil)
        let end = world.use { begin($0) { found in answer.withLock { $0 = found } } }
        world.live(until: end) { world in
            answer.withLock { $0 != nil } || !ticket.isAwaited || world.life(life, of: member) == nil
        }
        world.use { $0.waitOutPause(of: member) }
        return answer.withLock { $0 }
    }

    func publish(_ message: ChannelMessage) {
        world.use { $0.publish(message, life: life, of: member) }
        // The query is answered only after the message has been sent.
        perform(.visibility) { _ in }
        world.use { $0.advance(by: $0.propagationTime) }
    }

    func observeChannels(_ observer: MessageInbox.Observer) { replica.inbox.add(observer) }

    func schedule(after delay: Duration, _ body: @escaping @Sendable () -> Void) -> @Sendable () -> Void {
        world.schedule(after: delay, body)
    }

    /// Delivers the messages in flight, then waits for `alarm`, which from then on depends on other tasks advancing virtual time.
    func waitForInvalidation(_ alarm: Alarm) async {
        world.countSleepers(by: 1)
        world.use { world in _ = world.live(until: world.now + world.propagationTime) { alarm.isRung } }
        await alarm.wait()
        world.countSleepers(by: -1)
    }

    private func deliverUpdates() {
        if world.hasSleepers { world.use { $0.advance(by: $0.propagationTime) } }
    }

    func leave(timeout: Duration, limit: Duration) async {
        world.use { $0.leave(life: life, of: member, within: timeout, upTo: limit) }
    }

    func stop() {
        world.use { $0.stop(life: life, of: member) }
    }

    /// Does nothing, because the process lives as long as its cluster, whether or not the test holds its cache.
    func cacheWasReleased() {}
}

extension SimulatedCluster {
    /// The time that an update needs to reach every member, even over a new connection.
    fileprivate var propagationTime: Duration { .milliseconds(30) + networkConditions.meanDelay * 16 }

    /// The view that one process of a member has of the cluster; empty if that process has ended.
    fileprivate func overview(ofLife life: Int, of member: Int) -> NodeOverview {
        var overview = NodeOverview()
        guard let view = view(ofLife: life, of: member) else { return overview }
        overview.members = view.members
        overview.isReady = view.isReady
        overview.viewHash = view.hash
        overview.membership = view.statistics
        overview.condition = view.condition
        return overview
    }
}
