import GridIdentity

/// What every shard of one store has in common.
struct ShardSettings: Sendable {
    let hasher: KeyHasher
    /// What each shard would have if the memory were divided evenly.
    var equalShareInBytes: Int
    /// The equal share at startup, for which the number of shards and the page size were chosen.
    let initialShareInBytes: Int
    let pageByteCount: Int
    let maximumValueByteCount: Int
    let shardCount: Int
    /// How many ``IndexTable``s all shards have together.
    let tableCount: Int
    let dictionary: LZ4Dictionary

    init(_ configuration: StoreConfiguration, dictionary: LZ4Dictionary = .none) {
        let shardCount = StoreConfiguration.effectiveShardCount(
            configuration.shardCount, memoryLimitInBytes: configuration.memoryLimitInBytes)
        hasher = KeyHasher(seed: configuration.hashSeed)
        equalShareInBytes = configuration.memoryLimitInBytes / shardCount
        initialShareInBytes = equalShareInBytes
        pageByteCount = Self.pageByteCount(limitInBytes: equalShareInBytes)
        maximumValueByteCount = configuration.maximumValueByteCount
        self.shardCount = shardCount
        tableCount = max(shardCount, Self.tableCount(limitInBytes: configuration.memoryLimitInBytes))
        self.dictionary = dictionary
    }

    /// The largest entry that is taken, header and key included: index and tables need the rest of the share.
    ///
    /// A lowered limit does not exclude a value that was allowed before.
    var maximumEntryByteCount: Int {
        max(equalShareInBytes / 4 * 3, min(initialShareInBytes / 4 * 3, largestValueEntryByteCount))
    }

    /// What the largest value takes, with the longest key.
    var largestValueEntryByteCount: Int {
        maximumValueByteCount + StoreConfiguration.maximumEntryOverheadByteCount
    }

    /// The retired bytes above which the shard checks whether its readers have left.
    var retiredLimitInBytes: Int { equalShareInBytes >> 8 }

    @inline(__always)
    func fingerprint(of key: Span<UInt8>, in slot: KeySlot) -> KeyFingerprint {
        KeyFingerprint(hash: hasher.hash(key), slot: slot)
    }

    /// The number of the shard that holds a slot.
    @inline(__always)
    func shardNumber(ofSlot index: UInt16) -> Int { Int(index) & (shardCount &- 1) }

    /// At most one table per 512 KiB: with more, their half-empty last pages would waste too much memory.
    private static func tableCount(limitInBytes: Int) -> Int {
        var count = 1
        while count < IndexTable.maximumCount, count * 2 <= limitInBytes >> 19 { count *= 2 }
        return count
    }

    /// About five hundred pages to a shard: with fewer, the half-empty last pages of the uniform classes would waste too much memory.
    private static func pageByteCount(limitInBytes: Int) -> Int {
        var size = 4_096
        while size < 65_536, size * 2 <= limitInBytes / 512 { size *= 2 }
        return size
    }
}

/// What all shards of one store use together; each of them is thread-safe.
struct SharedLedgers: Sendable {
    let readers = ReaderRegistry()
    let reserve = MemoryReserve()
    let keySpaces = KeySpaceLedger()
    let tagIndexes = TagIndexLedger()
    let pins = PinLedger()
    let removals = RemovalLedger()
    let fences = FenceLedger()
    let tags = TagFences()
    let collections = CollectionPolicy()
    let hotReports = HotReports()
    let horizon: DeletionHorizon
}
