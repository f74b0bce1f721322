import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridWire

/// How members come to have the same ``Lineage``, and what those give up who were apart for long.
extension Node {
    /// Lets stamps and the lineage follow the clock, once the node takes part.
    mutating func followClock(at now: Moment) {
        guard membership.isJoined else { return }
        let (wall, period) = (replica.followClock(at: now), replica.kinship.period)
        guard !lineage.isUpToDate(at: wall, period: period) else { return }
        // Who stays away for a while does not look after the others, and cannot say who is there.
        let memberCount = membership.isHeldDown ? 0 : membership.members.count { $0.state == .alive }
        lineage.advance(
            to: wall, period: period, memberCount: memberCount, view: replica.ownership.table.fingerprint)
        replica.kinship.marks = lineage.recentMarks
    }

    /// Tells a member the lineage of this node, because it has another one, and who is missing.
    mutating func tellLineage(isAnswer: Bool, on link: LinkID, at now: Moment) {
        let (lineage, losses) = (lineage, missing.latest(at: now.wall))
        _ = links.answer(kind: MessageKind.lineage, on: link) {
            $0.write(UInt8(isAnswer ? 1 : 0))
            $0.write(lineage)
            $0.write(losses)
        }
    }

    /// Takes the lineage of a member if it prevails, and otherwise answers with the one that does.
    mutating func receiveLineage(
        _ reader: inout WireReader, on link: LinkID, at now: Moment, into effects: inout NodeEffects
    ) throws(WireError) {
        let isAnswer = try reader.readUInt8() == 1
        let (other, losses) = (try reader.readLineage(), try reader.readLosses())
        followClock(at: now)
        guard !other.isAhead(of: now.wall, period: replica.kinship.period) else { return }
        if other.hasDeletions { lineage.hasDeletions = true }
        guard !lineage.prevails(over: other) else {
            if !isAnswer { tellLineage(isAnswer: true, on: link, at: now) }
            return
        }
        let members = losses.isEmpty ? [] : membership.members
        // Of members in its own view the node knows better.
        for loss in losses
        where !members.contains(where: { $0.id.hasSameName(as: loss.member) && !$0.state.isDead }) {
            missing.add(loss)
        }
        if lineage.isEstranged(from: other, after: replica.kinship.oldAge) {
            giveUpOldEntries(at: now, into: &effects)
        }
        lineage.adopt(other)
        replica.kinship.marks = lineage.recentMarks
    }

    /// Gives up what others may have deleted so long ago that they have forgotten it.
    private mutating func giveUpOldEntries(at now: Moment, into effects: inout NodeEffects) {
        // Who has not joined holds nothing old.
        guard membership.isJoined else { return }
        let bound = replica.followClock(at: now) - replica.kinship.oldAge
        guard let first = lineage.generations.first, first.beganAt < bound,
            !PlantedDefect.keptAfterAbsence.isPlanted
        else { return }
        separationCount += 1
        unsettleEverything(at: now)
        replica.kinship.suspend {
            replica.store.removeAll(in: .all, stampedBefore: bound)
            effects.wokenOutboxes += outboxes.filter { $0.dropCarried(stampedBefore: bound) == .wakesFlusher }
        }
    }
}
