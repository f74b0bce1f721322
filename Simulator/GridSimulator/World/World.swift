import GridCollections
package import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// A cluster, its network and its clients in virtual time, driven by one seed.
///
/// The members run the same core as in production; the world is their operating system. It knows nothing of the
/// protocol: it opens, writes and closes what it is told to, reports what happened, and wakes who asked for it.
///
///     let world = World(scenario, seed: 42)
///     let report = world.run()
package final class World {
    package let scenario: Scenario
    package let random: KeyedRandom
    /// The faults of the scenario and those that the seed chose, sorted by time; then those that code outside of the world
    /// has planned.
    package internal(set) var timeline: [TimedFault]

    // What every event uses goes without checks for overlapping changes, which cost as much as a whole event: the
    // world lives on one thread, and none of these is ever lent to code that reaches the world another way.

    @safe @exclusivity(unchecked) package internal(set) var now = Instant.zero
    @safe @exclusivity(unchecked) var queue = EventQueue<WorldEvent>()
    /// When the machines are woken, by ``alarmOwner(_:_:)``.
    @safe @exclusivity(unchecked) var alarms: AlarmClock
    @safe @exclusivity(unchecked) var network: Network
    @safe @exclusivity(unchecked) var trace: Trace

    /// Members that see the same members share a table.
    let placements = PlacementMemory(capacity: 64)
    /// Buffers that are used again and again.
    @safe @exclusivity(unchecked) var spareNodeEffects = NodeEffects()
    @safe @exclusivity(unchecked) var sparePlaneEffects = DataPlaneEffects()
    /// Every flap that has begun.
    var flaps: [Flap] = []
    let members: [SimulatedMember]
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
    /// How many events have happened.
    @safe @exclusivity(unchecked) package internal(set) var eventCount = 0
    /// Counts whatever may change who owns what in anybody's view.
    @safe @exclusivity(unchecked) var epochOfViews = 0
    /// Which rare states were reached.
    package internal(set) var marks = Marks()
    var deaths: DeathLedger

    /// The settings of each member, when code outside of the world has named them; else those of the scenario hold.
    var hostedSettings: [MemberSettings] = []
    /// The latest request of code outside of the world.
    var outside: OutsideRequest?
    var outsideSurvey: OutsideSurvey?
    /// Called within the event in which a process gets a message to a channel.
    var messageObservers: [(ChannelMessage, MemberLife, World) -> Void] = []
    /// The keys that code outside of the world has changed.
    var changedKeys = OrderedKeyMap<Bool>()

    /// The key whose copies are followed: every change of what a member holds of it becomes a line of the account.
    @safe @exclusivity(unchecked) package var followedKey: Int?
    private let follower = KeyFollower()

    /// Takes down what a page about the run shows; `nil` in a swarm.
    @safe @exclusivity(unchecked) package var recorder: Recorder?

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
        random = KeyedRandom(seed: seed)
        let random = random
        members = scenario.memberZones.enumerated().map { index, zone in
            let spread = Int64(scenario.clockSpread.wholeMilliseconds)
            var clock = random.stream(.clock, UInt64(index))
            let offset = Int64(clock.next(below: Int(spread) + 1)) - spread / 2
            return SimulatedMember(
                index: index, name: Scenario.memberName(index), zone: zone, clockOffset: offset)
        }
        timeline = scenario.wholeTimeline(random)
        network = Network(memberCount: scenario.nodeCount, conditions: scenario.network, random: random)
        alarms = AlarmClock(ownerCount: scenario.nodeCount * (scenario.planeCount + 1))
        deaths = DeathLedger(memberCount: scenario.nodeCount)
        let keys = scenario.workload.allKeys
        inspector = Inspector(scenario, keys: keys)
        model = ModelChecker(scenario, keys: keys)
        sequences = SequenceDriver(scenario.workload, keys: keys, random: random)
        observer = OutcomeObserver(scenario, timeline: timeline)
        processors = Processors(scenario)
        trace = Trace(sink: traceSink)
        network.delay(scenario.memberZones, by: scenario.zoneDelays)
    }

    deinit {
        // A connection knows the lives at its ends, and a life its connections.
        for connection in network.connections { connection.forgetLives() }
    }

    /// Lives through the whole scenario.
    package func run() -> SimulationReport {
        prepare()
        advance(to: Instant.zero + scenario.duration)
        if scenario.settleTime > .zero { comeToRest() }
        for member in members { if let life = member.life { markStatistics(of: life) } }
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
            queue.schedule(.start(member: member.index), at: start)
        }
        for (index, timed) in timeline.enumerated() {
            queue.schedule(.fault(index), at: Instant.zero + timed.at)
        }
        clients = WorkloadClient.all(of: scenario, random: random)
        for client in clients { scheduleNextRequest(of: client) }
        sequences.start(in: self)
        scenario.workload.loaders?.start(in: self)
        scenario.workload.collections?.start(in: self)
        queue.schedule(.observe, at: now + Self.observationInterval)
    }

    private func advance(to end: Instant) {
        while !inspector.hasFailed, eventCount < Self.maximumEventCount,
            let event = advanceToNextEvent(notAfter: end)
        {
            eventCount += 1
            handle(event)
            if let followedKey { follower.follow(followedKey, in: self) }
            recorder?.somethingHappened(in: self)
        }
        if eventCount >= Self.maximumEventCount {
            inspector.report(.endlessRun, "the simulation never becomes idle", in: self)
        }
        if !inspector.hasFailed { now = end }
    }

    /// Moves on to what happens next and returns it, unless it is later than `end`.
    func advanceToNextEvent(notAfter end: Instant) -> WorldEvent? {
        if let alarm = alarms.nextPosition, queue.nextPosition.map({ alarm < $0 }) ?? true {
            guard alarm.time <= end, let owner = alarms.popFirst() else { return nil }
            now = alarm.time
            let (member, machine) = owner.quotientAndRemainder(dividingBy: scenario.planeCount + 1)
            guard let life = members[member].life else {
                preconditionFailure("an alarm outlived its process")
            }
            return .wake(life, Machine(index: machine), at: alarm.time)
        }
        guard let (time, event) = queue.next(notAfter: end) else { return nil }
        now = time
        return event
    }

    /// The name of a machine of the present life of a member as an owner of alarms.
    func alarmOwner(_ member: Int, _ machine: Machine) -> Int {
        member * (scenario.planeCount + 1) + machine.index
    }

    func handle(_ event: WorldEvent) {
        switch event {
        case .wake(let life, let machine, let time): wake(life, machine, scheduledAt: time)
        case .mail(let life, let plane, let mail): deliver(mail, to: plane, of: life)
        case .connectRequest(let connection): receiveConnectRequest(connection)
        case .connected(let connection): connected(connection)
        case .arrival(let connection, let stream): receive(connection, stream: stream)
        case .datagram(let datagram, let bit): receive(datagram, damagedBit: bit)
        case .reset(let connection, let side): reset(connection, side)
        case .request(let client): issueRequest(of: clients[client])
        case .sequenceStep(let client): sequences.step(client, in: self)
        case .step(let body): body(self)
        case .refill(let operation): refill(after: operation)
        case .lookAtWrite(let number): observer.look(at: number, in: self)
        case .fault(let index): inflict(timeline[index].fault)
        case .turn(let flap, let isDown): turn(flap, isDown: isDown)
        case .start(let member): start(members[member])
        case .resume(let member): resume(members[member])
        case .proceed(let member, let machine): proceed(members[member], machine)
        case .departure(let life, let end): GracefulLeave(of: life, in: self).finish(by: end)
        case .lookedUp(let life, let seed): lookedUp(seed, by: life)
        case .dissent(let life, let dissenter): compareView(with: dissenter, by: life)
        case .sweep(let life): BackgroundWork(of: life, in: self).sweep()
        case .upkeep(let life): BackgroundWork(of: life, in: self).stepUpkeep()
        case .observe:
            observationCount += 1
            observer.observe(self)
            // Pages show more than checkers need.
            if observationCount % 2 == 0 {
                model.observe(self)
                inspector.observe(self)
                BackgroundWork.sweepFilledStores(in: self)
            }
            recorder?.sample(self)
            queue.schedule(.observe, at: now + Self.observationInterval)
        }
    }

    /// The lives of the members that are repaired when the faults end.
    var core: [MemberLife] { members.compactMap { $0.isInCore ? $0.life : nil } }

    /// Adds a line to the account that people read.
    func note(_ text: @autoclosure () -> String, _ kind: TimelineEntry.Kind = .other, by member: Int? = nil) {
        guard recorder != nil || trace.isInterested(in: kind) else { return }
        let entry = TimelineEntry(time: now, kind: kind, member: member, text: text())
        trace.note(entry)
        recorder?.noted(entry)
    }
}
