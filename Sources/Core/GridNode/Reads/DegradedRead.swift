import GridDeterminism
import GridReplication

/// A user's plain read that the primary has not answered with an entry or a miss, so that other owners have to be asked.
struct DegradedRead: Sendable {
    let forwarded: ForwardedRequest
    /// Whether the primary has refused the read or was out of reach, and so has yet to show what it holds.
    ///
    /// The read then waits for the primary's copy unless that member is silent, because another owner may lack acknowledged
    /// changes.
    let needsPrimary: Bool

    /// Whether a plain read with time left goes on to the other owners, although the primary's answer would end it.
    static func follows(
        _ answer: ForwardedAnswer, to forwarded: borrowing ForwardedRequest, at replica: Replica,
        _ now: Moment
    ) -> Bool {
        guard forwarded.operation.isPlainRead, now.instant < forwarded.endsAt else { return false }
        switch answer {
        // A primary that reports a timeout has waited for a member that may hold a newer value than all owners.
        case .decided(.failed(.timedOut), _): return false
        case .decided(.failed, _): return true
        case .read(let form, _, _, _):
            let key = forwarded.operation.key
            return AnswerAdoption(replica: replica).missesOwnWrite(
                form, ofKey: key.span, in: forwarded.slot, at: now.wall)
        case .decided, .unsettled, .again, .notPrimary, .inDoubt, .postponed: return false
        }
    }

    init(_ forwarded: ForwardedRequest, after answer: ForwardedAnswer) {
        self.forwarded = forwarded
        switch answer {
        case .read, .unsettled: needsPrimary = false
        case .decided, .again, .notPrimary, .inDoubt, .postponed: needsPrimary = true
        }
    }
}
