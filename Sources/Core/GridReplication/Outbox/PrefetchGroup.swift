package import GridStore

/// The fingerprints of a few keys whose entries are fetched from memory together, before the first is used.
package struct PrefetchGroup {
    private typealias Fingerprints = InlineArray<16, KeyFingerprint>

    /// As many as the store fetches at a time.
    package static var maximumCount: Int { Fingerprints.count }

    private var fingerprints = Fingerprints(repeating: .placeholder)

    package init() {}

    package subscript(index: Int) -> KeyFingerprint {
        @inline(__always) get { fingerprints[index] }
        @inline(__always) set { fingerprints[index] = newValue }
    }

    /// Fetches the entries of the first `count` keys; a single one would gain nothing.
    @inline(__always)
    package func prefetch(first count: Int, in store: ShardedStore) {
        if count > 1 { store.prefetch(fingerprints.span.extracting(first: count)) }
    }
}
