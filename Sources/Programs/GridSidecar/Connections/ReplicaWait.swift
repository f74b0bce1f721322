import GridDeterminism
import GridRuntime

/// Ends a `WAIT` whose client has closed the connection, since the command may have no timeout.
///
/// It does so only after a while, so that a client that has half-closed gets the true count if the replicas are quick.
/// Confined to the thread of the stream's loop.
final class ReplicaWait {
    private static let period = Duration.seconds(1)

    private let timer: LoopTimer
    private var isOver = false

    init(of stream: TCPStream, onAbandoned: @escaping () -> Void) {
        timer = LoopTimer(on: stream.loop)
        timer.onFire = { [self] in
            guard stream.hasPeerClosed else { return timer.arm(at: stream.loop.now + Self.period) }
            if end() { onAbandoned() }
        }
        timer.arm(at: stream.loop.now + Self.period)
    }

    /// Stops watching; returns whether the command was still waiting.
    func end() -> Bool {
        timer.close()
        defer { isOver = true }
        return !isOver
    }
}
