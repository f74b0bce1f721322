package import GridMembership

extension GridCache {
    /// How a member of the cluster is set up.
    ///
    /// The defaults make a usable single member that only this machine can reach. A member that others are to find
    /// needs a fixed ``listenAddress`` and, unless it is the first, ``seeds``.
    public struct Options: Hashable, Sendable {
        // MARK: Identity

        /// The member's name, unique within the cluster: at most 255 bytes without control characters.
        ///
        /// An empty name stands for the address where peers reach the member. When another process takes the name,
        /// the one that started later keeps it, and this member serves no more.
        public var memberName = ""
        /// The name that all members of a cluster share; members of other clusters are turned away.
        public var clusterName = "gridcache"
        /// Where peers reach this member, as `host:port`; port 0 lets the system pick one.
        public var listenAddress = "127.0.0.1:0"
        /// Where to listen, as `host:port`, when that differs from ``listenAddress``; empty when it does not.
        public var bindAddress = ""
        /// Members to contact first, as `host:port`; this member's own address may be among them.
        public var seeds: [String] = []
        /// The failure domain, at most 255 bytes; empty for none.
        ///
        /// Copies of a key are spread over the zones.
        public var zone = ""
        /// How large a share of the keys this member takes, relative to the others: 1 to 100.
        public var weight = 1
        /// How members are connected; the same for all members of a cluster.
        public var transport = Transport.tcp
        /// What members prove to one another before they talk; the same for all members of a cluster.
        public var authentication = Authentication.none
        /// Whether the member may listen where other machines reach it although nobody has to prove anything.
        public var isInsecureListeningAllowed = false

        // MARK: Copies

        /// How many members hold each key: 1 to 8.
        ///
        /// All members of a cluster must agree: one that differs is turned away. Changing it takes a new cluster.
        public var replicaCount = 3
        /// How many places each member has on the ring: 1 to 1,024.
        ///
        /// All members of a cluster must agree: one that differs is turned away. Changing it takes a new cluster.
        public var virtualNodeCount = 256
        /// How many copies acknowledge a write that does not say otherwise.
        public var writeConcern = WriteConcern.one
        /// How many owners answer a read that does not say otherwise.
        public var readLevel = ReadLevel.one
        /// Whether a read of level ``GridCache/ReadLevel/one`` is answered by the primary of its key, and so never lags behind a write
        /// through another member.
        ///
        /// It costs a round trip for every key of which this member is not the primary, and switches the near cache off. While the
        /// primary does not answer, any owner does.
        public var readsFromPrimary = false
        /// How long a read that needs other members may take.
        public var readTimeout = Duration.milliseconds(500)
        /// How long a write may wait for other members.
        public var writeTimeout = Duration.seconds(1)
        /// How many changed entries wait at most before they are sent to their other owners.
        public var batchThreshold = 64
        /// How long a changed entry waits at most for others to be sent with it.
        public var batchWindow = Duration.milliseconds(1)
        /// How many copies each I/O thread brings up to date in a second because a read found them behind; 0 leaves all to
        /// the regular comparison of copies.
        public var readRepairsPerSecond = 1_000
        /// How many bytes of slots and hints each I/O thread sends in a second, and how many of slots it pulls; 1 MiB to 64 GiB.
        public var handOverBytesPerSecond = 64 << 20
        /// How many keys of other members this one keeps copies of, because it is asked for them again and again; 0 for
        /// none.
        ///
        /// Copies serve reads of level ``ReadLevel/one`` on the caller's thread. Values above 64 KiB are not copied, and
        /// copies do not count against ``memoryLimitInBytes``.
        public var hotCacheCapacity = 0
        /// How long such a copy serves at most: up to ten seconds.
        ///
        /// Usually the owner tells at once when the key has changed.
        public var hotCacheLifetime = Duration.seconds(1)

        // MARK: Storage

        /// How much memory entries and their indexes may take; at least 256 KiB.
        public var memoryLimitInBytes = 1 << 30
        /// How many parts the store has, each with a lock of its own: a power of two.
        ///
        /// `nil` for 64, or as many fewer as it takes for the longest value to fit into one.
        public var shardCount: Int?
        /// The longest value that is accepted: up to 512 MiB.
        ///
        /// As stored it must also fit, with its key, into three quarters of a part. All members of a cluster must
        /// agree: one that differs is turned away.
        public var maximumValueByteCount = 16 << 20
        /// Values of at least this size are compressed when that saves an eighth; `nil` compresses none.
        public var compressionThresholdInBytes: Int? = 512
        /// Whether values of 32 to 1,023 bytes are compressed with a dictionary that the member learns from the first ones.
        ///
        /// Records that resemble each other take about half the memory, and longer to be written and read; see <doc:MemoryAndEviction>.
        public var trainsCompressionDictionary = false
        /// How long entries live that do not say otherwise; `nil` for ever.
        public var defaultTimeToLive: Duration?
        /// How long a deletion is remembered while a member is missing that may not have heard of it: from 30 seconds to a year.
        ///
        /// While all members are there, it is forgotten within a minute, and within a quarter of an hour of a change of members.
        public var tombstoneGracePeriod = Duration.seconds(86_400)

        // MARK: Failure detection

        /// Everything about the membership, of which some has a name here.
        package var membership: MembershipConfiguration
        /// How often this member probes another one.
        public var probeInterval: Duration {
            get { membership.probeInterval }
            set { membership.probeInterval = newValue }
        }
        /// How long a probe may take in total before its target is suspected: at least 100 ms, at most ``probeInterval``.
        public var failureTimeout: Duration {
            get { membership.failureTimeout }
            set { membership.failureTimeout = newValue }
        }
        /// How long a member may be silent without being declared dead; grows with the cluster.
        public var suspectTimeout: Duration {
            get { membership.suspicionTimeout }
            set { membership.suspicionTimeout = newValue }
        }
        /// How often news about members is passed on.
        public var gossipInterval: Duration {
            get { membership.gossipInterval }
            set { membership.gossipInterval = newValue }
        }
        /// How far ahead another member's clock may be before its writes are refused.
        public var maximumClockOffset = Duration.milliseconds(500)

        // MARK: Resources

        /// How long the way to a member and back is taken to be until it is measured; for ``Transport/quic`` only.
        public var initialRoundTrip = Duration.milliseconds(20)
        /// How long connecting to a member may take.
        public var connectTimeout = Duration.seconds(2)
        /// How long a member that shuts down may take to hand over what it owns and to tell the others.
        public var leaveTimeout = Duration.seconds(5)
        /// How many connections of members one address may have to this one.
        ///
        /// Several members may share an address, and each has one connection more than it has threads.
        public var maximumConnectionCountPerAddress = 1_024
        /// How many threads serve data; 0 stands for one per core.
        ///
        /// Another one, idle most of the time, looks after the members.
        public var ioThreadCount = 0

        /// Makes the options of a single member that only this machine can reach.
        ///
        /// - Parameter profile: for which kind of network the times under "Failure detection" are.
        public init(profile: NetworkProfile = .lan) {
            membership = profile.membership
        }
    }

    /// A way in which members are connected.
    public enum Transport: String, Hashable, Sendable, CaseIterable {
        /// The right one within a data centre.
        case tcp
        /// For ways that are long or lose packets: a lost packet holds up nothing but what was in it, and the membership
        /// does not wait at all. It needs an ``Authentication``, and more processor time.
        case quic
    }

    /// A kind of network, and how fast failures have to be found in it.
    public enum NetworkProfile: String, Hashable, Sendable, CaseIterable {
        /// One data centre: a failed member is given up after two to four seconds.
        case lan
        /// Several regions, with round trips of up to a few hundred milliseconds.
        case wan
        /// Members on one machine.
        case local
        /// One data centre: a failed member is given up after one to two seconds, and so is one that pauses for that long.
        case fast

        fileprivate var membership: MembershipConfiguration {
            switch self {
            case .lan: MembershipProfile.lan.configuration
            case .wan: MembershipProfile.wan.configuration
            case .local: MembershipProfile.local.configuration
            case .fast: MembershipProfile.fast.configuration
            }
        }
    }
}
