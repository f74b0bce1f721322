internal import GridDeterminism
internal import GridReplication
internal import GridStore
internal import GridVersioning

// Reads that load what is missing.
extension CacheNamespace {
    /// The value of `key`; if there is none, one caller in the whole cluster runs `load`, and the others wait for its result.
    ///
    /// A write, a delete or an invalidation during the load wins: the result is not stored, and no caller gets it that arrives
    /// afterwards. If `load` throws, its caller gets the error and a waiting one runs its loader; after three failures in a row
    /// all callers fail until ``NamespaceOptions/failureBackoff`` is over. Cancelling a caller ends its wait and not the load.
    ///
    /// The member renews the load's lease until ``NamespaceOptions/timeout``, even while Swift's cooperative pool is busy. If the
    /// cluster cannot answer, `load` runs once for the callers in this process, which keeps the result for
    /// ``NamespaceOptions/fallbackTimeToLive``; failures start no backoff then.
    ///
    /// A value that does not encode is returned and not stored; the waiting callers on this member all get the same instance. A
    /// shutdown cancels the running loads. `load` may ask the cache for other keys.
    ///
    /// - Parameters:
    ///   - key: the key within the namespace.
    ///   - tags: up to 32 tags for the loaded value; without any, a value that is reloaded keeps those that it has.
    ///   - load: reads the value from its origin, in a task of its own.
    /// - Returns: the cached or loaded value.
    /// - Throws: what `load` throws or, during a backoff, what the latest load on this member threw; `CancellationError`,
    ///   ``GridCacheError/loadTimedOut(after:)``, ``GridCacheError/loadFailed(key:retryAfter:)``,
    ///   ``GridCacheError/recursiveLoad(key:)``, ``GridCacheError/shutDown``, and ``GridCacheError`` for an invalid key, tag or option.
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

    /// Gets or loads a value that the origin may not have; see ``NamespaceOptions/negativeTimeToLive``.
    @inlinable @_disfavoredOverload
    public func get(
        _ key: some CacheKey, tags: [String] = [], orLoad load: @escaping @Sendable () async throws -> Value?
    ) async throws -> Value? {
        if let value = localValue(of: key) { return value }
        return try await value(named: name(of: key), tags: tags, allowsAbsence: true, load)
    }

    /// Gets or loads a value that is not older than `version`, which a write or a delete has returned at any member.
    public func get(
        _ key: some CacheKey, atLeast version: EntryVersion?, tags: [String] = [],
        orLoad load: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        if version == nil, let value = localValue(of: key) { return value }
        guard
            let value = try await value(
                named: name(of: key), atLeast: version, tags: tags, allowsAbsence: false, load)
        else { preconditionFailure("a loader without absences gave none") }
        return value
    }

    /// Gets or loads a value that the origin may not have, and that is not older than `version`.
    @_disfavoredOverload
    public func get(
        _ key: some CacheKey, atLeast version: EntryVersion?, tags: [String] = [],
        orLoad load: @escaping @Sendable () async throws -> Value?
    ) async throws -> Value? {
        if version == nil, let value = localValue(of: key) { return value }
        return try await value(named: name(of: key), atLeast: version, tags: tags, allowsAbsence: true, load)
    }

    /// The values of many keys; `load` is given those that are missing and that no other caller is loading.
    ///
    /// A key that `load` leaves out has no value. If loads of other callers fail, `load` is called again with all keys that are
    /// still missing. An error of `load` counts as a failed load of each of its keys.
    ///
    /// - Throws: what the loader of a single key throws.
    public func get<Key: CacheKey>(
        keys: [Key], tags: [String] = [],
        orLoad load: @escaping @Sendable ([Key]) async throws -> [Key: Value]
    ) async throws -> [Key: Value] {
        try await values(of: keys, tags: tags, storing: nil, load)
    }

    /// Gets or loads a value whose tags and expiry depend on the value.
    ///
    ///     let token = try await tokens.get(id) { try await issuer.token(id) } storing: {
    ///         EntryOptions(tags: ["user:\($0.user)"], expiring: .after($0.lifetime))
    ///     }
    ///
    /// An invalidation of such a tag during the load wins, too. A value with invalid or too many tags is returned and not stored.
    ///
    /// - Throws: what the call without `options` throws.
    @inlinable
    public func get(
        _ key: some CacheKey, tags: [String] = [], orLoad load: @escaping @Sendable () async throws -> Value,
        storing options: @escaping @Sendable (Value) -> EntryOptions
    ) async throws -> Value {
        if let value = localValue(of: key) { return value }
        guard
            let value = try await value(
                named: name(of: key), tags: tags, allowsAbsence: false, storing: options, load)
        else { preconditionFailure("a loader without absences gave none") }
        return value
    }

    /// Gets or loads a value that the origin may not have, and whose tags and expiry depend on the value.
    @inlinable @_disfavoredOverload
    public func get(
        _ key: some CacheKey, tags: [String] = [], orLoad load: @escaping @Sendable () async throws -> Value?,
        storing options: @escaping @Sendable (Value) -> EntryOptions
    ) async throws -> Value? {
        if let value = localValue(of: key) { return value }
        return try await value(named: name(of: key), tags: tags, allowsAbsence: true, storing: options, load)
    }

    /// Gets or loads a value that is not older than `version`, and whose tags and expiry depend on the value.
    public func get(
        _ key: some CacheKey, atLeast version: EntryVersion?, tags: [String] = [],
        orLoad load: @escaping @Sendable () async throws -> Value,
        storing options: @escaping @Sendable (Value) -> EntryOptions
    ) async throws -> Value {
        if version == nil, let value = localValue(of: key) { return value }
        guard
            let value = try await value(
                named: name(of: key), atLeast: version, tags: tags, allowsAbsence: false, storing: options,
                load)
        else { preconditionFailure("a loader without absences gave none") }
        return value
    }

    /// The same for a value that the origin may not have.
    @_disfavoredOverload
    public func get(
        _ key: some CacheKey, atLeast version: EntryVersion?, tags: [String] = [],
        orLoad load: @escaping @Sendable () async throws -> Value?,
        storing options: @escaping @Sendable (Value) -> EntryOptions
    ) async throws -> Value? {
        if version == nil, let value = localValue(of: key) { return value }
        return try await value(
            named: name(of: key), atLeast: version, tags: tags, allowsAbsence: true, storing: options, load)
    }

    /// Gets or loads the values of many keys, whose tags and expiry depend on each value.
    public func get<Key: CacheKey>(
        keys: [Key], tags: [String] = [],
        orLoad load: @escaping @Sendable ([Key]) async throws -> [Key: Value],
        storing options: @escaping @Sendable (Value) -> EntryOptions
    ) async throws -> [Key: Value] {
        try await values(of: keys, tags: tags, storing: options, load)
    }

    /// Waits for the loads that are running on this member now, including those in the background.
    public func waitForLoads() async { for task in entries.state.tasks { await task.value } }

    // MARK: Reading first

    @usableFromInline
    func value(
        named name: [UInt8], atLeast version: EntryVersion? = nil, tags: [String], allowsAbsence: Bool,
        storing options: (@Sendable (Value) -> EntryOptions)? = nil,
        _ load: @escaping @Sendable () async throws -> Value?
    ) async throws -> Value? {
        let read = try firstRead(atLeast: version)
        let hit = try await hit(named: name, by: read, allowsAbsence: allowsAbsence)
        if let hit, !hit.isDue { return hit.value }
        let loader = try loader(
            of: [name], after: read, tags: tags, allowsAbsence: allowsAbsence, storing: options
        ) { _ in
            [try await load()]
        }
        guard let hit else { return try value(of: try await loader.findings(at: [0])[0], named: name) }
        loader.refresh([0])
        return hit.value
    }

    private func values<Key: CacheKey>(
        of keys: [Key], tags: [String], storing options: (@Sendable (Value) -> EntryOptions)?,
        _ load: @escaping @Sendable ([Key]) async throws -> [Key: Value]
    ) async throws -> [Key: Value] {
        var values: [Key: Value] = [:]
        let rest = readLocally(keys, into: &values)
        guard !rest.isEmpty else { return values }
        let names = rest.map { name(of: $0) }
        let read = try firstRead(atLeast: nil)
        let loader = try loader(of: names, after: read, tags: tags, allowsAbsence: true, storing: options) {
            indices in
            let found = try await load(indices.map { rest[$0] })
            return indices.map { found[rest[$0]] }
        }
        let hits = try await names.concurrentMap(at: entries.cache) {
            try await hit(named: $0, by: read, allowsAbsence: true)
        }
        for (key, hit) in zip(rest, hits) { values[key] = hit?.value }
        loader.refresh(hits.indices.filter { hits[$0]?.isDue == true })
        let missing = hits.indices.filter { hits[$0] == nil }
        guard !missing.isEmpty else { return values }
        for (index, finding) in zip(missing, try await loader.findings(at: missing)) {
            values[rest[index]] = try value(of: finding, named: names[index])
        }
        return values
    }

    private func firstRead(atLeast version: EntryVersion?) throws(GridCacheError) -> FirstRead {
        try entries.checkOptions()
        let deadline = LoadDeadline(start: entries.cache.now, timeout: entries.options.timeout)
        return FirstRead(entries: entries, deadline: deadline, floor: version?.core)
    }

    /// The value or the absence that `read` finds, and whether it is due for a refresh.
    private func hit(named name: [UInt8], by read: FirstRead, allowsAbsence: Bool)
        async throws(GridCacheError)
        -> (value: Value?, isDue: Bool)?
    {
        guard let hit = try await read.hit(named: name) else { return nil }
        // A value that does not decode is counted, and is a miss.
        let value = try? value(of: hit.finding, named: name)
        if value == nil { guard allowsAbsence, case .absence = hit.finding.content else { return nil } }
        entries.state.count(hit.finding.event)
        return (value, hit.isDue)
    }

    // MARK: Values and bytes

    /// Makes the ``Loader`` of a call; `load` is given indices into `names`.
    private func loader(
        of names: [[UInt8]], after read: FirstRead, tags: [String], allowsAbsence: Bool,
        storing options: (@Sendable (Value) -> EntryOptions)?,
        _ load: @escaping @Sendable ([Int]) async throws -> [Value?]
    ) throws(GridCacheError) -> Loader {
        Loader(after: read, keys: names, tags: try entries.tags(named: tags), choosesTags: options != nil) {
            accept($0, named: $1, allowsAbsence: allowsAbsence)
        } load: { indices in
            try await load(indices).map { value in
                value.map { result(for: $0, tags: tags, options?($0)) } ?? LoadResult(content: .absence)
            }
        }
    }

    private func accept(_ finding: Finding, named name: [UInt8], allowsAbsence: Bool) -> Finding? {
        switch finding.content {
        case .bytes(let bytes):
            // A value that does not decode is loaded again.
            guard let value = try? entries.value(of: bytes, named: name, decode: codec.decode) else {
                return nil
            }
            return Finding(
                content: finding.content, basis: finding.basis, event: finding.event, decoded: Decoded(value))
        case .absence: return allowsAbsence ? finding : nil
        case .unstorable(let value, _): return value is Value ? finding : nil
        }
    }

    private func result(for value: Value, tags: [String], _ options: EntryOptions?) -> LoadResult {
        do {
            let added = options?.tags.filter { !tags.contains($0) } ?? []
            return LoadResult(
                content: .bytes(try codec.encode(value)),
                tags: added.isEmpty ? nil : try entries.tags(named: tags + added), expiry: options?.expiry)
        } catch {
            return LoadResult(content: .unstorable(value, error))
        }
    }

    private func value(of finding: Finding, named name: [UInt8]) throws(GridCacheError) -> Value? {
        if let decoded = finding.decoded as? Decoded<Value> { return decoded.value }
        return switch finding.content {
        case .bytes(let bytes): try decoded(bytes, named: name)
        case .absence: nil
        case .unstorable(let value, _): value as? Value
        }
    }
}
