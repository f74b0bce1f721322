private import GridIdentity
import GridLink
private import GridMembership
import GridNode
private import GridPlacement
private import GridReplication
private import GridStore

// The table: what can be set, where it is kept, what is permitted, and what it means. Flags, variables, keys of
// files, the help, the reference and the checks of single values follow from it.

/// Settings that are explained together.
package struct SettingSection: Sendable {
    package let title: String
    package let settings: [Setting]
    /// What the reference says before the settings.
    var introduction: String?
}

extension Setting {
    /// Every setting, in the order of a file: its maps come after the top level.
    package static let sections = [
        SettingSection(title: "Node", settings: node),
        SettingSection(title: "Membership", settings: membership),
        SettingSection(title: "Replication", settings: replication),
        SettingSection(title: "Operations", settings: operations),
        SettingSection(title: "Failure detection", settings: failureDetection + membershipTuning),
        SettingSection(title: "Network", settings: network),
        SettingSection(title: "Storage", settings: storage),
        SettingSection(title: "Snapshots", settings: snapshot),
        SettingSection(title: "Log", settings: log),
        SettingSection(title: "Redis protocol", settings: resp),
        SettingSection(title: "HTTP", settings: http),
        SettingSection(title: "OpenTelemetry", settings: otlp),
    ]

    /// Every setting, in the order of ``sections``.
    package static let all = sections.flatMap(\.settings)

    /// The sections of the reference and of `--help-all`, in which the advanced settings come last.
    static var documentedSections: [SettingSection] {
        let advanced = Set(membershipTuning.map(\.path))
        return sections.map { section in
            SettingSection(
                title: section.title, settings: section.settings.filter { !advanced.contains($0.path) })
        } + [
            SettingSection(
                title: "Advanced: membership tuning", settings: membershipTuning,
                introduction:
                    "Few clusters need these settings. Choose a `membership.profile` instead (<doc:Deploying>)."
            )
        ]
    }

    private static let node = [
        Setting(
            "local_node_id", \.node.name, .name, derivedDefault: "<host name>-<port>",
            "Node name, unique in the cluster; keep it across restarts."),
        Setting(
            "local_address", \.node.address, .address,
            "Address advertised to peers."),
        Setting(
            "cluster_name", \.node.clusterName, .clusterName,
            "Cluster name; nodes with a different name are rejected."),
        Setting(
            "seed_addrs", \.node.seedAddresses, .addresses(maximumCount: Membership.maximumSeedCount),
            "Seed nodes to contact when joining; the list may include this node, so all nodes can share "
                + "it."),
        Setting(
            "min_initial_members", \.node.minimumInitialMemberCount, .count(in: 1...16_384),
            "Live members, including this node, that it must see before it first serves clients."),
        Setting(
            "zone", \.node.zone, .optionalName,
            "Failure domain of this node; replicas are spread across zones."),
        Setting(
            "weight", \.member.weight, .count(in: 0...Int(RingMember.maximumWeight)),
            "This node's share of the keys, relative to the other members; with 0 it owns nothing."),
        Setting(
            "insecure", \.network.isInsecure, .boolean,
            "Allow unauthenticated listeners on non-loopback addresses, and world-readable secret files."),
        Setting(
            "io_threads", \.network.threadCount, .count(in: 0...64),
            "Number of I/O threads; 0 means one per CPU core, limited by the cgroup's CPU and memory, and to 64."
        ),
        Setting(
            "leave_timeout", \.node.leaveTimeout, .automaticDuration(in: .zero ... .seconds(3_600)),
            "Time limit for a graceful shutdown, handoff included, or auto to go on while the handoff makes progress; "
                + "entries that were not handed off and have no other replica are lost."
        ),
        Setting(
            "max_leave_time", \.node.maximumLeaveTime, .duration(in: .seconds(1) ... .seconds(86_400)),
            "Time limit for a graceful shutdown if leave_timeout is auto; keep it below the time after which the "
                + "service manager kills the node."),
    ]

    private static let membership = [
        Setting(
            "gossip_interval", \.membership.parameters.gossipInterval,
            .duration(in: .milliseconds(10)...(.seconds(60))),
            "Interval between gossip rounds."),
        Setting(
            "probe_interval", \.membership.parameters.probeInterval,
            .duration(in: .milliseconds(20)...(.seconds(60))),
            "Interval between failure detection probes."),
        Setting(
            "failure_timeout", \.membership.parameters.failureTimeout,
            .duration(in: .milliseconds(10)...(.seconds(60))),
            "Time limit for a probe, including indirect probes, before its target is suspected."),
        Setting(
            "suspect_timeout", \.membership.parameters.suspicionTimeout,
            .duration(in: .milliseconds(20)...(.seconds(3_600))),
            "Time a suspected member has to respond before it is declared dead; it grows with cluster "
                + "size."),
    ]

    private static let replication = [
        Setting(
            "replica_count", \.member.replicaCount, .count(in: PlacementConfiguration.replicaCounts),
            "Number of replicas of each entry; must match on all members."),
        Setting(
            "virtual_nodes", \.member.virtualNodeCount,
            .count(in: PlacementConfiguration.virtualNodeCounts),
            "Hash ring points per unit of weight; must match on all members."),
        Setting(
            "batch_threshold", \.member.outbox.batchThreshold, .count(in: 1...65_536),
            "Number of queued changes that triggers a replication batch."),
        Setting(
            "batch_window", \.member.dataPlane.batchWindow, .duration(in: .milliseconds(1)...(.seconds(1))),
            "Maximum time a change waits for its batch; the first change after an idle period is sent "
                + "immediately."),
        Setting(
            "maximum_clock_offset", \.member.maximumClockOffset,
            .duration(in: .milliseconds(1)...(.seconds(3_600))),
            "Maximum time a peer's clock may be ahead before its changes are rejected."),
        Setting(
            "handoff_mb_per_sec", \.replication.handoffMebibytesPerSecond,
            .mebibytesPerSecond(in: 1...65_536),
            "Handoff rate limit per I/O thread, for slots and hints sent and for slots pulled from all "
                + "peers combined; it also allows only one entry for every 600 bytes."),
        Setting(
            "read_repair_rate_limit_per_sec", \.member.dataPlane.readRepairsPerSecond,
            .count(in: 0...1_000_000),
            "Maximum read repairs per second per I/O thread; 0 leaves all repair to anti-entropy."),
        Setting(
            "near_cache_size", \.member.nearCache.capacity, .count(in: 0...NearCacheSettings.maximumCapacity),
            "Maximum number of entries in the near cache, which holds hot keys of other members; 0 "
                + "disables it."),
        Setting(
            "near_cache_max_mb", \.member.nearCache.limitInMebibytes, .mebibytes(in: 0...1 << 20),
            "Memory limit of the near cache, up to 1/8 of storage.max_memory_mb; 0 for 1/32 of that."),
        Setting(
            "near_cache_ttl", \.member.nearCache.lifetime,
            .duration(in: .milliseconds(1)...(.seconds(10))),
            "How long near cache entries are served after their owner has last shown that its "
                + "invalidations arrive."),
    ]

    private static let operations = [
        Setting(
            "ttl", \.member.defaultTimeToLive,
            .optionalDuration(in: .milliseconds(1)...(.seconds(10 * 365 * 86_400))),
            "TTL of entries stored without one; 0 means no expiry."),
        Setting(
            "write_concern", \.replication.writeConcern,
            .choice(["local": .local, "one": .one, "quorum": .quorum, "all": .all]),
            "Replicas that must hold a write in memory before it is acknowledged."),
        Setting(
            "read_level", \.replication.readLevel,
            .choice(["one": .one, "quorum": .quorum, "all": .all]),
            "Replicas that must answer a read."),
        Setting(
            "read_from_primary", \.member.readsFromPrimary, .boolean,
            derivedDefault:
                "<true, or false with a near cache, resp.replica_addr or the write concern local>",
            "Send reads to the key's primary, so they see writes made through any node; with false, the "
                + "nearest replica or the near cache answers, and may lag."),
        Setting(
            "read_timeout", \.member.dataPlane.readTimeout, .duration(in: .milliseconds(1)...(.seconds(60))),
            derivedDefault: "<500ms, or 1s with the wan profile>", "Time limit for a read."),
        Setting(
            "write_timeout", \.member.dataPlane.writeTimeout,
            .duration(in: .milliseconds(1)...(.seconds(60))),
            derivedDefault: "<1s, or 2s with the wan profile>",
            "Time limit for a write to reach the replicas that its write concern requires."),
    ]

    private static let failureDetection = [
        Setting(
            "membership.profile", \.membership.profile,
            .choice(["lan": .lan, "wan": .wan, "local": .local, "fast": .fast]),
            "Preset for the membership settings, read_timeout and write_timeout: lan for one data centre, "
                + "wan for several regions, local for one machine, fast for failure detection in about a "
                + "second.")
    ]

    private static let membershipTuning = [
        Setting(
            "membership.min_probe_timeout", \.membership.parameters.minimumProbeTimeout,
            .duration(in: .milliseconds(1)...(.seconds(60))),
            "Minimum wait for a direct probe before indirect probes start."),
        Setting(
            "membership.indirect_probes", \.membership.parameters.indirectProbeCount, .count(in: 1...16),
            "Number of members asked to probe an unresponsive member."),
        Setting(
            "membership.unconfirmed_factor", \.membership.parameters.unconfirmedSuspicionFactor,
            .count(in: 1...16),
            "Multiplier of suspect_timeout while no other member confirms the suspicion."),
        Setting(
            "membership.refusal_timeout", \.membership.parameters.refusalTimeout,
            .duration(in: .milliseconds(10)...(.seconds(60))),
            "Suspicion timeout for a member whose host refuses connections from three members."),
        Setting(
            "membership.gossip_fanout", \.membership.parameters.gossipFanout, .count(in: 1...16),
            "Number of members contacted in each gossip round."),
        Setting(
            "membership.transmission_multiplier", \.membership.parameters.transmissionMultiplier,
            .count(in: 1...16),
            "Transmissions of each gossip update, as a multiple of log2 of the cluster size."),
        Setting(
            "membership.max_rumors", \.membership.parameters.maximumRumorCount, .count(in: 1...65_536),
            "Maximum queued gossip updates; push-pull sync delivers the rest."),
        Setting(
            "membership.max_message_bytes", \.membership.parameters.maximumMessageByteCount,
            .bytes(in: 512...65_536),
            "Maximum size of a membership message with piggybacked gossip updates."),
        Setting(
            "membership.comparison_interval", \.membership.parameters.comparisonInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "Interval between push-pull syncs while membership views differ."),
        Setting(
            "membership.join_retry_interval", \.membership.parameters.joinRetryInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "Initial backoff between attempts to reach the seeds."),
        Setting(
            "membership.bootstrap_timeout", \.membership.parameters.founderGracePeriod,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "Bootstrap timeout: time to wait for a seed or a call before serving as the first member."),
        Setting(
            "membership.reconnect_interval", \.membership.parameters.reconnectInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "Initial backoff between attempts to reach dead members and missing seeds."),
        Setting(
            "membership.max_reconnect_interval", \.membership.parameters.maximumReconnectInterval,
            .duration(in: .milliseconds(10)...(.seconds(3_600))),
            "Maximum backoff between attempts to reach dead members and missing seeds."),
        Setting(
            "membership.dead_member_retention", \.membership.parameters.deadMemberRetention,
            .duration(in: .seconds(1)...(.seconds(365 * 86_400))),
            "Time a dead member stays in the member list; afterwards only its address is retried."),
        Setting(
            "membership.hold_down", \.membership.parameters.holdDown,
            .duration(in: .milliseconds(100)...(.seconds(86_400))),
            "Time a flapping member must stay healthy before it is readmitted; it doubles with each "
                + "failure."),
        Setting(
            "membership.max_hold_down", \.membership.parameters.maximumHoldDown,
            .duration(in: .milliseconds(100)...(.seconds(86_400))),
            "Maximum hold-down time of a flapping member."),
        Setting(
            "membership.max_members", \.membership.parameters.maximumMemberCount, .count(in: 1...16_384),
            "Maximum size of the member list, including dead members."),
    ]

    private static let network = [
        Setting(
            "network.type", \.network.transport,
            .choice(["tcp": .tcp, "quic": .quic]),
            "Peer transport: tcp within a data centre, quic for high-latency or lossy links; must match "
                + "on all members."),
        Setting(
            "network.bind_addr", \.network.bindAddress, .address, derivedDefault: "<local_address>",
            "Listen address for peers, if it differs from the advertised address."),
        Setting(
            "network.timeout", \.member.dataPlane.link.connectTimeout,
            .duration(in: .milliseconds(10)...(.seconds(60))),
            "Connect timeout for peers."),
        Setting(
            "network.initial_round_trip", \.network.initialRoundTrip,
            .duration(in: .milliseconds(1)...(.seconds(2))),
            "Initial RTT estimate for QUIC; too low a value causes spurious retransmissions, too high a "
                + "value slows loss recovery."),
        Setting(
            "network.max_connections_per_address", \.network.maximumConnectionCountPerAddress,
            .count(in: 8...1_000_000),
            "Maximum peer connections from one IP address; each node at that address opens one per I/O "
                + "thread, plus one."),
        Setting(
            "network.secret_file", \.network.secretFile, .optionalPath,
            "File with the cluster's shared secrets, one per line, each of at least 32 characters; this "
                + "node presents the first and accepts any."),
        Setting(
            "network.tls.ca_file", \.network.authoritiesFile, .optionalPath,
            "CA certificates (PEM) that verify peers."),
        Setting(
            "network.tls.certificate_file", \.network.certificateFile, .optionalPath,
            "This node's certificate (PEM), issued for the URI gridcache://CLUSTER/NODE."),
        Setting(
            "network.tls.key_file", \.network.keyFile, .optionalPath,
            "Unencrypted private key (PEM) of the node certificate."),
    ]

    /// At most what the largest number of the largest shards can hold.
    private static let memoryLimitsInMebibytes =
        1...(StoreConfiguration.maximumShardByteCount >> 20) * KeySlot.count

    private static let storage = [
        Setting(
            "storage.max_memory_mb", \.storage.memoryLimitInMebibytes,
            .mebibytes(in: memoryLimitsInMebibytes),
            derivedDefault: "<1024, or at most half of the cgroup's memory limit if that is less>",
            "Memory limit for entries, their index and replication queues; entries are evicted to stay "
                + "within it."),
        Setting(
            "storage.shard_count", \.storage.shardCount, .powerOfTwo(in: 1...KeySlot.count),
            derivedDefault:
                "<\(StoreConfiguration.standardShardCount), or fewer if the largest value would not fit in a shard>",
            "Number of store shards, each with its own lock."),
        Setting(
            "storage.max_value_mb", \.storage.maximumValueInMebibytes,
            .mebibytes(in: 1...StoreConfiguration.maximumValueByteCountLimit >> 20),
            "Maximum value size; a value and its key must fit in three quarters of a shard, and the "
                + "setting must match on all members."),
        Setting(
            "storage.eviction_policy", \.member.evictionPolicy, .name,
            "Keys that a full node may evict: any (default, allkeys-*), those with a TTL (volatile-*) or none "
                + "(noeviction); writes that find no room fail with OOM."),
        Setting(
            "storage.compression", \.storage.compresses, .boolean,
            "Compress values when that saves at least one eighth."),
        Setting(
            "storage.compression_dictionary", \.member.trainsDictionary, .boolean,
            "Also compress values of 32 to 1023 bytes, with a dictionary trained on the first ones "
                + "stored."),
        Setting(
            "storage.compression_threshold_bytes", \.storage.compressionThresholdInBytes,
            .bytes(in: 1...StoreConfiguration.maximumValueByteCountLimit),
            "Minimum value size for compression."),
        Setting(
            "storage.tombstone_grace", \.member.tombstoneGracePeriod,
            .duration(in: .seconds(30)...(.seconds(30 * 86_400))),
            "Time tombstones are kept while a member that may have missed them is absent."),
    ]

    private static let log = [
        Setting(
            "log.level", \.log.level,
            .choice(
                ["debug": .debug, "info": .info, "warn": .warn, "error": .error], synonyms: ["warning": .warn]
            ),
            "Minimum level of logged events."),
        Setting(
            "log.format", \.log.format, .choice(["text": .text, "json": .json]),
            "Log format."),
    ]
}
