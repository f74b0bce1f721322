internal import GridDeterminism
internal import GridReplication

// Reading and changing the expiry of entries.
extension GridCache {
    /// Changes when the entry of `key` expires, and leaves its value as it is.
    ///
    ///     try await cache.setExpiry(of: "offer:7", to: .at(millisecondsSince1970: 1_798_761_600_000))
    ///
    /// - Returns: the version of the change, or `nil` when there is no value.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func setExpiry(
        of key: some CacheBytes, to expiry: Expiry, concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion? {
        let update = EntryUpdate(
            key: naming.name(of: key), condition: .ifPresent, value: .keep,
            expiry: expiryChange(expiry, of: key))
        return try await decide(update, concern).version.map(EntryVersion.init)
    }

    /// Stores `value` under `key` and keeps the expiry of the value that is there; `expiry` is for a new one.
    ///
    /// - Returns: the version of the write.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func setKeepingExpiry(
        _ key: some CacheBytes, to value: some CacheBytes, otherwiseExpiring expiry: Expiry = .standard,
        concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion {
        let change: EntryUpdate.ExpiryChange =
            if case .at(let time) = expiryChange(expiry, of: key) { .keepOrBegin(at: time) } else { .keep }
        return try await write(
            EntryUpdate(key: naming.name(of: key), value: .store(value.copiedBytes), expiry: change), concern)
    }

    /// Returns the value of `key` and extends its life to at least `time` (sliding expiry).
    ///
    ///     let session = try await cache.get("session:\(id)", extendingBy: .seconds(1_800))
    ///
    /// Extending the expiry is a write, so it happens only when at least an eighth of `time` has passed
    /// since the last extension. An entry that lives longer than that, or never expires, is left alone.
    ///
    /// - Returns: a copy of the value, or `nil` when there is none. The value is returned even if its
    ///   expiry could not be changed.
    /// - Throws: ``GridCacheError`` when the owners cannot be asked; that is never reported as `nil`.
    public func get(
        _ key: some CacheBytes, extendingBy time: Duration, level: ReadLevel? = nil
    ) async throws(GridCacheError) -> [UInt8]? {
        guard let found = try await entry(key, level: level) else { return nil }
        if let rest = found.timeToLive, time - rest >= time / 8 {
            let update = EntryUpdate(
                key: naming.name(of: key), condition: .ifExpiry(.earlier), value: .keep,
                expiry: .at(wall + time))
            _ = try? await sender.perform(.update(update, concern: .local))
        }
        return found.value
    }

    /// The time at which an entry that is written now expires.
    ///
    /// A time in the past means a delete, unless the entry `mayBeStale`: its stale window counts from the exact time.
    func expiryChange(_ expiry: Expiry, of key: some CacheBytes, mayBeStale: Bool = false)
        -> EntryUpdate.ExpiryChange
    {
        expiry.change(of: key, in: self, mayBeStale: mayBeStale)
    }
}
