private import GridDeterminism

/// Ends a connection in such a way that the client can read the last reply.
///
/// The kernel resets a connection that is closed with unread input, and the client may then lose what was sent to it. So this
/// sends the last reply, shuts down the sending side, and discards the client's further input until it closes too. A client that
/// does not close is disconnected at a limit of time or of bytes.
///
/// Confined to the thread of the stream's loop. It lives as long as the stream is open.
package final class LingeringEnd {
    /// How long a client has to read its last reply and to close; it starts anew while the client works off a backlog.
    static let timeout = Duration.seconds(5)
    /// How many more bytes a client may send meanwhile.
    static let maximumDiscardedByteCount = 256 << 20
    /// How much a client must read within the timeout for it to be renewed.
    private static let minimumReadByteCount = 1 << 20

    private let stream: TCPStream
    private let timer: LoopTimer
    private let onEnded: () -> Void
    private var discardedByteCount = 0
    /// How much was unread when the timeout started.
    private var unreadByteCount = 0

    /// Sends `reply` after what is queued, and ends the connection; takes over the callbacks of the stream.
    ///
    /// `onEnded` is called once, when the connection is over.
    @discardableResult
    package static func begin(_ stream: TCPStream, after reply: [UInt8], onEnded: @escaping () -> Void)
        -> LingeringEnd
    {
        let end = LingeringEnd(stream, onEnded: onEnded)
        stream.onRead = { bytes in end.discard(bytes) }
        stream.onDrained = { end.shutDown() }
        stream.onInputEnded = { stream.closeAfterFlush() }
        stream.onClosed = { _ in end.finish() }
        end.timer.onFire = { end.timedOut() }
        stream.resumeReading()
        // With a mark of 0, `onDrained` fires only when the whole reply has been sent.
        stream.lowWaterMark = 0
        stream.write(reply)
        end.startTimeout()
        if stream.hasInputEnded {
            stream.closeAfterFlush()
        } else if stream.queuedByteCount == 0 {
            end.shutDown()
        }
        return end
    }

    private init(_ stream: TCPStream, onEnded: @escaping () -> Void) {
        self.stream = stream
        self.onEnded = onEnded
        timer = LoopTimer(on: stream.loop)
    }

    private func startTimeout() {
        unreadByteCount = stream.queuedByteCount
        timer.arm(at: SystemClock().monotonic + Self.timeout)
    }

    private func timedOut() {
        let hasRead = unreadByteCount - stream.queuedByteCount >= Self.minimumReadByteCount
        if hasRead { startTimeout() } else { cutOff() }
    }

    private func shutDown() {
        // If the connection has broken meanwhile, close the stream so that `onClosed` fires.
        if !stream.shutDownSending() { stream.closeAfterFlush() }
    }

    private func discard(_ bytes: Span<UInt8>) {
        discardedByteCount += bytes.count
        if discardedByteCount > Self.maximumDiscardedByteCount { cutOff() }
    }

    /// Ends the connection at once.
    package func cutOff() {
        stream.close()
        // `close()` does not call `onClosed`.
        finish()
    }

    private func finish() {
        timer.onFire = nil
        timer.close()
        onEnded()
    }
}
