private import CGridMemory

/// Address space that came from the system in one piece.
@safe struct MemoryRegion {
    // Memory safety: the beginning of a mapping.
    private let address: UInt

    /// Maps a region, which the operating system backs with memory when it is first written to.
    init(byteCount: Int) {
        guard let start = unsafe grid_map(byteCount) else {
            preconditionFailure("the system has no \(byteCount) bytes for the store")
        }
        address = UInt(bitPattern: start)
    }

    /// Reserves a region of which only the first `usable` bytes can be accessed so far.
    init?(reserving byteCount: Int, usable: Int) {
        guard let start = unsafe grid_reserve(byteCount) else { return nil }
        guard unsafe grid_commit(start, usable) else {
            unsafe grid_unmap(start, byteCount)
            return nil
        }
        address = UInt(bitPattern: start)
    }

    /// The region that begins with `block`.
    init(of block: MemoryBlock) {
        address = block.address - Self.offset
    }

    /// The offset of the first block, chosen so that its payload is aligned.
    private static var offset: UInt { UInt(MemoryBlock.granuleByteCount - MemoryBlock.headerByteCount) }

    var start: UnsafeMutableRawPointer? { unsafe UnsafeMutableRawPointer(bitPattern: address) }

    var firstBlock: MemoryBlock { MemoryBlock(at: address + Self.offset) }
}
