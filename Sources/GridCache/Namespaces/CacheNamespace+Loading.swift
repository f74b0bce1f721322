internal import GridReplication
internal import GridStore

// Reads that load what is missing.
extension CacheNamespace {
    /// The value of `key`; if there is none, one caller in the whole cluster runs `load`, and the others wait for its result.
    ///
    /// A write, a delete or an invalidation during the load wins: the result is not stored, and no caller gets it that arrives
    /// afterwards. If `load` throws, only its own caller gets the error, and a waiting one runs its loader. Cancelling a
    /// caller ends its wait and not the load. If the cluster cannot be reached, `load` runs once in this process.
    ///
    /// - Parameters:
    ///   - key: the key within the namespace.
    ///   - tags: up to 32 tags for the loaded value.
    ///   - load: reads the value from its origin, in a task of its own.
    /// - Returns: the cached or loaded value.
    /// - Throws: what `load` or the codec throws, `CancellationError`, ``GridCacheError/loadTimedOut(after:)``, and
    ///   ``GridCacheError`` for an invalid key, tag or option.
    @inlinable
    public func get(
        _ key: some CacheKey, tags: [String] = [], orLoad load: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        if let value = localValue(of: key) { return value }
        guard let value = try await value(named: name(of: key), tags: tags, allowsAbsence: false, load) else {
            preconditionFailure("a loader without absences gave none")
        }
        return value
    }

    /// The same for an origin that may have no value; see ``NamespaceOptions/negativeTimeToLive``.
    @inlinable @_disfavoredOverload
    public func get(
        _ key: some CacheKey, tags: [String] = [], orLoad load: @escaping @Sendable () async throws -> Value?
    ) async throws -> Value? {
        if let value = localValue(of: key) { return value }
        return try await value(named: name(of: key), tags: tags, allowsAbsence: true, load)
    }

    /// The values of many keys; `load` is given those that are missing and that no other caller is loading.
    ///
    /// A key that `load` leaves out has no value. It is called again, for single keys, if the load of another caller fails.
    ///
    /// - Throws: what the loader of a single key throws.
    public func get<Key: CacheKey>(
        keys: [Key], tags: [String] = [],
        orLoad load: @escaping @Sendable ([Key]) async throws -> [Key: Value]
    ) async throws -> [Key: Value] {
        var values: [Key: Value] = [:]
        let rest = readLocally(keys, into: &values)
        guard !rest.isEmpty else { return values }
        let loaded = try await self.values(named: rest.map { name(of: $0) }, tags: tags, allowsAbsence: true)
        { indices in
            let found = try await load(indices.map { rest[$0] })
            return indices.map { found[rest[$0]] }
        }
        for (key, value) in zip(rest, loaded) { values[key] = value }
        return values
    }

    /// Returns when the loads have ended that run on this member now, those in the background included.
    public func waitForLoads() async { await entries.state.flights.waitForTasks() }

    @usableFromInline
    func value(
        named name: [UInt8], tags: [String], allowsAbsence: Bool,
        _ load: @escaping @Sendable () async throws -> Value?
    ) async throws -> Value? {
        try await values(named: [name], tags: tags, allowsAbsence: allowsAbsence) { _ in [try await load()] }[
            0]
    }

    /// `load` is given indices of `names`.
    private func values(
        named names: [[UInt8]], tags: [String], allowsAbsence: Bool,
        _ load: @escaping @Sendable ([Int]) async throws -> [Value?]
    ) async throws -> [Value?] {
        let (entries, codec) = (entries, codec)
        let loader = Loader(
            of: entries, keys: names, tags: try entries.tags(named: tags),
            accepts: { bytes in bytes.map { (try? codec.decode($0)) != nil } ?? allowsAbsence },
            load: { try await load($0).map { try $0.map(codec.encode) } })
        let found = try await names.concurrentMap { (name) throws(GridCacheError) -> FoundEntry? in
            do throws(GridCacheError) {
                return try await entries.entry(named: name)
            } catch {
                if case .invalidKey = error { throw error }
                if case .notAString = error { throw error }
                // The cache is not needed for a value.
                return nil
            }
        }
        // What does not decode is counted, and is a miss.
        var values = zip(found, names).map { entry, name in
            entry.flatMap { try? decoded($0.value, named: name) }
        }
        let (wall, missing) = (entries.cache.wall, names.indices.filter { values[$0] == nil })
        entries.state.count(.hit, times: UInt64(names.count - missing.count))
        loader.refresh(
            names.indices.filter {
                values[$0] != nil && found[$0].map { entries.isDueForRefresh($0, at: wall) } == true
            })
        for (index, bytes) in zip(missing, try await loader.values(at: missing)) {
            values[index] = try bytes.map { try decoded($0, named: names[index]) }
        }
        return values
    }
}
