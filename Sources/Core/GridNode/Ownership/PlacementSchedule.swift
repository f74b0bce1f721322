package import GridDeterminism
package import GridMembership

/// When the slots are placed anew: once for all members that change together.
///
/// Members that fail at the same time are found one after the other, and every placement moves slots. So a death waits for further
/// ones as long as somebody is about to be declared dead, but no longer than a suspicion can last. Nobody waits for the dead member
/// itself meanwhile: everything goes the way that it went while the member was suspected.
///
/// Source: Suresh et al., "Stable and Consistent Membership at Scale with Rapid" (ATC 2018), "multi-process cut detection". There all
/// members agree on what changes together; here each one decides by itself.
package struct PlacementSchedule: Hashable, Sendable {
    /// How long changes are gathered, unless somebody has left.
    private static let gatheringTime = Duration.milliseconds(50)
    /// How long those are gathered who have left.
    ///
    /// They are about to end, and until the slots are placed anew they are asked for keys that others hold by now.
    private static let gatheringTimeOfLeavers = Duration.milliseconds(2)

    /// When to ask ``isDue(at:in:mayWait:)``, or `nil` when the placement is that of the present members.
    package private(set) var dueAt: Instant?
    /// Until when the placement waits at most for further deaths.
    private var waitEndsAt = Instant.distantFuture

    package init() {}

    /// Somebody takes part who did not, or the other way round, or takes another part, and is in this state now.
    ///
    /// Only a death waits for others for long: who has joined is to get slots, and who has left is not to be asked any more.
    package mutating func membersChanged(
        to state: MemberState, in membership: borrowing Membership, at now: Instant
    ) {
        let configuration = membership.configuration
        let patience =
            switch state {
            case .alive, .suspect: configuration.suspicionTimeout
            case .dead, .deaf:
                configuration.suspicionTimeout(
                    liveMemberCount: max(1, membership.liveMemberCount), accusers: AccuserSet())
            case .left: Self.gatheringTimeOfLeavers
            }
        waitEndsAt = min(waitEndsAt, now + patience)
        dueAt = min(dueAt ?? now + Self.gatheringTime, waitEndsAt)
    }

    /// Whether the slots are to be placed now; while further members are about to be declared dead, it is asked again later, if
    /// the node `mayWait`.
    package mutating func isDue(at now: Instant, in membership: borrowing Membership, mayWait: Bool = true)
        -> Bool
    {
        guard let dueAt, dueAt <= now else { return false }
        guard mayWait, membership.expectsDeaths(at: now), now < waitEndsAt else { return true }
        self.dueAt = min(now + membership.configuration.gossipInterval, waitEndsAt)
        return false
    }

    /// The slots have been placed.
    package mutating func placed() { self = PlacementSchedule() }
}
