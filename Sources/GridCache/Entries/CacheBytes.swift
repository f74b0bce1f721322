private import GridCollections

/// Something that can be a key or a value: a sequence of bytes in memory.
///
/// A key has 1 to 65,535 bytes. A `String` stands for its UTF-8 bytes. Any other collection of bytes, `Data` for example,
/// becomes a key and a value when you say so:
///
///     extension Data: @retroactive CacheBytes {}
public protocol CacheBytes: Sendable {
    /// Calls `body` with the bytes, which are borrowed until it returns.
    func withCacheBytes<Result, Failure: Error>(
        _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result
}

extension Array: CacheBytes where Element == UInt8 {
    /// Calls `body` with the elements.
    @inlinable
    public func withCacheBytes<Result, Failure: Error>(
        _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try body(span)
    }
}

extension String: CacheBytes {
    /// Calls `body` with the UTF-8 bytes.
    @inlinable
    public func withCacheBytes<Result, Failure: Error>(
        _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try body(utf8Span.span)
    }
}

extension ArraySlice: CacheBytes where Element == UInt8 {}

extension CacheBytes where Self: Collection<UInt8> {
    /// Calls `body` with the elements, or with a copy if they do not lie side by side in memory.
    @inlinable
    public func withCacheBytes<Result, Failure: Error>(
        _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let result = withContiguousStorageIfAvailable { elements in
            // The elements stay in place until `body` has returned.
            Swift.Result { () throws(Failure) in try body(unsafe elements.span) }
        }
        guard let result else { return try Array(self).withCacheBytes(body) }
        return try result.get()
    }
}

extension CacheBytes {
    /// The bytes as an array.
    var copiedBytes: [UInt8] {
        guard Self.self == [UInt8].self else { return withCacheBytes { [UInt8](copying: $0) } }
        // An array is shared instead, so that a burst of calls does not multiply it. The types are the same.
        return unsafe unsafeBitCast(self, to: [UInt8].self)
    }
}
