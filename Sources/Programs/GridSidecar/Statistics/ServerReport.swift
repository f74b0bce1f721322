import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridMembership
import GridMonitoring
import GridNode
import GridRuntime
import GridSnapshot
import GridStore

/// The text of `INFO`: sections of `name:value` lines.
///
/// Names that Redis has mean what they mean there. What Redis has no name for stands in the section `GridCache`.
///
/// Source: the documentation of the INFO command, redis.io.
struct ServerReport {
    private let snapshot: ServerSnapshot

    init(_ snapshot: ServerSnapshot) {
        self.snapshot = snapshot
    }

    /// The sections that are asked for by their lower-case names, in the order of the report; without any, the usual ones.
    func text(ofSections names: [String]) -> String {
        let wantsAll = names.contains("all") || names.contains("everything")
        let wantsUsual = wantsAll || names.isEmpty || names.contains("default")
        let wanted = sections.filter { section in
            (section.isUsual ? wantsUsual : wantsAll) || names.contains(section.title.lowercased())
        }
        return wanted.map { section in
            "# \(section.title)\r\n" + section.lines.map { "\($0.0):\($0.1)\r\n" }.joined()
        }.joined(separator: "\r\n")
    }

    /// The Unix time of `LASTSAVE`; before the first save, Redis reports its start time, which is the node's epoch.
    static func latestSaveTime(in snapshots: SnapshotStatistics, of node: NodeID) -> Int {
        Int((snapshots.completedAt?.milliseconds ?? node.epoch) / 1_000)
    }

    private typealias Line = (String, any CustomStringConvertible)

    private struct Section {
        let title: String
        /// Whether the section is included in a plain `INFO`.
        var isUsual = true
        let lines: [Line]
    }

    private var sections: [Section] {
        [
            Section(title: "Server", lines: serverLines),
            Section(title: "Clients", lines: clientLines),
            Section(title: "Memory", lines: memoryLines),
            Section(title: "Persistence", lines: persistenceLines),
            Section(title: "Stats", lines: statisticsLines),
            Section(title: "Replication", lines: roleLines),
            Section(title: "CPU", lines: processorLines),
            Section(title: "Commandstats", isUsual: false, lines: commandLines),
            Section(title: "Errorstats", lines: errorLines),
            Section(title: "Latencystats", isUsual: false, lines: latencyLines),
            Section(title: "Cluster", lines: [("cluster_enabled", snapshot.isCluster ? 1 : 0)]),
            Section(title: "Keyspace", lines: keyspaceLines),
            Section(
                title: "GridCache", lines: clusterLines + replicationLines + keySpaceMemoryLines + memberLines
            ),
        ]
    }

    private var serverLines: [Line] {
        let seconds = snapshot.uptime.components.seconds
        return [
            ("redis_version", snapshot.advertisedRedisVersion),
            ("redis_mode", snapshot.isCluster ? "cluster" : "standalone"),
            ("server_name", "gridcache"),
            ("gridcache_version", programVersion),
            ("server_mode", snapshot.isCluster ? "cluster" : "standalone"),
            // Redisson derives the width of a C `long` in scripts from it.
            ("os", ProcessUsage.operatingSystem),
            ("arch_bits", Int.bitWidth),
            ("process_id", snapshot.process.processID),
            ("run_id", ClusterTopology.runID(of: snapshot.identity.node)),
            ("tcp_port", snapshot.boundAddress.port),
            ("server_time_usec", snapshot.wall.milliseconds * 1_000),
            ("uptime_in_seconds", seconds),
            ("uptime_in_days", seconds / 86_400),
        ] + (snapshot.zone.isEmpty ? [] : [("availability_zone", snapshot.zone)])
    }

    private var roleLines: [Line] {
        let role: [Line] =
            snapshot.master.map { master in
                [
                    ("role", "slave"), ("master_host", master.host), ("master_port", master.port),
                    ("master_link_status", "up"), ("master_sync_in_progress", 0), ("slave_repl_offset", 0),
                    ("slave_read_only", 0),
                ]
            } ?? [("role", "master")]
        return role + [
            ("connected_slaves", 0), ("master_failover_state", "no-failover"),
            ("master_replid", ClusterTopology.runID(of: snapshot.identity.node)), ("master_repl_offset", 0),
        ]
    }

    private var clientLines: [Line] {
        [
            ("connected_clients", snapshot.server.connectedClientCount),
            ("maxclients", snapshot.maximumClientCount),
            ("blocked_clients", snapshot.blockedClientCount),
            ("tracking_clients", snapshot.tracking.clientCount),
        ]
    }

    private var memoryLines: [Line] {
        [
            ("used_memory", snapshot.store.accountedByteCount),
            ("used_memory_human", Self.binaryUnits(snapshot.store.accountedByteCount)),
            ("used_memory_rss", snapshot.process.residentByteCount),
            ("used_memory_rss_human", Self.binaryUnits(snapshot.process.residentByteCount)),
            ("used_memory_peak", snapshot.store.peakByteCount),
            ("used_memory_peak_human", Self.binaryUnits(snapshot.store.peakByteCount)),
            ("used_memory_peak_perc", "\(usedPartOfPeak)%"),
            ("used_memory_overhead", snapshot.store.indexByteCount),
            ("used_memory_dataset", snapshot.store.arenaByteCount),
            ("total_system_memory", snapshot.process.systemMemoryByteCount),
            ("total_system_memory_human", Self.binaryUnits(snapshot.process.systemMemoryByteCount)),
            ("number_of_cached_scripts", snapshot.scriptCount),
            ("maxmemory", snapshot.memoryLimitInBytes),
            ("maxmemory_human", Self.binaryUnits(snapshot.memoryLimitInBytes)),
            ("maxmemory_policy", snapshot.evictionPolicy.settingName),
            ("gridcache_eviction_policy", snapshot.evictionPolicy.effectiveName),
            ("mem_fragmentation_ratio", fragmentationRatio),
            ("mem_not_counted_for_evict", 0),
            ("lazyfree_pending_objects", 0),
        ]
    }

    private var usedPartOfPeak: String {
        Self.quotient(
            UInt64(snapshot.store.accountedByteCount) * 100, by: UInt64(snapshot.store.peakByteCount))
    }

    /// How much more memory the process has than its entries take, as a factor.
    private var fragmentationRatio: String {
        Self.quotient(
            UInt64(snapshot.process.residentByteCount), by: UInt64(snapshot.store.accountedByteCount))
    }

    /// A node that does not know yet what it owns counts as loading, too.
    private var persistenceLines: [Line] {
        [
            ("loading", snapshot.overview.hasJoined ? 0 : 1),
            ("async_loading", 0),
            ("rdb_bgsave_in_progress", snapshot.snapshots.isSaving ? 1 : 0),
            ("rdb_last_save_time", Self.latestSaveTime(in: snapshot.snapshots, of: snapshot.identity.node)),
            ("rdb_last_bgsave_status", snapshot.snapshots.problem == nil ? "ok" : "err"), ("aof_enabled", 0),
            ("aof_rewrite_in_progress", 0),
        ]
    }

    private var statisticsLines: [Line] {
        [
            ("total_connections_received", snapshot.server.acceptedClientCount),
            ("total_commands_processed", snapshot.server.commandCount),
            ("instantaneous_ops_per_sec", snapshot.rates.commandCount),
            ("total_net_input_bytes", snapshot.server.receivedByteCount),
            ("total_net_output_bytes", snapshot.server.sentByteCount),
            ("instantaneous_input_kbps", Self.kibibytes(snapshot.rates.receivedByteCount)),
            ("instantaneous_output_kbps", Self.kibibytes(snapshot.rates.sentByteCount)),
            ("rejected_connections", snapshot.server.rejectedClientCount),
            ("expired_keys", snapshot.store.expirationCount),
            ("evicted_keys", snapshot.store.evictionCount),
            ("keyspace_hits", snapshot.store.hitCount),
            ("keyspace_misses", snapshot.store.missCount),
            ("pubsub_channels", snapshot.channelCount),
            ("pubsubshard_channels", snapshot.shardChannelCount),
            ("pubsub_patterns", snapshot.patternCount),
            ("tracking_total_keys", snapshot.tracking.keyCount),
            ("tracking_total_items", snapshot.tracking.registrationCount),
            ("tracking_total_prefixes", snapshot.tracking.prefixCount),
            ("total_error_replies", snapshot.commands.errorCount),
        ]
    }

    private var processorLines: [Line] {
        [
            ("used_cpu_sys", Self.seconds(snapshot.process.systemTime)),
            ("used_cpu_user", Self.seconds(snapshot.process.userTime)),
            // There are no child processes, but exporters add these fields to the others.
            ("used_cpu_sys_children", Self.seconds(.zero)),
            ("used_cpu_user_children", Self.seconds(.zero)),
        ]
    }

    private var commandLines: [Line] {
        snapshot.commands.commands.sorted { $0.key < $1.key }.map { name, counts in
            let microseconds = counts.nanoseconds / 1_000
            return (
                "cmdstat_\(name)",
                "calls=\(counts.callCount),usec=\(microseconds),"
                    + "usec_per_call=\(Self.quotient(microseconds, by: counts.callCount)),"
                    + "rejected_calls=\(counts.rejectedCount),failed_calls=\(counts.failedCount)"
            )
        }
    }

    private var latencyLines: [Line] {
        snapshot.commands.latencies.sorted { $0.key < $1.key }.map { name, counts in
            let figures = snapshot.percentiles.map {
                "p\($0)=\(Self.quotient(counts.percentile(perMillion: $0.perMillion), by: 1_000))"
            }
            return ("latency_percentiles_usec_\(name)", figures.joined(separator: ","))
        }
    }

    private var errorLines: [Line] {
        snapshot.commands.errors.sorted { $0.key < $1.key }.map {
            ("errorstat_\($0.key)", "count=\($0.value)")
        }
    }

    /// As in Redis, a key space without keys is not listed.
    private var keyspaceLines: [Line] {
        snapshot.keySpaces.enumerated().filter { $1.entryCount > 0 }.map {
            ("db\($0)", "keys=\($1.entryCount),expires=\(snapshot.expiringCounts[$0]),avg_ttl=0")
        }
    }

    private var keySpaceMemoryLines: [Line] {
        snapshot.keySpaces.enumerated().filter { $1.entryCount > 0 }.map {
            ("used_memory_db\($0)", $1.byteCount)
        }
    }

    private var clusterLines: [Line] {
        let overview = snapshot.overview
        let node = snapshot.identity.node
        let present = overview.members.first { $0.id.hasSameName(as: node) }?.id ?? node
        return [
            ("cluster_name", snapshot.identity.cluster),
            ("node_name", node.name),
            ("node_epoch", present.epoch),
            ("node_address", snapshot.identity.address),
            ("ready", snapshot.isReady ? 1 : 0),
            ("view_hash", overview.viewHash.paddedHexadecimal),
            ("live_members", overview.liveMemberCount),
            ("known_members", overview.members.count),
            ("member_failures", snapshot.crashCount),
            ("replica_count", snapshot.identity.settings.replicaCount),
            ("synced_slots", snapshot.syncedSlotCount),
            ("health_score", overview.condition.healthScore),
            ("held_down", overview.condition.isHeldDown ? 1 : 0),
            ("on_trial", overview.condition.isOnTrial ? 1 : 0),
            ("suspected_members", overview.condition.suspicionCount),
            ("waiting_member_news", overview.condition.rumorCount),
            ("probes", overview.membership.probeCount),
            ("failed_probes", overview.membership.failedProbeCount),
            ("refutations", overview.membership.refutationCount),
        ]
    }

    private var replicationLines: [Line] {
        [
            ("tombstones", snapshot.store.tombstoneCount),
            ("compression_saved_bytes", snapshot.store.compressionSavedByteCount),
            ("evicted_tombstones", snapshot.store.evictedTombstoneCount),
            ("accepted_writes", snapshot.replica.acceptedWriteCount),
            ("applied_entries", snapshot.replica.appliedEntryCount),
            ("superseded_entries", snapshot.replica.supersededEntryCount),
            ("refused_entries", snapshot.replica.refusedEntryCount),
            ("refused_stamps", snapshot.replica.refusedStampCount),
            ("remote_operations", snapshot.planes.remoteOperationCount),
            ("failed_operations", snapshot.planes.failedOperationCount),
            ("sent_messages", snapshot.planes.sentMessageCount),
            ("received_messages", snapshot.planes.receivedMessageCount),
            ("skipped_messages", snapshot.planes.skippedMessageCount),
            ("dropped_notices", snapshot.droppedNoticeCount),
            ("sent_batches", snapshot.planes.sentBatchCount),
            ("retried_batches", snapshot.planes.retriedBatchCount),
            ("slowed_writes", snapshot.replica.slowedWriteCount),
            ("checks", snapshot.planes.checkCount),
            ("differing_slots", snapshot.planes.differingSlotCount),
            ("repaired_entries", snapshot.replica.repairedEntryCount),
            ("repaired_copies", snapshot.planes.repairedCopyCount),
            ("abandoned_copies", snapshot.replica.abandonedCopyCount),
        ]
    }

    private var memberLines: [Line] {
        snapshot.overview.members.enumerated().map { index, member in
            (
                "member\(index)",
                "name=\(member.id.name),epoch=\(member.id.epoch),address=\(member.address),"
                    + "state=\(member.state),zone=\(member.zone),weight=\(member.weight),"
                    + "trial=\(member.isOnTrial ? 1 : 0)"
            )
        }
    }

    // MARK: Numbers

    /// As Redis writes sizes: `1.50M`.
    private static func binaryUnits(_ byteCount: Int) -> String {
        let units = ["K", "M", "G", "T"]
        guard byteCount >= 1 << 10 else { return "\(byteCount)B" }
        var hundredths = byteCount * 100 / 1_024
        var unit = 0
        while hundredths >= 102_400, unit + 1 < units.count {
            hundredths /= 1_024
            unit += 1
        }
        return "\(hundredths / 100).\(padded(hundredths % 100, digitCount: 2))\(units[unit])"
    }

    private static func kibibytes(_ byteCount: UInt64) -> String { quotient(byteCount, by: 1_024) }

    /// A quotient with two decimals; zero as a divisor counts as one.
    private static func quotient(_ number: UInt64, by divisor: UInt64) -> String {
        let divisor = max(1, divisor)
        let hundredths = number % divisor * 100 / divisor
        return "\(number / divisor).\(padded(Int(hundredths), digitCount: 2))"
    }

    static func seconds(_ duration: Duration) -> String {
        let (seconds, attoseconds) = duration.components
        return "\(seconds).\(padded(Int(attoseconds / 1_000_000_000_000), digitCount: 6))"
    }

    private static func padded(_ number: Int, digitCount: Int) -> String {
        let digits = "\(number)"
        return String(repeating: "0", count: max(0, digitCount - digits.count)) + digits
    }
}
