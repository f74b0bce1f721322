import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridVersioning
import Synchronization

/// Watches the keys of the ``Loaders``, resumes at another member when its own is gone, and checks what it is told.
final class WatchingClient {
    private struct Expectation {
        let key: [UInt8]
        let version: Version
        let beganAt: Instant
        let acknowledgedAt: Instant
    }

    private final class Nudge: Sendable {
        let count = Atomic(0)
    }

    private static let interval = Duration.milliseconds(50)
    /// How long a change may take to reach a watcher of a healthy cluster.
    private static let longestDelay = Duration.seconds(3)

    private let number: Int
    private var chance: RandomStream
    private var watch: (life: MemberLife, hub: ChangeHub, key: ChangeHub.Key, nudge: Nudge)?
    private var (nudgeCount, isAsking) = (0, false)
    private var token: Version?
    private var startedAt: Instant?
    private var expected: [Expectation] = []
    private var told: Set<Version> = []
    private var latest: [[UInt8]: (version: Version, at: Instant)] = [:]
    private var latestGap: (position: Version, heardAt: Instant)?

    init(_ number: Int, chance: RandomStream) {
        self.number = number
        self.chance = chance
    }

    func start(among all: [WatchingClient], in world: World) {
        world.schedule(at: world.now + world.scenario.workload.beginning) { self.step(among: all, in: $0) }
    }

    /// A change has been acknowledged.
    func expect(_ version: Version, of key: [UInt8], begunAt: Instant, at now: Instant) {
        guard let startedAt, startedAt < begunAt else { return }
        expected.append(Expectation(key: key, version: version, beganAt: begunAt, acknowledgedAt: now))
    }

    private func step(among all: [WatchingClient], in world: World) {
        let end = Instant.zero + world.scenario.duration + world.scenario.settleTime
        let isLast = world.now + .seconds(2) >= end
        judge(isFinal: isLast && world.scenario.settleTime >= FaultWindows.healingTime, in: world)
        guard !isLast else { return }
        world.schedule(at: world.now + Self.interval) { self.step(among: all, in: $0) }
        guard !isAsking else { return }
        // Now and then it moves of its own accord.
        if watch?.life.isOver != false || chance.next(below: 200) == 0 { move(among: all, in: world) }
        ask(in: world)
    }

    private func move(among all: [WatchingClient], in world: World) {
        watch = nil
        guard let life = chance.runningLife(in: world) else { return }
        // A member has one observer of nudges.
        let nudge = all.first { $0.watch?.life === life }?.watch?.nudge ?? Nudge()
        life.replica.changeLog.observeNudges { nudge.count.add(1, ordering: .relaxed) }
        var hub = ChangeHub()
        guard
            let key = hub.add(
                ChangeFilter(Origin.prefix, isPrefix: true, wantsValues: number % 2 == 1), after: token)
        else { preconditionFailure("no room for the only watcher") }
        watch = (life, hub, key, nudge)
    }

    private func ask(in world: World) {
        guard let (life, _, key, nudge) = watch else { return }
        let count = nudge.count.load(ordering: .relaxed)
        if exchange(&nudgeCount, with: count) != count { watch?.hub.nudge() }
        guard let question = watch?.hub.nextQuestion(at: world.members[life.member].wall(at: world.now))
        else { return }
        isAsking = true
        PlaneCalls.perform(.changes(question), at: life, plane: number, in: world) { [self] findings, world in
            isAsking = false
            _ = watch?.hub.receive(findings?.changes)
            if token == nil, let start = watch?.hub.start(of: key) { (token, startedAt) = (start, world.now) }
            while let record = watch?.hub.take(for: key) { hear(record, in: world) }
        }
    }

    private func hear(_ record: ChangeRecord, in world: World) {
        token = record.position
        switch record.kind {
        case .gap: (latestGap, latest) = ((record.position, world.now), [:])
        case .expired, .invalidated: break
        case .stored, .deleted:
            told.insert(record.version)
            guard let former = latest.updateValue((record.version, world.now), forKey: record.key),
                former.version >= record.version
            else { return }
            guard world.model.windows.isHealthy(since: former.at) else {
                return world.inspector.excuse(.changes, in: world)
            }
            report("was told of \(record.version) after \(former.version)", record.key, in: world)
        }
    }

    /// What happened during faults is judged when they have healed.
    private func judge(isFinal: Bool, in world: World) {
        let isInCore = watch.map { world.members[$0.life.member].isInCore } ?? false
        expected.removeAll { change in
            if told.remove(change.version) != nil {
                world.inspector.report(.changes, nil, in: world)
            } else if isCoveredByGap(change) || watch?.life.replica.acceptsRequests == false {
                // The feed of a node that is about to leave has ended.
                world.inspector.excuse(.changes, in: world)
            } else {
                guard change.acknowledgedAt + Self.longestDelay <= world.now,
                    isFinal && isInCore || world.model.windows.isHealthy(since: change.beganAt)
                else { return false }
                report(
                    "was not told of \(change.version), acknowledged at \(change.acknowledgedAt)", change.key,
                    in: world)
            }
            return true
        }
    }

    /// Whether the watcher was told to read again when the change had been made.
    private func isCoveredByGap(_ change: Expectation) -> Bool {
        guard let (position, heardAt) = latestGap else { return false }
        return change.acknowledgedAt <= heardAt || change.beganAt <= heardAt && change.version < position
    }

    private func report(_ text: String, _ key: [UInt8], in world: World) {
        let place = watch.map { " at \($0.life.id)" } ?? ""
        world.inspector.report(
            .changes, "\(String(decoding: key, as: UTF8.self)): watcher \(number)\(place) \(text)", in: world)
    }
}
