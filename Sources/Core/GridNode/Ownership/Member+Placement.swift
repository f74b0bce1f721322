import GridIdentity
import GridMembership
import GridPlacement

extension [Member] {
    /// What placement needs to know of these members; the `leavers` own nothing any more.
    ///
    /// A member that is on trial owns nothing yet, unless more than a third of the members are. Otherwise a few members would
    /// have to hold the data of many, and in the end no member would hold it.
    func ringMembers(without leavers: [NodeID]) -> [RingMember] {
        let hosts = filter { !$0.wantsNoSlots }
        let isSparing = hosts.count(where: \.isOnTrial) * 3 <= hosts.count
        return map { member in
            let ownsNothing =
                leavers.contains(member.id) || isSparing && member.isOnTrial
                || member.wantsNoSlots
            return RingMember(id: member.id, weight: ownsNothing ? 0 : member.weight, zone: member.zone)
        }
    }
}
