internal import GridReplication

// Conditional writes.
extension CacheNamespace {
    /// Stores `value` under `key` unless there is a value.
    ///
    /// A load that is under way, a cached absence and a stale value count as no value, and are replaced. During a partition a
    /// caller on each side may succeed; the later write wins afterwards.
    ///
    /// - Returns: the version of the write, or `nil` when there was a value and nothing changed.
    /// - Throws: what the codec throws, and ``GridCacheError``.
    @discardableResult
    public func setIfAbsent(
        _ key: some CacheKey, to value: Value, tags: [String] = [], expiring expiry: Expiry? = nil
    ) async throws -> EntryVersion? {
        let update = try storing(value, under: key, if: .ifAbsent, tags: tags, expiry)
        return try await entries.decide(update).version.map(EntryVersion.init)
    }
}
