private import GridCollections

/// Something that names a value in a ``CacheNamespace``: a string, an integer or bytes.
///
/// Keys that differ must have different bytes, and a key has the same bytes in every process. `UUID`, `Data`, `URL`, all integer
/// types, enums with raw values and `LosslessStringConvertible` types conform in one line:
///
///     extension UUID: @retroactive CacheKey {}
///     enum Region: String, CacheKey { case north, south }
///
/// Any other type says what identifies it, because a `description` may leave something out:
///
///     extension Seat: CacheKey {
///         func withKeyBytes<R>(_ body: (Span<UInt8>) -> R) -> R { "\(row)/\(number)".withKeyBytes(body) }
///     }
public protocol CacheKey: Hashable, Sendable {
    /// Calls `body` with the bytes of the key, which are borrowed until it returns.
    func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result
}

extension CacheKey {
    /// Tells a type without a default what to write.
    @available(
        *, unavailable,
        message: """
            add 'func withKeyBytes<R>(_ body: (Span<UInt8>) -> R) -> R { text.withKeyBytes(body) }' with a string \
            that identifies the key. Give a plain enum the raw type String.
            """
    )
    @_documentation(visibility: internal)
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        preconditionFailure("an unavailable method was called")
    }
}

extension CacheKey where Self: CustomStringConvertible {
    /// Tells a type with a description what to write.
    @available(
        *, unavailable,
        message: """
            a description may be the same for different keys. If this one is not, add \
            'func withKeyBytes<R>(_ body: (Span<UInt8>) -> R) -> R { description.withKeyBytes(body) }'; \
            otherwise use a string that identifies the key there.
            """
    )
    @_documentation(visibility: internal)
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        preconditionFailure("an unavailable method was called")
    }
}

extension CacheKey where Self: LosslessStringConvertible {
    /// Calls `body` with the UTF-8 bytes of the description.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        description.withCacheBytes(body)
    }
}

extension CacheKey where Self: FixedWidthInteger {
    /// Calls `body` with the decimal digits.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        guard let number = Int64(exactly: self) else { return description.withCacheBytes(body) }
        var result: Result?
        number.visitDigits { result = body($0) }
        guard let result else { preconditionFailure("a number has no digits") }
        return result
    }
}

extension Int64 {
    @usableFromInline
    func visitDigits(_ body: (Span<UInt8>) -> Void) {
        let digits = DecimalDigits(self)
        body(digits.span)
    }
}

extension String: CacheKey {
    /// Calls `body` with the UTF-8 bytes.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result { withCacheBytes(body) }
}

extension Array: CacheKey where Element == UInt8 {
    /// Calls `body` with the elements.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result { withCacheBytes(body) }
}

extension Substring: CacheKey {}
extension Int: CacheKey {}
extension Int32: CacheKey {}
extension Int64: CacheKey {}
extension UInt: CacheKey {}
extension UInt32: CacheKey {}
extension UInt64: CacheKey {}
