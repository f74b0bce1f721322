package import GridNode
import GridReplication

/// The machines of a ``SimulatedCluster``, the settings of their processes, and the network between them.
package struct ClusterLayout {
    /// By member; a change applies to the processes that start afterwards.
    package var settings: [MemberSettings]
    /// By member; the empty text for none.
    package let zones: [String]
    package let network: NetworkConditions
    package var zoneDelays = ZoneDelays()
    /// Members that never start.
    package var absentMembers: [Int] = []
    /// How many data planes each member has.
    package var planeCount = 2
    /// How far apart wall clocks may be.
    package var clockSpread = Duration.zero
    /// How many bytes of messages each thread writes or reads in a second; `nil` for no limit.
    package var threadBytesPerSecond: Int?
    /// Whether the ``ClusterObserver`` charges data planes for their work, and admits clients by it.
    package var hasLimitedCapacity = false
    /// How many keys an outbox remembers before it marks whole slots; `nil` for the default.
    package var outboxKeyCount: Int?
    /// How many bytes of hints a member keeps for one owner; `nil` for the default.
    package var outboxByteCount: Int?
    /// Whether anti-entropy runs periodically.
    package var comparesCopies = true

    package init(members: [(settings: MemberSettings, zone: String)], network: NetworkConditions) {
        (settings, zones) = (members.map(\.settings), members.map(\.zone))
        self.network = network
    }

    /// The name of a member: a to z, then n26 and so on.
    package static func memberName(_ index: Int) -> String {
        guard index < 26, let scalar = Unicode.Scalar(UInt32(97 + index)) else { return "n\(index)" }
        return String(Character(scalar))
    }

    /// `limits` with those of the layout in place.
    func outboxLimits(_ limits: Outbox.Limits = Outbox.Limits()) -> Outbox.Limits {
        var limits = limits
        if let outboxKeyCount { limits.keyCount = outboxKeyCount }
        if let outboxByteCount { limits.carriedByteCount = outboxByteCount }
        return limits
    }
}
