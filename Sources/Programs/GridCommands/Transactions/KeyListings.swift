import GridCollections
import GridIdentity
import GridReplication

/// Makes the listings, counts and draws of one run agree with the copies of its ``Workspace``.
///
/// The members list their keys at another time than the copies were read, and know nothing of the run's changes.
struct KeyListings: Sendable {
    /// For each pattern whose listing has begun in this run, the indices of the copies that its pages have named.
    private var listed: [GlobPattern?: Set<Int>] = [:]

    static func canAmend(_ clusterQuery: ClusterQuery) -> Bool {
        switch clusterQuery {
        case .list, .count, .draw: true
        case .share(let whole, let slots): slots == nil && canAmend(whole)
        case .member, .syncStatus, .snapshots, .flush, .invalidate, .changes, .delivery, .visibility: false
        }
    }

    /// Corrects what the members have found; the last page of a listing gets the existing keys that no page has named.
    ///
    /// - Returns: the indices of the copies on whose existence the listing depends.
    mutating func amend(
        _ found: inout ClusterQueryResults, of clusterQuery: ClusterQuery, by copies: [EntryCopy],
        of keys: [[UInt8]], index: ([UInt8]) -> Int?
    ) -> [Int] {
        let named = found.keys.compactMap(index)
        found.keys.removeAll { index($0).map { copies[$0].current == nil } ?? false }
        switch clusterQuery {
        case .share(let whole, _):
            return named + amend(&found, of: whole, by: copies, of: keys, index: index)
        case .count:
            for (key, copy) in zip(keys, copies) where KeySpace(of: key.span) == .zero {
                found.keyCount += (copy.current == nil ? 0 : 1) - (copy.original == nil ? 0 : 1)
            }
            found.keyCount = max(0, found.keyCount)
        case .list(let cursor, _, let pattern):
            if cursor == nil { listed[pattern] = [] }
            listed[pattern]?.formUnion(named)
            guard found.next == nil else { break }
            let matching = zip(copies.indices, keys).filter { _, key in pattern?.matches(key.span) ?? true }
                .map(\.0)
            // The earlier pages of a listing that another call has begun are unknown, but had no key that this run has created.
            let earlier = listed[pattern] ?? Set(named + matching.filter { copies[$0].original != nil })
            found.keys += matching.filter { copies[$0].current != nil && !earlier.contains($0) }.map {
                keys[$0]
            }
            return matching
        case .draw, .member, .syncStatus, .snapshots, .flush, .invalidate, .changes, .delivery, .visibility:
            break
        }
        return named
    }
}
