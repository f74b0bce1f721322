package import GridDeterminism
package import GridMembership

/// Decides when to recompute the placement, so that members which change together cause only one change.
///
/// Members that fail at the same time are detected one after the other, and every placement moves slots. So after a death the
/// node waits while another member is about to be declared dead, but no longer than a suspicion can last. No request waits for
/// the dead member meanwhile: requests are routed as they were while it was suspected.
///
/// Source: Suresh et al., "Stable and Consistent Membership at Scale with Rapid" (ATC 2018), "multi-process cut detection". There all
/// members agree on what changes together; here each one decides by itself.
package struct PlacementSchedule: Hashable, Sendable {
    /// How long changes are gathered, unless somebody has left.
    private static let gatheringTime = Duration.milliseconds(50)
    /// How long changes are gathered after a member has left.
    ///
    /// It is short, because that member is about to exit, and is asked for keys until the placement changes.
    private static let gatheringTimeOfLeavers = Duration.milliseconds(2)

    /// When to ask ``isDue(at:in:mayWait:)``, or `nil` when the placement is that of the present members.
    package private(set) var dueAt: Instant?
    /// Until when the placement waits at most for further deaths.
    private var waitEndsAt = Instant.distantFuture

    package init() {}

    /// Schedules a placement, because a member has joined, gone or changed, and is now in `state`.
    ///
    /// Only a death waits long for further changes: a member that has joined needs its slots, and one that has left must not be
    /// asked any more.
    package mutating func membersChanged(
        to state: MemberState, in membership: borrowing Membership, at now: Instant
    ) {
        let configuration = membership.configuration
        let maximumDelay =
            switch state {
            case .alive, .suspect: configuration.suspicionTimeout
            case .dead, .deaf:
                configuration.suspicionTimeout(
                    liveMemberCount: max(1, membership.liveMemberCount), accusers: AccuserSet())
            case .left: Self.gatheringTimeOfLeavers
            }
        waitEndsAt = min(waitEndsAt, now + maximumDelay)
        dueAt = min(dueAt ?? now + Self.gatheringTime, waitEndsAt)
    }

    /// Whether the slots are to be placed now; while further members are about to be declared dead, it is asked again later, if
    /// the node `mayWait`.
    package mutating func isDue(
        at now: Instant, in membership: borrowing Membership, mayWait: @autoclosure () -> Bool = true
    ) -> Bool {
        guard let dueAt, dueAt <= now else { return false }
        guard membership.expectsDeaths(at: now), now < waitEndsAt, mayWait() else { return true }
        self.dueAt = min(now + membership.configuration.gossipInterval, waitEndsAt)
        return false
    }

    /// The slots have been placed.
    package mutating func placed() { self = PlacementSchedule() }
}
