// Release 0.2.0 keys every type with a description by that, so the raw value never takes the place of one unasked.

extension CacheKey where Self: RawRepresentable, RawValue: LosslessStringConvertible {
    /// Calls `body` with the text of the raw value.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        rawValue.description.withCacheBytes(body)
    }
}

extension CacheKey
where Self: RawRepresentable & CustomStringConvertible, RawValue: LosslessStringConvertible {
    /// Asks a type with both a raw value and a description to choose.
    @available(
        *, unavailable,
        message: """
            the key could be the raw value or the description. Add \
            'func withKeyBytes<R>(_ body: (Span<UInt8>) -> R) -> R { description.withKeyBytes(body) }' \
            to keep the keys of release 0.2.0 if no two descriptions are equal; otherwise use rawValue there.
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
