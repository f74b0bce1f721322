import Synchronization

/// The storage that an ``IndexTable`` points to.
struct TableParts: ~Copyable, Sendable {
    /// How many home buckets are in use, and in the upper half the bits of a hash that choose among them.
    let homeRange = Atomic<UInt64>(0)
    let homes: BucketPages

    init(memory: MemoryPool) {
        homes = BucketPages(memory: memory)
    }
}

/// The home buckets of a few slots, as a view.
///
/// The lowest bits of a slot choose its table, as they choose its shard, and its highest bits are in the tag of each reference. In a
/// store with ``maximumCount`` tables the two name the slot, so a scan touches no entry of another one.
///
/// A table for each slot would spare a scan the buckets of fifteen other slots. But a million entries would then pay 10 bytes each for
/// half-empty pages, and a look-up would miss the CPU's cache in the table of tables.
@safe struct IndexTable {
    static let maximumCount = 1_024

    // Memory safety: the store keeps the parts in place for its whole lifetime.
    private let parts: UnsafePointer<TableParts>

    init(_ parts: UnsafePointer<TableParts>) {
        unsafe self.parts = unsafe parts
    }

    /// The buckets in which searches begin.
    var homes: BucketPages {
        @inline(__always) _read { yield unsafe parts.pointee.homes }
    }

    /// How many home buckets are in use.
    var homeCount: Int {
        @inline(__always) get { Int(unsafe parts.pointee.homeRange.load(ordering: .acquiring) & 0xFFFF_FFFF) }
    }

    func setHomeCount(_ count: Int) {
        let range = count == 0 ? 0 : Self.mask(among: count) << 32 | UInt64(UInt32(count))
        unsafe parts.pointee.homeRange.store(range, ordering: .releasing)
    }

    /// The bucket where the search for a hash begins; `nil` while the table has none.
    @inline(__always)
    func home(of hash: UInt64) -> HashBucket? {
        let range = unsafe parts.pointee.homeRange.load(ordering: .acquiring)
        guard range != 0 else { return nil }
        return homes.bucket(Self.homeNumber(of: hash, among: range & 0xFFFF_FFFF, mask: range >> 32))
    }

    /// The number of the home bucket of a hash.
    @inline(__always)
    static func homeNumber(of hash: UInt64, among homeCount: Int) -> Int {
        homeNumber(of: hash, among: UInt64(homeCount), mask: mask(among: homeCount))
    }

    @inline(__always)
    private static func homeNumber(of hash: UInt64, among homeCount: UInt64, mask: UInt64) -> Int {
        // A bucket that is not split yet uses one hash bit fewer. This avoids a branch, which the processor could not predict.
        Int(truncatingIfNeeded: hash & mask &>> (hash & mask < homeCount ? 0 : 1))
    }

    private static func mask(among homeCount: Int) -> UInt64 {
        UInt64.max &>> UInt64(truncatingIfNeeded: (homeCount &- 1 | 1).leadingZeroBitCount)
    }
}
