internal import GridTLS

/// What an encrypted stream has beside its socket.
///
/// Its user's output is gathered as without encryption, and sealed when the iteration ends: many small messages become
/// one record. What the protocol itself has to say waits here.
///
/// Confined to the thread of the stream's loop.
final class StreamEncryption {
    /// Room for the answers of a handshake; longer ones get more.
    private static let answerByteCount = 4 * 1024
    /// Three records: with their overhead they fit into a buffer that is used again.
    private static let sealedAtOnceByteCount = 3 * TLSSession.maximumRecordByteCount

    let session: TLSSession
    /// Until when the peer must have proved itself.
    var deadline: LoopTimer?
    /// Encrypted bytes that the operating system has not taken; they travel before all others.
    var remainder: OutputBuffer?
    private let loop: EventLoop
    /// What travels next.
    private var wire: OutputBuffer?
    private var hasEnded = false

    init(_ session: TLSSession, on loop: EventLoop) {
        self.session = session
        self.loop = loop
    }

    /// How many encrypted bytes wait to be sent.
    var waitingByteCount: Int { (remainder?.unsentByteCount ?? 0) + (wire?.count ?? 0) }

    /// Says the first words, if they are up to this side.
    func begin() {
        guard session.side == .connecting, !session.isEstablished else { return }
        _ = say(upTo: Self.answerByteCount) { session.greet(into: &$0) }
    }

    /// Decrypts what arrived into the loop's buffer for that; returns how much it became.
    func open(_ received: Span<UInt8>) -> (byteCount: Int, TLSSession.Outcome) {
        // Only one stream of the loop uses the buffer at a time, and only until its user has seen what is in it.
        let room = unsafe loop.plaintextBuffer
        var plaintext = unsafe OutputRawSpan(buffer: room, initializedCount: 0)
        var offset = 0
        let outcome = say(upTo: Self.answerByteCount) {
            session.open(received, from: &offset, to: &plaintext, answering: &$0)
        }
        if session.isEstablished { forgetDeadline() }
        return (unsafe plaintext.finalize(for: room), outcome)
    }

    /// The next bytes to send, if there are any: what the protocol has to say, and what `output` begins with as soon as
    /// the peer has proved itself; behind the last of it a word of farewell, if nothing is to follow.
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

    /// Has `body` write to the wire, in as many steps as it takes.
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
