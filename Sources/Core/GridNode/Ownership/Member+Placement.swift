import GridIdentity
import GridMembership
import GridPlacement

extension [Member] {
    /// What placement needs to know of these members; `leaver` owns nothing any more.
    ///
    /// Who is on trial owns nothing yet. But when that is more than a third of all, the cluster needs everybody: few
    /// would have to hold what is meant for many, and the last one would hold nothing.
    func ringMembers(without leaver: NodeID?) -> [RingMember] {
        let isSparing = count(where: \.isOnTrial) * 3 <= count
        return map { member in
            let ownsNothing = member.id == leaver || (isSparing && member.isOnTrial)
            return RingMember(id: member.id, weight: ownsNothing ? 0 : member.weight, zone: member.zone)
        }
    }
}
