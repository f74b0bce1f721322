import GridCollections
package import GridIdentity

/// The entries that one node holds: a synchronous, bounded, thread-safe map from keys to versioned values.
///
/// Every slot belongs to one shard, and every shard has its own lock, index and memory. Writing takes the lock; most
/// reading does not, and then never blocks. The store reads no clock and draws no random number: the same calls in the
/// same order from one thread, with the same seed, give the same results in every process.
///
/// **Memory.** Each shard has a part of ``memoryLimitInBytes``, and takes more from a common reserve while there is any (see
/// ``MemoryLimit``). A write that finds no memory evicts within its shard (see ``Evictor``), or from others if its own has little.
///
/// **Closures** passed to the store run within a shard's lock, or keep its memory from being used again. They must be short and must not call the store.
package final class ShardedStore: Sendable {
    package let configuration: StoreConfiguration
    let settings: ShardSettings
    let compressor: ValueCompressor
    let shards: [LockedShard]
    let shared: SharedLedgers
    let reader: StoreReader
    let memory: MemoryLimit
    let sweeper = StoreSweeper()
    // The storage that ``shards`` point to.
    private let states: FixedTable<Locked<Shard>>

    /// Makes an empty store, which takes memory only as it is filled.
    package init(_ configuration: StoreConfiguration) {
        compressor = ValueCompressor(configuration)
        let settings = ShardSettings(configuration, dictionary: compressor.dictionary)
        self.configuration = configuration
        self.settings = settings
        let shared = SharedLedgers(horizon: DeletionHorizon(gracePeriod: configuration.tombstoneGracePeriod))
        let pool = MemoryPool(charging: shared.reserve)
        let tables = FixedTable(count: settings.tableCount) { _ in TableParts(memory: pool) }
        let directories = FixedTable(count: settings.shardCount) { _ in
            // Safe because `reader` keeps `tables` alive as long as `directories`.
            unsafe DirectoryParts(settings, tables: tables.pointer(to: 0), memory: pool)
        }
        let states = FixedTable(count: settings.shardCount) { number in
            // Safe because the store keeps `directories` and `states` alive together.
            let directory = unsafe ShardDirectory(directories.pointer(to: number))
            return Locked(Shard(EntryTable(settings, number: number, directory: directory, shared: shared)))
        }
        shards = (0..<settings.shardCount).map { number in
            unsafe LockedShard(
                number: number, directory: ShardDirectory(directories.pointer(to: number)),
                state: states.pointer(to: number))
        }
        self.shared = shared
        reader = StoreReader(directories, tables, of: shards, settings, shared)
        memory = MemoryLimit(
            configuration.memoryLimitInBytes, shards: shards, reserve: shared.reserve, pool: pool)
        self.states = states
        setEvictionPolicy(configuration.evictionPolicy)
    }

    /// How many shards there are: the configured count, or fewer when the memory limit is small.
    package var shardCount: Int { shards.count }

    /// The largest entry, header, key and stored value together, that the memory limit admits.
    package var maximumEntryByteCount: Int { shards[0].withLock { $0.table.settings.maximumEntryByteCount } }

    /// Hashes a key, once for all that is done with it.
    ///
    /// - Complexity: O(length of the key).
    package func fingerprint(of key: Span<UInt8>) -> KeyFingerprint {
        KeyFingerprint(hash: settings.hasher.hash(key), slot: KeySlot(of: key))
    }

    /// Hashes a key whose slot is known.
    package func fingerprint(of key: Span<UInt8>, in slot: KeySlot) -> KeyFingerprint {
        settings.fingerprint(of: key, in: slot)
    }

    /// The entry of `key`, tombstones and expired entries included; its shard must be locked.
    func heldEntry(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint) -> Entry? {
        let directory = reader.directory(of: fingerprint.slot)
        guard let entry = directory.find(key, fingerprint)?.entry else { return nil }
        return shared.fences.hides(entry, behind: directory.unsweptFence) ? nil : entry
    }

    /// The shard that holds `slot`.
    @inline(__always)
    func shard(of slot: KeySlot) -> LockedShard {
        let number = settings.shardNumber(ofSlot: slot.index)
        // Safe because the table has an element for each shard.
        return unsafe LockedShard(
            number: number, directory: reader.directory(of: slot), state: states.pointer(to: number))
    }
}
