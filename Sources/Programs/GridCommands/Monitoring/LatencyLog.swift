private import GridCollections
import GridDeterminism
private import Synchronization

/// The history behind `LATENCY`: the duration of the slowest command in each second that had a slow one.
package final class LatencyLog: Sendable {
    /// The longest time within one second.
    struct Sample: Hashable, Sendable {
        let second: Int64
        var milliseconds: Int64
    }

    private struct State {
        var samples: [Sample] = []
        var longest: Int64 = 0
    }

    private static let maximumCount = 160

    private let state = Locked(State())
    /// The duration in milliseconds from which a command is recorded; 0 turns recording off.
    private let threshold = Atomic<Int64>(0)

    package var thresholdInMilliseconds: Int64 {
        get { threshold.load(ordering: .relaxed) }
        set { threshold.store(newValue, ordering: .relaxed) }
    }

    func note(_ duration: Duration, at now: @autoclosure () -> WallTime) {
        let threshold = thresholdInMilliseconds
        guard threshold > 0, duration >= .milliseconds(threshold) else { return }
        let milliseconds = Int64(duration / .milliseconds(1))
        let second = Int64(now().milliseconds / 1_000)
        state.withLock { state in
            state.longest = max(state.longest, milliseconds)
            if let latest = state.samples.last, latest.second == second {
                state.samples[state.samples.count - 1].milliseconds = max(latest.milliseconds, milliseconds)
                return
            }
            state.samples.append(Sample(second: second, milliseconds: milliseconds))
            if state.samples.count > Self.maximumCount { state.samples.removeFirst() }
        }
    }

    /// The samples in their order, and the longest time since the last reset.
    var history: (samples: [Sample], longestInMilliseconds: Int64) {
        state.withLock { ($0.samples, $0.longest) }
    }

    /// Clears the log; returns whether it had any samples.
    func removeAll() -> Bool {
        state.withLock { state in
            defer { state = State() }
            return !state.samples.isEmpty
        }
    }
}
