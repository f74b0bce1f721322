private import CGridMemory
import GridCollections
private import Synchronization

/// The allocator for a store's pages and large entries.
///
/// It maps address space a region at a time, cuts blocks from it, and coalesces free neighbours. All shards share it, so memory that
/// one shard frees serves the next one, on any thread. The system allocator keeps freed memory for the thread that allocated it, so
/// with that allocator a store that several threads write to in turn would grow to several times its limit.
///
/// Source: Knuth, "The Art of Computer Programming", volume 1, section 2.5, for blocks that know their neighbours.
final class MemoryPool: Sendable {
    static let regionByteCount = 32 << 20
    /// Larger blocks are mapped on their own.
    private static let largestByteCount = regionByteCount / 4
    /// About how many bytes one call returns to the operating system, which takes it a millisecond.
    static let returnedByteCount = 16 << 20

    private let shelves = Locked(MemoryShelves(systemPageByteCount: grid_page_byte_count()))

    private let reserve: MemoryReserve
    private let grown = Atomic(0)

    /// Makes a pool that charges `reserve` for the free memory that it cannot return to the system.
    init(charging reserve: MemoryReserve) { self.reserve = reserve }

    var chargedByteCount: Int { shelves.withLock { $0.chargedByteCount } }

    /// The bytes of all ``GrowableEntry``s, which the pool charges to the reserve too.
    var growableByteCount: Int { grown.load(ordering: .relaxed) }

    /// Limits the charge from now on, and brings it up to date.
    func limitCharge(to byteCount: Int) {
        shelves.withLock { shelves in
            shelves.chargeLimit = byteCount
            charge(shelves.takeCharge())
        }
    }

    private func charge(_ byteCount: Int) {
        if byteCount > 0 { reserve.overdraw(byteCount) } else if byteCount < 0 { reserve.add(-byteCount) }
    }

    deinit {
        shelves.withLock { shelves in
            // Safe because the store is gone, so nothing refers to the regions.
            for region in shelves.regions { unsafe grid_unmap(region.start, Self.regionByteCount) }
        }
    }

    /// Hands out memory whose content is undefined, aligned to 64 bytes.
    func allocate(byteCount: Int) -> UnsafeMutableRawPointer {
        let size = MemoryBlock.rounded(MemoryBlock.headerByteCount + byteCount)
        guard size > Self.largestByteCount else {
            let (block, hasSurplus, due) = shelves.withLock {
                ($0.take(byteCount: size), $0.hasSurplus, $0.takeCharge())
            }
            charge(due)
            // Returns memory now, or the holes that smaller blocks have left would add up until the next sweep.
            if hasSurplus { _ = giveBack(byteCount: size) }
            return unsafe block.memory
        }
        let block = MemoryRegion(byteCount: size + MemoryBlock.granuleByteCount).firstBlock
        block.set(byteCount: size, .mapped)
        return unsafe block.memory
    }

    /// Hands out address space for a ``GrowableEntry``, of which only the first `usable` bytes can be accessed so far.
    func reserve(byteCount: Int, usable: Int) -> UnsafeMutableRawPointer? {
        let (size, lead) = (
            MemoryBlock.rounded(MemoryBlock.headerByteCount + byteCount), MemoryBlock.granuleByteCount
        )
        guard let block = MemoryRegion(reserving: lead + size, usable: lead + usable)?.firstBlock else {
            return nil
        }
        block.set(byteCount: size, .mapped)
        return unsafe block.memory
    }

    /// Sets how many bytes of memory from ``reserve(byteCount:usable:)`` are in use.
    @unsafe func charge(_ byteCount: Int, for memory: UnsafeMutableRawPointer) {
        let block = unsafe MemoryBlock(of: memory)
        let growth = byteCount - block.chargedByteCount
        block.chargedByteCount = byteCount
        grown.add(growth, ordering: .relaxed)
        charge(growth)
    }

    /// Frees memory that the pool has handed out.
    @unsafe func free(_ memory: UnsafeMutableRawPointer) {
        let block = unsafe MemoryBlock(of: memory)
        if block.use == .mapped {
            unsafe charge(0, for: memory)
            let region = MemoryRegion(of: block)
            unsafe grid_unmap(region.start, block.byteCount + MemoryBlock.granuleByteCount)
        } else {
            block.poison()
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
            // The block counts as taken meanwhile, so the system call is safe without holding the lock.
            guard let block = shelves.withLock({ $0.takeResident() }) else { return false }
            byteCount += block.byteCount
            unsafe grid_give_back(block.memory, block.byteCount - MemoryBlock.headerByteCount)
            shelves.withLock { shelves in shelves.release(block, as: .returned) }
        }
        return true
    }
}
