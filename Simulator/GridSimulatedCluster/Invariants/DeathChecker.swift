package import GridIdentity
package import GridMembership

/// Checks that nobody is declared dead who runs and can be reached.
///
/// A death is excused until 30 s after a fault of either member. It is also excused while the network loses more than 20% of
/// its packets, or is too slow for three round trips per probe interval.
package struct DeathChecker {
    package init() {}

    /// Looks at a change of a member's view.
    ///
    /// `isExcused`: whether the process with that identity has ended, or a fault may have kept it from being heard or from hearing.
    package func check(
        _ change: MemberChange, seenBy observer: NodeID, isExcused: (NodeID) -> Bool
    ) -> String? {
        guard case .died(let member, _) = change, !isExcused(member.id), !isExcused(observer) else {
            return nil
        }
        return "\(observer.name) declares \(member.id) dead, although it is running and reachable"
    }
}
