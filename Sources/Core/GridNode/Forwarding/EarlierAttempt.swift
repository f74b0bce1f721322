import GridIdentity
import GridPlacement
import GridVersioning

/// An attempt of a forwarded request whose outcome is unknown, and the versions that it may have written.
struct EarlierAttempt: Sendable {
    private let doubt: ForwardedRequestOptions.Doubt
    /// Whether the member that got the attempt may have forwarded it, because it has left or is not the primary
    /// in this node's view.
    private let mayHavePassedOn: Bool
    private let local: OriginTag

    /// Returns `nil` when the request has had no attempt with an unknown outcome.
    init?(of forwarded: borrowing ForwardedRequest, at replica: Replica) {
        guard let doubt = forwarded.history.doubt(inheriting: forwarded.options) else { return nil }
        let (ownership, slot) = (replica.ownership, forwarded.slot)
        (self.doubt, local) = (doubt, replica.origin)
        mayHavePassedOn =
            ownership.member(withOrigin: doubt.suspect) != nil
            ? ownership.primaryOrigin(of: slot) != doubt.suspect
            : !replica.completeness.absentees.contains { OriginTag(of: $0) == doubt.suspect }
    }

    /// Whether the attempt may have written `version`, or a version that `version` has replaced.
    ///
    /// A third member's write may have replaced the attempt's. This node's own writes do not count, because it keeps the versions
    /// that they replace in ``CoveredVersions``.
    func mayHaveWritten(_ version: Version?) -> Bool {
        guard let version else { return false }
        return (mayHavePassedOn || version.origin == doubt.suspect || version.origin != local)
            && version.timestamp > doubt.since
    }
}
