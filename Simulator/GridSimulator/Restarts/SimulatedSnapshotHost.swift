import GridDeterminism
import GridIdentity
import GridLink
import GridNode
import GridReplication
import GridSimulatedCluster
import GridSnapshot

/// Runs the snapshot service of one process in virtual time: every step of its tasks is an event of the world.
final class SimulatedSnapshotHost: SnapshotHost, TaskExecutor, @unchecked Sendable {
    // `@unchecked Sendable`: its tasks run only within events, on the thread that drives the world.

    /// How many of its tasks have not ended.
    private(set) var taskCount = 0

    private let world: World
    private let life: MemberLife
    private let disk: SimulatedDisk

    init(of life: MemberLife, in world: World, disk: SimulatedDisk) {
        self.world = world
        self.life = life
        self.disk = disk
    }

    var replica: Replica { life.replica }
    var identity: LinkIdentity { life.identity }
    var now: Moment { Moment(instant: world.now, wall: world.members[life.member].wall(at: world.now)) }
    var workerCount: Int { 2 }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        // The event keeps the executor alive, and runs the job once.
        func run(_: World) {
            if !life.isOver, let end = world.members[life.member].pausedUntil, world.now < end {
                return world.schedule(at: end + .nanoseconds(1), run)
            }
            unsafe job.runSynchronously(on: asUnownedTaskExecutor())
        }
        world.schedule(at: world.now, run)
    }

    func sleep(for duration: Duration) async {
        await withCheckedContinuation { continuation in
            world.schedule(at: world.now + duration) { _ in continuation.resume() }
        }
    }

    func spawn(_ body: @escaping @Sendable () async -> Void) {
        taskCount += 1
        Task(executorPreference: self) {
            await body()
            self.taskCount -= 1
        }
    }

    func work<Output: Sendable>(_ body: @escaping @Sendable () -> Output) async -> Output? {
        await sleep(for: disk.nextDelay())
        return life.isOver ? nil : body()
    }

    func findings(of clusterQuery: ClusterQuery) async -> ClusterQueryResults? {
        await withCheckedContinuation { continuation in
            PlaneCalls.perform(clusterQuery, at: life, plane: 0, in: world) { findings, _ in
                continuation.resume(returning: findings)
            }
        }
    }

    func use(seeds: [NodeAddress]) {
        guard !life.isOver else { return }
        world.cluster.driveNode(of: life) { node, moment, _ in node.use(discoveredSeeds: seeds, at: moment) }
    }

    func report(_ event: SnapshotEvent) {
        if !life.isOver { world.cluster.note("\(life.id.name): \(event)", .life, by: life.member) }
    }
}
