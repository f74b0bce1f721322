#if canImport(FoundationEssentials)
    public import FoundationEssentials
#else
    public import Foundation
#endif

// These satisfy `CacheKey` without conforming to it: a conformance here would override the one that an app declares.

extension UUID {
    /// Calls `body` with the 36 upper-case characters of `uuidString`, as a ``CacheKey`` does.
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        uuidString.withKeyBytes(body)
    }
}

extension Data {
    /// Calls `body` with the bytes, as a ``CacheKey`` does.
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result { body(span) }
}

extension URL {
    /// Calls `body` with the text of the URL, as a ``CacheKey`` does; a relative one has ` -- ` and its base appended.
    public func withKeyBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        // The description is the same, except that it shortens a long `data:` URL.
        (baseURL.map { "\(relativeString) -- \($0.absoluteString)" } ?? relativeString).withKeyBytes(body)
    }
}
