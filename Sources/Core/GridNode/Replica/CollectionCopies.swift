import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// The extra steps of replication for collections.
struct CollectionCopies {
    private let replica: Replica

    init(_ replica: Replica) { self.replica = replica }

    /// Queues a collection for the other owners after a merge has produced a state that none of them has.
    @inline(never)
    func spreadJoin(ofKey key: Span<UInt8>, in slot: KeySlot, at wall: WallTime) {
        guard let version = replica.store.metadata(forKey: key, in: slot)?.version else { return }
        _ = replica.observe(version.timestamp, at: wall)
        let ownership = replica.ownership
        replica.copyHolders.noteChange(ofKey: key, to: version)
        replica.collections.wakeLater(
            ownership.table.owners(of: slot).compactMap { ownership.outboxes[Int($0)] }.filter {
                $0.enqueue(key, in: slot, version: version, isRepetition: true) == .wakesFlusher
            })
    }
}

extension CacheAnswer {
    var leavesCollectionUnchanged: Bool {
        if case .updated(let result) = self { result.collection != nil && !result.isApplied } else { false }
    }
}
