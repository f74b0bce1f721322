import GridDeterminism
import GridVersioning

/// Recent versions of another member that this node has replaced as a stand-in; all threads share it.
///
/// The retry of a change that must not run twice detects its first attempt by the version of its key. Another write may have
/// overwritten (*covered*) that version meanwhile, so the stand-in keeps it here.
struct CoveredVersions: Sendable {
    private let versions = FilteredTable<(version: Version, end: Instant)>()

    /// Remembers a version until `end`, by when the request that wrote it can no longer be retried.
    func note(_ version: Version, ofKey key: Span<UInt8>, until end: Instant) {
        versions.update(NearCache.hash(of: key)) { $0 = (version, end) }
    }

    func version(ofKey key: Span<UInt8>) -> Version? { versions[NearCache.hash(of: key)]?.version }

    func expire(at now: Instant) { versions.removeAll { $0.end <= now } }
}
