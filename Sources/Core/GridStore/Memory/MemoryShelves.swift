/// The blocks of a pool that are free, and where its regions are.
struct MemoryShelves: ~Copyable {
    private static let toleratedByteCount = 1 << 20
    /// The allowance beyond the memory limit covers what pages of this size strand.
    private static let usualPageByteCount = 4_096

    private let systemPageByteCount: Int
    /// About how much of the free blocks cannot be returned, because it shares a large page of the system with a block that is taken.
    private(set) var strandedByteCount = 0
    /// How much of that counts against the memory limit, and how much may.
    private(set) var chargedByteCount = 0
    var chargeLimit = 0
    private(set) var regions: [MemoryRegion] = []
    /// The free blocks that may still be backed by physical memory; they are used first.
    private var resident = MemoryShelf<MemoryBlock>(largestByteCount: MemoryPool.regionByteCount)
    private var returned = MemoryShelf<MemoryBlock>(largestByteCount: MemoryPool.regionByteCount)
    /// The bytes of the resident free blocks that are large enough to return to the operating system.
    private var idleByteCount = 0
    private var takenByteCount = 0
    /// The peak of `takenByteCount` since there were last no idle blocks.
    private var peakByteCount = 0

    init(systemPageByteCount: Int) { self.systemPageByteCount = systemPageByteCount }

    /// A smaller block is unlikely to contain a whole page of the system.
    private var smallestReturnedByteCount: Int { systemPageByteCount + Self.usualPageByteCount }

    /// Whether idle blocks make the pool larger than it ever had to be: they are too small for what is asked for now.
    var hasSurplus: Bool {
        takenByteCount + idleByteCount + chargedByteCount > peakByteCount + peakByteCount / 256
            + Self.toleratedByteCount
    }

    /// By how much the charge changes now; it follows the stranded bytes in steps, because each rise makes a writer evict.
    mutating func takeCharge() -> Int {
        let due = min(strandedByteCount, chargeLimit) - chargedByteCount
        guard abs(due) >= Self.toleratedByteCount || chargedByteCount > chargeLimit else { return 0 }
        chargedByteCount += due
        return due
    }

    /// Takes a block of `byteCount` bytes, and puts the remainder of a larger one back on its free list.
    mutating func take(byteCount: Int) -> MemoryBlock {
        let block = resident.take(byteCount: byteCount) ?? returned.take(byteCount: byteCount) ?? newRegion()
        let (use, rest) = (block.use, block.byteCount - byteCount)
        count(block, by: -1)
        takenByteCount += byteCount
        peakByteCount = max(peakByteCount, takenByteCount)
        block.unpoison(byteCount: byteCount)
        block.set(byteCount: byteCount, .taken)
        if rest > 0 {
            block.following.set(byteCount: rest, use)
            put(block.following)
        }
        return block
    }

    /// Takes the largest block that is worth giving back to the system.
    mutating func takeResident() -> MemoryBlock? {
        guard let block = resident.takeLargest(notBelow: smallestReturnedByteCount) else {
            peakByteCount = takenByteCount
            return nil
        }
        count(block, by: -1)
        takenByteCount += block.byteCount
        block.set(byteCount: block.byteCount, .taken)
        return block
    }

    /// Makes a block free, together with free neighbours.
    mutating func release(_ block: MemoryBlock, as use: MemoryBlock.Use) {
        precondition(!block.isFree, "a block of \(block.byteCount) bytes is freed twice")
        var (first, byteCount, use) = (block, block.byteCount, use)
        takenByteCount -= byteCount
        let following = block.following
        if following.isFree {
            withdraw(following)
            byteCount += following.byteCount
            if following.use == .resident { use = .resident }
        }
        if let preceding = block.preceding, preceding.isFree {
            withdraw(preceding)
            byteCount += preceding.byteCount
            if preceding.use == .resident { use = .resident }
            first = preceding
        }
        first.set(byteCount: byteCount, use)
        put(first)
    }

    private mutating func put(_ block: MemoryBlock) {
        count(block, by: 1)
        if block.use == .resident { resident.insert(block) } else { returned.insert(block) }
    }

    private mutating func withdraw(_ block: MemoryBlock) {
        count(block, by: -1)
        if block.use == .resident { resident.remove(block) } else { returned.remove(block) }
    }

    private mutating func count(_ block: MemoryBlock, by sign: Int) {
        idleByteCount += sign * idleByteCount(of: block)
        strandedByteCount +=
            sign * max(0, min(block.byteCount, systemPageByteCount) - Self.usualPageByteCount)
    }

    private func idleByteCount(of block: MemoryBlock) -> Int {
        block.use == .resident && block.byteCount >= smallestReturnedByteCount ? block.byteCount : 0
    }

    /// Takes another region, whose only block ends before a header that is never free.
    private mutating func newRegion() -> MemoryBlock {
        let region = MemoryRegion(byteCount: MemoryPool.regionByteCount)
        regions.append(region)
        region.firstBlock.set(byteCount: MemoryPool.regionByteCount - MemoryBlock.granuleByteCount, .returned)
        count(region.firstBlock, by: 1)
        return region.firstBlock
    }

    /// Checks that the blocks of every region lie side by side, and that no two free ones do.
    func checkInvariants() {
        var (taken, idle) = (0, 0)
        for region in regions {
            var block = region.firstBlock
            var sum = MemoryBlock.granuleByteCount
            while block.byteCount > 0 {
                sum += block.byteCount
                taken += block.isFree ? 0 : block.byteCount
                idle += idleByteCount(of: block)
                let following = block.following
                precondition(
                    following.preceding?.address == block.address, "a block does not know its neighbour")
                precondition(!block.isFree || !following.isFree, "two free blocks lie side by side")
                block = following
            }
            precondition(sum == MemoryPool.regionByteCount, "the blocks of a region have \(sum) bytes")
        }
        precondition(taken == takenByteCount, "\(taken) bytes are taken, not \(takenByteCount)")
        precondition(idle == idleByteCount, "\(idle) bytes are idle, not \(idleByteCount)")
    }
}
