import Synchronization

/// Finds entries by the hash of their key.
///
/// It is a linear hash table: when the mean bucket exceeds ``meanLaneCount`` references, one more bucket is split, in
/// numerical order. So it grows by one bucket at a time, with no moment at which everything is moved, and its
/// size stays proportional to what it holds. Buckets that are full before their turn get overflow buckets. When
/// less than half of that is left, buckets are merged in the opposite order.
///
/// The buckets themselves belong to the directory, where readers find them.
///
/// Source: Litwin, "Linear Hashing: A New Tool for File and Table Addressing" (VLDB 1980).
struct HashIndex: ~Copyable {
    typealias Location = ShardDirectory.Location

    /// How many references a bucket has on average before another is split.
    ///
    /// Twice as many is what a bucket has
    /// just before its turn at the end of a round, so more would mean many overflow buckets.
    static let meanLaneCount = 7

    let directory: ShardDirectory
    /// How many references there are.
    private(set) var count = 0
    /// Overflow buckets that were made ready once: those in use and those in the chain of free ones.
    private var usedOverflowCount = 0
    private var freeOverflowCount = 0
    private var firstFreeOverflow: Int?

    init(directory: ShardDirectory) {
        self.directory = directory
    }

    var byteCount: Int { directory.homes.byteCount + directory.overflows.byteCount }

    /// How many home buckets are in use.
    var homeCount: Int { directory.homeCount }

    /// How many overflow buckets could be taken.
    var availableOverflowCount: Int {
        directory.overflows.capacity - usedOverflowCount + freeOverflowCount
    }

    /// Adds a reference.
    ///
    /// - Precondition: the index has a home bucket, and an overflow bucket is available.
    mutating func insert(_ reference: EntryReference, _ fingerprint: KeyFingerprint) {
        append(reference, tag: fingerprint.tag, toHome: homeNumber(of: fingerprint.hash))
        count += 1
    }

    /// Takes a reference out, and puts the last one of its chain into the gap.
    mutating func remove(at location: Location) {
        vacate(location.lane, of: location.bucket, home: location.homeNumber)
        count -= 1
        // Only here: the place that is given up next makes their pages wait for readers.
        if freeOverflowCount == usedOverflowCount { forgetOverflows() }
    }

    private mutating func vacate(_ lane: Int, of bucket: HashBucket, home homeNumber: Int) {
        var beforeLast: HashBucket?
        var last = directory.homes.bucket(homeNumber)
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

    /// Forgets everything; nobody may be reading.
    mutating func removeAll() {
        directory.setHomeCount(0)
        directory.homes.removeAll()
        directory.overflows.removeAll()
        count = 0
        forgetOverflows()
    }

    /// Gives pages of buckets back that are not needed any more.
    ///
    /// - Precondition: nobody reads who began before the latest call of ``remove(at:)`` or ``mergeLast()``.
    mutating func releasePages(budget: inout MemoryBudget) {
        directory.homes.removePages(behind: homeCount, budget: &budget)
        directory.overflows.removePages(behind: usedOverflowCount, budget: &budget)
    }

    /// Begins anew with overflow buckets, of which none is in use.
    private mutating func forgetOverflows() {
        usedOverflowCount = 0
        freeOverflowCount = 0
        firstFreeOverflow = nil
    }
}

extension HashIndex {
    /// Whether an average bucket holds more than it should.
    var isCrowded: Bool { count > homeCount * Self.meanLaneCount }

    /// Whether an average bucket holds so little that there should be fewer.
    ///
    /// That is half of what makes them more, so a number of entries that goes up and down does not move the index to and fro.
    var isSparse: Bool { homeCount > 1 && count * 2 < homeCount * Self.meanLaneCount }

    /// Whether two buckets could be merged, with enough overflow buckets left for an insertion.
    var canMerge: Bool { availableOverflowCount > chainLength(ofHome: homeCount - 1) }

    /// Whether a bucket could be split without another page.
    var canSplit: Bool {
        homeCount < directory.homes.capacity
            && availableOverflowCount >= chainLength(ofHome: Self.origin(of: homeCount)) - 1
    }

    /// How many overflow buckets an insertion and the split after it may use before they free some.
    var neededOverflowCount: Int { homeCount == 0 ? 1 : 1 + chainLength(ofHome: Self.origin(of: homeCount)) }

    /// How many buckets a chain has.
    private func chainLength(ofHome number: Int) -> Int {
        var (bucket, length) = (directory.homes.bucket(number), 1)
        while let next = directory.overflow(of: bucket) { (bucket, length) = (next, length + 1) }
        return length
    }

    func homeNumber(of hash: UInt64) -> Int { ShardDirectory.homeNumber(of: hash, among: homeCount) }

    /// Makes the first home bucket.
    ///
    /// - Precondition: there is none yet, and a page for it.
    mutating func makeFirstHome() {
        precondition(
            homeCount == 0 && directory.homes.capacity > 0, "the index has \(homeCount) home buckets")
        directory.homes.bucket(0).clear()
        directory.setHomeCount(1)
    }

    /// Splits the next bucket in turn: its references go to it or to a new last bucket, as their hashes say.
    ///
    /// - Precondition: ``canSplit``.
    mutating func splitNext(hashOf: (EntryReference) -> UInt64) {
        precondition(canSplit, "no room for another bucket")
        let target = homeCount
        let source = Self.origin(of: target)
        func moves(_ reference: EntryReference) -> Bool {
            ShardDirectory.homeNumber(of: hashOf(reference), among: target + 1) == target
        }
        directory.homes.bucket(target).clear()
        var next: HashBucket? = directory.homes.bucket(source)
        while let bucket = next {
            for lane in 0..<bucket.count { directory.entry(at: bucket.reference(at: lane)).prefetch() }
            for lane in 0..<bucket.count where moves(bucket.reference(at: lane)) {
                append(bucket.reference(at: lane), tag: bucket.tag(at: lane), toHome: target)
            }
            next = directory.overflow(of: bucket)
        }
        directory.setHomeCount(target + 1)
        directory.countMove()
        // Only now that readers are led to the new bucket do the references leave the old one.
        var (bucket, lane) = (directory.homes.bucket(source), 0)
        while lane < bucket.count {
            if moves(bucket.reference(at: lane)) { vacate(lane, of: bucket, home: source) } else { lane += 1 }
            if lane == HashBucket.laneCount, let next = directory.overflow(of: bucket) {
                (bucket, lane) = (next, 0)
            }
        }
    }

    /// Merges the last bucket into the one that it was split from.
    ///
    /// Readers who know of the last bucket find there what they would have found before.
    ///
    /// - Precondition: there are two home buckets, and ``canMerge``.
    mutating func mergeLast() {
        precondition(homeCount > 1 && canMerge, "no room to merge one of \(homeCount) buckets")
        let lastNumber = homeCount - 1
        var next: HashBucket? = directory.homes.bucket(lastNumber)
        var emptied = next?.overflowNumber
        while let bucket = next {
            for lane in 0..<bucket.count {
                append(
                    bucket.reference(at: lane), tag: bucket.tag(at: lane), toHome: Self.origin(of: lastNumber)
                )
            }
            next = directory.overflow(of: bucket)
        }
        directory.setHomeCount(lastNumber)
        directory.countMove()
        while let number = emptied {
            emptied = directory.overflows.bucket(number).overflowNumber
            freeOverflow(number)
        }
    }

    /// The bucket from which another one is split: its number without the leading bit.
    private static func origin(of number: Int) -> Int {
        number & ~(1 << (Int.bitWidth - 1 - number.leadingZeroBitCount))
    }

    private mutating func append(_ reference: EntryReference, tag: UInt8, toHome homeNumber: Int) {
        var bucket = directory.homes.bucket(homeNumber)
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
        var referenceCount = 0
        var overflowCount = 0
        for number in 0..<homeCount {
            var next: HashBucket? = directory.homes.bucket(number)
            while let bucket = next {
                for lane in 0..<bucket.count {
                    let fingerprint = fingerprintOf(bucket.reference(at: lane))
                    precondition(
                        homeNumber(of: fingerprint.hash) == number, "a reference in bucket \(number)")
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
        precondition(referenceCount == count, "\(referenceCount) references, not \(count)")
        precondition(
            overflowCount + freeOverflowCount == usedOverflowCount,
            "\(overflowCount) + \(freeOverflowCount) overflow buckets, not \(usedOverflowCount)")
        precondition(!isSparse || !canMerge, "\(homeCount) buckets for \(count) references")
    }
}
