/// The blocks of a pool that are free, and where its regions are.
struct MemoryShelves: ~Copyable {
    /// From this size on a block has a whole page of the system in it.
    private static let smallestReturnedByteCount = 8_192
    private static let toleratedByteCount = 1 << 20

    private(set) var regions: [MemoryRegion] = []
    /// The free blocks that may still be backed by physical memory; they are used first.
    private var resident = MemoryShelf<MemoryBlock>(largestByteCount: MemoryPool.regionByteCount)
    private var returned = MemoryShelf<MemoryBlock>(largestByteCount: MemoryPool.regionByteCount)
    /// The bytes of the resident free blocks that are large enough to return to the operating system.
    private var idleByteCount = 0
    private var takenByteCount = 0
    /// The peak of `takenByteCount` since there were last no idle blocks.
    private var peakByteCount = 0

    /// Whether idle blocks make the pool larger than it ever had to be: they are too small for what is asked for now.
    var hasSurplus: Bool {
        takenByteCount + idleByteCount > peakByteCount + peakByteCount / 256 + Self.toleratedByteCount
    }

    /// Takes a block of `byteCount` bytes, and puts the remainder of a larger one back on its free list.
    mutating func take(byteCount: Int) -> MemoryBlock {
        let block = resident.take(byteCount: byteCount) ?? returned.take(byteCount: byteCount) ?? newRegion()
        let (use, rest) = (block.use, block.byteCount - byteCount)
        idleByteCount -= Self.idleByteCount(of: block)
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
        guard let block = resident.takeLargest(notBelow: Self.smallestReturnedByteCount) else {
            peakByteCount = takenByteCount
            return nil
        }
        idleByteCount -= block.byteCount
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
        idleByteCount += Self.idleByteCount(of: block)
        if block.use == .resident { resident.insert(block) } else { returned.insert(block) }
    }

    private mutating func withdraw(_ block: MemoryBlock) {
        idleByteCount -= Self.idleByteCount(of: block)
        if block.use == .resident { resident.remove(block) } else { returned.remove(block) }
    }

    private static func idleByteCount(of block: MemoryBlock) -> Int {
        block.use == .resident && block.byteCount >= smallestReturnedByteCount ? block.byteCount : 0
    }

    /// Takes another region, whose only block ends before a header that is never free.
    private mutating func newRegion() -> MemoryBlock {
        let region = MemoryRegion(byteCount: MemoryPool.regionByteCount)
        regions.append(region)
        region.firstBlock.set(byteCount: MemoryPool.regionByteCount - MemoryBlock.granuleByteCount, .returned)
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
                idle += Self.idleByteCount(of: block)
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
