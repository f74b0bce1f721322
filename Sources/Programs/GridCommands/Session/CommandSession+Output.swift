/// How replies leave a session.
extension CommandSession {
    /// How many bytes of replies wait to be taken.
    package var outputByteCount: Int { client.reply.byteCount }

    /// Whether the caller should delay sending the replies, because more are about to follow.
    package var gathersOutput: Bool {
        // Mutating for the same reason as ``output``.
        mutating get { pipeline.gathers(byteCount: client.reply.byteCount) }
    }

    /// Takes the replies written so far; large ones are not copied.
    package mutating func takeOutput() -> [UInt8] { client.reply.take() }

    /// The replies written so far, borrowed without copying.
    package var output: Span<UInt8> {
        // The getter is mutating because the compiler would otherwise copy the whole session to borrow from it.
        @_lifetime(&self) mutating get { client.reply.output }
    }

    /// Discards ``output`` and keeps the buffer for reuse.
    package mutating func forgetOutput() {
        pipeline.noteOutputSent()
        client.reply.forgetOutput()
    }
}
