import GridCollections
package import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
package import GridNode
import GridPlacement
import GridReplication
package import GridSimulatedCluster
import GridStore
import GridVersioning

/// One run of a scenario: a ``SimulatedCluster`` with its clients, its faults and the checkers that watch it.
///
///     let world = World(scenario, seed: 42)
///     let report = world.run()
package final class World {
    package let scenario: Scenario
    package let cluster: SimulatedCluster
    /// The faults of the scenario and those that the seed chose, sorted by time.
    package let timeline: [TimedFault]

    var clients: [WorkloadClient] = []
    package let history = History()
    let inspector: Inspector
    let observer: OutcomeObserver
    let model: ModelChecker
    /// What the model knows of the operations in the history that are under way.
    var tickets: [Int: ModelChecker.Ticket] = [:]
    let sequences: SequenceDriver
    /// `nil` unless the members have a capacity.
    let processors: Processors?
    /// `nil` unless their threads have a limited speed.
    let gates: ClientGates?

    /// The key whose copies are followed: every change of what a member holds of it becomes a line of the account.
    @safe @exclusivity(unchecked) package var followedKey: Int?
    private let follower = KeyFollower()

    /// Takes down what a page about the run shows; `nil` in a swarm.
    @safe @exclusivity(unchecked) package var recorder: Recorder? { didSet { cluster.recorder = recorder } }

    /// How often everything is looked at, for checkers every other time.
    static let observationInterval: Duration = .milliseconds(500)
    private var observationCount = 0

    /// No run has more events: the limit ends runs in which something never comes to rest.
    static let maximumEventCount = 200_000_000
    /// How much longer than the scenario says a cluster may take to come to rest: some rules hold only after the owners have
    /// compared their copies several times.
    private static let longestExtension: Duration = .seconds(90)

    package init(_ scenario: Scenario, seed: UInt64, traceSink: ((TraceEvent) -> Void)? = nil) {
        self.scenario = scenario
        cluster = SimulatedCluster(scenario.layout, seed: seed, traceSink: traceSink)
        timeline = scenario.wholeTimeline(cluster.random)
        let keys = scenario.workload.allKeys
        inspector = Inspector(scenario, keys: keys)
        model = ModelChecker(scenario, keys: keys)
        sequences = SequenceDriver(scenario.workload, keys: keys, random: cluster.random)
        observer = OutcomeObserver(scenario, timeline: timeline)
        gates = ClientGates(scenario)
        processors = Processors(scenario, gates: gates)
        cluster.observer = self
    }

    /// Makes a world without clients and faults, whose members have these settings and zones; nothing runs yet.
    package convenience init(
        hosting members: [(settings: MemberSettings, zone: String)], network: NetworkConditions, seed: UInt64
    ) {
        var scenario = Scenario(name: "hosted")
        (scenario.nodeCount, scenario.zones, scenario.network) = (members.count, members.map(\.zone), network)
        (scenario.clockSpread, scenario.workload.keyCount) = (.zero, 0)
        self.init(scenario, seed: seed)
        cluster.layout.settings = members.map(\.settings)
    }

    package var now: Instant { cluster.now }
    package var random: KeyedRandom { cluster.random }
    var members: [SimulatedMember] { cluster.members }

    /// Calls `body` in an event of its own.
    func schedule(at time: Instant, _ body: @escaping (World) -> Void) {
        cluster.schedule(step(body), at: time)
    }

    func step(_ body: @escaping (World) -> Void) -> ClusterEvent { .step { [unowned self] in body(self) } }

    /// Lives through the whole scenario.
    package func run() -> SimulationReport {
        prepare()
        advance(to: Instant.zero + scenario.duration)
        if scenario.settleTime > .zero { comeToRest() }
        for member in members { if let life = member.life { cluster.markStatistics(of: life) } }
        if processors != nil, !inspector.hasFailed {
            for problem in RecoveryChecker(scenario)?.check(history.operations) ?? [] {
                inspector.report(.recovery, problem, in: self)
            }
        }
        judgeOutcomes()
        recorder?.finish(self)
        return SimulationReport(of: self)
    }

    /// Ends the faults, and lives on until everything must be right and could be looked at.
    private func comeToRest() {
        beginSettling()
        advance(to: now + scenario.settleTime)
        let end = now + Self.longestExtension
        while !inspector.hasFailed, !inspector.repairs.isJudged, now < end { advance(to: now + .seconds(1)) }
        inspector.settled(in: self)
        for check in model.finalChecks where !inspector.hasFailed { check(self) }
    }

    private func prepare() {
        model.observe(self)
        for member in members where !scenario.lateNodes.contains(member.index) {
            let start = Instant.zero + scenario.startInterval * member.index
            cluster.schedule(.start(member: member.index), at: start)
        }
        for timed in timeline {
            schedule(at: Instant.zero + timed.at) {
                $0.cluster.inflict(timed.fault, account: timed.fault.account)
            }
        }
        clients = WorkloadClient.all(of: scenario, random: random)
        for client in clients { scheduleNextRequest(of: client) }
        sequences.start(in: self)
        PipelineClient.startAll(in: self)
        scenario.workload.loaders?.start(in: self)
        scenario.workload.collections?.start(in: self)
        schedule(at: now + Self.observationInterval) { $0.observe() }
    }

    private func advance(to end: Instant) {
        while !inspector.hasFailed, cluster.eventCount < Self.maximumEventCount,
            cluster.handleNextEvent(notAfter: end)
        {
            if let followedKey { follower.follow(followedKey, in: self) }
            recorder?.somethingHappened(in: self)
        }
        if cluster.eventCount >= Self.maximumEventCount {
            inspector.report(.endlessRun, "the simulation never becomes idle", in: self)
        }
        if !inspector.hasFailed { cluster.now = end }
    }

    private func observe() {
        observationCount += 1
        observer.observe(self)
        // Pages show more than checkers need.
        if observationCount % 2 == 0 {
            model.observe(self)
            inspector.observe(self)
            cluster.sweepFilledStores()
        }
        recorder?.sample(self)
        schedule(at: now + Self.observationInterval) { $0.observe() }
    }
}
