import GridCollections
import GridIdentity
import Synchronization

/// The entries that one node holds: a synchronous, bounded, thread-safe map from keys to versioned values.
///
/// Every slot belongs to one shard, and every shard has its own lock, index and memory. Writing takes the lock; most
/// reading does not, and then waits for nobody. The store reads no clock and draws no random number: the same calls in the
/// same order from one thread, with the same seed, give the same results in every process.
///
/// **Memory.** Each shard has a part of ``memoryLimitInBytes``, and takes more from a common reserve while there is any (see
/// `Shard+Sharing.swift`). A write that finds no memory evicts within its shard (see `Shard+Eviction.swift`).
///
/// **Closures** passed to the store run within a shard's lock, or keep its memory from being used again. They must be short and must not call the store.
package final class ShardedStore: Sendable {
    package let configuration: StoreConfiguration
    let settings: ShardSettings
    let compressor: ValueCompressor
    let shards: [LockedShard]
    let readers: ReaderRegistry
    let horizon: DeletionHorizon
    let memory: MemoryPool
    let reserve: MemoryReserve
    let keySpaces: KeySpaceLedger
    let fences: FenceLedger
    // What ``shards`` shows.
    private let directories: FixedTable<DirectoryParts>
    private let states: FixedTable<Locked<Shard>>
    let sweepPosition = Locked(SweepPosition())
    let hotKeys = Locked(HotKeys())
    let isCountingReads = Atomic(true)
    let memoryLimit: Atomic<Int>
    /// The part of the limit that is for other things than entries and their index.
    let asideByteCount = Locked(0)
    /// The highest limit that there was.
    let greatestMemoryLimit: Atomic<Int>

    /// Makes an empty store, which takes memory only as it is filled.
    package init(_ configuration: StoreConfiguration) {
        compressor = ValueCompressor(configuration)
        let settings = ShardSettings(configuration, dictionary: compressor.dictionary)
        self.configuration = configuration
        self.settings = settings
        memoryLimit = Atomic(configuration.memoryLimitInBytes)
        greatestMemoryLimit = Atomic(configuration.memoryLimitInBytes)
        let memory = MemoryPool()
        let directories = FixedTable(count: settings.shardCount) { _ in
            DirectoryParts(pageByteCount: settings.pageByteCount, memory: memory)
        }
        let readers = ReaderRegistry()
        let horizon = DeletionHorizon()
        let reserve = MemoryReserve()
        let keySpaces = KeySpaceLedger()
        let fences = FenceLedger()
        // What cannot be divided evenly.
        reserve.add(configuration.memoryLimitInBytes % settings.shardCount)
        let states = FixedTable(count: settings.shardCount) { number in
            // The store keeps both tables.
            let directory = unsafe ShardDirectory(directories.pointer(to: number))
            return Locked(
                Shard(
                    settings, number: number, directory: directory, readers: readers, horizon: horizon,
                    reserve: reserve, keySpaces: keySpaces, fences: fences))
        }
        shards = (0..<settings.shardCount).map { number in
            unsafe LockedShard(
                directory: ShardDirectory(directories.pointer(to: number)), state: states.pointer(to: number))
        }
        self.directories = directories
        self.readers = readers
        self.horizon = horizon
        self.memory = memory
        self.reserve = reserve
        self.keySpaces = keySpaces
        self.fences = fences
        self.states = states
    }

    /// How many shards there are: the configured count, or fewer when the memory limit is small.
    package var shardCount: Int { shards.count }

    /// The largest entry, header, key and stored value together, that the memory limit admits.
    package var maximumEntryByteCount: Int { shards[0].withLock { $0.settings.maximumEntryByteCount } }

    /// Hashes a key, once for all that is done with it.
    ///
    /// - Complexity: O(length of the key).
    package func fingerprint(of key: Span<UInt8>) -> KeyFingerprint {
        settings.fingerprint(of: key, in: KeySlot(of: key))
    }

    /// The shard that holds `slot`.
    @inline(__always)
    func shard(of slot: KeySlot) -> LockedShard { shard(ofSlot: slot.index) }

    @inline(__always)
    func shard(ofSlot index: UInt16) -> LockedShard {
        let number = settings.shardNumber(ofSlot: index)
        // Both tables have an element for each shard.
        return unsafe LockedShard(
            directory: ShardDirectory(directories.pointer(to: number)), state: states.pointer(to: number))
    }
}

/// A shard, its lock, and what can be read without it, as a view.
@safe struct LockedShard: Sendable {
    let directory: ShardDirectory
    // Memory safety: the address of a state that the store keeps in place until nobody uses it any more.
    private let address: UInt

    init(directory: ShardDirectory, state: UnsafePointer<Locked<Shard>>) {
        self.directory = directory
        address = UInt(bitPattern: state)
    }

    /// Calls `body` with the shard, which nobody else changes meanwhile.
    @inline(__always)
    func withLock<Result: ~Copyable, Failure: Error>(
        _ body: (inout sending Shard) throws(Failure) -> sending Result
    ) throws(Failure) -> sending Result {
        try unsafe UnsafePointer<Locked<Shard>>(bitPattern: address).unsafelyUnwrapped.pointee.withLock(body)
    }
}

/// Where the sweep goes on.
struct SweepPosition {
    var shardIndex = 0
    var arenaPosition = ArenaPosition()
    /// The shard that was asked last for memory that it can do without.
    var giverIndex = 0
}
