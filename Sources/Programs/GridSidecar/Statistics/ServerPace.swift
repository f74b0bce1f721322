private import GridCollections
import GridDeterminism
import GridMonitoring

/// How much the port for clients does in a second, on average since it was asked before; from any thread.
///
/// Nothing is measured between the questions. One that comes within a second of another shares its beginning.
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

/// What the port for clients does in a second.
struct ServerRates: Hashable, Sendable {
    var commandCount: UInt64 = 0
    var receivedByteCount: UInt64 = 0
    var sentByteCount: UInt64 = 0
}
