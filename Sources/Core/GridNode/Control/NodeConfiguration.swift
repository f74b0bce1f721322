package import GridLink
package import GridMembership
package import GridPlacement
package import GridReplication
package import GridStore

/// The settings of a node's state machines.
package struct NodeConfiguration: Hashable, Sendable {
    package var identity: LinkIdentity
    /// The failure domain; empty when the operator named none.
    package var zone = ""
    /// How large a share of the keys the node takes, relative to the others.
    package var weight: UInt16 = 1
    /// Whether the node connects to its own address before it joins, because it listens at another one.
    package var checksAddress = false
    /// How many members the node has to place the slots on, itself included, before it first serves clients.
    package var minimumInitialMemberCount = 1
    package var membership = MembershipConfiguration()
    package var placement = PlacementConfiguration()
    package var dataPlane = DataPlaneConfiguration()
    package var controlLink = LinkConfiguration()
    package var outbox = Outbox.Limits()
    package var nearCache = NearCacheSettings()
    /// Whether a read of level `one` is answered by the primary while that can be reached.
    package var readsFromPrimary = false
    /// How long a new owner goes on asking others about keys that it does not hold, after the last sign of a handoff.
    package var settlingTime: Duration = .seconds(10)

    /// How often a node looks for entries of slots that it does not own.
    package var cleanupInterval: Duration = .seconds(10)

    /// How often an owner asks another one whether their copies differ; `nil` for never.
    package var checkInterval: Duration? = standardCheckInterval

    /// How long tombstones are kept after a placement change if anti-entropy is off, or some member cannot complete its checks.
    ///
    /// Within that time, every slot with evictions has had its turn in a comparison.
    package var comparingTime: Duration = .seconds(660)

    /// The default of ``checkInterval``.
    package static let standardCheckInterval = Duration.seconds(10)

    package init(identity: LinkIdentity) {
        self.identity = identity
        controlLink.maximumPayloadByteCount = 2 << 20
        // Gossip is soon out of date, so little of it is buffered for a slow peer.
        controlLink.maximumOutputByteCount = 1 << 20
        controlLink.maximumAnswerByteCount = 1 << 20
    }
}

extension SharedSettings {
    /// Collects the settings that all members must share.
    package init(_ placement: PlacementConfiguration, _ store: StoreConfiguration) {
        // Both types limit their values to what fits.
        self.init(
            replicaCount: UInt8(placement.replicaCount), virtualNodeCount: UInt16(placement.virtualNodeCount),
            maximumValueByteCount: UInt32(store.maximumValueByteCount))
    }
}
