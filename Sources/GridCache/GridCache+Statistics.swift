internal import GridDriver
internal import GridIdentity
internal import GridMembership
internal import GridNode
internal import GridReplication
internal import GridStore

extension GridCache {
    /// What a member holds and has done since it started.
    public struct Statistics: Hashable, Sendable {
        /// The number of live members, including this one.
        public var liveMemberCount = 0
        /// Whether this member serves requests.
        public var isReady = false
        /// How many more members this one has to see before it is first ready; see ``Options/minimumInitialMemberCount``.
        public var awaitedMemberCount = 0
        /// A fingerprint of the live members: equal at members that agree.
        public var viewFingerprint: UInt64 = 0
        /// The local health score, from 0 (healthy) to 8; it rises when this member misses replies.
        ///
        /// Above 0, this member or its network is slow, and it lengthens its timeouts for the others.
        public var healthScore = 0
        /// Whether this member is held down after repeated failures of this or earlier processes, and owns
        /// no slots until it has been stable for a while.
        public var isHeldDown = false
        /// How many members are suspected at the moment.
        public var suspectedMemberCount = 0
        /// The number of members with a gossip update queued for dissemination.
        public var waitingMemberNewsCount = 0
        /// Failure-detection probes sent by this member.
        public var probeCount: UInt64 = 0
        /// Probes that got no reply.
        public var failedProbeCount: UInt64 = 0
        /// Times this member refuted a claim that it had failed.
        public var refutationCount: UInt64 = 0
        /// Entries with a value that this member holds; those that expired and were not swept yet count.
        public var entryCount = 0
        /// Tombstones on this member.
        public var tombstoneCount = 0
        /// Memory for entries and indexes, in bytes.
        public var memoryByteCount = 0
        /// The memory limit in bytes; see ``Options/memoryLimitInBytes``.
        public var memoryLimitInBytes = 0
        /// Local reads that found a value, in the store or the near cache.
        public var hitCount: UInt64 = 0
        /// The hits that the near cache has answered.
        public var nearHitCount: UInt64 = 0
        /// Memory for the near cache, in bytes.
        public var nearCacheByteCount = 0
        /// The estimated memory of decoded values, in bytes.
        public var decodedValueByteCount = 0
        /// Local reads that found no value.
        public var missCount: UInt64 = 0
        /// Misses that found a tombstone: the key was deleted, or had expired and been removed.
        public var deletedMissCount: UInt64 = 0
        /// Misses that found an expired value.
        ///
        /// For the rest of ``missCount`` nothing was known of the key: it was never written, was evicted, or is forgotten.
        public var expiredMissCount: UInt64 = 0
        /// Entries evicted for lack of memory.
        public var evictionCount: UInt64 = 0
        /// Ghost hits: entries written again soon after their eviction.
        ///
        /// With more memory they would still have been there.
        public var ghostHitCount: UInt64 = 0
        /// Entries removed because they expired.
        public var expirationCount: UInt64 = 0
        /// The bytes that compression saves on the values currently held.
        public var compressionSavedByteCount = 0
        /// Writes that this member accepted.
        public var acceptedWriteCount: UInt64 = 0
        /// Entries of other members that were newer than what was held here.
        public var replicatedEntryCount: UInt64 = 0
        /// Entries of other members that were refused: too large, no memory, or a clock too far ahead.
        public var refusedEntryCount: UInt64 = 0
        /// Throttled writes: replies delayed because an owner was far behind.
        public var slowedWriteCount: UInt64 = 0
        /// Dropped replications: copies not sent to an owner because its outbox was full.
        public var abandonedCopyCount: UInt64 = 0
        /// Entries whose local replica was found to differ from another owner's.
        public var repairedEntryCount: UInt64 = 0
        /// What this member adds to its wall clock, because that is behind the clocks of the others.
        public var clockCorrection = Duration.zero
        /// Of 16,384 slots, how many this member owns.
        public var ownedSlotCount = 0
        /// Owned slots that are fully synced; fewer than the owned slots during a handoff.
        public var syncedSlotCount = 0
        /// Slots in which this member lacks replicas, because it was full and its eviction policy let it make no room.
        public var incompleteSlotCount = 0
        /// Changes queued for other owners.
        public var waitingReplicationCount = 0
        /// Times that the fence of a tag or namespace has risen on this member.
        public var invalidationCount: UInt64 = 0
        /// Invalidations that were forgotten because there were too many; each can make entries with other tags miss.
        public var forgottenInvalidationCount: UInt64 = 0
        /// Memory for the fences of tags, in bytes.
        public var tagByteCount = 0
        /// Watchers of changes on this member.
        public var watcherCount = 0
        /// Memory for the change log and the buffers of watchers, in bytes.
        public var changeByteCount = 0
        /// Whether loaders work without the cluster for some keys, because it does not answer.
        public var isDegraded = false
        /// What each namespace has done on this member, sorted by name.
        public var namespaces: [NamespaceStatistics] = []
        /// The replication statistics for each peer, sorted by name.
        public var peers: [PeerReplication] = []
        /// The traffic with each zone, sorted by name; empty when all members are in one zone.
        public var zones: [ZoneStatistics] = []
    }

    /// The statistics of replication to one peer.
    public struct PeerReplication: Hashable, Sendable {
        /// The name of the member.
        public var memberName = ""
        /// Changes and slots queued for it.
        public var waitingCount = 0
        /// How many of those are slots to hand off or compare.
        public var waitingSlotCount = 0
        /// How often the outbox was full, so that a change's slot had to be compared instead.
        public var overflowCount: UInt64 = 0
        /// The median replication lag, from acceptance here to the peer's acknowledgement; rounded up, and
        /// zero without samples.
        public var medianLag = Duration.zero
        /// The p99 replication lag.
        public var highLag = Duration.zero
        /// The maximum replication lag.
        public var greatestLag = Duration.zero
        /// Changes that the peer has acknowledged.
        public var confirmedCount: UInt64 = 0
        /// The sum of their lags.
        public var totalLag = Duration.zero
        /// A cumulative histogram of the lags, with bounds that double.
        public var lagCounts: [LagCount] = []
    }

    /// One bucket of the replication lag histogram.
    public struct LagCount: Hashable, Sendable {
        /// The exclusive upper bound of the bucket.
        public let bound: Duration
        /// The number of changes, including those in lower buckets.
        public let count: UInt64
    }

    /// What the member holds and has done since it started.
    ///
    /// - Complexity: O(shards + members).
    public var statistics: Statistics { Statistics(of: self) }

    /// A key that is read often.
    public struct HotKey: Hashable, Sendable {
        /// The bytes of the key.
        public let key: [UInt8]
        /// This key's share of the local reads, in thousandths.
        public let sharePerThousand: Int
        /// How many reads of the sample were of this key.
        public let sampledCount: Int
        /// How many reads the sample has; the smaller it is, the less the share means.
        public let sampleSize: Int
    }

    /// The keys that were read most in this member's own memory lately, the hottest first.
    ///
    /// They are found in a sample of the reads.
    public func hottestKeys(limit: Int = 10) -> [HotKey] {
        replica.store.hotKeys(limit: max(0, limit)).map { hotKey in
            HotKey(
                key: naming.key(named: hotKey.key), sharePerThousand: hotKey.sharePerThousand,
                sampledCount: hotKey.sampledCount, sampleSize: hotKey.sampleSize)
        }
    }
}

extension GridCache.Statistics {
    fileprivate init(of cache: GridCache) {
        self.init()
        let replica = cache.replica.statistics
        describeMembers(cache.host.overview)
        describeMemory(of: cache.replica)
        acceptedWriteCount = replica.acceptedWriteCount
        replicatedEntryCount = replica.appliedEntryCount
        refusedEntryCount = replica.refusedEntryCount + replica.refusedStampCount
        slowedWriteCount = replica.slowedWriteCount
        abandonedCopyCount = replica.abandonedCopyCount
        repairedEntryCount = replica.repairedEntryCount
        clockCorrection = cache.replica.clusterTime.correction
        ownedSlotCount = cache.replica.slots.ownedCount
        syncedSlotCount = cache.replica.slots.syncedCount
        incompleteSlotCount = cache.replica.slots.incompleteCount
        invalidationCount = cache.replica.tags.invalidationCount
        forgottenInvalidationCount = cache.replica.tags.fences.forgottenCount
        tagByteCount = cache.replica.tags.fences.byteCount
        watcherCount = cache.changeFeed.usage.watcherCount
        changeByteCount = cache.changeFeed.usage.byteCount + cache.replica.changeLog.byteCount
        isDegraded = cache.outages.silentMembers != nil
        namespaces = cache.namespaceStates.statistics
        describePeers(in: cache.replica.ownership)
    }

    fileprivate mutating func describeMembers(_ overview: NodeOverview) {
        liveMemberCount = overview.liveMemberCount
        isReady = overview.hasJoined
        awaitedMemberCount = overview.awaitedMemberCount
        viewFingerprint = overview.viewHash
        healthScore = overview.condition.healthScore
        isHeldDown =
            overview.condition.isHeldDown || overview.condition.isOnTrial
        suspectedMemberCount = overview.condition.suspicionCount
        waitingMemberNewsCount = overview.condition.rumorCount
        probeCount = overview.membership.probeCount
        failedProbeCount = overview.membership.failedProbeCount
        refutationCount = overview.membership.refutationCount
    }

    fileprivate mutating func describeMemory(of replica: Replica) {
        let store = replica.store.statistics
        entryCount = store.liveEntryCount
        tombstoneCount = store.tombstoneCount
        memoryByteCount = store.accountedByteCount
        memoryLimitInBytes = replica.store.memoryLimitInBytes
        nearHitCount = replica.nearCache.hitCount
        hitCount = store.hitCount + nearHitCount
        nearCacheByteCount = replica.nearCache.byteCount
        decodedValueByteCount = replica.decodedValues.byteCount
        missCount = store.missCount
        deletedMissCount = store.deletedMissCount
        expiredMissCount = store.expiredMissCount
        evictionCount = store.evictionCount
        ghostHitCount = store.ghostHitCount
        expirationCount = store.expirationCount
        compressionSavedByteCount = store.compressionSavedByteCount
    }

    fileprivate mutating func describePeers(in ownership: Ownership) {
        peers = ownership.outboxes.compactMap { $0.map(GridCache.PeerReplication.init) }
        waitingReplicationCount = peers.reduce(0) { $0 + $1.waitingCount }
        zones = ownership.proximity.zones.map(ZoneStatistics.init)
    }
}

extension GridCache.PeerReplication {
    fileprivate init(_ outbox: Outbox) {
        let statistics = outbox.statistics
        memberName = outbox.peer.name
        waitingCount = statistics.waitingKeyCount + statistics.waitingSlotCount
        waitingSlotCount = statistics.waitingSlotCount
        overflowCount = statistics.overflowCount
        medianLag = statistics.lag.percentile(50)
        highLag = statistics.lag.percentile(99)
        greatestLag = statistics.lag.longest
        confirmedCount = statistics.lag.count
        totalLag = statistics.lag.total
        lagCounts = statistics.lag.cumulativeCounts.map {
            GridCache.LagCount(bound: $0.bound, count: $0.count)
        }
    }
}
