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

extension GridCache.Statistics {
    /// The same as ``ghostHitCount``.
    public var returnCount: UInt64 {
        get { ghostHitCount }
        set { ghostHitCount = newValue }
    }

    /// The same as ``syncedSlotCount``.
    public var settledSlotCount: Int {
        get { syncedSlotCount }
        set { syncedSlotCount = newValue }
    }
}
