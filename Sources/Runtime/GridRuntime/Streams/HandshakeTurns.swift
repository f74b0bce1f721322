private import GridCollections
private import GridDeterminism

/// Lets the TLS handshakes of a loop take turns with its established connections.
///
/// A handshake can take a millisecond of CPU, and hundreds arrive together after a deploy. So a socket with handshake input waits here,
/// and each iteration of the loop has one turn for such sockets. A turn may last as long as the loop's other work since the previous
/// one, so that a busy loop still admits clients.
///
/// Peers and handshakes that have begun have a queue of their own, which alternates with that of new clients.
///
/// Confined to the thread of its loop.
final class HandshakeTurns: @unchecked Sendable {
    // `@unchecked Sendable`: it submits itself only to its own loop.

    /// The limits of a turn's length; the step that is under way at its end is finished.
    private static let shortestTurn = Duration.milliseconds(1)
    private static let longestTurn = Duration.milliseconds(8)

    private var ordinary = Queue<TCPSocket>()
    private var urgent = Queue<TCPSocket>()
    private var wasUrgent = false
    /// When the next turn was scheduled; `nil` if none is.
    private var scheduledAt: Instant?

    /// Arranges one call of the socket's `takeTurn()`.
    func add(_ socket: TCPSocket, isUrgent: Bool, on loop: EventLoop) {
        if isUrgent { urgent.append(socket) } else { ordinary.append(socket) }
        if scheduledAt == nil { schedule(on: loop) }
    }

    private func schedule(on loop: EventLoop) {
        scheduledAt = SystemClock().monotonic
        // A loop that stops closes its sockets itself.
        if !loop.submit({ self.serve(on: loop) }) { (ordinary, urgent) = (Queue(), Queue()) }
    }

    private func serve(on loop: EventLoop) {
        let start = SystemClock().monotonic
        let end =
            start + min(max(start.elapsed(since: scheduledAt ?? start), Self.shortestTurn), Self.longestTurn)
        repeat {
            wasUrgent = !urgent.isEmpty && (ordinary.isEmpty || !wasUrgent)
            (wasUrgent ? urgent.popFirst() : ordinary.popFirst())?.takeTurn()
        } while !isEmpty && SystemClock().monotonic < end
        loop.readClockAgain()
        if isEmpty { scheduledAt = nil } else { schedule(on: loop) }
    }

    private var isEmpty: Bool { ordinary.isEmpty && urgent.isEmpty }
}
