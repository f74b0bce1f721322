private import GridDeterminism

extension EventLoop {
    /// Suspends the calling task for so long, or until it is cancelled or the loop stops.
    ///
    /// This is for what a program does again and again for as long as it runs. `Task.sleep` tends to end at the same moment as the
    /// timer by which libdispatch inspects its threads each second. It opens a file for each thread if a task waits just then, and
    /// ends the process when it cannot (`_dispatch_workq_count_runnable_workers` in swift-corelibs-libdispatch); a server has to
    /// outlive a lack of descriptors.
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
