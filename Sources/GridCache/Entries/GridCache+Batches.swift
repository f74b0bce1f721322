internal import GridCollections
internal import GridNode
internal import GridReplication
internal import GridStore

// Many keys in one call.
extension GridCache {
    /// The values of many keys, in the order of the keys; `nil` where there is none.
    ///
    /// What this member owns is looked up together, which is several times faster than one by one. Other members are
    /// asked at the same time, and only for what this one cannot know.
    ///
    /// - Throws: ``GridCacheError`` when the owners of one of the keys cannot be asked.
    public func get(
        _ keys: [some CacheBytes], level: ReadLevel? = nil
    ) async throws(GridCacheError) -> [[UInt8]?] {
        let level = level ?? options.readLevel
        var values = [[UInt8]?](repeating: nil, count: keys.count)
        let rest = level == .one ? readLocally(keys, into: &values) : Array(keys.indices)
        guard !rest.isEmpty else { return values }
        let fetched = try await rest.concurrentMap(at: self) { (index) throws(GridCacheError) in
            try await self.fetchValue(of: keys[index], level)
        }
        for (index, value) in zip(rest, fetched) { values[index] = value }
        return values
    }

    /// Stores many values in one transaction; with the concern `local` each is a write of its own.
    ///
    /// - Throws: ``GridCacheError``; where that says that a write may have been applied, any of the values may be stored.
    public func set(
        _ entries: [some CacheBytes & Hashable: some CacheBytes], expiring expiry: Expiry = .standard,
        concern: WriteConcern? = nil
    ) async throws(GridCacheError) {
        let updates = entries.map { key, value in
            EntryUpdate(
                key: naming.name(of: key), value: .store(value.copiedBytes),
                expiry: expiryChange(expiry, of: key))
        }
        try await JointWrite(cache: self, concern: concern ?? options.writeConcern).make(updates)
    }

    /// Deletes many keys in one transaction; with the concern `local` each is a write of its own.
    ///
    /// - Throws: ``GridCacheError``; where that says that a write may have been applied, any of the keys may be deleted.
    public func delete(_ keys: [some CacheBytes], concern: WriteConcern? = nil) async throws(GridCacheError) {
        try await JointWrite(cache: self, concern: concern ?? options.writeConcern)
            .make(keys.map { EntryUpdate(key: naming.name(of: $0), value: .delete) })
    }

    /// Copies the values that this member has; returns the indices of the keys that need other members.
    @_specialize(where Key == String)
    @_specialize(where Key == [UInt8])
    private func readLocally<Key: CacheBytes>(_ keys: [Key], into values: inout [[UInt8]?]) -> [Int] {
        var rest: [Int] = []
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        for start in stride(from: 0, to: keys.count, by: fingerprints.count) {
            let indices = start..<min(start + fingerprints.count, keys.count)
            for index in indices {
                fingerprints[index - start] = naming.withName(of: keys[index]) {
                    replica.store.fingerprint(of: $0)
                }
            }
            replica.store.prefetch(fingerprints.span.extracting(first: indices.count))
            for index in indices {
                let isKnown = naming.withName(of: keys[index]) { key in
                    visitLocalValue(forKey: key, fingerprints[index - start]) {
                        values[index] = [UInt8](copying: $0)
                    }
                }
                if !isKnown { rest.append(index) }
            }
        }
        return rest
    }
}
