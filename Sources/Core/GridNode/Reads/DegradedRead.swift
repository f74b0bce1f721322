/// A user's plain read that the primary has not answered with an entry or a miss, so that other owners have to be asked.
struct DegradedRead: Sendable {
    let forwarded: ForwardedRequest
    /// Whether the primary has refused the read or was out of reach, and so has yet to show what it holds.
    ///
    /// The read then waits for the primary's copy unless that member is silent, because another owner may lack acknowledged
    /// changes.
    let needsPrimary: Bool

    init(_ forwarded: ForwardedRequest, after answer: ForwardedAnswer) {
        self.forwarded = forwarded
        switch answer {
        case .read, .unsettled: needsPrimary = false
        case .decided, .again, .notPrimary, .inDoubt, .postponed: needsPrimary = true
        }
    }
}
