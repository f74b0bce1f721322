/// A client's byte counts at the last periodic check of its connection, for detecting stalls.
struct ClientProgress {
    /// A client that sends fewer bytes than this between two checks is not making progress.
    private static let minimumByteCount = 1_024

    private var receivedByteCount = 0
    private var unreadByteCount = 0
    private var wasBehind = false

    /// Records a check, given the total bytes received from the client and the bytes that it has yet to read.
    ///
    /// - Returns: whether the client was behind at both checks and sent almost nothing, or is idle and has neither sent nor read.
    mutating func hasStalled(received: Int, unread: Int, isBehind: Bool, isIdle: Bool) -> Bool {
        defer { (receivedByteCount, unreadByteCount, wasBehind) = (received, unread, isBehind) }
        return isBehind && wasBehind && received - receivedByteCount < Self.minimumByteCount
            || isIdle && received == receivedByteCount && unread == unreadByteCount
    }
}
