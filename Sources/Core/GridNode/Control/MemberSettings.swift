package import GridLink
package import GridMembership
package import GridPlacement
import GridReplication
package import GridStore

/// What an operator chooses for the members of a cluster, and how the state machines are told.
///
/// The library, the sidecar and the simulator describe a member with these settings, so a setting means the same in all
/// of them.
package struct MemberSettings: Hashable, Sendable {
    package var weight = 1
    package var membership = MembershipConfiguration()
    package var replicaCount = 3
    package var virtualNodeCount = 256
    /// `nil` keeps entries until they are removed or evicted.
    package var defaultTimeToLive: Duration?
    package var readTimeout: Duration = .milliseconds(500)
    package var writeTimeout: Duration = .seconds(1)
    /// In changes.
    package var batchThreshold = 64
    package var batchWindow: Duration = .milliseconds(1)
    package var maximumClockOffset: Duration = .milliseconds(500)
    /// In copies, for each thread that serves the network.
    package var readRepairsPerSecond = 1_000
    /// In each direction, for each thread that serves the network.
    package var handOverBytesPerSecond = 64 << 20
    /// How many copies of other members' keys the node keeps at most; 0 for none.
    package var hotCacheCapacity = 0
    package var hotCacheLifetime: Duration = .seconds(1)
    /// Whether a read of level `one` is answered by the primary while that can be reached; it switches the near cache off.
    package var readsFromPrimary = false
    package var connectTimeout: Duration = .seconds(2)
    package var memoryLimitInBytes = 1 << 30
    package var evictionPolicy = EvictionPolicy.standard
    /// `nil` for as many as suit the memory limit and the largest value.
    package var shardCount: Int?
    package var maximumValueByteCount = 16 << 20
    /// `nil` compresses nothing.
    package var compressionThresholdInBytes: Int? = 512
    package var trainsDictionary = false
    package var tombstoneGracePeriod: Duration = .seconds(86_400)

    package init() {}
}

extension MemberSettings {
    /// What the state machines of a member with this identity take; the failure domain is still to be named.
    package func nodeConfiguration(identity: LinkIdentity) -> NodeConfiguration {
        var node = NodeConfiguration(identity: identity)
        node.weight = UInt16(weight)
        node.membership = membership
        node.placement = placement
        node.outbox.batchThreshold = batchThreshold
        node.dataPlane.readTimeout = readTimeout
        node.dataPlane.writeTimeout = writeTimeout
        node.dataPlane.hedgeDelay = readTimeout / 4
        node.dataPlane.readRepairsPerSecond = readRepairsPerSecond
        node.dataPlane.handOverBytesPerSecond = handOverBytesPerSecond
        node.readsFromPrimary = readsFromPrimary
        node.hotCacheCapacity = readsFromPrimary ? 0 : hotCacheCapacity
        node.hotCacheLifetime = hotCacheLifetime
        node.dataPlane.batchWindow = batchWindow
        node.dataPlane.batchesRequests = true
        node.dataPlane.link.connectTimeout = connectTimeout
        node.dataPlane.link.maximumPayloadByteCount = 2 * maximumValueByteCount + (1 << 20)
        node.controlLink.connectTimeout = connectTimeout
        return node
    }

    /// What the store of a member takes.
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
