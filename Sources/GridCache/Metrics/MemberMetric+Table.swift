// The metrics of a member: what is measured, what it is called, and what it means.

extension MemberMetric {
    /// All metrics, in the order of a scrape and of the reference page.
    package static let all = members + entries + loading + replication + zones + snapshots

    private static let members = [
        MemberMetric(
            .gauge, "gridcache_ready",
            "Whether this node has joined its cluster and synced its slots after its start: 1 or 0."
        ) { .flag($0.isReady) },
        MemberMetric(
            .gauge, "gridcache_members", by: "state", "Members known to this node, including itself."
        ) {
            snapshot in
            GridCache.Member.State.allCases.map { state in
                (state.rawValue, .count(snapshot.members.count { $0.state == state }))
            }
        },
        MemberMetric(
            .gauge, "gridcache_awaited_members",
            "Further members that this node must see before it is first ready; see min_initial_members."
        ) { .count($0.cache.awaitedMemberCount) },
        MemberMetric(
            .gauge, "gridcache_missing_replicas",
            "Replicas that every key lacks because too few members remain after failures."
        ) { .count($0.replicas.missingCount) },
        MemberMetric(
            .gauge, "gridcache_health_score",
            "Local health score from 0 (healthy) to 8; rises when this node misses replies."
        ) { .count($0.cache.healthScore) },
        MemberMetric(
            .gauge, "gridcache_held_down",
            "Whether this node is held down and owns no slots until it is stable: 1 or 0."
        ) { .flag($0.cache.isHeldDown) },
        MemberMetric(
            .gauge, "gridcache_waiting_member_news", "Members with a gossip update queued for dissemination."
        ) {
            .count($0.cache.waitingMemberNewsCount)
        },
        MemberMetric(
            .counter, "gridcache_probes_total", "Failure-detection probes sent by this node."
        ) {
            .count($0.cache.probeCount)
        },
        MemberMetric(.counter, "gridcache_failed_probes_total", "Probes that got no reply.") {
            .count($0.cache.failedProbeCount)
        },
        MemberMetric(
            .counter, "gridcache_refutations_total",
            "Times this node refuted a claim that it had failed."
        ) { .count($0.cache.refutationCount) },
    ]

    private static let entries = [
        MemberMetric(.gauge, "gridcache_entries", "Live entries on this node, including replicas.") {
            .count($0.cache.entryCount)
        },
        MemberMetric(.gauge, "gridcache_tombstones", "Tombstones on this node.") {
            .count($0.cache.tombstoneCount)
        },
        MemberMetric(.gauge, "gridcache_memory_used_bytes", "Memory used by entries and their indexes.") {
            .count($0.cache.memoryByteCount)
        },
        MemberMetric(.gauge, "gridcache_memory_limit_bytes", "Memory limit for entries and their indexes.") {
            .count($0.cache.memoryLimitInBytes)
        },
        MemberMetric(.counter, "gridcache_hits_total", "Reads of the local store that found a value.") {
            .count($0.cache.hitCount)
        },
        MemberMetric(.counter, "gridcache_misses_total", "Reads of the local store that found no value.") {
            .count($0.cache.missCount)
        },
        MemberMetric(.counter, "gridcache_evictions_total", "Entries evicted for lack of memory.") {
            .count($0.cache.evictionCount)
        },
        MemberMetric(
            .counter, "gridcache_ghost_hits_total",
            "Ghost hits: entries written again soon after eviction, which more memory would have kept."
        ) { .count($0.cache.ghostHitCount) },
        MemberMetric(.counter, "gridcache_expirations_total", "Entries removed because they expired.") {
            .count($0.cache.expirationCount)
        },
    ]

    private static let loading = [
        MemberMetric(
            .counter, "gridcache_invalidations_total",
            "Invalidations of tags and namespaces applied on this node."
        ) {
            .count($0.cache.invalidationCount)
        },
        MemberMetric(
            .counter, "gridcache_forgotten_invalidations_total",
            "Invalidations forgotten because there were too many; each can make entries with other tags miss."
        ) {
            .count($0.cache.forgottenInvalidationCount)
        },
        MemberMetric(.gauge, "gridcache_tag_bytes", "Memory used for remembering invalidations.") {
            .count($0.cache.tagByteCount)
        },
        MemberMetric(.gauge, "gridcache_watchers", "Watchers of changes on this node.") {
            .count($0.cache.watcherCount)
        },
        MemberMetric(
            .gauge, "gridcache_change_bytes", "Memory used by the change log and the buffers of watchers."
        ) {
            .count($0.cache.changeByteCount)
        },
        MemberMetric(
            .gauge, "gridcache_loaders_degraded",
            "1 while loaders work without the cluster, which does not answer."
        ) {
            .count($0.cache.isDegraded ? 1 : 0)
        },
        namespaceCounter(
            "gridcache_namespace_hits_total", "Reads that found a fresh value or a cached absence."
        ) { .count($0.hitCount) },
        namespaceCounter(
            "gridcache_namespace_stale_hits_total", "Reads that were served a value after its expiry."
        ) { .count($0.staleHitCount) },
        namespaceCounter(
            "gridcache_namespace_fallback_hits_total",
            "Reads that were served a result which was loaded without the cluster."
        ) { .count($0.fallbackHitCount) },
        namespaceCounter("gridcache_namespace_misses_total", "Reads that found no usable value.") {
            .count($0.missCount)
        },
        namespaceCounter("gridcache_namespace_decode_failures_total", "Values that could not be decoded.") {
            .count($0.decodeFailureCount)
        },
        namespaceCounter("gridcache_namespace_loads_total", "Loader calls.") { .count($0.loadCount) },
        namespaceCounter("gridcache_namespace_load_failures_total", "Loader calls that threw.") {
            .count($0.loadFailureCount)
        },
        namespaceCounter(
            "gridcache_namespace_overtaken_loads_total",
            "Loaded values discarded because of a write, delete or invalidation."
        ) { .count($0.overtakenLoadCount) },
        namespaceCounter(
            "gridcache_namespace_store_failures_total", "Loaded values that could not be stored."
        ) { .count($0.storeFailureCount) },
        namespaceCounter("gridcache_namespace_load_seconds_total", "Time spent in loader calls.") {
            .seconds($0.totalLoadTime)
        },
    ]

    /// A counter with one series for each namespace.
    private static func namespaceCounter(
        _ name: String, _ help: String, _ value: @escaping @Sendable (NamespaceStatistics) -> MetricValue
    ) -> MemberMetric {
        MemberMetric(.counter, name, by: "namespace", help) {
            $0.cache.namespaces.map { ($0.name, value($0)) }
        }
    }

    private static let replication = [
        MemberMetric(.gauge, "gridcache_owned_slots", "Slots owned by this node, out of 16384.") {
            .count($0.cache.ownedSlotCount)
        },
        MemberMetric(
            .gauge, "gridcache_synced_slots",
            "Owned slots that are fully synced; fewer than the owned slots during a handoff."
        ) { .count($0.cache.syncedSlotCount) },
        MemberMetric(
            .gauge, "gridcache_incomplete_slots",
            "Slots in which this node lacks replicas that it refused because it was out of memory."
        ) { .count($0.cache.incompleteSlotCount) },
        MemberMetric(
            .gauge, "gridcache_clock_correction_seconds",
            "What this node adds to its wall clock, which is behind the cluster's; normally 0."
        ) { .seconds($0.cache.clockCorrection) },
        MemberMetric(.counter, "gridcache_accepted_writes_total", "Writes accepted by this node.") {
            .count($0.cache.acceptedWriteCount)
        },
        MemberMetric(
            .counter, "gridcache_replicated_entries_total",
            "Entries from other nodes that were newer than the local replica."
        ) {
            .count($0.cache.replicatedEntryCount)
        },
        MemberMetric(
            .counter, "gridcache_refused_entries_total",
            "Entries from other nodes that were rejected: too large, out of memory, or clock too far ahead."
        ) { .count($0.cache.refusedEntryCount) },
        MemberMetric(
            .counter, "gridcache_slowed_writes_total",
            "Throttled writes: replies delayed because an owner was far behind."
        ) { .count($0.cache.slowedWriteCount) },
        MemberMetric(
            .counter, "gridcache_abandoned_copies_total",
            "Dropped replications: copies not sent to an owner because its outbox was full."
        ) { .count($0.cache.abandonedCopyCount) },
        MemberMetric(
            .counter, "gridcache_repaired_entries_total",
            "Entries whose local replica was found to differ from another owner's."
        ) { .count($0.cache.repairedEntryCount) },
        MemberMetric(
            .gauge, "gridcache_replication_queue_length", by: "peer",
            "Changes, and slots to hand off or compare, queued for a peer."
        ) { $0.cache.peers.map { ($0.memberName, .count($0.waitingCount)) } },
        MemberMetric(
            .counter, "gridcache_replication_queue_overflows_total", by: "peer",
            "Changes that did not fit into the queue for a peer, so that their slots are compared instead."
        ) { $0.cache.peers.map { ($0.memberName, .count($0.overflowCount)) } },
        MemberMetric(
            .histogram, "gridcache_replication_lag_seconds", by: "peer",
            "Time from accepting a change on this node to its acknowledgement by a peer."
        ) { $0.cache.peers.map { ($0.memberName, .histogram(Histogram($0))) } },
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
