import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridVersioning

extension Node {
    /// Does what a change among the members asks for, apart from reporting it.
    mutating func draw(consequencesOf change: MemberChange, at now: Moment, into effects: inout NodeEffects) {
        switch change {
        case .replaced(let member, let previous):
            // When another process has the name, what this one says is heard by nobody any more.
            if previous == id {
                replica.refuseRequests()
                replica.primacy.doubt(nil, at: replica.clock.stamp(at: now.wall))
            }
            _ = links.drop(member.address, except: member.id, into: &effects.links)
        case .renewed(let member, _):
            _ = links.introduce(as: member.id, into: &effects.links)
            // The other process, which had taken this one's place, is gone.
            if membership.successor != nil, departure == nil {
                replica.acceptRequests()
                unsettleEverything(at: now)
            }
        case .died(let member, _), .left(let member): noteAbsence(of: member.id, at: now)
        case .joined, .suspected, .refuted, .returned, .updated, .contested: break
        }
        if !change.member.id.hasSameName(as: id) { missing.note(change, at: now.wall) }
        if change.affectsPlacement { placeSoon(onceMemberIs: change.member.state, at: now.instant) }
    }
}
