import Synchronization

/// What a ``ShardDirectory`` leads to.
///
/// The parts that every look-up needs come first, in a cache line that changes only when the shard grows.
struct DirectoryParts: ~Copyable, Sendable {
    /// How many home buckets are in use, and in the upper half the bits of a hash that choose among them.
    let homeRange = Atomic<UInt64>(0)
    let homes: BucketPages
    let entryPages: PageDirectory
    let granuleBitCount: UInt32
    let granuleMask: UInt32
    /// The packed stamp up to which entries may be flushed and still in the index; zero when none is.
    let unsweptFence = Atomic<UInt64>(0)
    /// Grows by two when a reference is about to leave a lane that readers may count on, and is odd during a ``JointUpdate``.
    let sequence = Atomic<UInt64>(0)
    let overflows: BucketPages
    /// The hash, made odd, of the key whose entry is out of the index while it is replaced; zero when there is none.
    let hiddenHash = Atomic<UInt64>(0)
    /// Whether an entry was ever evicted, or refused for lack of room.
    let hasEvicted = Atomic(false)

    init(pageByteCount: Int, memory: MemoryPool) {
        homes = BucketPages(pageByteCount: pageByteCount, memory: memory)
        entryPages = PageDirectory(memory: memory)
        overflows = BucketPages(pageByteCount: pageByteCount, memory: memory)
        granuleBitCount = UInt32((pageByteCount / SizeClasses.granuleByteCount).trailingZeroBitCount)
        granuleMask = 1 << granuleBitCount - 1
    }
}
