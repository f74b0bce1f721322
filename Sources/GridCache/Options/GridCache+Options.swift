internal import GridIdentity
internal import GridLink
internal import GridMembership
package import GridNode
internal import GridPlacement
internal import GridReplication
internal import GridRuntime
internal import GridStore

extension GridCache {
    /// How a member of the cluster is set up.
    ///
    /// The defaults make a usable single member that only this machine can reach. A member that others are to find
    /// needs a fixed ``listenAddress`` and, unless it is the first, ``seeds``.
    public struct Options: Hashable, Sendable {
        /// The settings that the sidecar and the simulator have too, except the memory limit.
        var member = MemberSettings()

        /// What the member has in common with the other members of its cluster.
        package var memberSettings: MemberSettings {
            get {
                var settings = member
                settings.memoryLimitInBytes = memoryLimitInBytes
                return settings
            }
            set {
                (member, memoryLimitInBytes) = (newValue, newValue.memoryLimitInBytes)
                member.memoryLimitInBytes = MemberSettings().memoryLimitInBytes
            }
        }

        // MARK: Identity

        /// The member's name, unique within the cluster: at most 255 bytes without control characters.
        ///
        /// An empty name stands for the address where peers reach the member. When another process takes the name,
        /// the one that started later keeps it, and this member serves no more.
        public var memberName = ""
        /// The name that all members of a cluster share; members of other clusters are rejected.
        public var clusterName = "gridcache"
        /// Where peers reach this member, as `host:port`; port 0 lets the system pick one.
        public var listenAddress = "127.0.0.1:0"
        /// Where to listen, as `host:port`, when that differs from ``listenAddress``; empty when it does not.
        public var bindAddress = ""
        /// Members to contact first, as `host:port`; this member's own address may be among them.
        ///
        /// A member with a fixed port and no other seed waits up to three seconds for a running cluster to call it, in case it has restarted.
        public var seeds: [String] = []
        /// Whether the member belongs to no cluster although its port is fixed, and so starts at once.
        package var isStandalone = false
        /// Whether other members may connect to this one.
        package var admitsMembers = true
        /// How many live members this one must see, itself included, before it is first ready: 1 to 16,384.
        ///
        /// Until then its requests fail with ``GridCacheError/notReady``. It stays ready when members are lost later.
        public var minimumInitialMemberCount = 1
        /// The failure domain, at most 255 bytes; empty for none.
        ///
        /// The replicas of a key are spread over the zones.
        public var zone = ""
        /// How large a share of the keys this member takes, relative to the others: 0 to 100.
        ///
        /// A member of weight 0 owns nothing, so it comes and goes without moving a slot; see <doc:ChoosingOptions>.
        public var weight: Int {
            get { member.weight }
            set { member.weight = newValue }
        }
        /// How members are connected; the same for all members of a cluster.
        public var transport = Transport.tcp
        /// How members authenticate one another; the same for all members of a cluster.
        public var authentication = Authentication.none
        /// Whether the member may listen on a non-loopback address without authentication.
        public var isInsecureListeningAllowed = false

        // MARK: Copies

        /// How many members hold each key: 1 to 8.
        ///
        /// All members must agree on it; one that differs is rejected. Changing it requires a new cluster.
        public var replicaCount: Int {
            get { member.replicaCount }
            set { member.replicaCount = newValue }
        }
        /// The number of virtual nodes that each member has on the ring: 1 to 1,024.
        ///
        /// All members must agree on it; one that differs is rejected. Changing it requires a new cluster.
        public var virtualNodeCount: Int {
            get { member.virtualNodeCount }
            set { member.virtualNodeCount = newValue }
        }
        /// The default write concern.
        public var writeConcern = WriteConcern.one
        /// The default read level.
        public var readLevel = ReadLevel.one
        /// Whether a read of level ``GridCache/ReadLevel/one`` is answered by the primary of its key, and so never lags behind a write
        /// through another member.
        ///
        /// It costs a round trip for every key of which this member is not the primary, and switches the near cache off. While the
        /// primary does not answer, any owner does.
        public var readsFromPrimary: Bool {
            get { member.readsFromPrimary }
            set { member.readsFromPrimary = newValue }
        }
        /// How long a read that needs other members may take: by default 500 ms, or 1 s with ``NetworkProfile/wan``.
        public var readTimeout: Duration {
            get { member.dataPlane.readTimeout }
            set { member.dataPlane.readTimeout = newValue }
        }
        /// How long a write may wait for other members: by default 1 s, or 2 s with ``NetworkProfile/wan``.
        public var writeTimeout: Duration {
            get { member.dataPlane.writeTimeout }
            set { member.dataPlane.writeTimeout = newValue }
        }
        /// The number of queued changes at which a replication batch is sent.
        public var batchThreshold: Int {
            get { member.outbox.batchThreshold }
            set { member.outbox.batchThreshold = newValue }
        }
        /// The longest time that a change waits for its replication batch to fill.
        public var batchWindow: Duration {
            get { member.dataPlane.batchWindow }
            set { member.dataPlane.batchWindow = newValue }
        }
        /// The limit on read repairs per second and I/O thread; 0 leaves all repair to anti-entropy.
        public var readRepairsPerSecond: Int {
            get { member.dataPlane.readRepairsPerSecond }
            set { member.dataPlane.readRepairsPerSecond = newValue }
        }
        /// The handoff rate limit per I/O thread, for slots and hints sent and for slots pulled: 1 MiB/s to
        /// 64 GiB/s.
        public var handoffBytesPerSecond: Int {
            get { member.dataPlane.handoffBytesPerSecond }
            set { member.dataPlane.handoffBytesPerSecond = newValue }
        }

        // MARK: Near cache and decoded values

        /// How many keys of other members the near cache holds at most: up to a million (default); 0 disables it.
        ///
        /// Copies serve reads of level ``ReadLevel/one`` on the caller's thread. See <doc:NearCache>.
        public var nearCacheCapacity: Int {
            get { member.nearCache.capacity }
            set { member.nearCache.capacity = newValue }
        }
        /// How much of ``memoryLimitInBytes`` the near cache may take: by default a 32nd, and at most an eighth.
        public var nearCacheLimitInBytes: Int? {
            get { member.nearCache.limitInBytes }
            set { member.nearCache.limitInBytes = newValue }
        }
        /// How stale a near copy can be under faults: up to ten seconds (default: one).
        ///
        /// A copy serves until its owner invalidates it, but only for this long after the owner has last shown that its
        /// invalidations arrive.
        public var nearCacheLifetime: Duration {
            get { member.nearCache.lifetime }
            set { member.nearCache.lifetime = newValue }
        }
        /// How much of ``memoryLimitInBytes`` the decoded values of namespaces may take: by default a 16th, and at most an
        /// eighth; 0 keeps none.
        public var decodedValueLimitInBytes: Int? {
            get { member.nearCache.decodedLimitInBytes }
            set { member.nearCache.decodedLimitInBytes = newValue }
        }

        // MARK: Storage

        /// How much memory entries and their indexes may take; at least 256 KiB.
        ///
        /// The default is 1 GiB, or a quarter of the cgroup's memory limit if that is less, but at least 32 MiB.
        public var memoryLimitInBytes: Int {
            get { chosenMemoryLimitInBytes ?? Self.standardMemoryLimitInBytes }
            set { chosenMemoryLimitInBytes = newValue }
        }
        /// `nil` stands for the default, which depends on where the member runs.
        package var chosenMemoryLimitInBytes: Int?
        /// The number of shards in the store, each with its own lock: a power of two.
        ///
        /// `nil` means 64, or fewer if needed for the largest value to fit into one shard.
        public var shardCount: Int? {
            get { member.shardCount }
            set { member.shardCount = newValue }
        }
        /// The longest value that is accepted: up to 512 MiB.
        ///
        /// As stored, it must also fit with its key into three quarters of a shard. All members must agree
        /// on it; one that differs is rejected.
        public var maximumValueByteCount: Int {
            get { member.maximumValueByteCount }
            set { member.maximumValueByteCount = newValue }
        }
        /// Values of at least this size are compressed when that saves an eighth; `nil` compresses none.
        public var compressionThresholdInBytes: Int? {
            get { member.compressionThresholdInBytes }
            set { member.compressionThresholdInBytes = newValue }
        }
        /// Whether values of 32 to 1,023 bytes are compressed with a dictionary that the member learns from the first ones.
        ///
        /// Records that resemble each other take about half the memory, and longer to be written and read; see <doc:Sizing>.
        public var trainsCompressionDictionary: Bool {
            get { member.trainsDictionary }
            set { member.trainsDictionary = newValue }
        }
        /// The default time to live of entries; `nil` for no expiry.
        public var defaultTimeToLive: Duration? {
            get { member.defaultTimeToLive }
            set { member.defaultTimeToLive = newValue }
        }
        /// Whether a key that begins with the bytes 255 and *n*, from 1 to 15, stands for the rest of it in logical database *n*.
        ///
        /// It is off by default, because a binary key such as a digest can begin that way by chance.
        public var keysSpanDatabases = false
        /// How long tombstones are kept while a member that may lack them is missing: 30 seconds to a year.
        ///
        /// While all members are present, tombstones are collected within a minute, or within 15 minutes of
        /// a membership change.
        public var tombstoneGracePeriod: Duration {
            get { member.tombstoneGracePeriod }
            set { member.tombstoneGracePeriod = newValue }
        }
        /// Where the cluster saves its entries for its next start; by default nowhere.
        public var snapshots = SnapshotOptions()

        // MARK: Failure detection

        /// How often this member probes another one.
        public var probeInterval: Duration {
            get { member.membership.probeInterval }
            set { member.membership.probeInterval = newValue }
        }
        /// How long a probe may take in total before its target is suspected: at least 100 ms, at most ``probeInterval``.
        public var failureTimeout: Duration {
            get { member.membership.failureTimeout }
            set { member.membership.failureTimeout = newValue }
        }
        /// How long a member may be silent without being declared dead; grows with the cluster.
        public var suspectTimeout: Duration {
            get { member.membership.suspicionTimeout }
            set { member.membership.suspicionTimeout = newValue }
        }
        /// The interval between gossip rounds.
        public var gossipInterval: Duration {
            get { member.membership.gossipInterval }
            set { member.membership.gossipInterval = newValue }
        }
        /// How far ahead another member's clock may be before its writes are refused.
        public var maximumClockOffset: Duration {
            get { member.maximumClockOffset }
            set { member.maximumClockOffset = newValue }
        }

        // MARK: Resources

        /// The round-trip time assumed until it is measured; for ``Transport/quic`` only.
        public var initialRoundTrip = Duration.milliseconds(20)
        /// How long connecting to a member may take.
        public var connectTimeout: Duration {
            get { member.dataPlane.link.connectTimeout }
            set { member.dataPlane.link.connectTimeout = newValue }
        }
        /// How long a member that shuts down may take to hand off its slots and notify the others.
        ///
        /// Unless you set it, these 5 seconds begin anew whenever the handoff makes progress, up to ``maximumLeaveTime``.
        public var leaveTimeout = Duration.seconds(5) { didSet { hasFixedLeaveTimeout = true } }
        /// How long a shutdown may go on while its handoff makes progress, if ``leaveTimeout`` is not set.
        public var maximumLeaveTime = Duration.seconds(3_600)
        package var hasFixedLeaveTimeout = false
        /// The maximum number of peer connections from one address.
        ///
        /// Several members may share an address, and each has one connection more than it has threads.
        public var maximumConnectionCountPerAddress = 1_024
        /// How many threads serve data; 0 stands for one per core, limited by the cgroup's CPU quota and to 64.
        ///
        /// One more thread, mostly idle, runs the membership protocol.
        public var ioThreadCount = 0

        /// Makes the options of a single member that only this machine can reach.
        ///
        /// - Parameter profile: the kind of network that the failure-detection timings and the timeouts are tuned for.
        public init(profile: NetworkProfile = .lan) {
            member.membership = profile.core.configuration
            (readTimeout, writeTimeout) = (profile.core.readTimeout, profile.core.writeTimeout)
            nearCacheCapacity = NearCacheSettings.maximumCapacity
        }
    }

    /// The transport between members.
    public enum Transport: String, Hashable, Sendable, CaseIterable {
        /// TCP, the right choice within a data centre.
        case tcp
        /// For long or lossy links: a lost packet delays only its own contents, and membership traffic never
        /// waits. It needs an ``Authentication``, and more CPU time.
        case quic
    }

    /// A kind of network, and how fast failures have to be found in it.
    public enum NetworkProfile: String, Hashable, Sendable, CaseIterable {
        /// One data centre: a failed member is declared dead after two to four seconds.
        case lan
        /// Several regions, with round trips of up to 200 ms; longer ones need longer timeouts.
        case wan
        /// Members on one machine.
        case local
        /// One data centre: a member that fails, or pauses that long, is declared dead after one to two
        /// seconds.
        case fast

        fileprivate var core: MembershipProfile {
            switch self {
            case .lan: .lan
            case .wan: .wan
            case .local: .local
            case .fast: .fast
            }
        }
    }
}

// The permitted ranges of the options.
extension GridCache.Options {
    func checkCounts(_ problems: inout Problems) {
        problems.require(0...100, contains: weight, "weight")
        problems.require(1...16_384, contains: minimumInitialMemberCount, "minimumInitialMemberCount")
        problems.require(PlacementConfiguration.replicaCounts, contains: replicaCount, "replicaCount")
        problems.require(
            PlacementConfiguration.virtualNodeCounts, contains: virtualNodeCount, "virtualNodeCount")
        problems.require(0...EventLoopGroup.maximumCount, contains: ioThreadCount, "ioThreadCount")
        problems.require(
            1...1_000_000, contains: maximumConnectionCountPerAddress, "maximumConnectionCountPerAddress")
        problems.require(1...100_000, contains: batchThreshold, "batchThreshold")
        problems.require(0...1_000_000, contains: readRepairsPerSecond, "readRepairsPerSecond")
        problems.require(1 << 20...64 << 30, contains: handoffBytesPerSecond, "handoffBytesPerSecond")
        problems.require(
            0...NearCacheSettings.maximumCapacity, contains: nearCacheCapacity, "nearCacheCapacity")
        problems.require(0...Int.max, contains: nearCacheLimitInBytes ?? 0, "nearCacheLimitInBytes")
        problems.require(0...Int.max, contains: decodedValueLimitInBytes ?? 0, "decodedValueLimitInBytes")
        problems.require(
            1...StoreConfiguration.maximumValueByteCountLimit, contains: maximumValueByteCount,
            "maximumValueByteCount")
        problems.require(
            StoreConfiguration.minimumMemoryLimitInBytes...Int.max, contains: memoryLimitInBytes,
            "memoryLimitInBytes")
        if let shardCount {
            problems.require(
                (1...KeySlot.count).contains(shardCount) && shardCount.nonzeroBitCount == 1,
                "shardCount must be a power of two up to \(KeySlot.count), not \(shardCount)")
        }
        let shardTotal = memberSettings.effectiveShardCount
        problems.require(
            memoryLimitInBytes / max(1, shardTotal) <= StoreConfiguration.maximumShardByteCount,
            "shardCount must be larger: each of \(shardTotal) shards holds at most "
                + "\(StoreConfiguration.maximumShardByteCount) bytes of memoryLimitInBytes")
        if let compressionThresholdInBytes {
            problems.require(
                1...Int.max, contains: compressionThresholdInBytes, "compressionThresholdInBytes")
        }
    }

    func checkTimes(_ problems: inout Problems) {
        let day = Duration.seconds(86_400)
        problems.require(.milliseconds(1)...day, contains: readTimeout, "readTimeout")
        problems.require(.milliseconds(1)...day, contains: writeTimeout, "writeTimeout")
        problems.require(.milliseconds(1)...day, contains: connectTimeout, "connectTimeout")
        problems.require(.milliseconds(1)...(.seconds(2)), contains: initialRoundTrip, "initialRoundTrip")
        problems.require(.milliseconds(1)...day, contains: probeInterval, "probeInterval")
        problems.require(
            member.membership.minimumProbeTimeout...day, contains: failureTimeout, "failureTimeout")
        problems.require(.milliseconds(1)...day, contains: suspectTimeout, "suspectTimeout")
        problems.require(.milliseconds(1)...day, contains: gossipInterval, "gossipInterval")
        problems.require(
            failureTimeout <= probeInterval,
            "failureTimeout (\(failureTimeout)) must not exceed probeInterval (\(probeInterval)), of "
                + "which it is a part"
        )
        problems.require(
            probeInterval <= suspectTimeout,
            "suspectTimeout leaves a member no time to refute: \(suspectTimeout) is shorter than "
                + "probeInterval, \(probeInterval)")
        problems.require(
            gossipInterval <= suspectTimeout,
            "gossipInterval must not exceed suspectTimeout, or a member cannot learn that it is suspected: "
                + "\(gossipInterval) is longer than \(suspectTimeout)")
        problems.require(.zero...(.seconds(10)), contains: batchWindow, "batchWindow")
        problems.require(.milliseconds(1)...(.seconds(10)), contains: nearCacheLifetime, "nearCacheLifetime")
        problems.require(.zero...day, contains: maximumClockOffset, "maximumClockOffset")
        problems.require(.seconds(30)...day * 365, contains: tombstoneGracePeriod, "tombstoneGracePeriod")
        if let defaultTimeToLive {
            problems.require(
                .milliseconds(1)...day * 36_500, contains: defaultTimeToLive, "defaultTimeToLive")
        }
    }
}
