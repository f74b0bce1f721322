package import GridLink
package import GridMembership
package import GridPlacement
package import GridReplication
package import GridStore

/// What an operator chooses for the members of a cluster, and how the state machines are told.
///
/// The library, the sidecar and the simulator describe a member with these settings, so a setting means the same in all
/// of them.
package struct MemberSettings: Hashable, Sendable {
    package var weight = 1
    package var minimumInitialMemberCount = 1
    package var membership = MembershipConfiguration()
    package var replicaCount = 3
    package var virtualNodeCount = 256
    /// `nil` keeps entries until they are removed or evicted.
    package var defaultTimeToLive: Duration?
    package var dataPlane = DataPlaneConfiguration()
    package var outbox = Outbox.Limits()
    package var maximumClockOffset: Duration = .milliseconds(500)
    package var nearCache = NearCacheSettings()
    /// Whether a read of level `one` is answered by the primary while that can be reached; it switches the near cache off.
    package var readsFromPrimary = false
    package var memoryLimitInBytes = 1 << 30
    package var evictionPolicy = EvictionPolicy.standard
    /// The number of shards; `nil` derives it from the memory limit and the largest value.
    package var shardCount: Int?
    package var maximumValueByteCount = 16 << 20
    /// `nil` compresses nothing.
    package var compressionThresholdInBytes: Int? = 512
    package var trainsDictionary = false
    package var tombstoneGracePeriod: Duration = .seconds(86_400)

    package init() {}
}

extension MemberSettings {
    /// The configuration of the state machines of a member with this identity; the caller still has to set the zone.
    package func nodeConfiguration(identity: LinkIdentity) -> NodeConfiguration {
        var node = NodeConfiguration(identity: identity)
        node.weight = UInt16(weight)
        node.minimumInitialMemberCount = minimumInitialMemberCount
        node.membership = membership
        node.placement = placement
        node.outbox = outbox
        node.dataPlane = dataPlane
        node.dataPlane.bootstrapTimeout = membership.founderGracePeriod
        node.dataPlane.hedgeDelay = dataPlane.readTimeout / 4
        node.dataPlane.link.maximumPayloadByteCount = 2 * maximumValueByteCount + (1 << 20)
        node.readsFromPrimary = readsFromPrimary
        node.nearCache = nearCache
        if readsFromPrimary { node.nearCache.capacity = 0 }
        node.controlLink.connectTimeout = dataPlane.link.connectTimeout
        return node
    }

    /// The configuration of a member's store.
    ///
    /// `hashSeed`: the secret of its index.
    package func storeConfiguration(hashSeed: UInt64) -> StoreConfiguration {
        var store = StoreConfiguration(
            shardCount: effectiveShardCount, memoryLimitInBytes: memoryLimitInBytes,
            compressionThresholdInBytes: compressionThresholdInBytes, trainsDictionary: trainsDictionary,
            maximumValueByteCount: maximumValueByteCount, tombstoneGracePeriod: tombstoneGracePeriod,
            hashSeed: hashSeed)
        store.evictionPolicy = evictionPolicy
        return store
    }

    package var placement: PlacementConfiguration {
        PlacementConfiguration(virtualNodeCount: virtualNodeCount, replicaCount: replicaCount)
    }

    package var effectiveShardCount: Int {
        shardCount
            ?? StoreConfiguration.shardCount(
                memoryLimitInBytes: memoryLimitInBytes, maximumValueByteCount: maximumValueByteCount)
    }
}
