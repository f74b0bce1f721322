/// A value with its version and remaining time to live.
public struct CacheEntry: Hashable, Sendable {
    /// A copy of the value.
    public let value: [UInt8]
    /// The version of the write that stored it, for ``GridCache/GridCache/set(_:to:ifVersion:expiring:concern:)``.
    public let version: EntryVersion
    /// The remaining time to live when the entry was read; `nil` when it does not expire.
    public let timeToLive: Duration?
}
