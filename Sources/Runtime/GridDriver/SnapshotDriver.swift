private import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridNode
import GridReplication
import GridRuntime
import GridSnapshot

/// Runs a node's snapshot work, with the blocking file and S3 operations on dedicated threads.
struct SnapshotDriver: SnapshotHost {
    let replica: Replica
    let identity: LinkIdentity
    let workers: EventLoopGroup
    let plane: PlaneDriver
    let useSeeds: @Sendable ([NodeAddress]) -> Void
    let observer: @Sendable (SnapshotEvent) -> Void

    private let loads = WorkerLoads()

    var now: Moment { Moment(instant: SystemClock().monotonic, wall: replica.wall) }

    var workerCount: Int { workers.count }

    func sleep(for duration: Duration) async {
        // The inner task ignores cancellation, because a cancelled task that shuts its member down must still wait.
        await Task { try? await Task.sleep(for: duration) }.value
    }

    func spawn(_ body: @escaping @Sendable () async -> Void) { Task { await body() } }

    func work<Output: Sendable>(_ body: @escaping @Sendable () -> Output) async -> Output? {
        let index = loads.takeIdlest(of: workers.count)
        defer { loads.release(index) }
        return await withCheckedContinuation { continuation in
            if !workers[index].submit({ continuation.resume(returning: body()) }) {
                continuation.resume(returning: nil)
            }
        }
    }

    func findings(of clusterQuery: ClusterQuery) async -> ClusterQueryResults? {
        await withCheckedContinuation { continuation in
            // The error is dropped, because the caller repeats a failed query.
            let isTaken = plane.loop.submit {
                plane.perform(clusterQuery) { continuation.resume(returning: try? $0.get()) }
            }
            if !isTaken { continuation.resume(returning: nil) }
        }
    }

    func use(seeds: [NodeAddress]) { useSeeds(seeds) }

    func report(_ event: SnapshotEvent) { observer(event) }
}

extension SnapshotDriver {
    init(
        of replica: Replica, as identity: LinkIdentity, workers: EventLoopGroup, plane: PlaneDriver,
        control: ControlDriver, useSeeds: @escaping @Sendable ([NodeAddress]) -> Void
    ) {
        self.replica = replica
        self.identity = identity
        self.workers = workers
        self.plane = plane
        self.useSeeds = useSeeds
        observer = { event in
            control.observer(.snapshot(event))
            if event == .opened { control.publishSoon() }
        }
    }
}

/// Counts the jobs of each worker, so that no job waits behind a hung request while another worker is idle.
private final class WorkerLoads: Sendable {
    private let counts = Locked<[Int]>([])

    func takeIdlest(of workerCount: Int) -> Int {
        counts.withLock { counts in
            if counts.isEmpty { counts = Array(repeating: 0, count: workerCount) }
            let index = counts.indices.min { counts[$0] < counts[$1] } ?? 0
            counts[index] += 1
            return index
        }
    }

    func release(_ index: Int) { counts.withLock { $0[index] -= 1 } }
}
