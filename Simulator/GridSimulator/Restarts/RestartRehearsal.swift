import GridCollections
import GridDeterminism
import GridNode
import GridPlacement
import GridReplication
import GridSnapshot

/// Lets clusters of changing members follow one another on one disk, and checks what each of them starts with.
///
/// A cluster ends by a shutdown of all members or by a crash of all, and the disk is slow, full, torn or absent at times. The
/// seed decides everything.
package final class RestartRehearsal {
    /// What must hold.
    package enum Rule: String, CaseIterable, Sendable {
        case available = "members serve, whatever the disk does"
        case complete = "after a clean shutdown every key is as it was"
        case bounded = "after a crash or a failed save, no value is older than snapshot.max_age"
        case living = "a member that joins a running cluster brings nothing back"
        case ending = "members that are told to end do so"
    }

    package struct Violation: Error, Sendable {
        package let rule: Rule
        package let details: String
    }

    private struct Process {
        let life: MemberLife
        let host: SimulatedSnapshotHost
        let service: SnapshotService
    }

    private static let memberCount = 6
    private static let keyCount = 40
    private static let clusterCount = 4
    private static let maximumAge = Duration.seconds(25)

    /// How often each rule was checked.
    package private(set) var checkCounts: [Rule: Int] = [:]
    /// How many keys were found with a value after a restart.
    package private(set) var restoredCount = 0

    private let world: World
    private let disk: SimulatedDisk
    private var chance: RandomStream
    private var model = RestartModel(keyCount: keyCount)
    private var started: [Process] = []
    private var writeCount = 0

    private var running: [Process] { started.filter { !$0.life.isOver } }

    package init(seed: UInt64) {
        var settings = MemberSettings()
        (settings.virtualNodeCount, settings.memoryLimitInBytes, settings.maximumValueByteCount) = (
            16, 16 << 20, 1 << 16
        )
        world = World(
            hosting: Array(repeating: (settings, ""), count: Self.memberCount), network: NetworkConditions(),
            seed: seed)
        chance = RandomStream(key: StableHash.mix(seed))
        disk = SimulatedDisk(chance: RandomStream(key: chance.next()))
    }

    /// What happened, for people.
    package var account: [String] { world.account }

    package var digest: UInt64 { world.digest }

    /// Runs once.
    package func run() throws(Violation) {
        defer { finish() }
        var isClean = true
        for _ in 0..<Self.clusterCount {
            changeDisk()
            let oldest =
                Instant.zero + max(world.now.elapsed(since: .zero) - Self.maximumAge - .seconds(1), .zero)
            let isExact = isClean && disk.condition != .absent && !disk.wasTorn
            try startCluster()
            restoredCount += try check(
                isExact ? .complete : .bounded, isExact ? .exact : isClean ? .exactOrMiss : .since(oldest))
            if disk.condition == .absent {
                // Until it is back, the disk cannot be told that its snapshot is outdated.
                disk.condition = .healthy
                world.advance(by: .seconds(16))
            }
            try serve()
            changeDisk()
            isClean = chance.next(below: 3) > 0 ? try shutDown() : crash()
            world.advance(
                by: chance.duration(in: .milliseconds(10) ... .seconds(chance.next(below: 3) == 0 ? 50 : 3)))
        }
    }

    // MARK: Steps

    private func changeDisk() {
        let conditions = SimulatedDisk.Condition.allCases
        disk.condition =
            chance.next(below: 2) == 0 ? .healthy : conditions[chance.next(below: conditions.count)]
        world.remark("the disk is \(disk.condition)")
    }

    private func startCluster() throws(Violation) {
        let copyCount = 1 + chance.next(below: 3)
        for index in world.hostedSettings.indices { world.hostedSettings[index].replicaCount = copyCount }
        // The first member is everybody's seed, and the only one that can be found without the disk.
        let others = (1..<Self.memberCount).filter { _ in chance.next(below: 5) < 2 }
        let mayDiscover = disk.condition.isSound && !others.isEmpty && chance.next(below: 2) == 0
        for member in (mayDiscover ? [] : [0]) + others {
            start(member)
            world.advance(
                by: chance.duration(in: .zero ... .milliseconds(chance.next(below: 4) == 0 ? 2_500 : 30)))
        }
        try awaitService()
    }

    private func serve() throws(Violation) {
        for _ in 0..<(1 + chance.next(below: 4)) {
            write(count: 25, within: .seconds(chance.next(below: 12)))
            guard running.count > 1, chance.next(below: 3) == 0 else { continue }
            let process = running[chance.next(below: running.count)]
            world.advance(by: .seconds(1))
            // Nobody would find one that has no seed and no disk.
            guard process.life.member != 0,
                running.contains(where: { $0.life.member == 0 }) || disk.condition.isSound
            else { continue }
            end(process)
            start(process.life.member)
            try awaitService()
            try check(.living, .exactOrMiss)
        }
    }

    /// Returns whether the snapshot must be complete.
    private func shutDown() throws(Violation) -> Bool {
        let spread: Duration = chance.next(below: 3) == 0 ? .seconds(2) : .milliseconds(20)
        for process in running {
            let (life, service, world) = (process.life, process.service, world)
            let isSaved = Outcome()
            process.host.spawn {
                let result = await service.close()
                isSaved.value.withLock { $0 = result }
            }
            func look(_: World) {
                switch isSaved.value.withLock({ $0 }) {
                case nil: world.queue.schedule(.step(look), at: world.now + .milliseconds(5))
                case true?: world.stop(life: life.number, of: life.member)
                case false?: world.undergo(.leave([life.member]))
                }
            }
            look(world)
            write(count: 3, within: chance.duration(in: .zero...spread))
        }
        write(count: 10, within: .milliseconds(300))
        try require(
            .ending, world.live(until: world.now + .seconds(90)) { running.isEmpty },
            "a member is still running")
        for process in started { process.service.stop() }
        return disk.condition.isSound
    }

    private func crash() -> Bool {
        _ = running.first?.service.beginSave()
        write(count: 3, within: chance.duration(in: .zero ... .milliseconds(300)))
        running.forEach(end)
        return false
    }

    private func start(_ member: Int) {
        world.start(world.members[member])
        guard let life = world.members[member].life else {
            preconditionFailure("member \(member) has not started")
        }
        var configuration = SnapshotConfiguration()
        (configuration.store, configuration.interval, configuration.maximumAge) = (
            disk, .seconds(10), Self.maximumAge
        )
        let host = SimulatedSnapshotHost(of: life, in: world, disk: disk)
        let service = SnapshotService(on: host, configuration)
        started.append(Process(life: life, host: host, service: service))
        service.start()
    }

    private func end(_ process: Process) {
        world.stop(life: process.life.number, of: process.life.member)
        process.service.stop()
    }

    private func awaitService() throws(Violation) {
        let processes = running
        let isServing = world.live(until: world.now + .seconds(60)) {
            processes.allSatisfy {
                $0.life.replica.servesUsers
                    && $0.life.replica.ownership.table.members.count == processes.count
            }
        }
        try require(.available, isServing, "not all members serve together after a minute")
        world.advance(by: .milliseconds(100))
    }

    private func write(count: Int, within duration: Duration) {
        for _ in 0..<count where !running.isEmpty {
            let (life, key) = (
                running[chance.next(below: running.count)].life, chance.next(below: Self.keyCount)
            )
            writeCount += 1
            let value =
                chance.next(below: 4) == 0
                ? nil
                : Array("value \(writeCount) ".utf8) + Array(repeating: 0x2E, count: chance.next(below: 900))
            let time = chance.next(below: 4) == 0 ? chance.duration(in: .seconds(1) ... .seconds(60)) : nil
            let expiresAt = time.map { world.now + $0 } ?? .distantFuture
            let update = EntryUpdate(
                key: Array("key \(key)".utf8), value: value.map { .store($0) } ?? .delete,
                expiry: value == nil
                    ? .never : time.map { .at(world.moment(of: life.member).wall + $0) } ?? .never)
            let answer = world.request(.update(update, concern: .one), life: life.number, of: life.member)
            let isAcknowledged = if case .updated = answer { true } else { false }
            model.change(key, to: value, expiringAt: expiresAt, isAcknowledged: isAcknowledged, at: world.now)
            world.advance(by: duration / count)
        }
    }

    /// Reads every key; returns how many have a value.
    @discardableResult
    private func check(_ rule: Rule, _ expectation: RestartModel.Expectation) throws(Violation) -> Int {
        var count = 0
        for key in 0..<Self.keyCount {
            let life = running[chance.next(below: running.count)].life
            let answer = world.request(
                .orderedRead(key: Array("key \(key)".utf8)), life: life.number, of: life.member)
            if case .failed(let failure) = answer {
                try require(.available, false, "a read has failed: \(failure)")
            }
            let value: [UInt8]? = if case .found(let entry) = answer { entry.value } else { nil }
            let problem = model.judge(value, of: key, expectation, at: world.now)
            try require(rule, problem == nil, problem ?? "")
            if value != nil { count += 1 }
        }
        world.checkStores()
        return count
    }

    private func require(_ rule: Rule, _ holds: Bool, _ details: @autoclosure () -> String) throws(Violation)
    {
        checkCounts[rule, default: 0] += 1
        guard holds else { throw Violation(rule: rule, details: details()) }
    }

    /// Lets all tasks end, which would otherwise keep the world.
    private func finish() {
        started.forEach(end)
        world.live(until: world.now + .seconds(120)) { started.allSatisfy { $0.host.taskCount == 0 } }
    }
}

/// What a task has found out, for the world.
private final class Outcome: Sendable {
    let value = Locked(Bool?.none)
}
