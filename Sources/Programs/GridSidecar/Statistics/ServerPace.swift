private import GridCollections
import GridDeterminism
import GridMonitoring

/// The command and byte rates of the client ports, averaged since an earlier query; thread-safe.
///
/// Nothing is sampled between queries. A query within a second of the latest sample uses the same starting point as the one before.
final class ServerPace: Sendable {
    private struct Reading {
        var statistics = ServerStatistics()
        var takenAt: Instant
    }

    private let readings: Locked<(older: Reading, newer: Reading)>

    init(since start: Instant) {
        readings = Locked((Reading(takenAt: start), Reading(takenAt: start)))
    }

    /// Commands and bytes in a second, given what was counted in all until `now`.
    func rates(of statistics: ServerStatistics, at now: Instant) -> ServerRates {
        let start = readings.withLock { readings in
            if now.elapsed(since: readings.newer.takenAt) >= .seconds(1) {
                readings = (readings.newer, Reading(statistics: statistics, takenAt: now))
            }
            return readings.older
        }
        let milliseconds = max(1, now.elapsed(since: start.takenAt).wholeMilliseconds)
        func rate(_ count: KeyPath<ServerStatistics, UInt64>) -> UInt64 {
            let (current, earlier) = (statistics[keyPath: count], start.statistics[keyPath: count])
            return (current - min(current, earlier)) * 1_000 / milliseconds
        }
        return ServerRates(
            commandCount: rate(\.commandCount), receivedByteCount: rate(\.receivedByteCount),
            sentByteCount: rate(\.sentByteCount))
    }
}

/// The commands and bytes per second at the client ports.
struct ServerRates: Hashable, Sendable {
    var commandCount: UInt64 = 0
    var receivedByteCount: UInt64 = 0
    var sentByteCount: UInt64 = 0
}
