/// Finds the entries of a shard by the hash of their key, in one ``IndexTable`` for every few slots.
///
/// Each is a linear hash table: when its mean bucket exceeds ``meanLaneCount`` references, one more bucket is split, in
/// numerical order. So it grows by one bucket at a time, with no moment at which everything is moved, and its
/// size stays proportional to what it holds. Buckets that are full before their turn get overflow buckets, which all tables share.
/// When the mean falls below half of ``meanLaneCount``, buckets are merged in the opposite order.
///
/// The buckets themselves belong to the directory, where readers find them. A table is named by any of its slots.
///
/// Source: Litwin, "Linear Hashing: A New Tool for File and Table Addressing" (VLDB 1980).
struct HashIndex: ~Copyable {
    typealias Location = ShardDirectory.Location

    /// How many references a bucket has on average before another is split.
    ///
    /// The last buckets to be split in a round hold twice as many, so a higher mean would need many overflow buckets.
    static let meanLaneCount = 7

    let directory: ShardDirectory
    private(set) var count = 0
    /// How many references each table has.
    private var tableCounts: RawTable<Int>
    private let shardNumber: Int
    private let shardBitCount: Int
    /// The bytes that the home buckets of all tables take.
    private var homeByteCount = 0
    /// Whether a table may have a page that it does not need.
    private var hasSparePages = false
    /// How many overflow buckets have been initialised: those in use and those in the free list.
    private var usedOverflowCount = 0
    private var freeOverflowCount = 0
    private var firstFreeOverflow: Int?

    init(_ settings: ShardSettings, shardNumber: Int, directory: ShardDirectory) {
        self.directory = directory
        self.shardNumber = shardNumber
        shardBitCount = settings.shardCount.trailingZeroBitCount
        tableCounts = RawTable(repeating: 0, count: settings.tableCount / settings.shardCount)
    }

    var byteCount: Int { homeByteCount + directory.overflows.byteCount }

    /// How many home buckets are in use.
    var homeCount: Int { firstSlots.reduce(0) { $0 + directory.table(ofSlot: $1).homeCount } }

    /// How many overflow buckets could be taken.
    var availableOverflowCount: Int {
        directory.overflows.capacity - usedOverflowCount + freeOverflowCount
    }

    /// The first slot of each table.
    private var firstSlots: [UInt16] {
        (0..<tableCounts.count).map { UInt16($0 << shardBitCount | shardNumber) }
    }

    @inline(__always)
    private func position(ofSlot index: UInt16) -> Int {
        Int(index) &>> shardBitCount & (tableCounts.count &- 1)
    }

    /// Adds a reference.
    ///
    /// - Precondition: its table has a home bucket, and an overflow bucket is available.
    mutating func insert(_ reference: EntryReference, _ fingerprint: KeyFingerprint) {
        guard let home = directory.firstBucket(of: fingerprint) else {
            preconditionFailure("the table of slot \(fingerprint.slotIndex) has no bucket")
        }
        append(reference, tag: fingerprint.tag, to: home)
        count += 1
        tableCounts[position(ofSlot: fingerprint.slotIndex)] += 1
    }

    /// Takes a reference out, and puts the last one of its chain into the gap.
    mutating func remove(at location: Location) {
        vacate(location.lane, of: location.bucket, home: location.home)
        count -= 1
        tableCounts[position(ofSlot: location.entry.slotIndex)] -= 1
        // Reset only here, because the caller retires the entry next, whose grace period also protects the overflow pages.
        if freeOverflowCount == usedOverflowCount { forgetOverflows() }
    }

    private mutating func vacate(_ lane: Int, of bucket: HashBucket, home: HashBucket) {
        var beforeLast: HashBucket?
        var last = home
        while let next = directory.overflow(of: last) {
            beforeLast = last
            last = next
        }
        let lastLane = last.count - 1
        bucket.replace(at: lane, with: last.reference(at: lastLane), tag: last.tag(at: lastLane))
        directory.countMove()
        last.removeLast()
        if last.count == 0, let beforeLast, let number = beforeLast.overflowNumber {
            beforeLast.overflowNumber = nil
            freeOverflow(number)
        }
    }

    /// Makes the index appear empty to readers that start from now on.
    func hideAll() { for slot in firstSlots { directory.table(ofSlot: slot).setHomeCount(0) } }

    /// Forgets everything.
    ///
    /// - Precondition: all readers that began before ``hideAll()`` have left.
    mutating func removeAll() {
        for slot in firstSlots {
            directory.table(ofSlot: slot).homes.removeAll()
            tableCounts[position(ofSlot: slot)] = 0
        }
        directory.overflows.removeAll()
        (count, homeByteCount) = (0, 0)
        forgetOverflows()
    }

    /// Gives a table another page of home buckets; returns whether the budget had room.
    mutating func addHomePage(to table: IndexTable, budget: inout MemoryBudget) -> Bool {
        let byteCount = table.homes.growthByteCount
        guard table.homes.addPage(budget: &budget) else { return false }
        homeByteCount += byteCount
        return true
    }

    /// Gives pages of buckets back that are not needed any more.
    ///
    /// - Precondition: all readers that began before the latest ``remove(at:)`` or ``mergeLast(near:)`` have left.
    mutating func releasePages(budget: inout MemoryBudget) {
        directory.overflows.removePages(behind: usedOverflowCount, budget: &budget)
        guard exchange(&hasSparePages, with: false) else { return }
        let before = budget.usedByteCount
        for slot in firstSlots {
            let table = directory.table(ofSlot: slot)
            table.homes.removePages(behind: table.homeCount, budget: &budget)
        }
        homeByteCount -= before - budget.usedByteCount
    }

    /// Resets the allocation of overflow buckets, none of which may be in use.
    private mutating func forgetOverflows() {
        usedOverflowCount = 0
        freeOverflowCount = 0
        firstFreeOverflow = nil
    }
}

extension HashIndex {
    /// Whether an average bucket of a slot's table holds more than it should, and one can be split without another page.
    func shouldSplit(near slot: UInt16) -> Bool {
        let table = directory.table(ofSlot: slot)
        return tableCounts[position(ofSlot: slot)] > table.homeCount * Self.meanLaneCount && canSplit(table)
    }

    /// Whether a slot's table is sparse enough to merge a bucket, and the merge leaves enough overflow buckets for an insertion.
    ///
    /// The threshold is half of that for a split, so a fluctuating number of entries does not cause alternating splits and merges.
    func shouldMerge(near slot: UInt16) -> Bool {
        let table = directory.table(ofSlot: slot)
        let homeCount = table.homeCount
        return homeCount > 1 && tableCounts[position(ofSlot: slot)] * 2 < homeCount * Self.meanLaneCount
            && availableOverflowCount > chainLength(from: table.homes.bucket(homeCount - 1))
    }

    private func canSplit(_ table: IndexTable) -> Bool {
        table.homeCount < table.homes.capacity && availableOverflowCount >= neededOverflowCount(in: table) - 2
    }

    /// How many overflow buckets an insertion and the split after it may use before they free some.
    func neededOverflowCount(in table: IndexTable) -> Int {
        table.homeCount == 0 ? 1 : 1 + chainLength(from: table.homes.bucket(Self.origin(of: table.homeCount)))
    }

    /// How many buckets a chain has.
    private func chainLength(from home: HashBucket) -> Int {
        var (bucket, length) = (home, 1)
        while let next = directory.overflow(of: bucket) { (bucket, length) = (next, length + 1) }
        return length
    }

    /// Makes the first home bucket of a table, unless there is one.
    ///
    /// - Precondition: the table has a page.
    func open(_ table: IndexTable) {
        guard table.homeCount == 0 else { return }
        precondition(table.homes.capacity > 0, "a table without a page is opened")
        table.homes.bucket(0).clear()
        table.setHomeCount(1)
    }

    /// Splits the next bucket in turn of a slot's table: its references go to it or to a new last bucket, as their hashes say.
    ///
    /// - Precondition: there is room for that.
    mutating func splitNext(near slot: UInt16, hashOf: (EntryReference) -> UInt64) {
        let table = directory.table(ofSlot: slot)
        precondition(canSplit(table), "no room for another bucket")
        let number = table.homeCount
        let (source, target) = (table.homes.bucket(Self.origin(of: number)), table.homes.bucket(number))
        func moves(_ reference: EntryReference) -> Bool {
            IndexTable.homeNumber(of: hashOf(reference), among: number + 1) == number
        }
        target.clear()
        var next: HashBucket? = source
        while let bucket = next {
            for lane in 0..<bucket.count { directory.entry(at: bucket.reference(at: lane)).prefetch() }
            for lane in 0..<bucket.count where moves(bucket.reference(at: lane)) {
                append(bucket.reference(at: lane), tag: bucket.tag(at: lane), to: target)
            }
            next = directory.overflow(of: bucket)
        }
        table.setHomeCount(number + 1)
        directory.countMove()
        // Only now that readers are led to the new bucket do the references leave the old one.
        var (bucket, lane) = (source, 0)
        while lane < bucket.count {
            if moves(bucket.reference(at: lane)) { vacate(lane, of: bucket, home: source) } else { lane += 1 }
            if lane == HashBucket.laneCount, let next = directory.overflow(of: bucket) {
                (bucket, lane) = (next, 0)
            }
        }
    }

    /// Merges the last bucket of a slot's table into the one that it was split from.
    ///
    /// Readers who know of the last bucket find there what they would have found before.
    ///
    /// - Precondition: ``shouldMerge(near:)``.
    mutating func mergeLast(near slot: UInt16) {
        precondition(shouldMerge(near: slot), "the table of slot \(slot) is not to be merged")
        let table = directory.table(ofSlot: slot)
        let lastNumber = table.homeCount - 1
        let target = table.homes.bucket(Self.origin(of: lastNumber))
        var next: HashBucket? = table.homes.bucket(lastNumber)
        var emptied = next?.overflowNumber
        while let bucket = next {
            for lane in 0..<bucket.count {
                append(bucket.reference(at: lane), tag: bucket.tag(at: lane), to: target)
            }
            next = directory.overflow(of: bucket)
        }
        table.setHomeCount(lastNumber)
        directory.countMove()
        while let number = emptied {
            emptied = directory.overflows.bucket(number).overflowNumber
            freeOverflow(number)
        }
        if table.homes.hasSparePage(behind: lastNumber) { hasSparePages = true }
    }

    /// The bucket from which another one is split: its number without the leading bit.
    private static func origin(of number: Int) -> Int {
        number & ~(1 << (Int.bitWidth - 1 - number.leadingZeroBitCount))
    }

    private mutating func append(_ reference: EntryReference, tag: UInt8, to home: HashBucket) {
        var bucket = home
        while let next = directory.overflow(of: bucket) { bucket = next }
        if bucket.count == HashBucket.laneCount {
            let number = takeOverflow()
            bucket.overflowNumber = number
            bucket = directory.overflows.bucket(number)
        }
        bucket.append(reference, tag: tag)
    }

    private mutating func takeOverflow() -> Int {
        guard let number = firstFreeOverflow else {
            precondition(usedOverflowCount < directory.overflows.capacity, "no overflow bucket is left")
            directory.overflows.bucket(usedOverflowCount).clear()
            usedOverflowCount += 1
            return usedOverflowCount - 1
        }
        let bucket = directory.overflows.bucket(number)
        firstFreeOverflow = bucket.overflowNumber
        freeOverflowCount -= 1
        bucket.clear()
        return number
    }

    /// Puts an overflow bucket into the chain of free ones, linked as overflow buckets are.
    private mutating func freeOverflow(_ number: Int) {
        let bucket = directory.overflows.bucket(number)
        bucket.clear()
        bucket.overflowNumber = firstFreeOverflow
        firstFreeOverflow = number
        freeOverflowCount += 1
    }

    /// Checks that every reference is where its fingerprint belongs, and that no bucket is lost.
    func checkInvariants(fingerprintOf: (EntryReference) -> KeyFingerprint) {
        var (referenceCount, overflowCount, byteCount) = (0, 0, 0)
        for slot in firstSlots {
            overflowCount += checkTable(ofSlot: slot, fingerprintOf)
            referenceCount += tableCounts[position(ofSlot: slot)]
            byteCount += directory.table(ofSlot: slot).homes.byteCount
        }
        precondition(referenceCount == count, "\(referenceCount) references, not \(count)")
        precondition(byteCount == homeByteCount, "\(byteCount) bytes of home buckets, not \(homeByteCount)")
        precondition(
            overflowCount + freeOverflowCount == usedOverflowCount,
            "\(overflowCount) + \(freeOverflowCount) overflow buckets, not \(usedOverflowCount)")
    }

    /// Returns how many overflow buckets the table uses.
    private func checkTable(ofSlot slot: UInt16, _ fingerprintOf: (EntryReference) -> KeyFingerprint) -> Int {
        let table = directory.table(ofSlot: slot)
        var (referenceCount, overflowCount) = (0, 0)
        for number in 0..<table.homeCount {
            var next: HashBucket? = table.homes.bucket(number)
            while let bucket = next {
                for lane in 0..<bucket.count {
                    let fingerprint = fingerprintOf(bucket.reference(at: lane))
                    precondition(
                        position(ofSlot: fingerprint.slotIndex) == position(ofSlot: slot)
                            && IndexTable.homeNumber(of: fingerprint.hash, among: table.homeCount) == number,
                        "a reference in bucket \(number) of table \(slot)")
                    precondition(bucket.tag(at: lane) == fingerprint.tag, "a tag in bucket \(number)")
                }
                referenceCount += bucket.count
                next = directory.overflow(of: bucket)
                guard let next else { continue }
                overflowCount += 1
                precondition(
                    bucket.count == HashBucket.laneCount, "bucket \(number) has a gap before its overflow")
                precondition(next.count > 0, "bucket \(number) has an empty overflow bucket")
            }
        }
        precondition(
            referenceCount == tableCounts[position(ofSlot: slot)],
            "table \(slot) has \(referenceCount) references")
        return overflowCount
    }
}
