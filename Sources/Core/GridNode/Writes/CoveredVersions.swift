import GridDeterminism
import GridVersioning

/// Recent versions of another member that this node has replaced as a stand-in; all threads share it.
///
/// A change that must not run twice looks for the trace of its first attempt in the version of its key. Another change of the key may
/// have covered that trace meanwhile.
struct CoveredVersions: Sendable {
    private let versions = FilteredTable<(version: Version, end: Instant)>()

    /// Remembers a version until `end`, when no order that may have made it is under way any more.
    func note(_ version: Version, ofKey key: Span<UInt8>, until end: Instant) {
        versions.update(NearCache.hash(of: key)) { $0 = (version, end) }
    }

    func version(ofKey key: Span<UInt8>) -> Version? { versions[NearCache.hash(of: key)]?.version }

    func expire(at now: Instant) { versions.removeAll { $0.end <= now } }
}
