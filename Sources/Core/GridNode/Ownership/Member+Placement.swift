import GridIdentity
import GridMembership
import GridPlacement

extension [Member] {
    /// Whether all live members leave those without slots who want none; a release that knows no guests gives them some.
    var admitsGuests: Bool { allSatisfy { !$0.state.isLive || $0.capabilities.contains(.labels) } }

    /// What placement needs to know of these members; the `leavers` own nothing any more.
    ///
    /// Who is on trial owns nothing yet. But when that is more than a third of all, the cluster needs everybody: few
    /// would have to hold what is meant for many, and the last one would hold nothing.
    func ringMembers(without leavers: [NodeID]) -> [RingMember] {
        let admitsGuests = admitsGuests
        let hosts = filter { !(admitsGuests && $0.wantsNoSlots) }
        let isSparing = hosts.count(where: \.isOnTrial) * 3 <= hosts.count
        return map { member in
            let ownsNothing =
                leavers.contains(member.id) || isSparing && member.isOnTrial
                || admitsGuests && member.wantsNoSlots
            return RingMember(id: member.id, weight: ownsNothing ? 0 : member.weight, zone: member.zone)
        }
    }
}
