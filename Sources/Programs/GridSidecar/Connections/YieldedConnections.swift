private import GridCollections
import GridDeterminism
import GridRuntime

/// The connections of a loop that have used up their time slice with requests left; they get further slices in turn.
///
/// Confined to the thread of its loop.
final class YieldedConnections: @unchecked Sendable {
    // `@unchecked Sendable`: it submits its next step to its own loop.

    /// For how long slices are given out in one iteration.
    private static let duration = Duration.milliseconds(2)

    private let loop: EventLoop
    private var queue = Queue<RESPConnection>()
    private var isDue = false

    init(on loop: EventLoop) { self.loop = loop }

    func append(_ connection: RESPConnection) {
        queue.append(connection)
        if !exchange(&isDue, with: true) { resumeSoon() }
    }

    private func resumeSoon() {
        // A connection refers to its roster, so it must not stay here when the loop stops.
        if !loop.submit({ self.resume() }) { queue = Queue() }
    }

    private func resume() {
        let end = SystemClock().monotonic + Self.duration
        repeat { queue.popFirst()?.resumeAfterYield() } while !queue.isEmpty && SystemClock().monotonic < end
        isDue = !queue.isEmpty
        if isDue { resumeSoon() }
    }
}
