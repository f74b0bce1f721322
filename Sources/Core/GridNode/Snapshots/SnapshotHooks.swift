private import GridCollections
package import GridDeterminism
import GridIdentity
import GridMembership
import GridStore
private import Synchronization

/// What a node does for a snapshot service: it keeps users waiting, passes on questions of peers, and takes back a restore.
package final class SnapshotHooks: Sendable {
    /// Why the users of this node are refused; peers are served all the same.
    package enum Hold: UInt8, AtomicRepresentable, Sendable {
        case none
        /// No deletion is forgotten meanwhile.
        case restoring
        case saving
    }

    /// Which entries came from a snapshot, and who would prove that restoring them was a mistake.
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
    }

    private let store: ShardedStore
    private let state = Locked(State())
    private let heldFor = Atomic(Hold.none)

    init(store: ShardedStore) { self.store = store }

    package var hold: Hold {
        @inline(__always) get { heldFor.load(ordering: .acquiring) }
        set {
            store.keepAllDeletions(newValue == .restoring)
            heldFor.store(newValue, ordering: .releasing)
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

    /// To be called before the slots are placed on a new member, so that it is offered nothing that it has deleted.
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
