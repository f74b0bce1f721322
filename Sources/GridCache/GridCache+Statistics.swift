internal import GridDriver
internal import GridIdentity
internal import GridMembership
internal import GridNode
internal import GridReplication
internal import GridStore

extension GridCache {
    /// What a member holds and has done since it started.
    public struct Statistics: Hashable, Sendable {
        /// How many members take part, this one included.
        public var liveMemberCount = 0
        /// Whether this member serves requests.
        public var isReady = false
        /// A fingerprint of the live members: equal at members that agree.
        public var viewFingerprint: UInt64 = 0
        /// How unwell this member takes itself to be, from 0 to 8, by the answers that it misses.
        ///
        /// Above 0 it is slow, or its network is; it then gives the others more time.
        public var healthScore = 0
        /// Whether this member owns nothing until it has been well for a while, because it or its former processes kept
        /// failing.
        public var isHeldDown = false
        /// How many members are suspected at the moment.
        public var suspectedMemberCount = 0
        /// About how many members there is news that waits to be passed on.
        public var waitingMemberNewsCount = 0
        /// How often this member asked another one whether it is there.
        public var probeCount: UInt64 = 0
        /// How many of these probes nobody answered.
        public var failedProbeCount: UInt64 = 0
        /// How often this member had to contradict others that took it for failed.
        public var refutationCount: UInt64 = 0
        /// Entries with a value that this member holds; those that expired and were not swept yet count.
        public var entryCount = 0
        /// Deletions that this member remembers.
        public var tombstoneCount = 0
        /// Memory for entries and indexes, in bytes.
        public var memoryByteCount = 0
        /// How many bytes of it there may be; see ``Options/memoryLimitInBytes``.
        public var memoryLimitInBytes = 0
        /// Local reads that found a value.
        public var hitCount: UInt64 = 0
        /// Local reads that did not.
        public var missCount: UInt64 = 0
        /// How many of these found that the key had been deleted, or had expired and been removed.
        public var deletedMissCount: UInt64 = 0
        /// How many of these found a value whose time was over.
        ///
        /// For the rest of ``missCount`` nothing was known of the key: it was never written, was evicted, or is forgotten.
        public var expiredMissCount: UInt64 = 0
        /// Entries removed because memory was short.
        public var evictionCount: UInt64 = 0
        /// Entries that were written again soon after they had been removed for lack of memory.
        ///
        /// With more memory they would still have been there.
        public var returnCount: UInt64 = 0
        /// Entries removed because their time had come.
        public var expirationCount: UInt64 = 0
        /// How many bytes the values that are held now would take in addition if they were not compressed.
        public var compressionSavedByteCount = 0
        /// Writes that this member accepted.
        public var acceptedWriteCount: UInt64 = 0
        /// Entries of other members that were newer than what was held here.
        public var replicatedEntryCount: UInt64 = 0
        /// Entries of other members that were refused: too large, no memory, or a clock too far ahead.
        public var refusedEntryCount: UInt64 = 0
        /// Writes whose answers were held back, because an owner was far behind.
        public var slowedWriteCount: UInt64 = 0
        /// Copies that an owner did not get from here, because too much waited for it.
        public var abandonedCopyCount: UInt64 = 0
        /// Entries in which this member found its copy to differ from that of another owner.
        public var repairedEntryCount: UInt64 = 0
        /// Of 16,384 slots, how many this member owns.
        public var ownedSlotCount = 0
        /// How many of these it has received completely; fewer while others hand slots over to it.
        public var settledSlotCount = 0
        /// Changes that wait to be sent to other owners.
        public var waitingReplicationCount = 0
        /// How replication to each of the other members goes, in the order of their names.
        public var peers: [PeerReplication] = []
    }

    /// How replication to another member goes.
    public struct PeerReplication: Hashable, Sendable {
        /// The name of the member.
        public var memberName = ""
        /// Changes and slots that wait for it.
        public var waitingCount = 0
        /// How many of them are slots, to be handed over or compared.
        public var waitingSlotCount = 0
        /// How often so many changes waited that the slot of another one had to be compared instead.
        public var overflowCount: UInt64 = 0
        /// How long half of the changes took from being accepted here to its confirmation; rounded up, zero without any.
        public var medianLag = Duration.zero
        /// The same for 99 of 100 changes.
        public var highLag = Duration.zero
        /// The longest that it ever took.
        public var greatestLag = Duration.zero
        /// How many changes the member has confirmed.
        public var confirmedCount: UInt64 = 0
        /// How long all of them took together.
        public var totalLag = Duration.zero
        /// How many of them took less than each of some times, which double from one to the next.
        public var lagCounts: [LagCount] = []
    }

    /// How many changes reached another member within a time.
    public struct LagCount: Hashable, Sendable {
        /// The changes that are counted took less than this.
        public let bound: Duration
        /// How many there were, those of smaller bounds included.
        public let count: UInt64
    }

    /// What the member holds and has done since it started.
    ///
    /// - Complexity: O(shards + members).
    public var statistics: Statistics {
        let overview = host.overview
        let store = replica.store.statistics
        let replica = replica.statistics
        var statistics = Statistics()
        statistics.liveMemberCount = overview.liveMemberCount
        statistics.isReady = overview.isReady
        statistics.viewFingerprint = overview.viewHash
        statistics.healthScore = overview.condition.healthScore
        statistics.isHeldDown =
            overview.condition.isHeldDown || overview.condition.isOnTrial
        statistics.suspectedMemberCount = overview.condition.suspicionCount
        statistics.waitingMemberNewsCount = overview.condition.rumorCount
        statistics.probeCount = overview.membership.probeCount
        statistics.failedProbeCount = overview.membership.failedProbeCount
        statistics.refutationCount = overview.membership.refutationCount
        statistics.entryCount = store.liveEntryCount
        statistics.tombstoneCount = store.tombstoneCount
        statistics.memoryByteCount = store.accountedByteCount
        statistics.memoryLimitInBytes = self.replica.store.memoryLimitInBytes
        statistics.hitCount = store.hitCount
        statistics.missCount = store.missCount
        statistics.deletedMissCount = store.deletedMissCount
        statistics.expiredMissCount = store.expiredMissCount
        statistics.evictionCount = store.evictionCount
        statistics.returnCount = store.returnCount
        statistics.expirationCount = store.expirationCount
        statistics.compressionSavedByteCount = store.compressionSavedByteCount
        statistics.acceptedWriteCount = replica.acceptedWriteCount
        statistics.replicatedEntryCount = replica.appliedEntryCount
        statistics.refusedEntryCount = replica.refusedEntryCount + replica.refusedStampCount
        statistics.slowedWriteCount = replica.slowedWriteCount
        statistics.abandonedCopyCount = replica.abandonedCopyCount
        statistics.repairedEntryCount = replica.repairedEntryCount
        statistics.ownedSlotCount = self.replica.ownedSlotCount
        statistics.settledSlotCount = self.replica.settledSlotCount
        for outbox in self.replica.ownership.outboxes {
            guard let outbox else { continue }
            let peer = PeerReplication(outbox)
            statistics.waitingReplicationCount += peer.waitingCount
            statistics.peers.append(peer)
        }
        return statistics
    }

    /// A key that is read often.
    public struct HotKey: Hashable, Sendable {
        /// The bytes of the key.
        public let key: [UInt8]
        /// How many of a thousand reads of this member's own memory are of this key.
        public let sharePerThousand: Int
    }

    /// The keys that were read most in this member's own memory lately, the hottest first.
    ///
    /// They are found in a sample of the reads.
    public func hottestKeys(limit: Int = 10) -> [HotKey] {
        replica.store.hotKeys(limit: max(0, limit)).map { hotKey in
            HotKey(key: hotKey.key, sharePerThousand: hotKey.sharePerThousand)
        }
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
