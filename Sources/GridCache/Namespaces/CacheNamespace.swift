internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore

/// The values of one type under one name, with their own defaults and statistics.
///
///     let users = cache.namespace("users", of: User.self, expiring: .after(.seconds(300)))
///     let user = try await users.get(id, tags: ["team:7"]) { try await database.user(id) }
///
/// A value is kept under the key `name:key`, where clients of `gridcached` can read and delete it; a `:` or `%` in the name is
/// percent-encoded. See <doc:LoadingValues>.
public struct CacheNamespace<Value: Sendable>: Sendable {
    @usableFromInline let entries: NamespaceEntries
    @usableFromInline let codec: CacheCodec<Value>

    /// The name of the namespace.
    public var name: String { entries.state.name }

    /// What all handles of this name have done on this member.
    public var statistics: NamespaceStatistics { entries.state.statistics }

    // MARK: Reading

    /// The value of `key`, or `nil` when there is none.
    ///
    /// - Throws: ``GridCacheError/undecodable(key:reason:)``, and other cases of ``GridCacheError`` when the owners cannot be asked.
    @inlinable @_disfavoredOverload
    public func get(_ key: some CacheKey) async throws(GridCacheError) -> Value? {
        if let value = localValue(of: key) { return value }
        return try await value(named: name(of: key))
    }

    /// The value of `key`, not older than `version`, which a write or a delete has returned at any member.
    ///
    /// - Throws: ``GridCacheError``, as ``GridCache/GridCache/get(_:level:atLeast:)`` does, and for a value that does not decode.
    public func get(_ key: some CacheKey, atLeast version: EntryVersion?) async throws(GridCacheError)
        -> Value?
    {
        guard let version else { return try await get(key) }
        return try await value(named: name(of: key), atLeast: version)
    }

    /// The values of those keys that have one.
    ///
    /// - Throws: ``GridCacheError``, as ``get(_:)`` does.
    public func get<Key: CacheKey>(keys: [Key]) async throws(GridCacheError) -> [Key: Value] {
        var values: [Key: Value] = [:]
        let rest = readLocally(keys, into: &values)
        let fetched = try await rest.concurrentMap(at: entries.cache) { (key) throws(GridCacheError) in
            try await value(named: name(of: key))
        }
        for (key, value) in zip(rest, fetched) { values[key] = value }
        return values
    }

    // MARK: Writing

    /// Stores `value` under `key`, in place of the value and the tags that were there; a load that is under way is discarded.
    ///
    /// - Throws: what the codec throws, and ``GridCacheError``.
    @discardableResult
    public func set(
        _ key: some CacheKey, to value: Value, tags: [String] = [], expiring expiry: Expiry? = nil
    ) async throws -> EntryVersion {
        let update = try storing(value, under: key, if: .always, tags: tags, expiry)
        return try await entries.write(update)
    }

    /// Stores many values in one transaction; with the concern `local` each is a write of its own.
    ///
    /// - Throws: what the codec throws, and ``GridCacheError``, as the cache does for many values.
    public func set(_ values: [some CacheKey: Value], tags: [String] = [], expiring expiry: Expiry? = nil)
        async throws
    {
        try await jointWrite.make(values.map { try storing($1, under: $0, if: .always, tags: tags, expiry) })
    }

    /// Replaces the value of `key` by what `transform` makes of it; `nil` stands for no value.
    ///
    ///     try await visits.update(page) { ($0 ?? 0) + 1 }
    ///
    /// If another writer comes in between, `transform` is called again. A value that is there keeps its tags and gains
    /// `tags`, and keeps its expiry unless `expiry` is given.
    ///
    /// - Returns: the new value.
    /// - Throws: what `transform` or the codec throws, and ``GridCacheError``.
    @discardableResult
    public func update(
        _ key: some CacheKey, tags: [String] = [], expiring expiry: Expiry? = nil,
        _ transform: (Value?) async throws -> Value?
    ) async throws -> Value? {
        let name = name(of: key)
        let revision = entries.revision(of: name, tags: try entries.tags(named: tags), expiring: expiry)
        return try await revise(name, by: revision, transform)
    }

    /// Deletes `key`, with a stale value or a remembered absence; a load that is under way is discarded.
    ///
    /// - Throws: ``GridCacheError``, as ``GridCache/GridCache/set(_:to:expiring:concern:)`` does.
    @discardableResult @_disfavoredOverload
    public func delete(_ key: some CacheKey) async throws(GridCacheError) -> EntryVersion {
        try await entries.write(
            EntryUpdate(key: entries.cache.naming.name(of: name(of: key)), value: .delete))
    }

    /// Deletes many keys in one transaction; with the concern `local` each is a write of its own.
    ///
    /// - Throws: ``GridCacheError``, as the cache does for many keys.
    public func delete(keys: [some CacheKey]) async throws(GridCacheError) {
        try await jointWrite.make(
            keys.map { EntryUpdate(key: entries.cache.naming.name(of: name(of: $0)), value: .delete) })
    }

    /// Invalidates every value that was stored through the namespace, in about one round trip however many there are.
    ///
    /// - Throws: ``GridCacheError``, as ``GridCache/GridCache/invalidate(tag:)`` does.
    public func clear() async throws(GridCacheError) {
        try await entries.cache.invalidate([entries.tag], within: entries.limit)
    }

    // MARK: Steps

    private var jointWrite: JointWrite {
        JointWrite(cache: entries.cache, concern: entries.writeConcern) { [entries] in entries.limit }
    }

    @inlinable
    func name(of key: some CacheKey) -> [UInt8] { key.withKeyBytes { entries.name(of: $0) } }

    /// The update that stores a value behind the label of its tags.
    func storing(
        _ value: Value, under key: some CacheKey, if condition: EntryUpdate.Condition, tags: [String],
        _ expiry: Expiry?
    ) throws -> EntryUpdate {
        let name = name(of: key)
        let label = EntryLabel(tags: try entries.tags(named: tags), staleWindow: entries.options.staleWindow)
        return EntryUpdate(
            key: name, condition: condition, value: try codec.encode(value), behind: label,
            expiry: entries.cache.expiryChange(expiry ?? entries.expiry, of: name, mayBeStale: true))
    }

    /// Replaces the value of this schema version, and returns the new one.
    func revise(_ name: [UInt8], by revision: EntryRevision, _ transform: (Value?) async throws -> Value?)
        async throws -> Value?
    {
        var new: Value?
        do {
            _ = try await revision.carryOut { stored in
                let old = try stored.flatMap { try decoded($0, named: name) }
                new = try await transform(old)
                guard let stored else { return try new.map(codec.encode) }
                guard let bytes = try new.map(codec.encode) else {
                    // This version has nothing to delete.
                    if old == nil { throw SchemaValues.OtherVersion() }
                    return nil
                }
                let shared = SchemaValues.updating(stored, with: bytes, hadValue: old != nil)
                let room = entries.cache.options.maximumValueByteCount - EntryLabel.maximumByteCount
                return shared.flatMap { $0.count <= room ? $0 : nil } ?? bytes
            }
        } catch is SchemaValues.OtherVersion {
            return nil
        }
        return new
    }

    /// The value, if this member's memory can answer; one that does not decode is left to the slow path, which counts it.
    @inlinable
    func localValue(of key: some CacheKey) -> Value? {
        let value: Value?
        switch key.withKeyBytes({ entries.localValue(forKey: $0) }) {
        case .nothing: return nil
        // It was kept under the name of this codec's decoder, which stands for one type.
        case .decoded(let object): value = unsafe unsafeDowncast(object, to: Decoded<Value>.self).value
        case .bytes(let bytes): value = try? codec.decode(bytes)
        case .bytesToKeep(let bytes):
            value = try? entries.value(of: bytes, named: name(of: key), decode: codec.decode)
        }
        if value != nil { entries.countHit() }
        return value
    }

    /// Adds the values that this member's memory has to `values`; returns the other keys, each once.
    func readLocally<Key: CacheKey>(_ keys: [Key], into values: inout [Key: Value]) -> [Key] {
        var seen: Set<Key> = []
        return keys.filter { key in
            guard seen.insert(key).inserted else { return false }
            values[key] = localValue(of: key)
            return values[key] == nil
        }
    }

    @usableFromInline
    func value(named name: [UInt8], atLeast version: EntryVersion? = nil) async throws(GridCacheError)
        -> Value?
    {
        guard let entry = try await entries.entry(named: name, atLeast: version?.core, within: entries.limit)
        else {
            entries.state.count(.miss)
            return nil
        }
        let value = try decoded(entry.value, named: name)
        entries.state.count(value == nil ? .miss : .hit)
        return value
    }

    /// Returns `nil` if the entry holds only values of other schema versions.
    func decoded(_ bytes: [UInt8], named name: [UInt8]) throws(GridCacheError) -> Value? {
        do {
            return try entries.value(of: bytes, named: name, decode: codec.decode)
        } catch is SchemaValues.OtherVersion {
            guard let note = SchemaValues(stored: bytes).note(.value, of: entries.schemaVersion),
                entries.cache.wall < note.time
            else { return nil }
            return try decoded(SchemaValues(Array(note.value), version: note.version).bytes, named: name)
        } catch {
            entries.state.count(.decodeFailure)
            throw .undecodable(key: String(decoding: name, as: UTF8.self), reason: "\(error)")
        }
    }
}
