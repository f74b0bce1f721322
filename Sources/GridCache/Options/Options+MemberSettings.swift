package import GridNode

extension GridCache.Options {
    /// What the member has in common with the other members of its cluster.
    package var memberSettings: MemberSettings {
        get {
            var settings = MemberSettings()
            settings.weight = weight
            settings.membership = membership
            settings.replicaCount = replicaCount
            settings.virtualNodeCount = virtualNodeCount
            settings.defaultTimeToLive = defaultTimeToLive
            settings.readTimeout = readTimeout
            settings.writeTimeout = writeTimeout
            settings.batchThreshold = batchThreshold
            settings.handOverBytesPerSecond = handOverBytesPerSecond
            settings.readRepairsPerSecond = readRepairsPerSecond
            settings.hotCacheCapacity = hotCacheCapacity
            settings.hotCacheLifetime = hotCacheLifetime
            settings.readsFromPrimary = readsFromPrimary
            settings.batchWindow = batchWindow
            settings.maximumClockOffset = maximumClockOffset
            settings.connectTimeout = connectTimeout
            settings.memoryLimitInBytes = memoryLimitInBytes
            settings.evictionPolicy = namedEvictionPolicy
            settings.shardCount = shardCount
            settings.maximumValueByteCount = maximumValueByteCount
            settings.compressionThresholdInBytes = compressionThresholdInBytes
            settings.trainsDictionary = trainsCompressionDictionary
            settings.tombstoneGracePeriod = tombstoneGracePeriod
            return settings
        }
        set {
            weight = newValue.weight
            membership = newValue.membership
            replicaCount = newValue.replicaCount
            virtualNodeCount = newValue.virtualNodeCount
            defaultTimeToLive = newValue.defaultTimeToLive
            readTimeout = newValue.readTimeout
            writeTimeout = newValue.writeTimeout
            batchThreshold = newValue.batchThreshold
            readRepairsPerSecond = newValue.readRepairsPerSecond
            handOverBytesPerSecond = newValue.handOverBytesPerSecond
            hotCacheCapacity = newValue.hotCacheCapacity
            hotCacheLifetime = newValue.hotCacheLifetime
            readsFromPrimary = newValue.readsFromPrimary
            batchWindow = newValue.batchWindow
            maximumClockOffset = newValue.maximumClockOffset
            connectTimeout = newValue.connectTimeout
            memoryLimitInBytes = newValue.memoryLimitInBytes
            namedEvictionPolicy = newValue.evictionPolicy
            shardCount = newValue.shardCount
            maximumValueByteCount = newValue.maximumValueByteCount
            compressionThresholdInBytes = newValue.compressionThresholdInBytes
            trainsCompressionDictionary = newValue.trainsDictionary
            tombstoneGracePeriod = newValue.tombstoneGracePeriod
        }
    }
}
