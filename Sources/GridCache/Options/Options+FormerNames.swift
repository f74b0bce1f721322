// Names of earlier releases. They are not deprecated, because apps that treat warnings as errors must still build.
extension GridCache.Options {
    /// The same as ``handoffBytesPerSecond``.
    public var handOverBytesPerSecond: Int {
        get { handoffBytesPerSecond }
        set { handoffBytesPerSecond = newValue }
    }

    /// The same as ``nearCacheCapacity``.
    public var hotCacheCapacity: Int {
        get { nearCacheCapacity }
        set { nearCacheCapacity = newValue }
    }

    /// The same as ``nearCacheLimitInBytes``.
    public var hotCacheLimitInBytes: Int? {
        get { nearCacheLimitInBytes }
        set { nearCacheLimitInBytes = newValue }
    }

    /// The same as ``nearCacheLifetime``.
    public var hotCacheLifetime: Duration {
        get { nearCacheLifetime }
        set { nearCacheLifetime = newValue }
    }
}
