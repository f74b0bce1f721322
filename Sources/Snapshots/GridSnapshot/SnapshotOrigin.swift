private import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSnapshotFormat
private import GridVersioning

/// Which snapshot a member's entries come from, and which one has entries that they lack.
///
/// The member records changed keys exactly while it has a base, and from its start until it knows whether the cluster has one.
final class SnapshotOrigin: Sendable {
    private struct State {
        var standing = SnapshotStanding()
        /// The members that held the entries of the parent.
        var hosts: [NodeID] = []
        /// The fingerprint of the placement to which ``SnapshotStanding/refillStep`` applies.
        var refillPlacement: UInt64 = 0
    }

    private let replica: Replica
    private let state = Locked(State())

    init(of replica: Replica) { self.replica = replica }

    var parent: SnapshotID? { state.withLock { $0.standing.parent } }

    var base: BaseSnapshot? { state.withLock { $0.standing.base } }

    func standing(under syncStatus: SlotSyncStatus?) -> SnapshotStanding {
        state.withLock { state in
            guard let syncStatus else { return state.standing }
            if state.refillPlacement != syncStatus.fingerprint { state.standing.refillStep = .none }
            if !state.hosts.allSatisfy(syncStatus.hosts.contains) { state.standing.mayLack = true }
            return state.standing
        }
    }

    /// Records that the entries of `hosts` come from `parent`.
    func descend(from parent: SnapshotID?, mayLack: Bool, among hosts: [NodeID]) {
        state.withLock { ($0.standing.parent, $0.standing.mayLack, $0.hosts) = (parent, mayLack, hosts) }
    }

    /// Makes a completed snapshot the parent, unless the parent is later.
    func note(saved id: SnapshotID, keepsBase: Bool, among hosts: [NodeID]) {
        state.withLock { state in
            guard state.standing.parent.map({ $0 < id }) ?? true else { return }
            if state.standing.base?.id == id {
                state.standing.base?.isSaved = true
            } else if let base = state.standing.base, base.id < id, !keepsBase {
                dropBase(in: &state)
            }
            (state.standing.parent, state.standing.mayLack, state.hosts) = (id, false, hosts)
        }
    }

    func note(_ step: SnapshotStanding.RefillStep, under syncStatus: SlotSyncStatus) {
        state.withLock { ($0.standing.refillStep, $0.refillPlacement) = (step, syncStatus.fingerprint) }
    }

    /// Sets the base, and keeps the changes recorded so far; `nil` drops the base and those changes.
    func adopt(_ base: BaseSnapshot?) {
        state.withLock { state in
            guard let base else { return dropBase(in: &state) }
            state.standing.base = base
            replica.changedKeys.record(since: base.since)
        }
    }

    /// Gives up the base, unless there is another one by now.
    func drop(_ base: BaseSnapshot) {
        state.withLock { if $0.standing.base?.id == base.id { dropBase(in: &$0) } }
    }

    /// The keys changed here since the base, and the members seen owning slots; `nil` if `base` has been dropped.
    func changes(since base: BaseSnapshot) -> (changed: KeyFilter, hosts: [NodeID])? {
        let changes = (replica.changedKeys.filter, replica.changedKeys.hosts)
        return self.base?.id == base.id ? changes : nil
    }

    private func dropBase(in state: inout State) {
        if state.standing.base?.needsRefill == true { state.standing.mayLack = true }
        state.standing.base = nil
        replica.changedKeys.reset()
    }
}
