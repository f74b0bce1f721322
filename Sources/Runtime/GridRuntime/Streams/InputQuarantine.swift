private import GridDeterminism

/// Finds out whether the client whose input a ``Stall`` has made old is still there.
///
/// The end of a connection travels behind its data, of which the client's kernel may hold megabytes. So the owner of the stream goes on
/// reading, but executes nothing until the verdict. A client that has half-closed looks like one that has gone, and counts as gone.
///
/// Confined to the thread of the stream's loop.
package final class InputQuarantine {
    package enum Verdict {
        case execute
        case drop
    }

    /// The quarantine ends after such a period without input.
    private static let period = Duration.milliseconds(100)
    private static let maximumPeriodCount = 10
    /// A client that sends more than a socket's send buffer holds is still there.
    private static let maximumByteCount = 8 << 20

    private let stream: TCPStream
    private let timer: LoopTimer
    private let onVerdict: (Verdict) -> Void
    private var byteCount = 0
    private var reviewedByteCount = 0
    private var periodCount = 0

    /// Whether the owner should stop reading until the verdict.
    package var isFull: Bool { byteCount >= Self.maximumByteCount }

    /// `onVerdict` is called once, from a timer, unless ``cancel()`` comes first.
    package init(of stream: TCPStream, onVerdict: @escaping (Verdict) -> Void) {
        self.stream = stream
        self.onVerdict = onVerdict
        timer = LoopTimer(on: stream.loop)
        timer.onFire = { [self] in review() }
        timer.arm(at: SystemClock().monotonic + Self.period)
    }

    package func noteInput(byteCount: Int) { self.byteCount += byteCount }

    package func cancel() { timer.close() }

    private func review() {
        let isGone = stream.hasPeerClosed
        periodCount += 1
        guard isGone || isFull || byteCount == reviewedByteCount || periodCount == Self.maximumPeriodCount
        else {
            reviewedByteCount = byteCount
            return timer.arm(at: SystemClock().monotonic + Self.period)
        }
        cancel()
        onVerdict(isGone ? .drop : .execute)
    }
}
