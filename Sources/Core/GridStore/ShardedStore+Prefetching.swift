import GridIdentity

extension ShardedStore {
    /// Asks for the memory that reads or writes of some keys will need: for the buckets first, then for the entries.
    ///
    /// Most of a single look-up is waiting for memory; this way many wait together. It does so for the first sixteen, about as many reads of memory as a
    /// processor has under way. It changes nothing but the time.
    ///
    /// Source: Chen, Ailamaki, Gibbons, Mowry, "Improving Hash Join Performance through Prefetching" (ICDE 2004), group prefetching.
    package func prefetch(_ fingerprints: Span<KeyFingerprint>) {
        guard let registration = readers.enter(shard: ReaderRegistry.everyShard) else { return }
        defer { registration.leave() }
        var buckets = InlineArray<16, HashBucket?>(repeating: nil)
        let indices = 0..<min(fingerprints.count, buckets.count)
        for index in indices {
            buckets[index] = shard(of: fingerprints[index].slot).directory.firstBucket(
                of: fingerprints[index])
            buckets[index]?.prefetch()
        }
        for index in indices {
            guard let bucket = buckets[index] else { continue }
            shard(of: fingerprints[index].slot).directory.likelyEntry(of: fingerprints[index], in: bucket)?
                .prefetchAll()
        }
    }
}
