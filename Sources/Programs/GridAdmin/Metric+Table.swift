private import GridCache
private import GridDeterminism
private import GridRuntime
private import GridSidecar

// The table: what is measured, what it is called, and what it means.

extension Metric {
    /// Every metric, in the order of the answers and of the reference.
    package static let all = members + entries + replication + clients + http + process

    private static let members = [
        Metric(.gauge, "gridcache_ready", "Whether this node serves requests: 1 or 0.") {
            .flag($0.cache.isReady)
        },
        Metric(.gauge, "gridcache_members", by: "state", "Members that this node knows, itself included.") {
            snapshot in
            GridCache.Member.State.allCases.map { state in
                (state.rawValue, .count(snapshot.members.count { $0.state == state }))
            }
        },
        Metric(
            .gauge, "gridcache_health_score",
            "How unwell this node takes itself to be, from 0 to 8, by the answers that it misses."
        ) { .count($0.cache.healthScore) },
        Metric(
            .gauge, "gridcache_held_down",
            "Whether this node owns nothing until it has been well for a while: 1 or 0."
        ) { .flag($0.cache.isHeldDown) },
        Metric(.gauge, "gridcache_waiting_member_news", "Members about whom there is news to pass on.") {
            .count($0.cache.waitingMemberNewsCount)
        },
        Metric(
            .counter, "gridcache_probes_total", "How often this node asked another one whether it is there."
        ) {
            .count($0.cache.probeCount)
        },
        Metric(.counter, "gridcache_failed_probes_total", "Probes that nobody answered.") {
            .count($0.cache.failedProbeCount)
        },
        Metric(
            .counter, "gridcache_refutations_total",
            "How often this node contradicted others that took it for failed."
        ) { .count($0.cache.refutationCount) },
    ]

    private static let entries = [
        Metric(.gauge, "gridcache_entries", "Entries with a value that this node holds, copies included.") {
            .count($0.cache.entryCount)
        },
        Metric(.gauge, "gridcache_tombstones", "Deletions that this node remembers.") {
            .count($0.cache.tombstoneCount)
        },
        Metric(.gauge, "gridcache_memory_used_bytes", "Memory for entries and their indexes.") {
            .count($0.cache.memoryByteCount)
        },
        Metric(.gauge, "gridcache_memory_limit_bytes", "How much memory entries and their indexes may take.")
        {
            .count($0.cache.memoryLimitInBytes)
        },
        Metric(.counter, "gridcache_hits_total", "Reads of this node's own memory that found a value.") {
            .count($0.cache.hitCount)
        },
        Metric(.counter, "gridcache_misses_total", "Reads of this node's own memory that found none.") {
            .count($0.cache.missCount)
        },
        Metric(.counter, "gridcache_evictions_total", "Entries removed because memory was short.") {
            .count($0.cache.evictionCount)
        },
        Metric(
            .counter, "gridcache_returns_total",
            "Entries that were written again soon after their eviction; with more memory they would still be there."
        ) { .count($0.cache.returnCount) },
        Metric(.counter, "gridcache_expirations_total", "Entries removed because their time had come.") {
            .count($0.cache.expirationCount)
        },
    ]

    private static let replication = [
        Metric(.gauge, "gridcache_owned_slots", "Of 16384 slots, how many this node owns.") {
            .count($0.cache.ownedSlotCount)
        },
        Metric(
            .gauge, "gridcache_settled_slots",
            "How many of its slots this node has received completely; fewer than it owns during a hand-over."
        ) { .count($0.cache.settledSlotCount) },
        Metric(.counter, "gridcache_accepted_writes_total", "Writes that this node accepted.") {
            .count($0.cache.acceptedWriteCount)
        },
        Metric(
            .counter, "gridcache_replicated_entries_total",
            "Entries of other nodes that were newer than here."
        ) {
            .count($0.cache.replicatedEntryCount)
        },
        Metric(
            .counter, "gridcache_refused_entries_total",
            "Entries of other nodes that were refused: too large, no memory, or a clock too far ahead."
        ) { .count($0.cache.refusedEntryCount) },
        Metric(
            .counter, "gridcache_slowed_writes_total",
            "Writes whose answers were held back, because an owner was far behind."
        ) { .count($0.cache.slowedWriteCount) },
        Metric(
            .counter, "gridcache_abandoned_copies_total",
            "Copies that an owner did not get from here, because too much waited for it."
        ) { .count($0.cache.abandonedCopyCount) },
        Metric(
            .counter, "gridcache_repaired_entries_total",
            "Entries in which this node found its copy to differ from that of another owner."
        ) { .count($0.cache.repairedEntryCount) },
        Metric(
            .gauge, "gridcache_replication_queue_length", by: "peer",
            "Changes, and slots to be handed over or compared, that wait for another node."
        ) { $0.cache.peers.map { ($0.memberName, .count($0.waitingCount)) } },
        Metric(
            .histogram, "gridcache_replication_lag_seconds", by: "peer",
            "Time from accepting a change here to its confirmation by another node."
        ) { $0.cache.peers.map { ($0.memberName, .histogram(Histogram($0))) } },
    ]

    private static let clients = [
        Metric(.gauge, "gridcache_clients", "Redis clients that are connected.") {
            .count($0.clients?.connectedClientCount ?? 0)
        },
        Metric(.counter, "gridcache_accepted_clients_total", "Redis clients that were ever connected.") {
            .count($0.clients?.acceptedClientCount ?? 0)
        },
        Metric(.counter, "gridcache_rejected_clients_total", "Redis clients that were one too many.") {
            .count($0.clients?.rejectedClientCount ?? 0)
        },
        Metric(
            .counter, "gridcache_client_backlog_overflows_total",
            "Clients that were closed because they left more than resp.max_backlog_mb unread."
        ) { .count($0.clients?.backlogOverflowCount ?? 0) },
        Metric(.counter, "gridcache_commands_total", "Commands of Redis clients, those with errors included.")
        {
            .count($0.clients?.commandCount ?? 0)
        },
        Metric(.counter, "gridcache_client_received_bytes_total", "What Redis clients sent.") {
            .count($0.clients?.receivedByteCount ?? 0)
        },
        Metric(.counter, "gridcache_client_sent_bytes_total", "What Redis clients were sent.") {
            .count($0.clients?.sentByteCount ?? 0)
        },
    ]

    private static let http = [
        Metric(.counter, "gridcache_http_responses_total", by: "code", "Responses of the HTTP port.") {
            snapshot in
            HTTPResponse.Status.allCases.compactMap { status in
                snapshot.http.responseCounts[status].map { ("\(status.rawValue)", .count($0)) }
            }
        },
        Metric(
            .histogram, "gridcache_http_response_duration_seconds",
            "Time from the end of a request at the HTTP port to its response."
        ) { .histogram($0.http.times) },
        Metric(
            .counter, "gridcache_http_cut_connections_total",
            "Connections to the HTTP port that were cut because they were too slow."
        ) { .count($0.cutConnectionCount) },
    ]

    private static let process = [
        Metric(.gauge, "gridcache_build_info", by: "version", "Always 1; the label tells the version.") {
            [($0.version, .count(1))]
        },
        Metric(.gauge, "process_start_time_seconds", "When the process started, since the epoch of Unix.") {
            .seconds(.milliseconds($0.startedAt.milliseconds))
        },
        Metric(
            .counter, "process_cpu_seconds_total", "Processor time, of the program and of the kernel for it."
        ) {
            .seconds($0.process.userTime + $0.process.systemTime)
        },
        Metric(.gauge, "process_resident_memory_bytes", "Memory of the process that is resident.") {
            .count($0.process.residentByteCount)
        },
    ]
}

extension Histogram {
    /// How long changes took to reach another member.
    fileprivate init(_ peer: GridCache.PeerReplication) {
        self.init(
            buckets: peer.lagCounts.map { Bucket(bound: $0.bound, count: $0.count) },
            count: peer.confirmedCount, sum: peer.totalLag)
    }
}
