package import GridDeterminism
package import GridReplication
import GridStore
import GridVersioning

/// The record that the latest loads of a key have failed.
///
/// It is stored as a lease whose holder is the count. A release that does not know such records sees a holder that is no member,
/// and takes over within two seconds.
package struct FailedLoads: Hashable, Sendable {
    /// Where counting stops; the tag of one member in 2^28 is mistaken for a count, and its leases are then not waited for.
    private static let maximumCount = 16

    package let count: Int
    /// When the backoff ends.
    package let retryAt: WallTime

    init(count: Int, retryAt: WallTime) {
        precondition(count > 0, "a record of \(count) failures")
        (self.count, self.retryAt) = (min(count, Self.maximumCount), retryAt)
    }

    init?(_ lease: ItemMark.Lease) {
        guard (1...UInt32(Self.maximumCount)).contains(lease.holder.rawValue) else { return nil }
        self.init(count: Int(lease.holder.rawValue), retryAt: lease.end)
    }

    var lease: ItemMark.Lease { ItemMark.Lease(holder: OriginTag(rawValue: UInt32(count)), end: retryAt) }
}

extension FoundEntry {
    /// The lease in its label, which may have ended, or be a record of ``FailedLoads``.
    var heldLease: ItemMark.Lease? { parsedLabel?.mark?.heldLease }

    /// `nil` while the key is loaded again.
    package var failedLoads: FailedLoads? { heldLease.flatMap { FailedLoads($0) } }

    /// Whether the latest load has failed; of a stale value that is also known while the next one runs.
    package var hasFailedLoad: Bool { failedLoads != nil || heldLease != nil && itemMark.isStale }
}
