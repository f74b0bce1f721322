private import CGridMemory
import GridCollections
import Synchronization

/// A hash table from nonzero keys to stamps that only rise; readers take no lock, and the caller serialises the writers.
///
/// A table is at most half full, and loses no key. To grow or to shrink, the writer fills another table and publishes it. The former
/// one gives its memory back but stays mapped, so a reader that is still in it comes to no harm, and reads again.
@safe struct FenceIndex: ~Copyable, Sendable {
    // Memory safety: a table is the address of a mapping of 2^n cells plus n. A cell has two words, the key and the stamp. All
    // mappings last as long as the index.

    private typealias Words = UnsafeMutablePointer<Atomic<UInt64>>

    private static var leastOrder: UInt { 8 }

    /// The published table; zero before the first key.
    private let table = Atomic<UInt>(0)
    /// Rises after a table is published, and before the former one is touched.
    private let generation = Atomic<UInt64>(0)
    /// The former tables, at most two of each size.
    private let spares = Locked<[UInt]>([])

    deinit {
        for table in spares.withLock({ $0 }) + [table.load(ordering: .relaxed)] where table != 0 {
            unsafe grid_unmap(Self.words(of: table), Self.byteCount(of: table))
        }
    }

    /// How many keys the published table takes.
    var capacity: Int { byteCount / 32 }

    var byteCount: Int { Self.byteCount(of: table.load(ordering: .relaxed)) }

    /// The stamp of `key`, or zero.
    @inline(__always)
    func stamp(of key: UInt64) -> UInt64 {
        while true {
            let began = generation.load(ordering: .acquiring)
            guard let (cell, isTaken) = unsafe Self.cell(of: key, in: table.load(ordering: .acquiring)) else {
                return 0
            }
            let stamp = unsafe isTaken ? cell[1].load(ordering: .acquiring) : 0
            if _fastPath(generation.load(ordering: .acquiring) == began) { return stamp }
        }
    }

    /// - Precondition: the key is there, or fewer than ``capacity`` are.
    func set(_ stamp: UInt64, of key: UInt64) { Self.set(stamp, of: key, in: table.load(ordering: .relaxed)) }

    /// Replaces the content by `entries`, which have `count` distinct keys; of several stamps of a key the last counts.
    func replace(with entries: some Sequence<(key: UInt64, stamp: UInt64)>, count: Int) {
        let order = max(Self.leastOrder, UInt(Int.bitWidth - count.leadingZeroBitCount) + 1)
        let new = spares.withLock { spares in
            spares.firstIndex { $0 & 63 == order }.map { spares.remove(at: $0) }
                ?? UInt(bitPattern: unsafe MemoryRegion(byteCount: 16 << Int(order)).start) | order
        }
        // Not every system zeroes the memory that it was given back.
        if let words = unsafe Self.words(of: new) {
            for index in 0..<2 << Int(order) { unsafe words[index].store(0, ordering: .releasing) }
        }
        for entry in entries { Self.set(entry.stamp, of: entry.key, in: new) }
        let former = table.exchange(new, ordering: .releasing)
        generation.add(1, ordering: .sequentiallyConsistent)
        guard former != 0 else { return }
        unsafe grid_give_back(Self.words(of: former), Self.byteCount(of: former))
        spares.withLock { $0.append(former) }
    }

    private static func set(_ stamp: UInt64, of key: UInt64, in table: UInt) {
        guard let (cell, _) = unsafe cell(of: key, in: table) else {
            preconditionFailure("a key without a table")
        }
        unsafe cell[1].store(stamp, ordering: .releasing)
        unsafe cell[0].store(key, ordering: .releasing)
    }

    /// The cell that has `key`, or else the free one where it belongs.
    @inline(__always)
    private static func cell(of key: UInt64, in table: UInt) -> (Words, isTaken: Bool)? {
        guard let words = unsafe words(of: table) else { return nil }
        let mask = (1 &<< Int(truncatingIfNeeded: table)) &- 1
        var index = Int(truncatingIfNeeded: (key &* 0x9E37_79B9_7F4A_7C15) &>> 32) & mask
        while true {
            let found = unsafe words[2 &* index].load(ordering: .acquiring)
            if found == key || found == 0 { return unsafe (words + 2 &* index, found == key) }
            index = (index &+ 1) & mask
        }
    }

    @inline(__always)
    private static func words(of table: UInt) -> Words? { unsafe Words(bitPattern: table & ~63) }

    private static func byteCount(of table: UInt) -> Int { table == 0 ? 0 : 16 << Int(table & 63) }
}
