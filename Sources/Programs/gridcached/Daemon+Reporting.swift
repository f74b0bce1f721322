import GridAdmin
import GridCache
import GridDriver
import GridRuntime

extension Daemon {
    /// How often a starting node checks whether it is ready.
    private static let startInterval = Duration.milliseconds(200)
    /// How often the status line is refreshed afterwards, when the supervisor has no watchdog.
    private static let statusInterval = Duration.seconds(10)

    /// Keeps the supervisor informed until the task is cancelled; see ``ServiceProgress``.
    ///
    /// A node whose threads are stuck says nothing, so the start timeout or the watchdog ends it. Watchdog pings depend on no other
    /// member, so a partitioned node is not restarted.
    func reportToSupervisor() async {
        guard supervisor.isThere else { return }
        let pause = supervisor.watchdogTimeout.map { $0 / 3 } ?? Self.statusInterval
        repeat {
            guard await node.isAlive(within: pause) else { continue }
            if supervisor.watchdogTimeout != nil, !supervisor.isStarting { supervisor.tell(.alive) }
            let (obstacle, count) = (await cache.obstacleToReadiness, node.overview.liveMemberCount)
            supervisor.tell {
                $0.observe(obstacle: obstacle, memberCount: count, at: SystemClock().monotonic)
            }
        } while await node.loops[0].sleep(for: supervisor.isStarting ? Self.startInterval : pause)
    }
}
