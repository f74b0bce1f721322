import GridConfiguration
import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// Compares every reply of a healthy cluster with a sequential model of each key.
///
/// The verdicts rest on the replies. Stores are looked at for two things: what was evicted, and the state from which the
/// model of a key resumes after a fault.
///
/// The keys of a transaction are judged one by one, so this does not check atomicity; ``LedgerAudit`` does.
final class ModelChecker {
    /// A call that is under way.
    struct Ticket {
        fileprivate let call: ClientCall
        fileprivate let life: MemberLife
        fileprivate let begin: KeyEvent.Point
        fileprivate let earliestWall: WallTime
        /// The keys that the call concerns, and what owners held of each at the beginning.
        fileprivate let keys: [(number: Int, copies: [KeyCopies.Copy])]
    }

    /// How long a change may take to reach every owner of a healthy cluster.
    static let replicationDelay: Duration = .seconds(1)

    private var health: HealthWatch
    private let copies: [KeyCopies]
    private var models: [KeyModel]
    private var localWrites: [LocalWrites]
    private let writeTimeout: Duration
    private let freshness: KeyEvent.Freshness
    private var tick = 0
    /// What further clients judge once the cluster has come to rest.
    var finalChecks: [(World) -> Void] = []

    /// `keys`: those of all clients, by number.
    init(_ scenario: Scenario, keys: [[UInt8]]) {
        let settings = scenario.configuration.memberSettings
        health = HealthWatch(scenario)
        copies = keys.map(KeyCopies.init)
        models = Array(repeating: KeyModel(lag: Self.replicationDelay), count: keys.count)
        localWrites = Array(repeating: LocalWrites(), count: keys.count)
        writeTimeout = scenario.dataPlane.writeTimeout
        freshness = settings.readsFromPrimary ? .primary : .lagging
    }

    var windows: FaultWindows { health.windows }

    /// A fault of the timeline is about to happen.
    func note(_ fault: Fault, in world: World) { health.note(fault, in: world) }

    /// Looks for faults that last.
    func observe(_ world: World) { health.look(at: world) }

    /// A client makes a call; the node has not seen it yet.
    func begin(_ call: ClientCall, at life: MemberLife, in world: World) -> Ticket {
        let (before, begin) = (nextPoint(at: world.now), nextPoint(at: world.now))
        let isHealthy = windows.isHealthy(since: world.now)
        let keys = keys(of: call).map { key in
            suspendAfterFault(key, at: world.now)
            if call.isUnordered {
                models[key].suspend(at: world.now)
            } else if isHealthy, models[key].canResume(at: world.now),
                let state = copies[key].agreedState(
                    in: world, at: before, asksFormerOwners: models[key].hasUnorderedChange)
            {
                models[key].resume(from: state)
            }
            models[key].begin(isChange: call.isChange)
            localWrites[key].begin(call)
            return (key, models[key].isKnown ? copies[key].served(in: world) : [])
        }
        let wall = health.walls(in: world).lowerBound
        return Ticket(call: call, life: life, begin: begin, earliestWall: wall, keys: keys)
    }

    /// The client has its reply, or will never get one.
    func end(_ ticket: Ticket, with reply: ClientCall.Reply, in world: World) {
        checkService(of: ticket.call, at: ticket.life, since: ticket.begin.time, reply, in: world)
        let (end, latestWall) = (nextPoint(at: world.now), health.walls(in: world).upperBound)
        let node = world.inspector.index(of: ticket.life) ?? 0
        var listed: Set<[UInt8]> = []
        if case .listed(let keys) = reply { listed = Set(keys) }
        for (position, (key, held)) in ticket.keys.enumerated() {
            suspendAfterFault(key, at: world.now)
            let isListed = !listed.isEmpty && listed.contains(copies[key].bytes)
            localWrites[key].end(
                ticket.call, with: reply, at: node, during: ticket.begin..<end,
                ceiling: latestWall + (reply.isDefinite ? .milliseconds(1) : writeTimeout))
            let followsLocalWrite =
                ticket.call.isPlainRead && localWrites[key].binds(node, at: ticket.begin, windows)
            var event: KeyEvent?
            switch ticket.call.effect(of: reply, at: position, isListed: isListed, freshness: freshness) {
            case .unordered:
                models[key].endUnordered(at: world.now)
                continue
            case .judged(let action) where models[key].isKnown || followsLocalWrite:
                event = KeyEvent(
                    action: action, node: node, begin: ticket.begin, end: end,
                    earliestWall: ticket.earliestWall, latestWall: latestWall,
                    evictedThrough: copies[key].evictedThrough(in: world),
                    heldVersion: copies[key].newestKept(of: held))
            case .judged, .nothing: break
            }
            var verdicts = models[key].end(
                event, begunAt: ticket.begin, isChange: ticket.call.isChange, at: world.now)
            if followsLocalWrite, let verdict = event.flatMap(localWrites[key].judge) {
                verdicts.append(verdict)
            }
            for verdict in verdicts { world.inspector.report(verdict, about: "key-\(key)", in: world) }
        }
    }

    /// The node has given a call back without executing it.
    func withdraw(_ ticket: Ticket, in world: World) {
        for (key, _) in ticket.keys {
            suspendAfterFault(key, at: world.now)
            localWrites[key].withdraw(ticket.call)
            let verdicts = models[key].end(
                nil, begunAt: ticket.begin, isChange: ticket.call.isChange, at: world.now)
            for verdict in verdicts { world.inspector.report(verdict, about: "key-\(key)", in: world) }
        }
    }

    private func keys(of call: ClientCall) -> [Int] {
        switch call {
        case .request(_, let keys): keys
        case .listing, .flush(nil): Array(copies.indices)
        case .flush(let space?): copies.indices.filter { copies[$0].space == space }
        }
    }

    private func nextPoint(at now: Instant) -> KeyEvent.Point {
        tick += 1
        return KeyEvent.Point(tick: tick, time: now)
    }

    private func suspendAfterFault(_ key: Int, at now: Instant) {
        guard let resumedAt = models[key].resumedAt, !windows.isHealthy(since: resumedAt.time) else { return }
        models[key].suspend(at: now)
    }

    /// Checks that a call has not failed where the contract promises an answer.
    func checkService(
        of call: ClientCall, at life: MemberLife, since start: Instant, _ reply: ClientCall.Reply,
        in world: World
    ) {
        if case .lost = reply { return }
        var circumstances = ServiceChecker.Circumstances(
            isHealthy: windows.isHealthy(since: start),
            isJoining: start < life.startedAt + FaultWindows.joiningTime,
            isLeaving: life.isLeaving, isReshaping: start < windows.reshapingUntil,
            hasTinyOutboxes: world.scenario.outboxByteCount != nil)
        if let silent = windows.soleSilentMember(since: start), silent != life.member,
            world.members[silent].isSilent(in: world), case .request(let request, _) = call
        {
            let table = life.replica.ownership.table
            let owners = table.owners(of: KeySlot(of: request.key.span)).map {
                table.members[Int($0)].id.name
            }
            circumstances.isOneOwnerSilent = owners.count > 1 && owners.contains(world.members[silent].name)
        }
        guard let verdict = ServiceChecker().check(call, failure: reply.failure, circumstances) else {
            return
        }
        world.inspector.report(verdict, about: "at \(world.members[life.member].name)", in: world)
    }
}

extension SimulatedMember {
    /// Whether the process is gone or paused, or nothing reaches it.
    fileprivate func isSilent(in world: World) -> Bool {
        life == nil || isPaused(at: world.now)
            || world.members.contains { world.cluster.network[$0.index, index].cloggedUntil > world.now }
    }
}
