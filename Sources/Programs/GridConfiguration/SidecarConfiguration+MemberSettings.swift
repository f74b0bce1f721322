package import GridNode

extension SidecarConfiguration {
    /// What all members of a cluster are told; who this node is, where it listens and how it logs is not among it.
    package var memberSettings: MemberSettings {
        var settings = MemberSettings()
        settings.weight = node.weight
        settings.membership = membership.parameters
        settings.replicaCount = replication.replicaCount
        settings.virtualNodeCount = replication.virtualNodeCount
        settings.defaultTimeToLive = replication.timeToLive
        settings.readTimeout = replication.readTimeout
        settings.writeTimeout = replication.writeTimeout
        settings.batchThreshold = replication.batchThreshold
        settings.readRepairsPerSecond = replication.readRepairsPerSecond
        settings.handOverBytesPerSecond = replication.handOverMebibytesPerSecond << 20
        settings.hotCacheCapacity = replication.hotCacheCapacity
        settings.hotCacheLifetime = replication.hotCacheLifetime
        settings.readsFromPrimary = replication.readsFromPrimary
        settings.batchWindow = replication.batchWindow
        settings.maximumClockOffset = replication.maximumClockOffset
        settings.connectTimeout = network.connectTimeout
        settings.memoryLimitInBytes = storage.memoryLimitInBytes
        settings.evictionPolicy = storage.evictionPolicy
        settings.shardCount = storage.shardCount
        settings.maximumValueByteCount = storage.maximumValueByteCount
        settings.compressionThresholdInBytes =
            storage.compresses ? storage.compressionThresholdInBytes : nil
        settings.trainsDictionary = storage.trainsDictionary
        settings.tombstoneGracePeriod = storage.tombstoneGracePeriod
        return settings
    }
}
