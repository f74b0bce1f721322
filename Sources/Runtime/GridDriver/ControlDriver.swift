import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
import GridReplication
import GridRuntime
import GridStore
import GridTransport
import GridVersioning
import Synchronization

/// The control plane on its loop: drives the ``Node``, accepts inbound connections, and forwards placement changes to the data planes.
///
/// Confined to the thread of its loop, except where it says otherwise.
final class ControlDriver: @unchecked Sendable {
    // `@unchecked Sendable`: `published`, `failed`, `refusals`, the observers and `readiness` are synchronised; every other use happens on the loop's
    // thread, as the machine's driver checks.

    /// The interval of the periodic review of clocks, deadlines and statistics.
    private static let reviewInterval = Duration.milliseconds(100)
    /// Problems are reported once in this many reviews.
    private static let reviewsPerReport = 10

    let readiness = Readiness()

    private let runtime: RuntimeConfiguration
    private var configuration: NodeConfiguration { runtime.node }
    private let loop: EventLoop
    private let planes: [PlaneDriver]
    private let upkeep: UpkeepDriver
    /// May be called from any thread.
    let observer: @Sendable (NodeEvent) -> Void
    private let published = Locked(NodeOverview())
    private let failed = Locked(SocketError?.none)
    private let refusals = Atomic<UInt64>(0)
    private let memberObservers = Locked<[@Sendable (MemberChange) -> Void]>([])
    private let overviewObservers = Locked<[@Sendable () -> Void]>([])

    private var driver: MachineDriver<Node>?
    private var acceptor: Acceptor?
    private var wasStarted = false
    private var isClockBehind = false
    private var lacksCopies = false
    private var listener: (any PeerListener)?
    private var reviewTimer: LoopTimer?
    private var pulseTimer: LoopTimer?
    private var reviewCount = 0
    private var nextPlane = 0
    private var initialMembers: (seen: InitialMembers, placed: InitialMembers)
    private var onLeft: (() -> Void)?
    /// The revision of the view that was published last.
    private var publishedRevision: UInt64 = 0
    /// The seeds whose host names are being looked up.
    private var soughtSeeds: Set<NodeAddress> = []

    init(
        _ runtime: RuntimeConfiguration, on loop: EventLoop, planes: [PlaneDriver], upkeep: UpkeepDriver,
        observer: @escaping @Sendable (NodeEvent) -> Void
    ) {
        self.runtime = runtime
        self.loop = loop
        self.planes = planes
        self.upkeep = upkeep
        self.observer = observer
        let members = InitialMembers(minimumCount: runtime.node.minimumInitialMemberCount)
        initialMembers = (members, members)
    }

    /// This node's latest published view of the cluster; from any thread.
    var overview: NodeOverview { published.withLock { $0 } }

    /// The error that kept the node from listening, if any; from any thread.
    var failure: SocketError? { failed.withLock { $0 } }

    /// How many inbound connections were refused; from any thread.
    var refusedStrangerCount: UInt64 { refusals.load(ordering: .relaxed) }

    /// Registers `observer` for all future membership changes; from any thread.
    func observeMembers(_ observer: @escaping @Sendable (MemberChange) -> Void) {
        memberObservers.withLock { $0.append(observer) }
    }

    func observeOverview(_ observer: @escaping @Sendable () -> Void) {
        overviewObservers.withLock { $0.append(observer) }
    }

    /// Starts the control plane; call it on the loop's thread.
    ///
    /// A node that peers cannot reach must not join. So if the listener fails, nothing starts, the observer gets `.failed`, and waits for
    /// readiness return `false`. A later call only replaces the discovered seeds.
    func start(discovered: [NodeAddress] = [], replica: Replica, on listener: any PeerListener) {
        guard !exchange(&wasStarted, with: true) else {
            driver?.run { node, now, _ in node.use(discoveredSeeds: discovered, at: now) }
            return
        }
        do throws(SocketError) {
            try listener.start(on: loop, onRefusal: { [observer] in observer(.notAccepted($0)) }) {
                [weak self] connection in self?.welcome(connection)
            }
        } catch {
            failed.withLock { $0 = error }
            readiness.close()
            observer(.failed(error))
            return
        }
        let node = Node(
            configuration: configuration, replica: replica, random: SeededRandom(seed: SystemEntropy.seed()))
        let transport = makeTransport(on: loop, connectTimeout: configuration.controlLink.connectTimeout)
        transport.onDistrust = { [weak self, observer] peer in
            observer(.distrusted(peer))
            if let address = peer.address { self?.noteRefusal(.authentication, by: address) }
        }
        transport.onForeignPeer = { [weak self, observer] peer in
            observer(.foreign(peer))
            self?.noteRefusal(.otherTransport, by: peer.address)
        }
        let clusterTime = node.replica.clusterTime
        let driver = MachineDriver(node, following: clusterTime, on: loop, over: transport) {
            [weak self] effects in
            self?.perform(effects)
        }
        self.driver = driver
        self.listener = listener
        acceptor = makeAcceptor()
        observer(.started)
        driver.run { [runtime] node, now, effects in
            node.use(discoveredSeeds: discovered, at: now)
            node.start(seeds: runtime.seeds, at: now, into: &effects)
        }
        publish()
        review(replica)
        upkeep.start()
        watchForStalls(of: replica)
    }

    /// Makes the transport for one state machine; call it on the thread of `loop`, which may be any loop.
    func makeTransport(on loop: EventLoop, connectTimeout: Duration) -> LinkTransport {
        let transport = LinkTransport(runtime.carrier, on: loop, connectTimeout: connectTimeout)
        transport.onReport = { [observer, own = configuration.identity.address] report in
            // The address check has an event of its own.
            if report.address != own { observer(.troubled(report)) }
        }
        transport.onDistrust = { [observer] in observer(.distrusted($0)) }
        transport.onForeignPeer = { [observer] in observer(.foreign($0)) }
        return transport
    }

    /// Makes the acceptor on the last data plane's loop, because each authentication takes a millisecond and must not delay probes.
    private func makeAcceptor() -> Acceptor {
        let acceptor = Acceptor(
            local: configuration.identity, on: planes.last?.loop ?? loop,
            allowance: ConnectionAllowance(maximumCount: runtime.maximumConnectionCountPerAddress),
            handshakeTimeout: configuration.controlLink.connectTimeout)
        acceptor.onMember = { [weak self] peer, connection in
            guard let self, runtime.admitsMembers else { return }
            loop.submit { self.route(peer, connection) }
        }
        acceptor.onRefusal = { [weak self] stranger in
            // That is how the address check succeeds. A seed that is this node is reported by the end that dials.
            if stranger.refusal != .sameNode { self?.refused(.refused(stranger)) }
        }
        acceptor.onDistrust = { [weak self] stranger in self?.refused(.distrusted(stranger)) }
        acceptor.onCrowd = { [weak self] address in self?.refused(.crowded(address)) }
        return acceptor
    }

    private func welcome(_ connection: any HandedOverStream) {
        guard let acceptor else { return }
        acceptor.loop.submit { acceptor.receive(connection) }
    }

    /// Counts and reports a refused connection; from any thread.
    private func refused(_ reported: NodeEvent) {
        refusals.wrappingAdd(1, ordering: .relaxed)
        observer(reported)
    }

    /// Wakes the data planes whose outboxes have new changes, or whose requests can now take a key lock; from any thread.
    func wake(_ outboxes: [Outbox], and waiters: [LockWaiter] = []) {
        for outbox in outboxes {
            planes[Int(outbox.number) % planes.count].post { $0.outboxWoke(outbox, at: $1, into: &$2) }
        }
        for waiter in waiters { planes[waiter.plane].post { $0.resume(waiter, at: $1, into: &$2) } }
    }

    /// Compares membership views with a member whose placement differs from this node's; from any thread.
    func compareView(with dissenter: NodeAddress) {
        loop.submit { [weak self] in
            self?.driver?.run { $0.compareView(with: dissenter, at: $1, into: &$2) }
        }
    }

    /// Makes the cluster forget a failed member permanently; from any thread.
    func forget(memberNamed name: String) async -> Forgetting {
        await withCheckedContinuation { continuation in
            let isTaken = loop.submit { [self] in
                let result = driver?.run { $0.forget(memberNamed: name, at: $1, into: &$2) }
                publish()
                continuation.resume(returning: result ?? .unknown)
            }
            if !isTaken { continuation.resume(returning: .unknown) }
        }
    }

    /// Schedules an update of ``overview``; from any thread.
    func publishSoon() { loop.submit { [weak self] in self?.publish() } }

    /// Leaves the cluster; from any thread.
    ///
    /// Returns when the other members know, or after `timeout`, which restarts while the handoff makes progress, up to `limit`.
    func leave(timeout: Duration, limit: Duration, isRestart: Bool) async {
        await withCheckedContinuation { continuation in
            let isTaken = loop.submit { [self] in
                guard let driver else { return continuation.resume() }
                if let first = onLeft {
                    // A leave is already in progress, so both callers wait for it to end.
                    onLeft = {
                        first()
                        continuation.resume()
                    }
                    return
                }
                let timer = LoopTimer(on: loop)
                onLeft = {
                    timer.close()
                    continuation.resume()
                }
                let handoffTimeout = Node.handoffTime(within: timeout)
                let farewell = timeout - handoffTimeout
                timer.onFire = { [weak self, weak timer] in
                    guard let self else { return }
                    let end = driver.inspect { $0.departureDueAt }.map { $0 + farewell }
                    if let end, loop.now < end { timer?.arm(at: end) } else { reportLeft() }
                }
                timer.arm(at: loop.now + timeout)
                // Leaving begins by computing a placement, which is slow, so it runs at normal priority.
                loop.withoutHurry {
                    driver.run {
                        $0.leave(
                            handingOffFor: handoffTimeout, upTo: limit - farewell, isRestart: isRestart,
                            at: $1, into: &$2)
                    }
                }
            }
            if !isTaken { continuation.resume() }
        }
    }

    /// Resumes all callers of `leave`, because the node has left or the wait has ended.
    private func reportLeft() {
        let waiting = onLeft
        onLeft = nil
        waiting?()
    }

    func close() {
        wasStarted = true
        reportLeft()
        reviewTimer?.close()
        pulseTimer?.close()
        listener?.close()
        if let acceptor { acceptor.loop.submit { acceptor.close() } }
        driver?.close()
        driver = nil
    }

    // MARK: Private

    private func perform(_ effects: NodeEffects) {
        upkeep.wakeIfWanted()
        if !effects.changes.isEmpty {
            let memberObservers = memberObservers.withLock { $0 }
            for change in effects.changes {
                observer(.changed(change))
                for observer in memberObservers { observer(change) }
            }
        }
        for handoff in effects.unfinishedHandoffs { observer(.unfinished(handoff)) }
        for seed in effects.lookUps { lookUp(seed) }
        if let ownership = effects.ownership {
            for plane in planes { plane.loop.submit { plane.follow(ownership) } }
        }
        // This comes after the ownership change, which the data planes must see first.
        wake(effects.wokenOutboxes)
        let isRevised = effects.viewRevision > publishedRevision || effects.hasForgottenMembers
        guard !effects.changes.isEmpty || isRevised || effects.ownership != nil || onLeft != nil else {
            return
        }
        // The state machine is in the middle of a step, so the overview is published afterwards.
        publishSoon()
    }

    private func noteRefusal(_ reason: SeedRefusal.Reason, by address: NodeAddress) {
        // Deferred, because the state machine may be in the middle of a step.
        loop.submit { [weak self] in self?.driver?.run { node, _, _ in node.noteRefusal(reason, by: address) }
        }
    }

    /// Resolves a seed's host name unless a lookup is already running, so that lookups do not pile up while DNS is down.
    private func lookUp(_ seed: NodeAddress) {
        guard soughtSeeds.insert(seed).inserted else { return }
        // The result is deferred, because it may arrive synchronously, in the middle of a step of the state machine.
        loop.lookUp(seed) { targets in
            self.loop.submit { [weak self] in
                guard let self else { return }
                soughtSeeds.remove(seed)
                driver?.run { $0.found(seed, at: targets, now: $1, into: &$2) }
            }
        }
    }

    private func publish() {
        guard let driver else { return }
        var overview = NodeOverview()
        (overview.refusal, overview.addressProblem) = published.withLock { ($0.refusal, $0.addressProblem) }
        driver.inspect { node in
            overview.members = node.members
            overview.isReady = node.isReady && node.replica.snapshots.hold != .restoring
            overview.viewHash = node.viewHash
            publishedRevision = node.viewRevision
            overview.membership = node.membershipStatistics
            overview.condition = node.membershipCondition
            overview.unansweredSeeds = node.unansweredSeeds
        }
        countInitialMembers(in: &overview, of: driver.inspect { $0.replica })
        overview.isFindingMembers = driver.inspect { $0.isFindingMembers(at: loop.now) }
        let hasLeft = driver.inspect { $0.hasLeft }
        let wasReady = published.withLock { published in
            defer { published = overview }
            return published.isReady
        }
        if overview.isReady, !wasReady {
            observer(.ready(memberCount: overview.liveMemberCount))
        }
        if overview.hasJoined { readiness.open() }
        for observer in overviewObservers.withLock({ $0 }) { observer() }
        if hasLeft { reportLeft() }
    }

    private func countInitialMembers(in overview: inout NodeOverview, of replica: Replica) {
        initialMembers.seen.note(liveCount: overview.liveMemberCount)
        overview.awaitedMemberCount = initialMembers.seen.awaitedCount
        guard initialMembers.placed.awaitedCount > 0 else { return }
        initialMembers.placed.note(liveCount: replica.ownership.table.members.count)
        overview.awaitsPlacement = initialMembers.placed.awaitedCount > 0
        // What the node has synced without those members does not count.
        replica.slots.restartCatchUp()
    }

    /// Publishes the counters, which change too often to be published at each change.
    private func publishStatistics() {
        guard let driver else { return }
        let (statistics, condition) = driver.inspect { ($0.membershipStatistics, $0.membershipCondition) }
        let refusal = driver.inspect { $0.refusal }
        if let refusal, overview.refusal == nil { observer(.keptOut(refusal)) }
        let (addressProblem, unansweredSeeds) = driver.inspect { ($0.addressProblem, $0.unansweredSeeds) }
        if let addressProblem, addressProblem != overview.addressProblem {
            observer(.misaddressed(configuration.identity.address, addressProblem))
        }
        let isFindingMembers = driver.inspect { $0.isFindingMembers(at: loop.now) }
        published.withLock { published in
            (published.addressProblem, published.unansweredSeeds) = (addressProblem, unansweredSeeds)
            published.isFindingMembers = isFindingMembers
            published.refusal = refusal
            published.membership = statistics
            published.condition = condition
        }
    }

    private func route(_ peer: AcceptedPeer, _ connection: any HandedOverStream) {
        switch peer.lane {
        case .control:
            driver?.accept(peer, over: connection)
        case .data:
            let plane = planes[nextPlane % planes.count]
            nextPlane += 1
            plane.loop.submit { plane.machine?.accept(peer, over: connection) }
        }
    }

    private func watchForStalls(of replica: Replica) {
        let timer = LoopTimer(on: loop)
        let interval = replica.stalls.begin(for: configuration.dataPlane, at: replica.wall)
        pulseTimer = timer
        timer.onFire = { [weak timer] in
            replica.stalls.noteRunning(at: replica.wall)
            timer?.arm(at: SystemClock().monotonic + interval)
        }
        timer.arm(at: loop.now + interval)
    }

    private func review(_ replica: Replica) {
        let timer = LoopTimer(on: loop)
        reviewTimer = timer
        timer.onFire = { [weak self, weak timer] in
            guard let self, let timer else { return }
            reviewClock(of: replica)
            upkeep.advance(to: replica.prepareSweep(at: Moment(instant: loop.now, wall: replica.wall)))
            publishStatistics()
            reviewCount += 1
            if reviewCount.isMultiple(of: Self.reviewsPerReport) { reportProblems(of: replica) }
            timer.arm(at: loop.now + Self.reviewInterval)
        }
        timer.arm(at: loop.now + Self.reviewInterval)
    }

    /// Reports a wall clock that is behind by more than the permitted offset, and that it has caught up.
    private func reviewClock(of replica: Replica) {
        replica.clusterTime.review(at: Moment(instant: SystemClock().monotonic, wall: SystemClock().wall))
        let correction = replica.clusterTime.correction
        guard isClockBehind ? correction == .zero : correction > replica.clock.maximumOffset / 2 else {
            return
        }
        isClockBehind.toggle()
        observer(.clockCorrected(by: correction))
    }

    private func reportProblems(of replica: Replica) {
        if lacksCopies != (replica.slots.incompleteCount > 0) {
            lacksCopies.toggle()
            observer(.lacksCopies(lacksCopies))
        }
    }
}
