private import Dispatch

/// Runs tasks outside of Swift's cooperative pool, so that they meet their deadlines while the app keeps that pool busy.
///
/// A serial queue gets a thread of its own whenever it has work. Unlike an event loop of the node, it still runs after a
/// shutdown, and a cancellation handler of the app that blocks it holds up no request.
final class DedicatedExecutor: TaskExecutor {
    private let queue: DispatchQueue

    init(named name: String) { queue = DispatchQueue(label: name) }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        // The closure keeps the executor alive while the job runs.
        queue.async { unsafe job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
