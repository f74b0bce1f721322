import GridDeterminism
import GridIdentity
import GridStore
package import GridVersioning

/// Makes reads through this node show the changes that it tells its clients of without a ``VisibilityBarrier``.
///
/// Such a change counts as one of the ``RecentWrites``, so that no hedged read returns the value of an owner that still lacks it.
package struct AnnouncedChanges: Sendable {
    private let replica: Replica

    package init(at replica: Replica) { self.replica = replica }

    /// A client is about to be told that a key of other owners has changed.
    package func note(_ version: Version, ofKey key: Span<UInt8>) {
        let (fingerprint, wall) = (replica.fingerprint(of: key), replica.clock.latest.wall)
        let writes = replica.recentWrites
        guard writes.isByKey else { return writes.note(fingerprint.slot, at: wall) }
        // An owner that evicts a key invalidates it with a version that no entry has.
        let isWritten = version.origin == replica.ownership.primaryOrigin(of: fingerprint.slot)
        writes.note(isWritten ? version : version.lost, for: fingerprint, at: wall)
    }
}
