import GridDeterminism

/// How long a batch may stay unconfirmed, or a question about slots unanswered, before it counts as lost.
///
/// A connection can be dead for a while before either side notices, and what was sent on it would wait that long. So the timeout
/// adapts to the answers, as in TCP (RFC 6298): it is four times as long as the owner has taken lately. It doubles after each
/// batch that counted as lost, or a slow connection would carry the same entries again and again.
struct RetransmissionTimeout: Hashable, Sendable {
    private static let shortest = Duration.seconds(1)
    private static let factor = 4

    /// The longest recent round trip; it decays with each confirmation.
    private var confirmationTime = Duration.zero

    func timeout(atMost longest: Duration) -> Duration {
        min(max(confirmationTime * Self.factor, Self.shortest), longest)
    }

    mutating func confirmed(after time: Duration) {
        confirmationTime = max(time, confirmationTime * 7 / 8)
    }

    /// A batch was not confirmed within `timeout`.
    mutating func expired(after timeout: Duration) {
        confirmationTime = max(confirmationTime, timeout * 2 / Self.factor)
    }
}
