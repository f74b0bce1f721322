package import GridDeterminism
package import GridReplication
package import GridStore
import GridVersioning

/// The record that the latest loads of a key have failed.
///
/// It is stored as a lease whose holder field has the count, and whose end is that of the backoff. A release without such records
/// sees the lease of an unknown member, and takes it over within two seconds.
package struct FailedLoads: Hashable, Sendable {
    /// The highest count; the origin tag of one member in 2^28 looks like a count, and others then do not wait for its leases.
    private static let maximumCount = 16

    package let count: Int
    /// When the backoff ends.
    package let retryAt: WallTime

    package init(count: Int, retryAt: WallTime) {
        precondition(count > 0, "a record of \(count) failures")
        (self.count, self.retryAt) = (min(count, Self.maximumCount), retryAt)
    }

    init?(_ lease: ItemMark.Lease) {
        guard (1...UInt32(Self.maximumCount)).contains(lease.holder.rawValue) else { return nil }
        self.init(count: Int(lease.holder.rawValue), retryAt: lease.end)
    }

    package var lease: ItemMark.Lease {
        ItemMark.Lease(holder: OriginTag(rawValue: UInt32(count)), end: retryAt)
    }
}

extension FoundEntry {
    /// The lease in its label, which may have ended, or be a record of ``FailedLoads``.
    package var heldLease: ItemMark.Lease? { parsedLabel?.mark?.heldLease }

    /// The record of failed loads; `nil` if there is none, or a new load has replaced it with its lease.
    package var failedLoads: FailedLoads? { heldLease.flatMap { FailedLoads($0) } }

    /// Whether the latest load has failed; while the next one runs, the stale flag of a stale value still says so.
    package var hasFailedLoad: Bool { failedLoads != nil || heldLease != nil && itemMark.isStale }
}
