import GridDeterminism
import GridNode
import GridSimulatedCluster
import GridSnapshot
import GridSnapshotFormat

/// Lets clusters of changing members follow one another on one disk, and checks what each of them starts with.
///
/// Members stop and start together or one after the other, crash, pause and are partitioned; the disk goes wrong in several ways.
/// In a third of the runs no member has room for all keys. The seed decides everything.
package final class RestartRehearsal {
    /// What must hold.
    package enum Rule: String, CaseIterable, Sendable {
        case available = "members serve, whatever the disk does"
        case complete = "after a clean shutdown every key is as it was"
        case warm = "members that stop and start one after the other keep their keys"
        case bounded = "after a crash or a failed save, no value is older than snapshot.max_age or a flush"
        case living = "a member that joins a running cluster brings nothing back"
        case held = "a snapshot that could not be read stays"
        case ending = "members that are told to end do so"
    }

    package struct Violation: Error, Sendable {
        package let rule: Rule
        package let details: String
    }

    /// What the next cluster must find, if it can read the disk.
    private enum Legacy {
        case everything
        /// At least so many keys, each as it was, if the same members start.
        case most(Int, members: [Int])
        /// The snapshot may lack the changes from so long before it.
        case recent(lag: Duration)
        /// A clean snapshot of a part of the cluster, which lacks the changes since then.
        case partial(since: Instant)
    }

    private static let memberCount = 6
    private static let clusterCount = 4

    /// How often each rule was checked.
    package private(set) var checkCounts: [Rule: Int] = [:]
    /// How many keys were found with a value after a restart.
    package private(set) var restoredCount = 0

    private let world: World
    private let disk: SimulatedDisk
    private let cluster: RestartCluster
    /// Whether it takes three members to hold all keys.
    private let isTight: Bool
    private var clients: RestartClients
    private var chance: RandomStream

    package init(seed: UInt64) {
        chance = RandomStream(key: StableHash.mix(seed))
        isTight = chance.next(below: 3) == 0
        var settings = MemberSettings()
        (settings.virtualNodeCount, settings.maximumValueByteCount) = (16, 1 << 16)
        settings.memoryLimitInBytes = isTight ? 2 << 20 : 16 << 20
        world = World(
            hosting: Array(repeating: (settings, ""), count: Self.memberCount), network: NetworkConditions(),
            seed: seed)
        disk = SimulatedDisk(chance: RandomStream(key: chance.next()))
        cluster = RestartCluster(in: world, on: disk)
        clients = RestartClients(
            keyCount: isTight ? 400 : 40, valueByteCounts: isTight ? 7_000...7_100 : 0...900, of: cluster,
            in: world, chance: RandomStream(key: chance.next()))
    }

    /// What happened, for people.
    package var account: [String] { world.cluster.account }

    package var digest: UInt64 { world.cluster.digest }

    /// Runs once.
    package func run() throws(Violation) {
        defer { cluster.finish() }
        var legacy = Legacy.everything
        for _ in 0..<Self.clusterCount {
            changeDisk()
            let unread = disk.condition == .absent ? latestFilledManifest : nil
            try start(after: legacy)
            if disk.condition == .absent {
                // Until it is back, the disk cannot be told that its snapshot is outdated.
                disk.condition = .healthy
                world.cluster.advance(by: .seconds(16))
            }
            try serve()
            changeDisk()
            legacy = try end()
            if let unread {
                try require(.held, disk.manifests.contains { $0.name == unread }, "\(unread) is gone")
            }
            world.cluster.advance(
                by: chance.duration(in: .milliseconds(10) ... .seconds(chance.next(below: 3) == 0 ? 50 : 3)))
        }
    }

    // MARK: Starting

    private func start(after legacy: Legacy) throws(Violation) {
        let (startedAt, copyCount) = (world.now, isTight ? 1 : 1 + chance.next(below: 3))
        for index in world.cluster.layout.settings.indices {
            world.cluster.layout.settings[index].replicaCount = copyCount
        }
        // The first member is everybody's seed, and the only one that can be found without the disk.
        var members = (1..<Self.memberCount).filter { _ in chance.next(below: 5) < (isTight ? 4 : 2) }
        if !disk.condition.isSound || members.isEmpty || chance.next(below: 2) == 0 {
            members.insert(0, at: 0)
        }
        if case .most(_, let former) = legacy, former.contains(0) || disk.condition.isSound {
            members = former
        }
        // Clients write between the starts only where the model knows what they find.
        let isOrdered = if case .most = legacy { true } else { false }
        for member in members {
            cluster.start(member)
            if isOrdered || chance.next(below: 8) == 0 { try awaitService() }
            if isOrdered { clients.write(count: 3, within: .milliseconds(300)) }
            world.cluster.advance(
                by: chance.duration(in: .zero ... .milliseconds(chance.next(below: 4) == 0 ? 2_500 : 30)))
        }
        try awaitService()
        try check(legacy, ofStartAt: startedAt)
    }

    private func check(_ legacy: Legacy, ofStartAt start: Instant) throws(Violation) {
        func before(_ duration: Duration) -> Instant {
            .zero
                + max(start.elapsed(since: .zero) - duration - RestartCluster.maximumAge - .seconds(1), .zero)
        }
        switch legacy {
        case .everything:
            let isExact = !isTight && disk.condition != .absent
            restoredCount += try check(isExact ? .complete : .bounded, isExact ? .exact : .exactOrMiss)
        case .most(let least, _):
            let count = try check(.complete, .exactOrMiss)
            restoredCount += count
            if disk.condition.isSound {
                try require(.warm, count >= least, "\(count) keys are back, not \(least)")
            }
        case .recent(let lag): restoredCount += try check(.bounded, .since(before(lag)))
        case .partial(let since): restoredCount += try check(.bounded, .since(min(since, before(.zero))))
        }
    }

    // MARK: Serving

    private func serve() throws(Violation) {
        if isTight { clients.fill() }
        for _ in 0..<(1 + chance.next(below: 4)) {
            clients.write(count: 25, within: .seconds(chance.next(below: 12)))
            let running = cluster.running
            let process = running[chance.next(below: running.count)]
            switch chance.next(below: 8) {
            case 0, 1:
                // Nobody would find one that has no seed and no disk.
                guard running.count > 1, process.life.member != 0,
                    running.contains(where: { $0.life.member == 0 }) || disk.condition.isSound
                else { continue }
                world.cluster.advance(by: .seconds(1))
                cluster.kill(process)
                cluster.start(process.life.member)
                try awaitService()
                try check(.living, .exactOrMiss)
            case 2, 3:
                disturb()
                world.cluster.undergo(.heal)
                try awaitService()
                world.cluster.advance(by: .seconds(30))
                try check(.living, .exactOrMiss)
            case 4:
                world.cluster.remark("the disk rots")
                disk.rot()
            default: break
            }
        }
    }

    /// Partitions the members or pauses one, and writes meanwhile.
    private func disturb() {
        let (members, length) = (
            cluster.running.map(\.life.member), Duration.seconds(1 + chance.next(below: 20))
        )
        let cut = chance.next(below: members.count)
        if chance.next(below: 2) == 0 {
            clients.wasPartitioned = true
            world.cluster.undergo(.partition([Array(members[...cut]), Array(members[(cut + 1)...])]))
        } else {
            world.cluster.undergo(.pause([members[cut]], length))
        }
        clients.write(count: 10, within: length)
    }

    // MARK: Ending

    private func end() throws(Violation) -> Legacy {
        let (began, members, way) = (world.now, cluster.running.map(\.life.member), chance.next(below: 8))
        let isDisturbed = !isTight && chance.next(below: 6) == 0
        if isDisturbed { disturb() }
        defer {
            world.cluster.undergo(.heal)
            clients.wasPartitioned = false
        }
        guard way >= 3 else {
            if way == 0, !isDisturbed {
                clients.flush(isDurable: disk.condition.isSound && disk.condition != .throttled)
            }
            _ = cluster.running.first?.service.beginSave()
            clients.write(count: 3, within: chance.duration(in: .zero ... .milliseconds(300)))
            cluster.running.forEach(cluster.kill)
            return .recent(lag: isDisturbed ? world.now.elapsed(since: began) : .zero)
        }
        let isOrdered = way >= (isTight ? 4 : 7) && !isDisturbed
        let count = isOrdered ? try check(.living, .exactOrMiss) : 0
        try shutDown(inOrder: isOrdered)
        guard !isDisturbed else { return .partial(since: began) }
        guard disk.condition.isSound else { return .recent(lag: .zero) }
        // Clients delete some keys meanwhile, and others expire. Members that are full lose some by their imbalance.
        return isOrdered && isTight ? .most(count * 4 / 5, members: members) : .everything
    }

    private func shutDown(inOrder: Bool) throws(Violation) {
        let spread: Duration = chance.next(below: 3) == 0 ? .seconds(2) : .milliseconds(20)
        for process in cluster.running.reversed() {
            cluster.terminate(process)
            clients.write(count: 3, within: chance.duration(in: .zero...spread))
            if inOrder { world.cluster.live(until: world.now + .seconds(90)) { process.life.isOver } }
        }
        clients.write(count: 10, within: .milliseconds(300))
        try require(
            .ending, world.cluster.live(until: world.now + .seconds(90)) { cluster.running.isEmpty },
            "a member is still running")
    }

    // MARK: Steps

    /// The name of the latest manifest, if it is sound and has entries.
    private var latestFilledManifest: String? {
        disk.manifests.last.flatMap { name, bytes in
            (try? SnapshotManifest(bytes, named: name).entryCount) ?? 0 > 0 ? name : nil
        }
    }

    private func changeDisk() {
        let conditions = SimulatedDisk.Condition.allCases
        disk.condition =
            chance.next(below: 2) == 0 ? .healthy : conditions[chance.next(below: conditions.count)]
        world.cluster.remark("the disk is \(disk.condition)")
    }

    private func awaitService() throws(Violation) {
        try require(.available, cluster.awaitService(), "not all members serve together after 90 s")
        world.cluster.advance(by: .milliseconds(100))
    }

    /// Reads every key; returns how many have a value.
    @discardableResult
    private func check(_ rule: Rule, _ expectation: RestartModel.Expectation) throws(Violation) -> Int {
        var count = 0
        for key in 0..<clients.keyCount {
            let (isHit, problem) = clients.read(key, expectation)
            try require(rule, problem == nil, problem ?? "")
            if isHit { count += 1 }
        }
        world.cluster.checkStores()
        return count
    }

    private func require(_ rule: Rule, _ holds: Bool, _ details: @autoclosure () -> String) throws(Violation)
    {
        checkCounts[rule, default: 0] += 1
        guard holds else { throw Violation(rule: rule, details: details()) }
    }
}
