private import CGridSystem
private import CUV

extension EventLoop {
    /// Makes the loop run through another iteration; the wake-up handle must be open.
    func sendWakeUp() { cgrid_wake_send(wake) }

    func runJobs() {
        cgrid_wake_clear(wake)
        let mustStop = jobs.withLock { queue in
            swap(&queue.waiting, &running)
            return !queue.isAccepting
        }
        for job in running { job() }
        running.removeAll(keepingCapacity: true)
        if mustStop { unsafe uv_stop(memory) }
    }

    func endIteration() {
        if !lastJobs.isEmpty { runLastJobs() }
        if !dueStreams.isEmpty { flushStreams() }
        if !lastJobs.isEmpty, !isStopping { sendWakeUp() }
        endWork()
    }

    private func runLastJobs() {
        // Two rounds, because a connection that resumes may begin requests, which should be sent in the same iteration.
        for _ in 0..<2 where !lastJobs.isEmpty {
            swap(&lastJobs, &runningLastJobs)
            for job in runningLastJobs { job.run() }
            runningLastJobs.removeAll(keepingCapacity: true)
        }
    }

    private func flushStreams() {
        swap(&dueStreams, &flushingStreams)
        for stream in flushingStreams { stream.endIteration() }
        flushingStreams.removeAll(keepingCapacity: true)
        // The callbacks may have written again, and without a wake-up the loop would block before it sent that output.
        if !dueStreams.isEmpty || !lastJobs.isEmpty, !isStopping { sendWakeUp() }
    }
}
