package import GridIdentity
package import GridVersioning

/// For each key space the stamp of its latest flush: entries up to that stamp do not exist.
///
/// Fences only rise, so joining two tables is commutative, associative and idempotent.
package struct FlushFences: Hashable, Sendable {
    /// By the number of the key space; zero for one that was never flushed.
    package let stamps: [HybridTimestamp]

    /// - Precondition: there is a stamp for each key space.
    package init(stamps: [HybridTimestamp]) {
        precondition(
            stamps.count == KeySpace.count, "\(stamps.count) fences for \(KeySpace.count) key spaces")
        self.stamps = stamps
    }

    /// The fences of one flush: of `space`, or of all key spaces.
    package init(flushing space: KeySpace?, upTo stamp: HybridTimestamp) {
        stamps = KeySpace.all.map { space == nil || space == $0 ? stamp : .zero }
    }

    package var latest: HybridTimestamp { stamps.max() ?? .zero }
}
