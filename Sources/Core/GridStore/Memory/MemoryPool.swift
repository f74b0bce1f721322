private import CGridMemory
import GridCollections

/// The memory of a store: what its pages and large entries are cut from.
///
/// It takes address space from the system, a region at a time, and cuts blocks from it. Free neighbours become one block. All
/// shards share it, so what one has given up serves the next one that needs memory, whichever thread comes. The allocator of the
/// system keeps freed memory for the thread that had asked for it, and a store that is written to by several threads in turn grows to
/// several times its limit.
///
/// Source: Knuth, "The Art of Computer Programming", volume 1, section 2.5, for blocks that know their neighbours.
final class MemoryPool: Sendable {
    static let regionByteCount = 32 << 20
    /// Larger blocks are mapped on their own.
    private static let largestByteCount = regionByteCount / 4
    /// How much the system gets back at a time, about: that takes it a millisecond.
    static let returnedByteCount = 16 << 20

    private let shelves = Locked(MemoryShelves())

    deinit {
        shelves.withLock { shelves in
            // Nobody is left who could have memory of the store.
            for region in shelves.regions { unsafe grid_unmap(region.start, Self.regionByteCount) }
        }
    }

    /// Hands out memory whose content is undefined, aligned to 64 bytes.
    func allocate(byteCount: Int) -> UnsafeMutableRawPointer {
        let size = MemoryBlock.rounded(MemoryBlock.headerByteCount + byteCount)
        guard size > Self.largestByteCount else {
            let (block, hasSurplus) = shelves.withLock { ($0.take(byteCount: size), $0.hasSurplus) }
            // Until the next sweep, the holes that smaller blocks have left would add up.
            if hasSurplus { _ = giveBack(byteCount: size) }
            return unsafe block.memory
        }
        let block = MemoryRegion(byteCount: size + MemoryBlock.granuleByteCount).firstBlock
        block.set(byteCount: size, .mapped)
        return unsafe block.memory
    }

    /// Takes back what was handed out.
    @unsafe func free(_ memory: UnsafeMutableRawPointer) {
        let block = unsafe MemoryBlock(of: memory)
        if block.use == .mapped {
            let region = MemoryRegion(of: block)
            unsafe grid_unmap(region.start, block.byteCount + MemoryBlock.granuleByteCount)
        } else {
            shelves.withLock { shelves in shelves.release(block, as: .resident) }
        }
    }

    /// Checks the blocks of all regions.
    func checkInvariants() { shelves.withLock { shelves in shelves.checkInvariants() } }

    /// Gives the memory of some free blocks back to the system, that of the largest first; the addresses stay.
    ///
    /// It is not done at once when a block is freed, because the next write may need it.
    ///
    /// - Returns: whether there may be more.
    func giveBack(byteCount wanted: Int = returnedByteCount) -> Bool {
        var byteCount = 0
        while byteCount < wanted {
            // Meanwhile nobody else has the block, and nobody waits.
            guard let block = shelves.withLock({ $0.takeResident() }) else { return false }
            byteCount += block.byteCount
            unsafe grid_give_back(block.memory, block.byteCount - MemoryBlock.headerByteCount)
            shelves.withLock { shelves in shelves.release(block, as: .returned) }
        }
        return true
    }
}
