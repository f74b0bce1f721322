import GridIdentity
package import GridMembership

/// Checks that nobody but a member itself raises its incarnation.
package struct IncarnationChecker {
    package init() {}

    /// `reached`: the greatest incarnation that any process with the identity of `member` has given itself; `nil` when no
    /// process ever had that identity.
    package func check(_ member: Member, seenBy observer: String, reached: UInt64?) -> String? {
        guard let reached else { return "\(observer) sees \(member), which never ran" }
        guard member.incarnation > reached else { return nil }
        return "\(observer) sees \(member), which has only reached incarnation \(reached)"
    }
}
