private import GridDeterminism

extension EventLoop {
    /// Suspends the calling task for `duration`, or until it is cancelled or the loop stops.
    ///
    /// Use it instead of `Task.sleep` for periodic work, because a server must survive running out of descriptors. `Task.sleep` tends to
    /// end just as libdispatch inspects its threads, once a second. If a task is waiting then, libdispatch opens a file for each thread,
    /// and aborts the process if it cannot (`_dispatch_workq_count_runnable_workers` in swift-corelibs-libdispatch).
    ///
    /// - Returns: whether the whole time has passed.
    package func sleep(for duration: Duration) async -> Bool {
        let (ends, end) = AsyncStream.makeStream(of: Void.self)
        let isTaken = submit { [self] in
            let timer = LoopTimer(on: self)
            timer.onLoopStop = { end.finish() }
            // A sleep that is cancelled leaves its timer behind, which closes itself when it fires.
            timer.onFire = {
                timer.close()
                end.yield()
            }
            timer.arm(at: now + duration)
        }
        guard isTaken else { return false }
        for await _ in ends { return true }
        return false
    }
}
