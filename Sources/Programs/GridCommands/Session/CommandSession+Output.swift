/// How replies leave a session.
extension CommandSession {
    /// How many bytes of replies wait to be taken.
    package var outputByteCount: Int { client.reply.byteCount }

    /// Whether they had better wait for further ones that are about to follow.
    package var gathersOutput: Bool {
        // Mutating for the same reason as ``output``.
        mutating get { pipeline.gathers(byteCount: client.reply.byteCount) }
    }

    /// Takes the replies written so far.
    package mutating func takeOutput() -> [UInt8] { client.reply.take() }

    /// The replies written so far, where they lie.
    package var output: Span<UInt8> {
        // Mutating, or the whole session would be copied to lend it.
        @_lifetime(&self) mutating get { client.reply.output }
    }

    /// Forgets ``output``; its memory is used again.
    package mutating func forgetOutput() {
        pipeline.noteOutputSent()
        client.reply.forgetOutput()
    }
}
