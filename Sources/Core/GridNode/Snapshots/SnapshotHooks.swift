private import GridCollections
package import GridDeterminism
import GridIdentity
import GridMembership
import GridStore
private import Synchronization

/// The node's part in snapshots: it refuses clients, passes the polls of peers to the service, and undoes a mistaken restore.
package final class SnapshotHooks: Sendable {
    /// Why this node refuses clients; it serves peers all the same.
    package enum Hold: UInt8, AtomicRepresentable, Sendable {
        case none
        /// A restore is under way; the store keeps all tombstones, because members of weight 0 may already delete keys.
        case restoring
        case saving
        /// No snapshot holds the clients back, but the node ``awaitsMembers``.
        case gathering

        /// Whether the node lacks keys that it is going to have.
        @inline(__always)
        package var isLoading: Bool { self == .restoring || self == .gathering }
    }

    /// Identifies the restored entries, and the members whose presence would show that the restore was a mistake.
    ///
    /// A member that was running before the restore belongs to a cluster that has lived on, and may have deleted them.
    package struct Provenance: Hashable, Sendable {
        /// No restored entry has a later stamp.
        package let end: WallTime
        /// A process with an earlier epoch took no part in the restore.
        package let firstEpoch: UInt64

        package init(end: WallTime, firstEpoch: UInt64) {
            self.end = end
            self.firstEpoch = firstEpoch
        }
    }

    private struct State: Sendable {
        var respond: (@Sendable ([UInt8]) -> [UInt8])?
        var provenance: Provenance?
        var survivor: String?
        var hold = Hold.none
        var awaitsMembers = false
    }

    private let store: ShardedStore
    private let state = Locked(State())
    private let heldFor = Atomic(Hold.none)

    init(store: ShardedStore) { self.store = store }

    package var hold: Hold {
        @inline(__always) get { heldFor.load(ordering: .acquiring) }
        set {
            store.keepAllDeletions(newValue == .restoring)
            changeHold { $0.hold = newValue }
        }
    }

    /// Whether the node has yet to meet its initial members; it shares the ``hold``, so that a request checks only one flag.
    var awaitsMembers: Bool {
        get { state.withLock { $0.awaitsMembers } }
        set { changeHold { $0.awaitsMembers = newValue } }
    }

    private func changeHold(_ change: (inout State) -> Void) {
        state.withLock { state in
            change(&state)
            let hold = state.hold == .none && state.awaitsMembers ? .gathering : state.hold
            heldFor.store(hold, ordering: .releasing)
        }
    }

    package var provenance: Provenance? {
        get { state.withLock { $0.provenance } }
        set { state.withLock { $0.provenance = newValue } }
    }

    /// The name of the member for which the restored entries were discarded.
    package var survivor: String? { state.withLock { $0.survivor } }

    /// From now on `respond` answers the questions of peers, on any thread; it must be brief.
    package func answerQuestions(with respond: (@Sendable ([UInt8]) -> [UInt8])?) {
        state.withLock { $0.respond = respond }
    }

    /// Forgets every entry that may have come from the snapshot.
    package func discardRestored() {
        if let end = provenance?.end { store.removeAll(in: .all, stampedBefore: end + .milliseconds(1)) }
    }

    func answer(_ question: [UInt8]) -> [UInt8] { state.withLock { $0 }.respond?(question) ?? [] }

    /// Discards the restored entries if `member` is a survivor of the earlier cluster.
    ///
    /// Call it before computing a placement with that member, so that no handoff brings it keys that it has deleted.
    func meet(_ member: Member) {
        let isSurvivor = state.withLock { state in
            guard let first = state.provenance?.firstEpoch, member.id.epoch < first, member.state.isLive,
                !member.wantsNoSlots, state.survivor == nil
            else { return false }
            state.survivor = member.id.name
            return true
        }
        if isSurvivor { discardRestored() }
    }
}
