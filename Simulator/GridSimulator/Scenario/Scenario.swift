package import GridConfiguration
import GridNode
import GridReplication
package import GridSimulatedCluster

/// Everything about a run; the seed is part of it only when one is to be repeated.
///
/// While faults happen and clients work, nothing may be wrong for good; after the last of both the cluster has
/// ``settleTime`` to come to rest, and then everything must be right.
package struct Scenario: Hashable, Sendable {
    package var name: String
    package var summary = ""
    /// The seed of a run for which no other is named.
    package var seed: UInt64?
    package var nodeCount = 3
    /// Members that never start: they are left away, and everything that is random stays as it is for the others.
    package var absentNodes: [Int] = []
    /// Members that do not start with the others; they join when the timeline restarts them.
    package var lateNodes: [Int] = []
    /// The zones of the members, in turn; empty for none.
    package var zones: [String] = []
    /// What all members are told, as `gridcached` is.
    ///
    /// Who a node is, where it listens, whom it joins and how it logs follow from the scenario instead.
    package var configuration = SidecarConfiguration.simulated
    /// How many data planes each member has.
    package var planeCount = 2
    /// How many bytes of messages each thread of a member writes or reads in a second; `nil` for no limit.
    package var threadBytesPerSecond: Int?
    /// How many units of work each member does in a second, as ``Processors`` counts them, or `nil` for no limit.
    package var capacity: Int?
    /// How much later than the one before it each member starts.
    package var startInterval: Duration = .milliseconds(100)
    /// How far apart wall clocks may be.
    package var clockSpread: Duration = .milliseconds(50)
    package var network = NetworkConditions()
    package var zoneDelays = ZoneDelays()
    /// How many keys an outbox remembers before it marks whole slots; `nil` for the default.
    package var outboxKeyCount: Int?
    /// How many bytes of entries that a member does not own it keeps for one owner; `nil` for the default.
    package var outboxByteCount: Int?
    /// Whether owners regularly compare their copies; without it everything has to arrive by itself.
    package var comparesCopies = true
    package var workload = Workload()
    package var expectations = Expectations()
    /// Sorted by time.
    package var timeline: [TimedFault] = []
    /// Faults that the seed chooses, besides the timeline.
    package var randomFaults: RandomFaults?
    /// How long clients work.
    package var duration: Duration = .seconds(30)
    package var settleTime: Duration = .seconds(60)
    /// What the run came to, in a file that is to be run again.
    package var recording = RunRecording()
    /// Who is repaired when the faults end.
    package var healing = Healing.everybody

    /// Who is repaired when the faults end.
    package enum Healing: String, Hashable, Sendable, CaseIterable {
        /// The network and the clocks of all; members that are down stay down.
        case everybody
        /// A part that the seed chooses, and who was not broken anyway; all others stay cut off, down or paused.
        case core
    }

    static let maximumNodeCount = 1_000

    package init(name: String) {
        self.name = name
    }

    /// The members that take part, in order.
    package var presentNodes: [Int] { (0..<nodeCount).filter { !absentNodes.contains($0) } }

    /// The zone of each member; the empty text for none.
    package var memberZones: [String] {
        (0..<nodeCount).map { zones.isEmpty ? "" : zones[$0 % zones.count] }
    }

    package var replicaCount: Int {
        get { configuration.member.replicaCount }
        set { configuration.member.replicaCount = newValue }
    }

    /// How long members remember deletions.
    package var tombstoneGracePeriod: Duration {
        get { configuration.member.tombstoneGracePeriod }
        set { configuration.member.tombstoneGracePeriod = newValue }
    }

    package var virtualNodeCount: Int {
        get { configuration.member.virtualNodeCount }
        set { configuration.member.virtualNodeCount = newValue }
    }
}

extension Scenario {
    /// The machines and the network of a run.
    var layout: ClusterLayout {
        let settings = configuration.memberSettings
        var layout = ClusterLayout(members: memberZones.map { (settings, $0) }, network: network)
        (layout.absentMembers, layout.planeCount, layout.clockSpread) = (absentNodes, planeCount, clockSpread)
        (layout.threadBytesPerSecond, layout.hasLimitedCapacity) = (threadBytesPerSecond, capacity != nil)
        (layout.outboxKeyCount, layout.outboxByteCount) = (outboxKeyCount, outboxByteCount)
        (layout.zoneDelays, layout.comparesCopies) = (zoneDelays, comparesCopies)
        return layout
    }

    /// The bounds of a data plane that follow from the settings.
    var dataPlane: DataPlaneConfiguration {
        var plane = DataPlaneConfiguration()
        plane.readTimeout = configuration.member.dataPlane.readTimeout
        plane.writeTimeout = configuration.member.dataPlane.writeTimeout
        // What is hot is found in a sample of each thread's reads, and a run must not depend on threads.
        plane.handsOffHottestFirst = false
        return plane
    }
}

extension SidecarConfiguration {
    /// The defaults of a simulated member: those of `gridcached`, but for the size of its machine and its local reads.
    package static let simulated: SidecarConfiguration = {
        var configuration = SidecarConfiguration()
        configuration.storage.memoryLimitInMebibytes = 256
        configuration.storage.shardCount = 4
        return configuration
    }()
}
