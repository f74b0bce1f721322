import GridCache
import GridCollections
private import GridDeterminism
private import GridRuntime

/// What the HTTP port has answered since it was opened.
struct HTTPStatistics: Hashable, Sendable {
    /// How many responses there were, by their status.
    var responseCounts: [HTTPResponse.Status: UInt64] = [:]
    var times = Histogram(bounds: [1, 5, 25, 100, 500, 2_500, 10_000].map(Duration.milliseconds))
}

/// The counters behind ``HTTPStatistics``.
final class HTTPCounters: Sendable {
    private let state = Locked(HTTPStatistics())

    var statistics: HTTPStatistics { state.withLock { $0 } }

    /// Counts a response that took `time` to make.
    func count(_ status: HTTPResponse.Status, after time: Duration) {
        state.withLock { state in
            state.responseCounts[status, default: 0] += 1
            state.times.add(time)
        }
    }
}
