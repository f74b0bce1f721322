import GridCollections
package import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
package import GridReplication
import GridStore
import GridVersioning

/// The machines of a cluster and their network in virtual time, driven by one seed.
///
/// The members run the same core as in production, and this is their operating system. It knows nothing of the
/// protocol: it opens, writes and closes what it is told to, reports what happened, and wakes who asked for it.
package final class SimulatedCluster {
    package var layout: ClusterLayout
    package let random: KeyedRandom
    package let members: [SimulatedMember]

    // What every event uses goes without exclusivity checks, which cost as much as a whole event: the
    // cluster lives on one thread, and none of these is ever lent to code that reaches the cluster another way.

    @safe @exclusivity(unchecked) package var now = Instant.zero
    @safe @exclusivity(unchecked) var queue = EventQueue<ClusterEvent>()
    /// When the machines are woken, by ``alarmOwner(_:_:)``.
    @safe @exclusivity(unchecked) var alarms: AlarmClock
    @safe @exclusivity(unchecked) package var network: Network
    @safe @exclusivity(unchecked) package var trace: Trace
    /// Buffers that are used again and again.
    @safe @exclusivity(unchecked) var spareNodeEffects = NodeEffects()
    @safe @exclusivity(unchecked) var sparePlaneEffects = DataPlaneEffects()
    /// How many events have happened.
    @safe @exclusivity(unchecked) package private(set) var eventCount = 0
    /// Counts whatever may change who owns what in anybody's view.
    @safe @exclusivity(unchecked) package internal(set) var epochOfViews = 0
    /// It owns the cluster; `nil` in a `TestCluster`.
    @safe @exclusivity(unchecked) package unowned var observer: (any ClusterObserver)?
    @safe @exclusivity(unchecked) package var recorder: (any ClusterRecorder)?

    /// Members that see the same members share a table.
    let placements = PlacementMemory(capacity: 64)
    /// Every flap that has begun.
    var flaps: [Flap] = []
    /// Which rare states were reached.
    package var marks = Marks()
    package var deaths: DeathLedger
    package let invariants: MemberInvariants

    /// The unanswered queries of code outside of the simulation.
    var outsideQueries: [OutsideQuery] = []
    /// The keys that such code has changed.
    var changedKeys = OrderedKeyMap<Bool>()
    /// Called within the event in which a process gets a message to a channel.
    package var messageObservers: [(ChannelMessage, MemberLife) -> Void] = [] {
        didSet {
            for life in members.compactMap(\.life) where life.messages == nil {
                life.messages = ReceivedMessages(at: life.replica)
            }
        }
    }

    /// Nothing runs until the members are started.
    package init(_ layout: ClusterLayout, seed: UInt64, traceSink: ((TraceEvent) -> Void)? = nil) {
        let (random, memberCount) = (KeyedRandom(seed: seed), layout.zones.count)
        (self.layout, self.random) = (layout, random)
        members = layout.zones.enumerated().map { index, zone in
            let spread = Int64(layout.clockSpread.wholeMilliseconds)
            var clock = random.stream(.clock, UInt64(index))
            let offset = Int64(clock.next(below: Int(spread) + 1)) - spread / 2
            return SimulatedMember(
                index: index, name: ClusterLayout.memberName(index), zone: zone, clockOffset: offset)
        }
        network = Network(memberCount: memberCount, conditions: layout.network, random: random)
        alarms = AlarmClock(ownerCount: memberCount * (layout.planeCount + 1))
        deaths = DeathLedger(memberCount: memberCount)
        invariants = MemberInvariants(layout)
        trace = Trace(sink: traceSink)
        network.delay(layout.zones, by: layout.zoneDelays)
    }

    deinit {
        // A connection knows the lives at its ends, and a life its connections.
        for connection in network.connections { connection.forgetLives() }
    }

    package func schedule(_ event: ClusterEvent, at time: Instant) { queue.schedule(event, at: time) }

    /// Handles the next event, unless it is later than `end`; returns whether it did.
    package func handleNextEvent(notAfter end: Instant) -> Bool {
        guard let event = advanceToNextEvent(notAfter: end) else { return false }
        eventCount += 1
        handle(event)
        return true
    }

    /// Begins to look for expired entries wherever there are entries.
    package func sweepFilledStores() { BackgroundWork.sweepFilledStores(in: self) }

    /// Moves on to what happens next and returns it, unless it is later than `end`.
    private func advanceToNextEvent(notAfter end: Instant) -> ClusterEvent? {
        if let alarm = alarms.nextPosition, queue.nextPosition.map({ alarm < $0 }) ?? true {
            guard alarm.time <= end, let owner = alarms.popFirst() else { return nil }
            now = alarm.time
            let (member, machine) = owner.quotientAndRemainder(dividingBy: layout.planeCount + 1)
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
        member * (layout.planeCount + 1) + machine.index
    }

    package func handle(_ event: ClusterEvent) {
        switch event {
        case .wake(let life, let machine, let time): wake(life, machine, scheduledAt: time)
        case .mail(let life, let plane, let mail): deliver(mail, to: plane, of: life)
        case .connectRequest(let connection): receiveConnectRequest(connection)
        case .connected(let connection): connected(connection)
        case .arrival(let connection, let stream): receive(connection, stream: stream)
        case .datagram(let datagram, let bit): receive(datagram, damagedBit: bit)
        case .reset(let connection, let side): reset(connection, side)
        case .request(let client): observer?.issueRequest(ofClient: client)
        case .step(let body): body()
        case .turn(let flap, let isDown): turn(flap, isDown: isDown)
        case .start(let member): start(members[member])
        case .resume(let member): resume(members[member])
        case .proceed(let member, let machine): proceed(members[member], machine)
        case .departure(let life, let end): GracefulLeave(of: life, in: self).finish(by: end)
        case .lookedUp(let life, let seed): lookedUp(seed, by: life)
        case .dissent(let life, let dissenter): compareView(with: dissenter, by: life)
        case .sweep(let life): BackgroundWork(of: life, in: self).sweep()
        case .upkeep(let life): BackgroundWork(of: life, in: self).stepUpkeep()
        }
    }

    /// The lives of the members that are repaired when the faults end.
    package var core: [MemberLife] { members.compactMap { $0.isInCore ? $0.life : nil } }

    /// Adds a line to the account that people read.
    package func note(
        _ text: @autoclosure () -> String, _ kind: TimelineEntry.Kind = .other, by member: Int? = nil
    ) {
        guard recorder != nil || trace.isInterested(in: kind) else { return }
        let entry = TimelineEntry(time: now, kind: kind, member: member, text: text())
        trace.note(entry)
        recorder?.noted(entry)
    }
}
