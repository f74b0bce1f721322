import GridCache
import GridDocument
import GridIdentity
import GridMonitoring
import GridRuntime
import GridStore

/// The response of `/v1/stats`: what the node holds and has done since it started.
struct StatisticsReport {
    /// How many hot keys are listed.
    static let hotKeyCount = 20

    let cache: GridCache.Statistics
    let hotKeys: [HotKey]
    let clients: ServerStatistics?
    let process: ProcessUsage

    var document: DocumentValue {
        .map([
            .init("entries", .number(cache.entryCount)),
            .init("tombstones", .number(cache.tombstoneCount)),
            .init("memory_used_bytes", .number(cache.memoryByteCount)),
            .init("memory_limit_bytes", .number(cache.memoryLimitInBytes)),
            .init("resident_memory_bytes", .number(process.residentByteCount)),
            .init("hits", .number(cache.hitCount)),
            .init("misses", .number(cache.missCount)),
            .init("evictions", .number(cache.evictionCount)),
            .init("ghost_hits", .number(cache.ghostHitCount)),
            .init("expirations", .number(cache.expirationCount)),
            .init("accepted_writes", .number(cache.acceptedWriteCount)),
            .init("replicated_entries", .number(cache.replicatedEntryCount)),
            .init("refused_entries", .number(cache.refusedEntryCount)),
            .init("slowed_writes", .number(cache.slowedWriteCount)),
            .init("abandoned_copies", .number(cache.abandonedCopyCount)),
            .init("repaired_entries", .number(cache.repairedEntryCount)),
            .init("owned_slots", .number(cache.ownedSlotCount)),
            .init("synced_slots", .number(cache.syncedSlotCount)),
            .init("health_score", .number(cache.healthScore)),
            .init("clients", .number(clients?.connectedClientCount ?? 0)),
            .init("commands", .number(clients?.commandCount ?? 0)),
            .init("replication", .list(cache.peers.map(Self.document))),
            .init("hot_keys", .list(hotKeys.map(Self.document))),
        ])
    }

    private static func document(of peer: GridCache.PeerReplication) -> DocumentValue {
        .map([
            .init("peer", .text(peer.memberName)),
            .init("waiting", .number(peer.waitingCount)),
            .init("waiting_slots", .number(peer.waitingSlotCount)),
            .init("overflows", .number(peer.overflowCount)),
            .init("confirmed", .number(peer.confirmedCount)),
            .init("median_lag_seconds", .literal(peer.medianLag.secondsText)),
            .init("high_lag_seconds", .literal(peer.highLag.secondsText)),
            .init("greatest_lag_seconds", .literal(peer.greatestLag.secondsText)),
        ])
    }

    /// Describes a hot key; `path` preserves its exact bytes, whereas `key` replaces invalid UTF-8.
    private static func document(of hotKey: HotKey) -> DocumentValue {
        let name = hotKey.key
        let (key, space) = (KeySpace.key(named: name), KeySpace(of: name.span))
        let segment = PercentCoding.segment(key)
        // HTTP serves the entries of database 0 only.
        let path = space == .zero ? "/v1/keys/\(segment)" : "/v1/owners/\(segment)?database=\(space.number)"
        return .map([
            .init("key", .text(String(decoding: key, as: UTF8.self))),
            .init("database", .number(space.number)),
            .init("path", .text(path)),
            .init("share_per_thousand", .number(hotKey.sharePerThousand)),
            .init("sampled_reads", .number(hotKey.sampledCount)),
            .init("sample_size", .number(hotKey.sampleSize)),
        ])
    }
}
