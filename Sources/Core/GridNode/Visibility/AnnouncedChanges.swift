import GridDeterminism
import GridIdentity
import GridStore
package import GridVersioning

/// Ensures that reads through this node see the changes that it announces to its clients without a ``VisibilityBarrier``.
///
/// Such a change counts as one of the ``RecentWrites``, so that no hedged read returns the value of an owner that still lacks it.
package struct AnnouncedChanges: Sendable {
    private let replica: Replica

    package init(at replica: Replica) { self.replica = replica }

    /// Records a change of a key that other members own; called before a client is notified of it.
    package func note(_ version: Version, ofKey key: Span<UInt8>) {
        let (fingerprint, wall) = (replica.fingerprint(of: key), replica.clock.latest.wall)
        let writes = replica.recentWrites
        guard writes.isByKey else { return writes.note(fingerprint.slot, at: wall) }
        // An owner that evicts a key invalidates it with a version that no entry has.
        let isWritten = version.origin == replica.ownership.primaryOrigin(of: fingerprint.slot)
        writes.note(isWritten ? version : version.lost, for: fingerprint, at: wall)
    }
}
