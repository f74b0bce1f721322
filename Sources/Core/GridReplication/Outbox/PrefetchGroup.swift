package import GridStore

/// The fingerprints of as many keys as the store fetches from memory together, before the first is used.
///
/// It is a type alias, because other modules could not inline the subscript of a wrapper type (`gridbench sessions`).
package typealias PrefetchGroup = InlineArray<16, KeyFingerprint>

extension PrefetchGroup {
    /// Fetches the entries of the first `count` keys; a single one would gain nothing.
    @inline(__always)
    package borrowing func prefetch(first count: Int, in store: ShardedStore) {
        if count > 1 { store.prefetch(span.extracting(first: count)) }
    }
}
