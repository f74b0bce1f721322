internal import GridNode
internal import GridReplication
internal import GridStore

// Entries that are invalidated together.
extension GridCache {
    /// Stores `value` under `key` with up to 32 tags of 1 to 1,024 bytes, in place of the value and the tags that were there.
    ///
    /// - Returns: the version of the write.
    /// - Throws: ``GridCacheError/invalidTags(_:)``, and what ``set(_:to:expiring:concern:)`` throws.
    @discardableResult
    public func set(
        _ key: some CacheBytes, to value: some CacheBytes, tags: [String],
        expiring expiry: Expiry = .standard,
        concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion {
        try await write(update(naming.name(of: key), value.copiedBytes, tags: tags, expiry), concern)
    }

    package enum StoreCondition: Sendable {
        case always, ifAbsent, ifPresent
        case ifVersion(EntryVersion)
    }

    /// Stores a value, with or without tags; returns `nil` when the condition does not hold.
    package func store(
        _ key: [UInt8], _ value: [UInt8], tags: [String], if condition: StoreCondition,
        expiring expiry: Expiry, concern: WriteConcern?
    ) async throws(GridCacheError) -> EntryVersion? {
        var update = try update(key, value, tags: tags, expiry)
        switch condition {
        case .always: return try await write(update, concern)
        case .ifAbsent: update.condition = .ifAbsent
        case .ifPresent: update.condition = .ifPresent
        case .ifVersion(let version): update.condition = .ifVersion(version.core)
        }
        return try await decide(update, concern).version.map(EntryVersion.init)
    }

    private func update(_ key: [UInt8], _ value: [UInt8], tags: [String], _ expiry: Expiry)
        throws(GridCacheError) -> EntryUpdate
    {
        let change = expiryChange(expiry, of: key)
        guard !tags.isEmpty else { return EntryUpdate(key: key, value: .store(value), expiry: change) }
        return EntryUpdate(
            key: key, value: value, behind: EntryLabel(tags: try TagID.all(named: tags)), expiry: change)
    }

    /// Invalidates every entry with this tag on every member, and discards the running loads that have it.
    ///
    /// It takes about one round trip, however many entries there are. A member that does not answer is told when it is back.
    ///
    /// - Throws: ``GridCacheError``; the tag may have been invalidated all the same, and trying again is safe.
    public func invalidate(tag: String) async throws(GridCacheError) { try await invalidate(tags: [tag]) }

    /// Invalidates up to 1,024 tags at once, as ``invalidate(tag:)`` does.
    public func invalidate(tags: [String]) async throws(GridCacheError) {
        let ids = try TagID.all(named: tags, atMost: ClusterQuery.maximumTagCount)
        if !ids.isEmpty { try await invalidate(ids) }
    }

    func invalidate(_ tags: [TagID], within limit: CallLimit = CallLimit()) async throws(GridCacheError) {
        // Even an invalidation that fails ends what this process has loaded without the cluster.
        replica.waits.noteInvalidation(of: tags)
        _ = try await sender.find(.invalidate(tags), within: limit)
    }
}

extension TagID {
    static func all(named names: [String], atMost maximum: Int = EntryLabel.maximumTagCount)
        throws(GridCacheError)
        -> [TagID]
    {
        if let problem = problem(withByteCounts: names.map(\.utf8.count), atMost: maximum) {
            throw .invalidTags(problem)
        }
        return names.map { $0.withCacheBytes { TagID(tag: $0) } }
    }
}
