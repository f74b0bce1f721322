/// How a client stood when its connection was looked at last.
struct ClientProgress {
    /// How few bytes between two looks do not count as going on with a request.
    private static let minimumByteCount = 1_024

    private var receivedByteCount = 0
    private var unreadByteCount = 0
    private var wasBehind = false

    /// Takes another look, at how many bytes have come in all and how many wait to be read.
    ///
    /// - Returns: whether a client that is behind again has sent hardly anything since, or one that is idle has neither sent nor read anything.
    mutating func hasStalled(received: Int, unread: Int, isBehind: Bool, isIdle: Bool) -> Bool {
        defer { (receivedByteCount, unreadByteCount, wasBehind) = (received, unread, isBehind) }
        return isBehind && wasBehind && received - receivedByteCount < Self.minimumByteCount
            || isIdle && received == receivedByteCount && unread == unreadByteCount
    }
}
