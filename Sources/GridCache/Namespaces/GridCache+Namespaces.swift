internal import GridReplication
internal import GridStore

// Typed views of the cache. Making one asks no other member.
extension GridCache {
    /// The namespace `name`, whose values `codec` encodes and which expire as `expiry` says.
    public func namespace<Value: Sendable>(
        _ name: String, codec: CacheCodec<Value>, expiring expiry: Expiry = .standard,
        options: NamespaceOptions = NamespaceOptions()
    ) -> CacheNamespace<Value> {
        let codec = codec.versioned(UInt16(clamping: options.schemaVersion))
        return CacheNamespace(
            entries: NamespaceEntries(
                of: self, name: name, expiring: expiry, options, decoder: codec.decoder), codec: codec)
    }

    /// A namespace of `Codable` values, which are stored as JSON.
    @_disfavoredOverload
    public func namespace<Value: Codable & Sendable>(
        _ name: String, of type: Value.Type, expiring expiry: Expiry = .standard,
        options: NamespaceOptions = NamespaceOptions()
    ) -> CacheNamespace<Value> {
        namespace(name, codec: .json, expiring: expiry, options: options)
    }

    /// A namespace of `Data` or other bytes, which are stored as they are.
    @inlinable
    public func namespace<Value: RangeReplaceableCollection<UInt8> & Sendable>(
        _ name: String, of type: Value.Type, expiring expiry: Expiry = .standard,
        options: NamespaceOptions = NamespaceOptions()
    ) -> CacheNamespace<Value> {
        namespace(name, codec: .bytes, expiring: expiry, options: options)
    }

    /// A namespace of integers, which are stored as decimal digits.
    public func namespace<Value: FixedWidthInteger & Sendable>(
        _ name: String, of type: Value.Type, expiring expiry: Expiry = .standard,
        options: NamespaceOptions = NamespaceOptions()
    ) -> CacheNamespace<Value> {
        namespace(name, codec: .decimal, expiring: expiry, options: options)
    }

    /// A namespace of strings, which are stored as UTF-8.
    public func namespace(
        _ name: String, of type: String.Type, expiring expiry: Expiry = .standard,
        options: NamespaceOptions = NamespaceOptions()
    ) -> CacheNamespace<String> {
        namespace(name, codec: .text, expiring: expiry, options: options)
    }

    /// Invalidates every value of a namespace.
    package func clear(namespace name: String) async throws(GridCacheError) {
        try await invalidate([name.withCacheBytes { TagID(namespace: $0) }])
    }
}
