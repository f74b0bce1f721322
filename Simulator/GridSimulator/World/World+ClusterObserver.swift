package import GridIdentity
package import GridMembership
package import GridNode
import GridReplication
package import GridSimulatedCluster

/// Passes what happens in the cluster on to the clients and the checkers.
extension World: ClusterObserver {
    package func checked(_ rule: Violation.Rule, finding: String?) {
        inspector.report(rule, finding, in: self)
    }

    package func willInflict(_ fault: Fault) { model.note(fault, in: self) }

    package func began(_ life: MemberLife) {
        processors?.began(life, in: self)
        gates?.began(life, in: self)
        inspector.began(life)
    }

    package func willEndLife(of member: SimulatedMember) {
        inspector.willEndLife(of: member.index, in: self)
        releaseClients(of: member)
    }

    package func ended(_ life: MemberLife) {
        abandonOperations(of: life)
        gates?.ended(life)
        sequences.abandonCalls(of: life, in: self)
    }

    package func delayed(_ member: SimulatedMember, pause: Duration) {
        history.longestPause = max(history.longestPause, pause)
        excuseOperations(of: member)
    }

    package func spent(messageCount: Int, byteCount: Int, on plane: Int, of life: MemberLife) {
        processors?.spend(messageCount: messageCount, byteCount: byteCount, on: plane, of: life, in: self)
    }

    package func changed(_ change: MemberChange, seenBy life: MemberLife) {
        recorder?.changed(change, seenBy: life.member, in: self)
        if case .returned = change { life.returnTimes[change.member.id] = now }
        observer.memberChanged(change, seenBy: life.member, in: self)
    }

    package func placed(by life: MemberLife, gainedSlotCount: Int) {
        observer.gained(slotCount: gainedSlotCount)
        inspector.splits.look(at: self)
    }

    package func discardedOldEntries(of slots: SlotSet?, by life: MemberLife) {
        guard let slots else { return inspector.gaveUp(life, in: self) }
        inspector.gaveUp(slots, by: life, in: self)
    }

    package func dropped(_ slots: SlotSet, by life: MemberLife) {
        inspector.forgot(slots, by: life, in: self)
    }

    package func issueRequest(ofClient client: Int) { issueRequest(of: clients[client]) }

    package func take(_ completed: CompletedOperation, from life: MemberLife, plane: Int) -> Bool {
        sequences.take(completed, from: life, plane: plane, in: self)
    }

    package func take(_ completed: CompletedQuery, from life: MemberLife, plane: Int) -> Bool {
        sequences.take(completed, from: life, plane: plane, in: self)
    }
}
