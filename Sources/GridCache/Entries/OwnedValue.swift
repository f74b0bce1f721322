/// A uniquely owned copy of a value, which frees its memory when it is destroyed.
///
/// It is cheaper to create than an array, because it is not reference counted. Prefer an array for a
/// value that is shared or kept in a collection.
@safe public struct OwnedValue: ~Copyable, Sendable {
    // Memory safety: the address of `count` bytes that nobody else knows of, and that do not change.
    private let address: UInt
    /// How many bytes the value has.
    public let count: Int

    @usableFromInline
    init(copying bytes: Span<UInt8>) {
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes.count, alignment: 1)
        unsafe bytes.withUnsafeBytes { unsafe memory.copyMemory(from: $0) }
        address = UInt(bitPattern: memory.baseAddress)
        count = bytes.count
    }

    deinit { unsafe UnsafeRawPointer(bitPattern: address)?.deallocate() }

    /// Calls `body` with the bytes, which may take as long as it likes.
    public func withBytes<Result, Failure: Error>(
        _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let bytes = unsafe UnsafeBufferPointer<UInt8>(start: UnsafePointer(bitPattern: address), count: count)
        return try body(unsafe bytes.span)
    }
}

extension GridCache {
    /// The value of `key` in memory of its own, or `nil` when there is none.
    ///
    ///     if let photo = try await cache.ownedValue(forKey: "photo:7") { photo.withBytes(send) }
    ///
    /// - Throws: ``GridCacheError``, as ``get(_:level:atLeast:)`` does.
    @inlinable
    public func ownedValue(
        forKey key: some CacheBytes, level: ReadLevel? = nil
    ) async throws(GridCacheError) -> OwnedValue? {
        var value: OwnedValue?
        if isOneEnough(at: level), visitLocalValue(of: key, { value = OwnedValue(copying: $0) }) {
            return value
        }
        guard let bytes = try await fetchValue(of: key, level) else { return nil }
        return OwnedValue(copying: bytes.span)
    }
}
