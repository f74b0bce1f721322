private import GridIdentity
private import GridMembership
private import GridPlacement
private import GridReplication
private import GridStore

// The table: what can be set, where it is kept, what is permitted, and what it means. Flags, variables, keys of
// files, the help, the reference and the checks of single values follow from it.

/// Settings that are explained together.
package struct SettingSection: Sendable {
    package let title: String
    package let settings: [Setting]
}

extension Setting {
    /// Every setting, in the order of the reference: maps of a file come after the top level.
    package static let sections = [
        SettingSection(title: "Node", settings: node),
        SettingSection(title: "Membership", settings: membership),
        SettingSection(title: "Replication", settings: replication),
        SettingSection(title: "Operations", settings: operations),
        SettingSection(title: "Failure detection", settings: failureDetection),
        SettingSection(title: "Network", settings: network),
        SettingSection(title: "Storage", settings: storage),
        SettingSection(title: "Log", settings: log),
        SettingSection(title: "Redis protocol", settings: resp),
        SettingSection(title: "HTTP", settings: http),
        SettingSection(title: "OpenTelemetry", settings: otlp),
    ]

    /// Every setting, in the order of ``sections``.
    package static let all = sections.flatMap(\.settings)

    private static let node = [
        Setting(
            "local_node_id", \.node.name, .name, derivedDefault: "<host name>-<port>",
            "The name of this node, different from that of every other member; keep it when the node restarts."
        ),
        Setting(
            "local_address", \.node.address, .address,
            "Where peers reach this node."),
        Setting(
            "cluster_name", \.node.clusterName, .clusterName,
            "The name that all members share; nodes with another name are turned away."),
        Setting(
            "seed_addrs", \.node.seedAddresses, .addresses(maximumCount: Membership.maximumSeedCount),
            "Nodes to join the cluster by; the node's own address may be among them, so that all can share one list."
        ),
        Setting(
            "zone", \.node.zone, .optionalName,
            "The failure domain of this node; copies of an entry are spread over as many zones as there are."),
        Setting(
            "weight", \.node.weight, .count(in: 1...Int(RingMember.maximumWeight)),
            "How large a share of the keys this node takes, compared with the other members."),
        Setting(
            "insecure", \.network.isInsecure, .boolean,
            "Permits listening where other machines connect, for peers that have to prove nothing (see network) and for "
                + "clients of the Redis protocol, which never have to."
        ),
        Setting(
            "io_threads", \.network.threadCount, .count(in: 0...64),
            "How many threads serve connections; 0 means one for each core."),
        Setting(
            "leave_timeout", \.node.leaveTimeout, .duration(in: .zero ... .seconds(3_600)),
            "How long a node that is told to stop may take to leave; for half of it at most it hands over what it owns, and "
                + "what is left is copied by the other owners."),
    ]

    private static let membership = [
        Setting(
            "gossip_interval", \.membership.parameters.gossipInterval,
            .duration(in: .milliseconds(10)...(.seconds(60))),
            "How often a node tells some others what it has learned."),
        Setting(
            "probe_interval", \.membership.parameters.probeInterval,
            .duration(in: .milliseconds(20)...(.seconds(60))),
            "How often a node asks one other whether it is alive."),
        Setting(
            "failure_timeout", \.membership.parameters.failureTimeout,
            .duration(in: .milliseconds(10)...(.seconds(60))),
            "How long a probe, with the help of other members, may take before its target is suspected."),
        Setting(
            "suspect_timeout", \.membership.parameters.suspicionTimeout,
            .duration(in: .milliseconds(20)...(.seconds(3_600))),
            "How long a member may be silent without being declared dead; large clusters wait longer."
        ),
    ]

    private static let replication = [
        Setting(
            "replica_count", \.replication.replicaCount, .count(in: PlacementConfiguration.replicaCounts),
            "How many members hold each entry; the same for all members."),
        Setting(
            "virtual_nodes", \.replication.virtualNodeCount,
            .count(in: PlacementConfiguration.virtualNodeCounts),
            "How many points of the hash ring a member of weight 1 has; the same for all members."),
        Setting(
            "batch_threshold", \.replication.batchThreshold, .count(in: 1...65_536),
            "How many changes are gathered for a peer before they are sent."),
        Setting(
            "batch_window", \.replication.batchWindow, .duration(in: .milliseconds(1)...(.seconds(1))),
            "How long a change waits at most for others before it is sent; one that comes after a pause is sent at once."
        ),
        Setting(
            "maximum_clock_offset", \.replication.maximumClockOffset,
            .duration(in: .milliseconds(1)...(.seconds(3_600))),
            "How far the clock of a peer may be ahead before its changes are refused."),
        Setting(
            "hand_over_mb_per_sec", \.replication.handOverMebibytesPerSecond, .count(in: 1...65_536),
            "How many mebibytes of slots and hints each I/O thread sends in a second, and how many of slots it pulls from all other nodes together."
        ),
        Setting(
            "read_repair_rate_limit_per_sec", \.replication.readRepairsPerSecond, .count(in: 0...1_000_000),
            "How many copies each I/O thread brings up to date in a second because a read found them behind; 0 leaves "
                + "all to the regular comparison."),
        Setting(
            "hot_cache_size", \.replication.hotCacheCapacity, .count(in: 0...1_000_000),
            "How many keys of other members the node keeps copies of, because it is asked for them again and again; 0 "
                + "for none."),
        Setting(
            "hot_read_cache_ttl", \.replication.hotCacheLifetime,
            .duration(in: .milliseconds(1)...(.seconds(10))),
            "How long such a copy serves reads at most; usually its owner tells at once when the key has changed."
        ),
    ]

    private static let operations = [
        Setting(
            "ttl", \.replication.timeToLive,
            .optionalDuration(in: .milliseconds(1)...(.seconds(10 * 365 * 86_400))),
            "How long entries live that are stored without a life time of their own; 0 means for ever."),
        Setting(
            "write_concern", \.replication.writeConcern,
            .choice(["local": .local, "one": .one, "quorum": .quorum, "all": .all]),
            "How many owners must hold a write in memory before the client is answered."),
        Setting(
            "read_level", \.replication.readLevel,
            .choice(["one": .one, "quorum": .quorum, "all": .all]),
            "How many owners must answer a read."),
        Setting(
            "read_from_primary", \.replication.readsFromPrimary, .boolean,
            "Whether the primary of a key answers reads of level one, so that they never lag behind a write through another "
                + "node; any owner answers while it is unreachable, and the hot cache is off."),
        Setting(
            "read_timeout", \.replication.readTimeout, .duration(in: .milliseconds(1)...(.seconds(60))),
            "How long a read may take before the client is told that it failed."),
        Setting(
            "write_timeout", \.replication.writeTimeout, .duration(in: .milliseconds(1)...(.seconds(60))),
            "How long a write may wait for its copies before the client is told that it failed."),
    ]

    private static let failureDetection = [
        Setting(
            "membership.profile", \.membership.profile,
            .choice(["lan": .lan, "wan": .wan, "local": .local, "fast": .fast]),
            "For which kind of network the membership settings are that are not set: one data centre, several regions, "
                + "one machine, or a data centre where failures must be found within about a second."),
        Setting(
            "membership.min_probe_timeout", \.membership.parameters.minimumProbeTimeout,
            .duration(in: .milliseconds(1)...(.seconds(60))),
            "How long a member may take to answer a probe, however fast it usually is, before others are asked to try."
        ),
        Setting(
            "membership.indirect_probes", \.membership.parameters.indirectProbeCount, .count(in: 1...16),
            "How many others are asked to try when a member does not answer."),
        Setting(
            "membership.unconfirmed_factor", \.membership.parameters.unconfirmedSuspicionFactor,
            .count(in: 1...16),
            "How many times suspect_timeout a member may be silent while nobody else confirms that it is."),
        Setting(
            "membership.refusal_timeout", \.membership.parameters.refusalTimeout,
            .duration(in: .milliseconds(10)...(.seconds(60))),
            "How long a suspected member has to answer when its machine refuses the connections of three members."
        ),
        Setting(
            "membership.gossip_fanout", \.membership.parameters.gossipFanout, .count(in: 1...16),
            "How many others a node tells what it has learned each time."),
        Setting(
            "membership.transmission_multiplier", \.membership.parameters.transmissionMultiplier,
            .count(in: 1...16),
            "How often a node tells one piece of news, as a multiple of the binary digits of the number of members."
        ),
        Setting(
            "membership.max_rumors", \.membership.parameters.maximumRumorCount, .count(in: 1...65_536),
            "About how many members a node keeps news to tell; others learn the rest by comparing what they see."
        ),
        Setting(
            "membership.max_message_bytes", \.membership.parameters.maximumMessageByteCount,
            .count(in: 512...65_536),
            "How large a message about members may grow by the news that is added to it."),
        Setting(
            "membership.comparison_interval", \.membership.parameters.comparisonInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "How often a node asks others for the difference when they see other members than it does."),
        Setting(
            "membership.join_retry_interval", \.membership.parameters.joinRetryInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "How soon the seeds are asked again when none has answered; the pauses grow."),
        Setting(
            "membership.founder_grace", \.membership.parameters.founderGracePeriod,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "How long a node waits for an answer of its seeds before it serves as the first member."),
        Setting(
            "membership.reconnect_interval", \.membership.parameters.reconnectInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "How soon dead members and missing seeds are looked for again; the pauses grow."),
        Setting(
            "membership.max_reconnect_interval", \.membership.parameters.maximumReconnectInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "The longest pause in looking for dead members and missing seeds."),
        Setting(
            "membership.dead_member_retention", \.membership.parameters.deadMemberRetention,
            .duration(in: .seconds(1)...(.seconds(365 * 86_400))),
            "How long a dead member is remembered; afterwards only its address is contacted."),
        Setting(
            "membership.hold_down", \.membership.parameters.holdDown,
            .duration(in: .milliseconds(100)...(.seconds(86_400))),
            "How long a member that keeps failing has to be well before it comes back; the time doubles with every failure."
        ),
        Setting(
            "membership.max_hold_down", \.membership.parameters.maximumHoldDown,
            .duration(in: .milliseconds(100)...(.seconds(86_400))),
            "The longest time that such a member has to be well."),
        Setting(
            "membership.max_members", \.membership.parameters.maximumMemberCount, .count(in: 1...16_384),
            "How many members a node knows at most, dead ones included."),
    ]

    private static let network = [
        Setting(
            "network.type", \.network.transport,
            .choice(["tcp": .tcp, "quic": .quic]),
            "What connects the nodes, the same for all members: tcp within a data centre, quic over ways that are long or "
                + "lose packets."),
        Setting(
            "network.bind_addr", \.network.bindAddress, .address, derivedDefault: "<local_address>",
            "Where this node listens for peers, when that is not the address at which they reach it."),
        Setting(
            "network.timeout", \.network.connectTimeout, .duration(in: .milliseconds(10)...(.seconds(60))),
            "How long connecting to a peer may take."),
        Setting(
            "network.initial_round_trip", \.network.initialRoundTrip,
            .duration(in: .milliseconds(1)...(.seconds(2))),
            "How long the way to a peer and back is taken to be until it is measured, with quic; less than it is costs a few "
                + "repeated packets, more than it is costs time when packets are lost."),
        Setting(
            "network.max_connections_per_address", \.network.maximumConnectionCountPerAddress,
            .count(in: 8...1_000_000),
            "How many connections of peers one address may have; several nodes may share one, and each has one more than "
                + "it has threads."),
        Setting(
            "network.secret_file", \.network.secretFile, .optionalPath,
            "A file with a secret that all members know, of 32 characters or more; of several, one in each line, a peer "
                + "may know any, and the first is the one that this node shows."),
        Setting(
            "network.tls.ca_file", \.network.authoritiesFile, .optionalPath,
            "The authorities that must have signed the certificates of peers, in PEM."),
        Setting(
            "network.tls.certificate_file", \.network.certificateFile, .optionalPath,
            "This node's certificate, in PEM, for the URI gridcache://CLUSTER/NODE."),
        Setting(
            "network.tls.key_file", \.network.keyFile, .optionalPath,
            "The key of the certificate, in PEM and without a passphrase."),
    ]

    /// At most what the largest number of the largest shards can hold.
    private static let memoryLimitsInMebibytes =
        1...(StoreConfiguration.maximumShardByteCount >> 20) * KeySlot.count

    private static let storage = [
        Setting(
            "storage.max_memory_mb", \.storage.memoryLimitInMebibytes, .count(in: memoryLimitsInMebibytes),
            "How much memory entries and their index may take, in units of 1,048,576 bytes, before unused entries "
                + "are evicted."),
        Setting(
            "storage.shard_count", \.storage.shardCount, .powerOfTwo(in: 1...KeySlot.count),
            derivedDefault:
                "<\(StoreConfiguration.standardShardCount), or fewer so that the largest value fits into one>",
            "Into how many parts the memory is divided, each with a lock of its own."),
        Setting(
            "storage.max_value_mb", \.storage.maximumValueInMebibytes,
            .count(in: 1...StoreConfiguration.maximumValueByteCountLimit >> 20),
            "The largest value, in units of 1,048,576 bytes, the same for all members; with its key it must fit into "
                + "three quarters of a shard."
        ),
        Setting(
            "storage.compression", \.storage.compresses, .boolean,
            "Whether values are compressed when that saves an eighth."),
        Setting(
            "storage.compression_dictionary", \.storage.trainsDictionary, .boolean,
            "Whether that includes values of 32 to 1023 bytes, with a dictionary that the node learns from the first ones."
        ),
        Setting(
            "storage.compression_threshold_bytes", \.storage.compressionThresholdInBytes,
            .count(in: 1...StoreConfiguration.maximumValueByteCountLimit),
            "From how many bytes on values are worth the try."),
        Setting(
            "storage.tombstone_grace", \.storage.tombstoneGracePeriod,
            .duration(in: .seconds(30)...(.seconds(30 * 86_400))),
            "How long deletions are remembered while a member is missing that may not have heard of them."),
    ]

    private static let log = [
        Setting(
            "log.level", \.log.level,
            .choice(["debug": .debug, "info": .info, "warn": .warn, "error": .error]),
            "The least important messages that are written."),
        Setting(
            "log.format", \.log.format, .choice(["text": .text, "json": .json]),
            "How messages are written: for people or for programs."),
    ]
}
