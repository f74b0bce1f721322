import GridIdentity
import GridMembership
import GridPlacement

extension [Member] {
    /// Whether all live members support guests, the members that want no slots; an older release would give a guest slots.
    var admitsGuests: Bool { allSatisfy { !$0.state.isLive || $0.capabilities.contains(.labels) } }

    /// What placement needs to know of these members; the `leavers` own nothing any more.
    ///
    /// A member that is on trial owns nothing yet, unless more than a third of the members are. Otherwise a few members would
    /// have to hold the data of many, and in the end no member would hold it.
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
