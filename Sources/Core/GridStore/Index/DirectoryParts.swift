import Synchronization

/// The storage that a ``ShardDirectory`` points to.
///
/// The parts that every look-up needs come first.
struct DirectoryParts: ~Copyable, Sendable {
    // Memory safety: the address of the ``TableParts`` of all shards, which the store keeps as long as these.
    let tablesAddress: UInt
    /// The bits of a slot that choose its table.
    let tableMask: UInt
    let entryPages: PageDirectory
    let granuleBitCount: UInt32
    let granuleMask: UInt32
    /// The packed stamp up to which entries may be flushed and still in the index; zero when none is.
    let unsweptFence = Atomic<UInt64>(0)
    /// A counter that grows by two before a reference moves out of its lane, and is odd during a ``JointUpdate``.
    let sequence = Atomic<UInt64>(0)
    /// The hash, made odd, of the key whose entry is out of the index while it is replaced; zero when there is none.
    let hiddenHash = Atomic<UInt64>(0)
    let overflows: BucketPages
    let scannedBucketCount = Atomic(0)
    let scannedEntryCount = Atomic(0)
    /// The greatest packed stamp of an entry that was evicted, or refused for lack of room; zero if there was none.
    let evictedStamp = Atomic<UInt64>(0)
    let hotThreshold = HotThreshold()
    let evictions = EvictionSample()

    init(_ settings: ShardSettings, tables: UnsafePointer<TableParts>, memory: MemoryPool) {
        tablesAddress = UInt(bitPattern: tables)
        tableMask = UInt(settings.tableCount - 1)
        entryPages = PageDirectory(memory: memory)
        overflows = BucketPages(memory: memory)
        granuleBitCount = UInt32((settings.pageByteCount / SizeClasses.granuleByteCount).trailingZeroBitCount)
        granuleMask = 1 << granuleBitCount - 1
    }
}
