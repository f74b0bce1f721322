import GridCacheTesting
import Synchronization
import Testing

/// Runs tasks on the test's own thread between small steps of virtual time, so that no task falls behind the clock.
final class Lockstep: TaskExecutor {
    /// A task, and what it has ended with.
    final class Call<Output: Sendable>: Sendable {
        fileprivate let state = Mutex<(task: Task<Void, Never>?, result: Result<Output, any Error>?)>(
            (nil, nil))

        var isDone: Bool { state.withLock { $0.result != nil } }

        var error: (any Error)? {
            if case .failure(let error) = state.withLock({ $0.result }) { error } else { nil }
        }

        func value() throws -> Output { try #require(state.withLock { $0.result }).get() }

        func cancel() { state.withLock { $0.task }?.cancel() }
    }

    let cluster: TestCluster

    private let jobs = Mutex<[UnownedJob]>([])

    init(_ cluster: TestCluster) { self.cluster = cluster }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        jobs.withLock { $0.append(job) }
    }

    /// Runs `body` until it waits for time or for another task.
    @discardableResult
    func start<Output: Sendable>(_ body: @escaping @Sendable () async throws -> Output) -> Call<Output> {
        let call = Call<Output>()
        let task = Task(executorPreference: self) {
            let result: Result<Output, any Error>
            do { result = .success(try await body()) } catch { result = .failure(error) }
            call.state.withLock { $0.result = result }
        }
        call.state.withLock { $0.task = task }
        runTasks()
        return call
    }

    /// Lets `duration` pass, or less if `isReached` before; returns how much has passed.
    @discardableResult
    func advance(by duration: Duration, until isReached: () -> Bool = { false }) -> Duration {
        let start = cluster.elapsed
        runTasks()
        while cluster.elapsed < start + duration, !isReached() {
            cluster.advance(by: .milliseconds(50))
            runTasks()
        }
        return cluster.elapsed - start
    }

    /// Returns when all tasks wait.
    func runTasks() {
        for _ in 0..<100_000 {
            guard let job = jobs.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) else { return }
            job.runSynchronously(on: asUnownedTaskExecutor())
        }
        Issue.record("the tasks spin")
    }
}
