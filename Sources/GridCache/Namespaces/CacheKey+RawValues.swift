// Release 0.2.0 uses the description of any type that has one as its key, so the raw value must not silently replace it.

extension CacheKey where Self: RawRepresentable, RawValue: LosslessStringConvertible {
    /// Calls `body` with the text of the raw value.
    @inlinable
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        rawValue.description.withCacheBytes(body)
    }
}

extension CacheKey
where Self: RawRepresentable & CustomStringConvertible, RawValue: LosslessStringConvertible {
    /// Calls `body` with the UTF-8 bytes of the description, and those of the key's fields once that has proved ambiguous.
    @available(
        *, deprecated,
        message: """
            a description may be the same for different keys. If this one is not, add \
            'func withKeyBytes<R>(_ body: (Span<UInt8>) -> R) -> R { description.withKeyBytes(body) }'; \
            otherwise use a string that identifies the key there.
            """
    )
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        DescribedKeys.shared.name(of: self).withCacheBytes(body)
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
