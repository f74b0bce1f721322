package import GridIdentity
package import GridMembership
package import GridNode
package import GridReplication

/// All settings of `gridcached`, validated and with their defaults filled in.
///
/// The initial values are the defaults; names, ranges and sentences of documentation are in ``Setting/sections``.
package struct SidecarConfiguration: Hashable, Sendable {
    /// The settings that a member takes as they are written; ``memberSettings`` adds the others.
    package var member = MemberSettings()
    package var node = Node()
    package var membership = Membership()
    package var replication = Replication()
    package var network = Network()
    package var storage = Storage()
    package var snapshot = Snapshot()
    package var log = Log()
    package var resp = RESP()
    package var http = HTTP()
    package var otlp = OTLP()

    /// Where each value comes from, in the order of ``Setting/all``.
    package internal(set) var origins = [SettingOrigin](repeating: .standard, count: Setting.all.count)
    /// How each value that refers to a variable was written, in the same order.
    var templates = [String?](repeating: nil, count: Setting.all.count)
    /// Settings that are valid but probably mistakes, for the program to log when it starts.
    package internal(set) var warnings: [ConfigurationProblem] = []
    /// The memory limit of the process's cgroup, if it has one.
    var containerByteCount: Int?

    /// Makes the configuration in which nothing is set.
    package init() {}
}

extension SidecarConfiguration {
    /// The node's identity, its seeds and its shutdown timeouts.
    package struct Node: Hashable, Sendable {
        /// The setting `local_node_id`; the loader never leaves it empty.
        package var name = ""
        /// The setting `local_address`; port 0 means the port that the listener is given.
        package var address = NodeAddress.loopback(port: 7946)
        package var clusterName = ClusterName.unnamed
        /// May contain the node's own address.
        package var seedAddresses: [NodeAddress] = []
        /// The setting `min_initial_members`.
        package var minimumInitialMemberCount = 1
        package var zone = ""
        /// The setting `leave_timeout`; `nil` for `auto`.
        package var leaveTimeout: Duration?
        /// The setting `max_leave_time`.
        package var maximumLeaveTime = Duration.seconds(3_600)

        /// For how long a leave may make no progress, and how long it may take in all.
        package var leaveTimes: (timeout: Duration, limit: Duration) {
            (leaveTimeout ?? min(.seconds(10), maximumLeaveTime), leaveTimeout ?? maximumLeaveTime)
        }
    }

    /// The intervals and timeouts of gossip and failure detection.
    package struct Membership: Hashable, Sendable {
        /// The setting `membership.profile`, which supplies the defaults of `parameters` and of the read and write timeouts.
        package var profile = MembershipProfile.lan
        package var parameters = MembershipConfiguration()
    }

    /// The default consistency of client operations, and the handoff rate.
    package struct Replication: Hashable, Sendable {
        package var writeConcern = WriteConcern.one
        package var readLevel = ReadLevel.one
        package var handoffMebibytesPerSecond = 64
    }

    /// How the node speaks with its peers.
    package struct Network: Hashable, Sendable {
        /// The transports of this version.
        package enum Transport: String, Hashable, Sendable {
            case tcp, quic
        }

        package var transport = Transport.tcp
        /// Where the node listens: the node's address unless set.
        package var bindAddress = NodeAddress.loopback(port: 7946)
        /// The setting `network.initial_round_trip`.
        package var initialRoundTrip: Duration = .milliseconds(20)
        /// The files of the map `network.tls`, in PEM; empty where none is set.
        package var certificateFile = ""
        package var keyFile = ""
        package var authoritiesFile = ""
        /// The setting `network.secret_file`; empty when there is none.
        package var secretFile = ""
        /// Whether unauthenticated listeners on non-loopback addresses, and world-readable secret files, are allowed.
        package var isInsecure = false
        /// The setting `io_threads`; 0 means one thread per core.
        package var threadCount = 0

        /// The setting `network.max_connections_per_address`.
        package var maximumConnectionCountPerAddress = 1_024

        /// How peers authenticate: `certificate`, `secret` or `none`.
        package var authentication: String {
            hasCertificate ? "certificate" : authenticatesPeers ? "secret" : "none"
        }
        /// Whether peers authenticate with certificates.
        package var hasCertificate: Bool { !certificateFile.isEmpty }
        /// Whether peers have to prove that they belong to the cluster.
        package var authenticatesPeers: Bool { hasCertificate || !secretFile.isEmpty }
    }

    /// How much the node holds, and how.
    package struct Storage: Hashable, Sendable {
        package var memoryLimitInMebibytes = 1_024
        /// The setting `storage.shard_count`; unless set, it is derived from the memory limit and the maximum value size.
        package var shardCount = 32
        package var maximumValueInMebibytes = 16
        package var compresses = true
        package var compressionThresholdInBytes = 512

        package var memoryLimitInBytes: Int { memoryLimitInMebibytes << 20 }
        package var maximumValueByteCount: Int { maximumValueInMebibytes << 20 }
    }

    /// Where and when the cluster saves its entries; texts are empty where nothing is set.
    package struct Snapshot: Hashable, Sendable {
        package var url = ""
        package var interval: Duration? = .seconds(300)
        /// The setting `snapshot.max_age`.
        package var maximumAge = Duration.seconds(900)
        /// The setting `snapshot.keep`.
        package var keptCount = 2
        /// The setting `snapshot.max_held`.
        package var maximumHeldCount = 4
        /// Zero for no limit.
        package var mebibytesPerSecond = 64
        package var shutdownTimeout = Duration.seconds(60)
        package var sourceURL = ""
        package var sourceID = ""
        package var endpoint = ""
        package var region = ""
        /// `nil` means path style only with a custom endpoint.
        package var usesPathStyle: Bool?
        package var credentialsFile = ""
        /// The setting `snapshot.ca_file`.
        package var authoritiesFile = ""
    }

    /// What is logged, and in which form.
    package struct Log: Hashable, Sendable {
        /// How a message is written.
        package enum Format: Hashable, Sendable {
            case text, json
        }

        /// The least important messages that are written.
        package var level = LogLevel.info
        package var format = Format.text
    }

    /// How clients of the Redis protocol are served.
    package struct RESP: Hashable, Sendable {
        /// Where clients connect, or `nil` when none are served; port 0 picks a free one.
        package var bindAddress: NodeAddress? = .loopback(port: 6379)
        /// The setting `resp.announce_addr`.
        package var announcedAddress: NodeAddress?
        /// The path of a Unix socket for Redis clients; empty when there is none.
        package var unixSocket = ""
        package var unixSocketMode = 0o660
        package var maximumClientCount = 10_000
        /// The setting `resp.max_backlog_mb`.
        package var maximumBacklogInMebibytes = 256
        /// The setting `resp.users_file`; empty when there is none.
        package var usersFile = ""
        package var keySpaceLifetimes: [KeySpaceValue<Duration>] = []
        package var keySpaceLimits: [KeySpaceValue<Int>] = []
        package var keyEvents = ""
        /// The setting `resp.memcached_addr`; `nil` when no clients of memcached are served.
        package var memcachedAddress: NodeAddress?
        package var memcachedDatabase = 0
        /// The setting `resp.sentinel_addr`; `nil` when no clients of Sentinel are served.
        package var sentinelAddress: NodeAddress?
        package var sentinelNames = ["mymaster"]
        /// The setting `resp.sentinel_data_addr`.
        package var sentinelDataAddress: NodeAddress?
        /// The setting `resp.replica_addr`.
        package var replicaAddress: NodeAddress?
        /// The settings below `resp.tls`; empty when clients do not speak TLS.
        package var certificateFile = ""
        package var keyFile = ""
        package var authoritiesFile = ""
        /// Whether clients of Redis Cluster are told which node owns which keys.
        package var isCluster = false
        package var redirects = false
    }

    /// How operators, probes and dashboards are served.
    package struct HTTP: Hashable, Sendable {
        /// Where they connect, or `nil` when none are served; port 0 picks a free one.
        package var bindAddress: NodeAddress? = .loopback(port: 7980)
        /// The setting `http.token_file`; empty when there is none.
        package var tokenFile = ""
        /// The setting `http.host_names`.
        package var hostNames: [String] = []
        /// The setting `http.drain_delay`.
        package var drainDelay = Duration.seconds(2)
        /// The UDP address at which the same routes are served over HTTP/3; `nil` to disable it.
        package var http3Address: NodeAddress?
        /// The paths of the HTTP/3 server's certificate and key, in PEM.
        package var certificateFile = ""
        package var keyFile = ""
    }

    /// How metrics are sent to a collector of OpenTelemetry.
    package struct OTLP: Hashable, Sendable {
        /// Where the collector is; empty when nothing is sent.
        package var endpoint = ""
        package var interval = Duration.seconds(60)
        /// The setting `otlp.headers_file`; empty when there is none.
        package var headersFile = ""
    }
}

extension SidecarConfiguration {
    /// Whether nothing is set that suggests a cluster, to which a node without seeds could be returning.
    package var isStandalone: Bool {
        ["local_address", "local_node_id", "cluster_name", "seed_addrs", "network.secret_file"]
            .allSatisfy { origin(of: $0) == .standard }
    }

    /// Whether Redis clients have to authenticate, so that no other port may serve keys without credentials.
    package var guardsKeys: Bool {
        !network.isInsecure && (!resp.usersFile.isEmpty || !resp.authoritiesFile.isEmpty)
    }

    /// Whether other processes may join, which gives them every key.
    package var admitsMembers: Bool { !guardsKeys || network.authenticatesPeers }

    /// Each explicitly set setting, as `name = value (origin)`, in the order of the table.
    package var explicitSettings: [String] {
        zip(listing(withOrigins: true), origins).compactMap { $0.1 == .standard ? nil : $0.0 }
    }

    /// Every setting as `name = value`, or `name = value (origin)`, in the order of the table.
    ///
    /// Secrets are in files, of which only the paths are settings.
    package func listing(withOrigins: Bool) -> [String] {
        zip(Setting.all, origins).map { setting, origin in
            "\(setting.path) = \(shownText(of: setting.path))" + (withOrigins ? " (\(origin))" : "")
        }
    }

    /// The names of the settings whose values differ from `former`, except those that are explicitly set in neither configuration.
    package func changes(since former: SidecarConfiguration) -> [String] {
        Setting.all.filter { setting in
            let isSet = [self, former].contains { $0.origin(of: setting.path) != .standard }
            return isSet && setting.text(of: self) != setting.text(of: former)
        }.map(\.path)
    }
}
