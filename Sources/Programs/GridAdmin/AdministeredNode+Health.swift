private import GridCache
private import GridDeterminism
private import GridDriver
private import GridMonitoring
private import GridNode
private import GridReplication
private import GridRuntime
private import GridSnapshot

extension AdministeredNode {
    /// Includes this program's health in the answers to other members, until ``endReportingHealth()``.
    package func beginReportingHealth() { driver.replica.program.report { health } }

    package func endReportingHealth() { driver.replica.program.report(by: nil) }

    private var health: MemberHealth.Program {
        let statistics = programStatistics()
        var health = MemberHealth.Program()
        (health.version, health.settings) = (version, statistics.settings)
        health.wallMilliseconds = SystemClock().wall.milliseconds
        health.leaveSeconds = UInt64(clamping: driver.estimatedLeaveTime.components.seconds)
        health.leaveLimitInSeconds = UInt64(clamping: statistics.leaveLimit.components.seconds)
        health.certificateExpiryInMilliseconds =
            statistics.certificateExpiries.map(\.time.milliseconds).min() ?? 0
        health.isSnapshotFailing = driver.snapshots?.statistics.problem != nil
        var total = FamilyCounts()
        for (family, counts) in clients?.families ?? [:] where family != .other { total.add(counts) }
        health.durationCounts = total.callCounts
        health.errorCount = total.errorCounts.filter(\.key.isOfServer).values.reduce(0, +)
        return health
    }
}
