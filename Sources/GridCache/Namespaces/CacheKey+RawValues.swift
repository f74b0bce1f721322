// A type with both a raw value and a description has to choose, because the wrong one would silently rename its stored keys.

extension CacheKey where Self: RawRepresentable, RawValue: LosslessStringConvertible {
    /// Calls `body` with the text of the raw value.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        rawValue.description.withCacheBytes(body)
    }
}

extension CacheKey
where Self: RawRepresentable & CustomStringConvertible, RawValue: LosslessStringConvertible {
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

extension CacheKey
where Self: RawRepresentable & LosslessStringConvertible, RawValue: LosslessStringConvertible {
    /// Calls `body` with the UTF-8 bytes of the description.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        description.withCacheBytes(body)
    }
}
