internal import GridTLS

/// The TLS state of an encrypted stream.
///
/// The stream's output is gathered as without encryption, and is encrypted when the iteration ends, so many small messages become one
/// record. TLS's own messages, such as those of the handshake, are buffered here.
///
/// Confined to the thread of the stream's loop.
final class StreamEncryption {
    /// The initial room for handshake messages; longer ones get more.
    private static let answerByteCount = 4 * 1024
    /// The most plaintext that is encrypted at once: three records, which with their overhead fit into a pooled buffer.
    private static let sealedAtOnceByteCount = 3 * TLSSession.maximumRecordByteCount

    let session: TLSSession
    /// The timeout of the handshake.
    var deadline: LoopTimer?
    /// Encrypted bytes that the operating system has not taken; they are sent before all others.
    var remainder: OutputBuffer?
    private let loop: EventLoop
    /// The encrypted bytes to send after `remainder`.
    private var wire: OutputBuffer?
    private var hasEnded = false

    init(_ session: TLSSession, on loop: EventLoop) {
        self.session = session
        self.loop = loop
    }

    /// How many encrypted bytes wait to be sent.
    var waitingByteCount: Int { (remainder?.unsentByteCount ?? 0) + (wire?.count ?? 0) }

    /// Starts the handshake, if this is the connecting side.
    func begin() {
        guard session.side == .connecting, !session.isEstablished else { return }
        _ = say(upTo: Self.answerByteCount) { session.greet(into: &$0) }
    }

    /// Decrypts `received` into the loop's plaintext buffer; returns the number of plaintext bytes and the outcome.
    func open(_ received: Span<UInt8>) -> (byteCount: Int, TLSSession.Outcome) {
        // Safe because one stream of the loop uses the buffer at a time, and only until its `onRead` has returned.
        let room = unsafe loop.plaintextBuffer
        var plaintext = unsafe OutputRawSpan(buffer: room, initializedCount: 0)
        var offset = 0
        let outcome = say(upTo: Self.answerByteCount) {
            session.open(received, from: &offset, to: &plaintext, answering: &$0)
        }
        if session.isEstablished { forgetDeadline() }
        return (unsafe plaintext.finalize(for: room), outcome)
    }

    /// Returns the next encrypted bytes to send, if any.
    ///
    /// TLS's own messages come first, then the start of `output` once the handshake is done. With `isLast`, `close_notify` follows its end.
    func takeWire(_ output: inout OutputQueue, isLast: Bool) -> (OutputBuffer?, TLSSession.Outcome) {
        if let remainder = remainder.take() { return (remainder, .done) }
        var outcome = TLSSession.Outcome.done
        if session.isEstablished, !hasEnded {
            if !output.isEmpty { outcome = seal(&output) }
            if isLast, output.isEmpty {
                hasEnded = true
                _ = say(upTo: Self.answerByteCount) {
                    session.end(into: &$0)
                    return .done
                }
            }
        }
        defer { wire = nil }
        return (wire, outcome)
    }

    private func seal(_ output: inout OutputQueue) -> TLSSession.Outcome {
        var byteCount = 0
        let outcome = output.withFirstBytes { bytes in
            let next = bytes.extracting(first: Self.sealedAtOnceByteCount)
            byteCount = next.count
            return say(upTo: TLSSession.sealedByteCount(byteCount)) { session.seal(next, into: &$0) }
        }
        output.removeFirst(byteCount, returningTo: &loop.outputBuffers)
        return outcome
    }

    func close() {
        forgetDeadline()
        for case let buffer? in [remainder.take(), wire.take()] { loop.outputBuffers.giveBack(buffer) }
    }

    private func forgetDeadline() {
        deadline?.close()
        deadline = nil
    }

    /// Lets `body` append to `wire`, and repeats the call as long as it needs more room.
    private func say(
        upTo byteCount: Int, _ body: (inout OutputRawSpan) -> TLSSession.Outcome
    ) -> TLSSession.Outcome {
        let buffer = wire ?? loop.outputBuffers.take()
        var outcome = TLSSession.Outcome.needsRoom
        while outcome == .needsRoom { outcome = buffer.append(upTo: byteCount, body) }
        if buffer.count > 0 {
            wire = buffer
        } else {
            loop.outputBuffers.giveBack(buffer)
        }
        return outcome
    }
}
