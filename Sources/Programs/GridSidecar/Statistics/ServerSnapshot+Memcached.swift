import GridCommands
import GridDeterminism
import GridIdentity
import GridMonitoring
import GridNode
import GridRuntime
import GridStore

extension ServerSnapshot {
    /// The figures of memcached's `stats` command.
    ///
    /// The connection and command counts cover both protocols, and the items include those that apps and Redis clients have stored.
    var memcachedStatistics: [AdministrativeAnswer.Setting] {
        let figures: [(String, any CustomStringConvertible)] = [
            ("pid", process.processID),
            ("uptime", uptime.components.seconds),
            ("time", wall.milliseconds / 1_000),
            ("version", programVersion),
            ("pointer_size", Int.bitWidth),
            ("rusage_user", ServerReport.seconds(process.userTime)),
            ("rusage_system", ServerReport.seconds(process.systemTime)),
            ("max_connections", maximumClientCount),
            ("curr_connections", server.connectedClientCount),
            ("total_connections", server.acceptedClientCount),
            ("rejected_connections", server.rejectedClientCount),
            ("cmd_get", store.hitCount + store.missCount),
            ("cmd_set", replica.acceptedWriteCount),
            ("get_hits", store.hitCount),
            ("get_misses", store.missCount),
            ("bytes_read", server.receivedByteCount),
            ("bytes_written", server.sentByteCount),
            ("limit_maxbytes", memoryLimitInBytes),
            ("bytes", store.accountedByteCount),
            ("curr_items", store.liveEntryCount),
            ("evictions", store.evictionCount),
        ]
        return figures.map { .init(name: $0.0, value: "\($0.1)") }
    }
}
