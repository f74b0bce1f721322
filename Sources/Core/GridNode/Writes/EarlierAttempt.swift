import GridIdentity
import GridPlacement
import GridVersioning

/// An attempt of an order whose outcome is unknown: it tells which versions that attempt may have written.
struct EarlierAttempt: Sendable {
    private let doubt: ForwardedRequestOptions.Doubt
    /// A member that has left, or that is not the primary here, may have passed the order on to any other.
    private let mayHavePassedOn: Bool
    private let local: OriginTag

    /// `nil` when the order has had no such attempt.
    init?(of forwarded: borrowing ForwardedRequest, at replica: Replica) {
        guard let doubt = forwarded.history.doubt(inheriting: forwarded.options) else { return nil }
        let (ownership, slot) = (replica.ownership, forwarded.slot)
        (self.doubt, local) = (doubt, replica.origin)
        mayHavePassedOn =
            ownership.member(withOrigin: doubt.suspect) != nil
            ? ownership.primaryOrigin(of: slot) != doubt.suspect
            : !replica.completeness.absentees.contains { OriginTag(of: $0) == doubt.suspect }
    }

    /// A version of a third member may have covered that of the attempt; what this node covers, it remembers in ``CoveredVersions``.
    func mayHaveWritten(_ version: Version?) -> Bool {
        guard let version else { return false }
        return (mayHavePassedOn || version.origin == doubt.suspect || version.origin != local)
            && version.timestamp > doubt.since
    }
}
