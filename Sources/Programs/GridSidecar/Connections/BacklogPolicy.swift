import GridDeterminism

/// Decides what happens to a client whose replies have backed up.
///
/// The backlog is its unread replies plus the requests that wait behind them.
///
/// | The client | Backlog within the limit | Above the limit |
/// | --- | --- | --- |
/// | reads | requests are received, and run as it reads | nothing more is received |
/// | does not read | requests are received and run, replies are buffered | it is closed |
///
/// Requests are received in any case because a blocking client reads only after it has written its whole pipeline. They do not
/// run ahead of a client that reads, because a request is usually much smaller than its reply. For the same reason they
/// run ahead only while the node can afford the replies.
struct BacklogPolicy {
    enum Verdict: Hashable {
        case wait
        /// Run more requests, although the replies to earlier ones are unread.
        case runAhead
        case close
    }

    /// After how long without reading a client's requests run anyway.
    static let runAheadDelay = Duration.seconds(1)
    /// After how long without reading a client above the limit is closed.
    static let closingDelay = Duration.seconds(3)

    let limitInBytes: Int
    /// The count of bytes sent to the client, and when that count was first observed.
    private var progress: (sentByteCount: Int, seenAt: Instant)?

    init(limitInBytes: Int) { self.limitInBytes = limitInBytes }

    /// Decides what to do with a client that has been sent `sentByteCount` bytes in total.
    mutating func judge(sentByteCount: Int, backlogByteCount: Int, isAffordable: Bool, at now: Instant)
        -> Verdict
    {
        guard let progress, progress.sentByteCount == sentByteCount else {
            progress = (sentByteCount, now)
            return .wait
        }
        if backlogByteCount > limitInBytes {
            return now >= progress.seenAt + Self.closingDelay ? .close : .wait
        }
        return isAffordable && now >= progress.seenAt + Self.runAheadDelay ? .runAhead : .wait
    }
}
