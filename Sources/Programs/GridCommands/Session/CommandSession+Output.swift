/// How replies leave a session.
extension CommandSession {
    /// How many bytes of replies wait to be taken.
    package var outputByteCount: Int { client.reply.byteCount }

    /// Takes the replies written so far.
    package mutating func takeOutput() -> [UInt8] { client.reply.take() }

    /// Lends the replies written so far, if there are any, and forgets them; their memory is used again.
    package mutating func drainOutput(_ send: (Span<UInt8>) -> Void) { client.reply.drain(send) }
}
