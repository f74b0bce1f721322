import GridDeterminism
import GridIdentity
import GridVersioning
import Synchronization

/// What every shard of one store has in common.
struct ShardSettings: Sendable {
    let hasher: KeyHasher
    /// What each shard would have if the memory were divided evenly.
    var equalShareInBytes: Int
    let pageByteCount: Int
    let maximumValueByteCount: Int
    let gracePeriodInMilliseconds: UInt64
    let shardCount: Int
    let dictionary: LZ4Dictionary

    init(_ configuration: StoreConfiguration, dictionary: LZ4Dictionary = .none) {
        let shardCount = configuration.effectiveShardCount
        hasher = KeyHasher(seed: configuration.hashSeed)
        equalShareInBytes = configuration.memoryLimitInBytes / shardCount
        pageByteCount = Self.pageByteCount(limitInBytes: equalShareInBytes)
        maximumValueByteCount = configuration.maximumValueByteCount
        gracePeriodInMilliseconds = configuration.tombstoneGracePeriod.wholeMilliseconds
        self.shardCount = shardCount
        self.dictionary = dictionary
    }

    /// The largest entry that is taken, header and key included: index and tables need the rest of the share.
    var maximumEntryByteCount: Int { equalShareInBytes / 4 * 3 }

    /// What the largest value takes, with the longest key.
    var largestValueEntryByteCount: Int {
        maximumValueByteCount + StoreConfiguration.maximumEntryOverheadByteCount
    }

    /// So many bytes may wait for readers before they are asked whether they have left.
    var retiredLimitInBytes: Int { equalShareInBytes >> 8 }

    @inline(__always)
    func fingerprint(of key: Span<UInt8>, in slot: KeySlot) -> KeyFingerprint {
        KeyFingerprint(hash: hasher.hash(key), slot: slot)
    }

    /// The number of the shard that holds a slot.
    @inline(__always)
    func shardNumber(ofSlot index: UInt16) -> Int { Int(index) & (shardCount &- 1) }

    /// About five hundred pages to a shard: with fewer, the half-empty last pages of many classes would weigh.
    private static func pageByteCount(limitInBytes: Int) -> Int {
        var size = 4_096
        while size < 65_536, size * 2 <= limitInBytes / 512 { size *= 2 }
        return size
    }
}

/// What a shard counts, beside what its parts count themselves.
struct ShardCounters {
    var tombstoneCount = 0
    var hasHeldTombstone = false
    /// The places of tombstones.
    var tombstoneByteCount = 0
    /// The places of newcomers.
    var probationByteCount = 0
    var compressionSavedByteCount = 0
    var hitCount: UInt64 = 0
    var missCount: UInt64 = 0
    var deletedMissCount: UInt64 = 0
    var expiredMissCount: UInt64 = 0
    var evictionCount: UInt64 = 0
    var evictedTombstoneCount: UInt64 = 0
    var expirationCount: UInt64 = 0
    /// Entries that were written again soon after they had to go.
    var returnCount: UInt64 = 0
    /// What ``evictionCount`` and ``returnCount`` were when shards were last compared.
    var comparedEvictionCount: UInt64 = 0
    var comparedReturnCount: UInt64 = 0
}

/// The entries of some slots, their index and their memory.
///
/// A shard is not thread-safe; the store calls it within its lock. Others may read meanwhile, through the directory.
struct Shard: ~Copyable {
    var settings: ShardSettings
    /// Which of the store's shards this is.
    let number: Int
    let directory: ShardDirectory
    let readers: ReaderRegistry
    let horizon: DeletionHorizon
    let keySpaces: KeySpaceLedger
    let fences: FenceLedger
    var budget: MemoryBudget
    var arena: EntryArena
    var index: HashIndex
    var retired = RetiredPlaces()
    var counters = ShardCounters()
    var digests: DigestLedger
    /// Whether key space 0 has an account like the others, which it gets with its first limit.
    var accountsForSpaceZero = false
    /// Whether ordinary entries are counted, too: for digests, for key space 0, or because some are flushed.
    var countsEveryEntry = false
    var probation = Probation()
    var observer: EntryEvent.Observer?
    /// What time it was at the last sweep, if there was one.
    var sweptAt: WallTime?
    /// The page at which eviction goes on.
    var handPageNumber = 0
    /// The page at which the eviction of tombstones goes on.
    var tombstoneHandPageNumber = 0
    /// The page at which the removal of flushed entries goes on.
    var flushedPageNumber = 0

    init(
        _ settings: ShardSettings, number: Int, directory: ShardDirectory, readers: ReaderRegistry,
        horizon: DeletionHorizon, reserve: MemoryReserve, keySpaces: KeySpaceLedger, fences: FenceLedger
    ) {
        self.settings = settings
        self.number = number
        self.directory = directory
        self.readers = readers
        self.horizon = horizon
        self.keySpaces = keySpaces
        self.fences = fences
        budget = MemoryBudget(limitInBytes: settings.equalShareInBytes, reserve: reserve)
        arena = EntryArena(pageByteCount: settings.pageByteCount, directory: directory, budget: &budget)
        index = HashIndex(directory: directory)
        digests = DigestLedger(shardCount: settings.shardCount)
        releaseMemory()
    }

    var liveEntryCount: Int { index.count - counters.tombstoneCount }

    /// Where the entry of `key` is.
    @inline(__always)
    func find(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> HashIndex.Location? {
        directory.find(key, fingerprint)
    }

    /// The entry of `key`, tombstones and expired entries included.
    func entry(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> Entry? {
        findUnflushed(key, fingerprint)?.entry
    }

    /// Where the entry of `key` is, unless it is flushed.
    @inline(__always)
    func findUnflushed(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> HashIndex.Location? {
        guard let location = find(key, fingerprint), !isFlushed(location.entry) else { return nil }
        return location
    }

    /// Counts a read that was made within the lock.
    mutating func count(_ outcome: ReadOutcome) {
        if outcome == .hit { counters.hitCount += 1 } else { counters.missCount += 1 }
        if outcome == .deleted { counters.deletedMissCount += 1 }
        if outcome == .expired { counters.expiredMissCount += 1 }
    }

    /// The latest stamp, packed, whose deletion is old enough at `now` to be forgotten.
    func forgottenStamp(at now: WallTime) -> UInt64 {
        if PlantedDefect.earlyTombstoneCollection.isPlanted { return .max }
        guard now.milliseconds >= settings.gracePeriodInMilliseconds else { return horizon.stamp }
        let wall = now.milliseconds - settings.gracePeriodInMilliseconds
        return max(horizon.stamp, min(horizon.agingLimit, wall << 16 | 0xFFFF))
    }

    /// Whether a tombstone of this version cannot meet an older one any more.
    func isPastGrace(_ version: Version, at now: WallTime) -> Bool {
        version.timestamp.packed <= forgottenStamp(at: now)
    }

    /// Where the index refers to `reference`, an entry with this fingerprint.
    func location(of reference: EntryReference, _ fingerprint: KeyFingerprint) -> HashIndex.Location {
        let location = directory.find(fingerprint) { candidate, _ in candidate == reference }
        guard let location else {
            preconditionFailure("the entry \(reference.rawValue) is not in the index")
        }
        return location
    }

    func fingerprint(of entry: Entry) -> KeyFingerprint {
        // The key is read before anything moves.
        settings.fingerprint(of: unsafe entry.keyBytes.span, in: KeySlot(index: entry.slotIndex))
    }

    /// Forgets an entry altogether.
    mutating func remove(_ reference: EntryReference) {
        remove(reference, fingerprint(of: arena.entry(at: reference)))
    }

    mutating func remove(_ reference: EntryReference, _ fingerprint: KeyFingerprint) {
        let location = location(of: reference, fingerprint)
        index.remove(at: location)
        // Before the place is given up: when it can be used again, nobody looks at merged buckets any more either.
        shrinkIndex()
        uncount(location.entry, at: reference)
        retire(location.entry, at: reference)
    }

    /// Forgets everything and gives the memory back; what has been counted stays.
    mutating func removeAll() {
        leaveKeySpaces()
        directory.setHomeCount(0)
        readers.waitForReaders(ofShard: number)
        retired.removeAll()
        budget.giveBack(budget.usedByteCount)
        arena.removeAll(budget: &budget)
        index.removeAll()
        counters.tombstoneCount = 0
        counters.tombstoneByteCount = 0
        counters.probationByteCount = 0
        counters.compressionSavedByteCount = 0
        handPageNumber = 0
        tombstoneHandPageNumber = 0
        probation = Probation()
        digests.removeAll()
        releaseMemory()
    }

    /// Adds the entry's share to the counters.
    @inline(__always)
    mutating func count(_ entry: Entry, at reference: EntryReference) {
        if countsEveryEntry || !entry.isOrdinary {
            adjustCounters(for: entry, at: reference, by: 1)
        }
        arena.noteEnd(of: entry, at: reference)
    }

    /// Takes the entry's share from the counters, before it changes or goes.
    @inline(__always)
    mutating func uncount(_ entry: Entry, at reference: EntryReference) {
        if countsEveryEntry || !entry.isOrdinary {
            adjustCounters(for: entry, at: reference, by: -1)
        }
    }

    @inline(never)
    private mutating func adjustCounters(for entry: Entry, at reference: EntryReference, by sign: Int) {
        if digests.isKept { adjustDigest(of: entry, by: sign) }
        adjustKeySpace(of: entry, at: reference, by: sign)
        if sign < 0, isFlushed(entry), !entry.isTombstone { fences.noteRemoval(from: entry.keySpace) }
        if entry.isTombstone {
            counters.hasHeldTombstone = true
            counters.tombstoneCount += sign
            counters.tombstoneByteCount += sign * arena.placeByteCount(of: reference)
        } else if entry.isCompressed {
            counters.compressionSavedByteCount +=
                sign * (entry.uncompressedByteCount - entry.storedByteCount)
        }
        if entry.marks.contains(.newcomer) {
            counters.probationByteCount += sign * arena.placeByteCount(of: reference)
        }
    }

    /// Adds what the shard holds and has done to `total`.
    func addStatistics(to total: inout StoreStatistics) {
        total.liveEntryCount += liveEntryCount
        total.tombstoneCount += counters.tombstoneCount
        total.arenaByteCount += arena.byteCount
        // What the arena has not taken of the budget, the index and the probation have.
        total.indexByteCount += budget.usedByteCount - arena.byteCount
        total.peakByteCount += budget.peakByteCount
        total.digestByteCount += digests.byteCount
        total.hitCount += counters.hitCount
        total.missCount += counters.missCount
        total.deletedMissCount += counters.deletedMissCount
        total.expiredMissCount += counters.expiredMissCount
        total.evictionCount += counters.evictionCount
        total.evictedTombstoneCount += counters.evictedTombstoneCount
        total.expirationCount += counters.expirationCount
        total.returnCount += counters.returnCount
        total.compressionSavedByteCount += counters.compressionSavedByteCount
    }
}
