internal import GridDeterminism
internal import GridReplication

// Conditional changes. The key's primary executes each one atomically. During a partition each side may execute one; afterwards
// the later one wins, and the other is lost.
extension GridCache {
    /// The value of `key` with its version and expiry, or `nil` when there is none.
    ///
    /// - Throws: ``GridCacheError`` when the owners cannot be asked; that is never reported as `nil`.
    public func entry(
        _ key: some CacheBytes, level: ReadLevel? = nil
    ) async throws(GridCacheError) -> CacheEntry? {
        let level = (level ?? options.readLevel).core
        guard let entry = try await fetch(.read(key: naming.name(of: key), level: level)) else { return nil }
        return CacheEntry(
            value: entry.value, version: EntryVersion(entry.version),
            timeToLive: entry.expiry?.elapsed(since: wall))
    }

    /// Adds `difference` to the integer under `key`, which is 0 when there is no value, and returns the sum.
    ///
    /// The value is the number in decimal digits, as Redis clients write it. A value that is there keeps its expiry;
    /// `expiry` is for a new one.
    ///
    /// - Throws: ``GridCacheError/notAnInteger`` or ``GridCacheError/integerOverflow``, and what
    ///   ``set(_:to:expiring:concern:)`` throws. After a timeout the number may have been added.
    @discardableResult
    public func increment(
        _ key: some CacheBytes, by difference: Int64 = 1, expiring expiry: Expiry = .standard,
        concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> Int64 {
        let change: EntryUpdate.ExpiryChange =
            if case .at(let time) = expiryChange(expiry, of: key) { .keepOrBegin(at: time) } else { .keep }
        let update = EntryUpdate(key: naming.name(of: key), value: .edit(.add(difference)), expiry: change)
        switch try await decide(update, concern).edit {
        case .number(let sum): return sum
        case .overflow: throw .integerOverflow
        case .notAnInteger, .tooLong, .decimal, .notADecimal, .decimalOverflow, .fields, .collection, nil:
            throw .notAnInteger
        }
    }

    /// Stores `value` under `key` unless there is a value.
    ///
    /// - Returns: the version of the write, or `nil` when there was a value and nothing changed.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func setIfAbsent(
        _ key: some CacheBytes, to value: some CacheBytes, expiring expiry: Expiry = .standard,
        concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion? {
        let update = EntryUpdate(
            key: naming.name(of: key), condition: .ifAbsent, value: .store(value.copiedBytes),
            expiry: expiryChange(expiry, of: key))
        return try await decide(update, concern).version.map(EntryVersion.init)
    }

    /// Stores `value` under `key` if there is a value already.
    ///
    /// - Returns: the version of the write, or `nil` when there was no value and nothing was written.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func setIfPresent(
        _ key: some CacheBytes, to value: some CacheBytes, expiring expiry: Expiry = .standard,
        concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion? {
        let update = EntryUpdate(
            key: naming.name(of: key), condition: .ifPresent, value: .store(value.copiedBytes),
            expiry: expiryChange(expiry, of: key))
        return try await decide(update, concern).version.map(EntryVersion.init)
    }

    /// Replaces the value of `key` if `version` is still the one that is there.
    ///
    ///     while let entry = try await cache.entry("basket:7") {
    ///         let basket = adding(item, to: entry.value)
    ///         if try await cache.set("basket:7", to: basket, ifVersion: entry.version) != nil { break }
    ///     }
    ///
    /// - Returns: the version of the write, or `nil` when the entry has changed and nothing was written.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func set(
        _ key: some CacheBytes, to value: some CacheBytes, ifVersion version: EntryVersion,
        expiring expiry: Expiry = .standard, concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion? {
        let update = EntryUpdate(
            key: naming.name(of: key), condition: .ifVersion(version.core), value: .store(value.copiedBytes),
            expiry: expiryChange(expiry, of: key))
        return try await decide(update, concern).version.map(EntryVersion.init)
    }

    /// Deletes `key` if `version` is still the one that is there.
    ///
    /// - Returns: the version of the deletion, or `nil` when the entry has changed and nothing was deleted.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func delete(
        _ key: some CacheBytes, ifVersion version: EntryVersion, concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion? {
        let update = EntryUpdate(
            key: naming.name(of: key), condition: .ifVersion(version.core), value: .delete)
        return try await decide(update, concern).version.map(EntryVersion.init)
    }

    /// Deletes `key` if there is a value.
    ///
    /// - Returns: the version of the deletion, or `nil` when there was no value.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func deleteIfPresent(
        _ key: some CacheBytes, concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion? {
        let update = EntryUpdate(key: naming.name(of: key), condition: .ifPresent, value: .delete)
        return try await decide(update, concern).version.map(EntryVersion.init)
    }

    /// Replaces the value of `key` by what `transform` makes of it; `nil` stands for no value.
    ///
    ///     try await cache.update("basket:7") { basket in (basket ?? []) + item }
    ///
    /// If another writer comes in between, `transform` is called again, so it should have no side effects. A value that is
    /// there keeps its tags, and its expiry unless `expiry` is given.
    ///
    /// - Returns: the new value.
    /// - Throws: what `transform` throws, and what ``set(_:to:expiring:concern:)`` throws. Other writers only delay the call;
    ///   ``GridCacheError/contended(attemptCount:)`` means that the owners keep disagreeing about the entry.
    @discardableResult
    public func update(
        _ key: some CacheBytes, expiring expiry: Expiry? = nil, concern: WriteConcern? = nil,
        _ transform: ([UInt8]?) async throws -> [UInt8]?
    ) async throws -> [UInt8]? {
        try await EntryRevision(cache: self, key: naming.name(of: key), expiry: expiry, concern: concern)
            .carryOut(
                transform)
    }

    /// Executes an update, and returns whether its condition held and what it did.
    func decide(
        _ update: EntryUpdate, _ concern: WriteConcern?, within limit: CallLimit = CallLimit()
    ) async throws(GridCacheError) -> UpdateResult {
        let endsLoads = update.labelling != .leasing
        if endsLoads { changeAttempts.noteChange(of: update.key) }
        // A load may also begin meanwhile.
        defer { if endsLoads { changeAttempts.noteChange(of: update.key) } }
        switch try await sender.perform(
            .update(update, concern: (concern ?? options.writeConcern).core), within: limit)
        {
        case .updated(let result) where result.collection != nil: throw .notAString
        case .updated(let result): return result
        case .failed(let failure): throw GridCacheError(failure)
        case .found, .missing, .decided: preconditionFailure("an update was answered like something else")
        }
    }
}
