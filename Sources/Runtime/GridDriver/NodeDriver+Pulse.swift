private import GridRuntime

extension NodeDriver {
    private var allLoops: [EventLoop] { loops.loops + [controlLoop, upkeep.loop] }

    /// The longest recent stall of each thread: the time for which it did not return to its sockets and timers.
    package var longestStalls: [(thread: String, duration: Duration)] {
        allLoops.map { ($0.name, $0.longestStall) }
    }

    /// Whether every event loop of the node runs a submitted job within `limit`.
    ///
    /// The check involves no other member, so a partitioned node counts as alive.
    package func isAlive(within limit: Duration) async -> Bool {
        let (beats, beat) = AsyncStream.makeStream(of: Void.self)
        let loops = allLoops
        for loop in loops where !loop.submit({ beat.yield() }) { return false }
        return await withTaskGroup { group in
            group.addTask {
                // Cancelled as soon as all threads have answered.
                try? await Task.sleep(for: limit)
                beat.finish()
            }
            defer { group.cancelAll() }
            var missingCount = loops.count
            for await _ in beats {
                missingCount -= 1
                if missingCount == 0 { return true }
            }
            return false
        }
    }
}
