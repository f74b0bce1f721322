// `[1, 2]` looks like two keys and is one key of two bytes. The methods for any key are disfavoured, so a literal comes here and
// gets a warning, while a value of the type `[UInt8]` does not.
extension CacheNamespace {
    /// The value of the one key that consists of these bytes.
    @available(
        *, deprecated,
        message:
            "an array literal is one key of bytes; write get(keys:) for several keys, or add 'as [UInt8]'"
    )
    @_documentation(visibility: internal)
    public func get(_ literal: ContiguousArray<UInt8>) async throws(GridCacheError) -> Value? {
        try await get([UInt8](literal))
    }

    /// Deletes the one key that consists of these bytes.
    @available(
        *, deprecated,
        message:
            "an array literal is one key of bytes; write delete(keys:) for several keys, or add 'as [UInt8]'"
    )
    @_documentation(visibility: internal)
    @discardableResult
    public func delete(_ literal: ContiguousArray<UInt8>) async throws(GridCacheError) -> EntryVersion {
        try await delete([UInt8](literal))
    }
}
