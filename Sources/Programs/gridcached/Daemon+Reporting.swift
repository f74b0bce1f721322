import GridDriver
import GridRuntime
import GridSnapshot

extension Daemon {
    /// How often the status line is refreshed when the supervisor has no watchdog.
    private static let statusInterval = Duration.seconds(10)
    /// How often the progress of a restore is reported to the supervisor.
    private static let restoreInterval = Duration.seconds(1)
    /// How long the supervisor is asked to wait each time: systemd's default for a whole start.
    private static let restoreExtension = Duration.seconds(90)

    /// Notifies the supervisor when the node is ready, then sends status lines and watchdog pings until the task is cancelled.
    ///
    /// Watchdog pings depend on no other member, so a partitioned node is not restarted.
    func reportToSupervisor() async {
        guard supervisor.isThere, await waitUntilReady() else { return }
        supervisor.tell(.ready)
        let pause = supervisor.watchdogTimeout.map { $0 / 3 } ?? Self.statusInterval
        var status = ""
        repeat {
            if supervisor.watchdogTimeout != nil, await node.isAlive(within: pause) {
                supervisor.tell(.alive)
            }
            let count = node.overview.liveMemberCount
            let latest = count == 1 ? "serving alone" : "serving as one of \(count) members"
            if latest != status { supervisor.tell(.status(latest)) }
            status = latest
        } while await node.loops[0].sleep(for: pause)
    }

    private func waitUntilReady() async -> Bool {
        await withDiscardingTaskGroup { group in
            group.addTask { await reportRestore() }
            defer { group.cancelAll() }
            return await node.waitUntilReady()
        }
    }

    /// Extends the supervisor's start timeout while the cluster restores a snapshot, until the task is cancelled.
    ///
    /// A node that is stuck, or only waits for `min_initial_members`, gets no more time.
    private func reportRestore() async {
        guard let snapshots = node.snapshots else { return }
        repeat {
            let statistics = snapshots.statistics
            guard statistics.isRestoring,
                statistics.restoredID != nil || node.overview.awaitedMemberCount == 0,
                await node.isAlive(within: Self.statusInterval)
            else { continue }
            let progress = statistics.restoredID.map {
                "restoring snapshot \($0): \(statistics.restorePercentage) %"
            }
            supervisor.tell(
                .starting(within: Self.restoreExtension), .status(progress ?? "looking for a snapshot"))
        } while await node.loops[0].sleep(for: Self.restoreInterval)
    }
}
