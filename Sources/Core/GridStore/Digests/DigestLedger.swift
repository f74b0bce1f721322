private import CGridMemory
import GridDeterminism
import GridIdentity

/// The sums over the versions that a shard holds, one for each slot and period in which versions end.
///
/// A version's hash is added when it is written and subtracted when it is removed, so two stores that hold the same versions have the
/// same sums, whatever their history. Until digests are first requested, which never happens on a standalone node, no sums are kept,
/// and a write pays for one comparison.
///
/// Sums are found by open addressing; a sum that has returned to zero is dropped when the table is rebuilt. A slot has at most ten
/// periods for each order of magnitude of its entries' TTLs.
struct DigestLedger {
    private struct Sum: BitwiseCopyable {
        /// Slot and period; zero marks a free place.
        var key: UInt64 = 0
        var value: UInt64 = 0
    }

    private static let slotShift: UInt64 = 50
    private static let smallestCapacity = 64

    private(set) var isKept = false
    /// The sums include the entries whose references are below this value; references ascend with their pages.
    private var coveredBelow: UInt64 = 0
    private var nextPageNumber = 0
    private var sums: [Sum] = []
    private var usedCount = 0
    /// For each slot of the shard the greatest stamp that was evicted from it, packed; zero if none was.
    private var evictedStamps: [UInt64] = []
    /// Whether any of `evictedStamps` is or was nonzero.
    private var hasEvicted = false
    private let shardBitCount: Int

    init(shardCount: Int) {
        shardBitCount = shardCount.trailingZeroBitCount
    }

    /// The bytes allocated.
    var byteCount: Int { sums.count * MemoryLayout<Sum>.stride + evictedStamps.count * 8 }

    /// Whether all entries are in the sums.
    var isComplete: Bool { coveredBelow == .max }

    /// Whether the entry at a place is in the sums, or has to be added to them.
    @inline(__always)
    func covers(_ reference: EntryReference) -> Bool { UInt64(reference.rawValue) < coveredBelow }

    /// Adds the entries of further pages, until `budget` entries were looked at; returns how many they were.
    mutating func addPages(of arena: borrowing EntryArena, budget: Int) -> Int {
        var count = 0
        while !isComplete {
            guard nextPageNumber < arena.pageCount else {
                coveredBelow = .max
                break
            }
            guard count < budget else { break }
            var placeIndex = 0
            while let (entry, _) = arena.nextEntry(inPage: nextPageNumber, from: &placeIndex) {
                add(entry, by: 1)
                count += 1
            }
            nextPageNumber += 1
            coveredBelow = UInt64(nextPageNumber) << arena.directory.granuleBitCount
        }
        return count
    }

    /// Begins to keep sums; what is held already comes with ``addPages(of:budget:)``.
    ///
    /// `evictedStamp`: an upper bound on the timestamps evicted so far, or zero if nothing was evicted.
    mutating func begin(evictedStamp: UInt64) {
        precondition(!isKept, "the digests of a shard begin twice")
        isKept = true
        sums = [Sum](repeating: Sum(), count: Self.smallestCapacity)
        evictedStamps = [UInt64](repeating: evictedStamp, count: KeySlot.count >> shardBitCount)
        hasEvicted = evictedStamp != 0
    }

    /// Forgets all sums, because all entries are gone.
    mutating func removeAll() {
        guard isKept else { return }
        isKept = false
        begin(evictedStamp: 0)
        coveredBelow = .max
    }

    /// Adds an entry to the sum of its slot and period, or subtracts it, wrapping around.
    mutating func add(_ entry: Entry, by sign: Int) {
        let key = Self.key(entry.slotIndex, DigestPeriod(of: entry))
        var position = place(of: key)
        if sums[position].key == 0 { position = open(key) }
        let hash = entry.keyVersion.hash
        sums[position].value &+= sign > 0 ? hash : 0 &- hash
    }

    /// Prefetches the sum that a value is about to be added to.
    @inline(__always)
    func prefetch(slotIndex: UInt16, stampedAt wall: WallTime, expiry: WallTime?) {
        guard isKept else { return }
        let period = DigestPeriod(stampedAt: wall.milliseconds, endingAt: expiry?.milliseconds)
        let position = home(of: Self.key(slotIndex, period))
        // Safe because a prefetch does not access the memory.
        unsafe sums.withUnsafeBufferPointer { unsafe grid_prefetch($0.baseAddress?.advanced(by: position)) }
    }

    @inline(__always)
    private static func key(_ slotIndex: UInt16, _ period: DigestPeriod) -> UInt64 {
        UInt64(slotIndex) << slotShift | period.rawValue
    }

    /// The highest bits of the product depend on all bits of the key.
    @inline(__always)
    private func home(of key: UInt64) -> Int {
        Int(
            truncatingIfNeeded: (key &* 0x9E37_79B9_7F4A_7C15)
                &>> UInt64((sums.count - 1).leadingZeroBitCount))
    }

    /// Begins a sum, and returns its place.
    @inline(never)
    private mutating func open(_ key: UInt64) -> Int {
        if usedCount * 4 >= sums.count * 3 { rebuild() }
        let position = place(of: key)
        sums[position].key = key
        usedCount += 1
        return position
    }

    @inline(__always)
    private func place(of key: UInt64) -> Int {
        let mask = sums.count - 1
        var position = home(of: key)
        while sums[position].key != 0, sums[position].key != key { position = (position + 1) & mask }
        return position
    }

    private mutating func rebuild() {
        let kept = sums.filter { $0.value != 0 }
        var capacity = Self.smallestCapacity
        while kept.count * 2 >= capacity { capacity *= 2 }
        sums = [Sum](repeating: Sum(), count: capacity)
        usedCount = kept.count
        for sum in kept { sums[place(of: sum.key)] = sum }
    }

    /// Adds the sums of the periods that begin after `cutoff` to the digests of their slots.
    func addSums(asOf cutoff: WallTime, to digests: inout [UInt64]) {
        for sum in sums where sum.value != 0 {
            let period = DigestPeriod(rawValue: sum.key & (1 << Self.slotShift - 1))
            guard period.begins(after: cutoff) || PlantedDefect.digestOfExpired.isPlanted else { continue }
            digests[Int(sum.key >> Self.slotShift)] &+= sum.value
        }
    }

    // MARK: Evictions

    func evictedStamp(slotIndex: UInt16) -> UInt64 {
        isKept ? evictedStamps[Int(slotIndex) >> shardBitCount] : 0
    }

    /// Adds the slots from which something was evicted.
    func addEvicting(shardIndex: Int, to slots: inout SlotSet) {
        guard hasEvicted else { return }
        for (index, stamp) in evictedStamps.enumerated() where stamp != 0 {
            slots.insert(KeySlot(index: UInt16(index << shardBitCount | shardIndex)))
        }
    }

    mutating func noteEviction(of stamp: UInt64, slotIndex: UInt16) {
        guard isKept, !PlantedDefect.evictionRefill.isPlanted else { return }
        let index = Int(slotIndex) >> shardBitCount
        evictedStamps[index] = max(evictedStamps[index], stamp)
        hasEvicted = true
    }

    mutating func forgetEvictions(slotIndex: UInt16) {
        guard isKept else { return }
        evictedStamps[Int(slotIndex) >> shardBitCount] = 0
    }

    /// Checks that the sums are those of the entries, and that those of values are apart from those of tombstones.
    func checkInvariants(against arena: borrowing EntryArena) {
        var position = ArenaPosition()
        guard arena.nextEntry(from: &position) != nil else {
            return precondition(sums.allSatisfy { $0.value == 0 }, "there are digests of nothing")
        }
        for cutoff in [WallTime(milliseconds: 0), WallTime(milliseconds: 1)] {
            var rest = [UInt64](repeating: 0, count: KeySlot.count)
            addSums(asOf: cutoff, to: &rest)
            position = ArenaPosition()
            while let (entry, _) = arena.nextEntry(from: &position) {
                guard DigestPeriod(of: entry).begins(after: cutoff) || PlantedDefect.digestOfExpired.isPlanted
                else { continue }
                rest[Int(entry.slotIndex)] &-= entry.keyVersion.hash
            }
            precondition(
                rest == Array(repeating: 0, count: rest.count), "the digests as of \(cutoff) are wrong")
        }
    }
}
