/// A stretch of the memory of a ``MemoryPool``, as a view.
///
///     offset  bytes
///          0      8   the size of the block before, zero for the first one of a region; in a mapping of its own, its charge
///          8      8   the size of this block, and in its lowest two bits the use
///         16          the payload; in a free block, the next and previous block of its free list, 8 bytes each
///
/// Blocks are adjacent. Their sizes are whole granules, and their payloads are aligned to granules.
@safe struct MemoryBlock: ShelvedBlock {
    enum Use: UInt {
        case taken
        /// Taken, and a mapping of its own.
        case mapped
        /// Free, and possibly still backed by physical memory.
        case resident
        /// Free, and its physical memory was returned to the operating system, except at its two ends.
        case returned
    }

    static let granuleByteCount = 64
    static let headerByteCount = 16
    private static let useMask: UInt = 3

    // Memory safety: the address of a block of a pool that is locked, or of one that was taken from it.
    let address: UInt

    init(at address: UInt) {
        self.address = address
    }

    /// The block whose memory was handed out.
    init(of memory: UnsafeMutableRawPointer) {
        address = UInt(bitPattern: memory) - UInt(Self.headerByteCount)
    }

    /// Rounds up to whole granules.
    static func rounded(_ byteCount: Int) -> Int {
        (byteCount + granuleByteCount - 1) / granuleByteCount * granuleByteCount
    }

    /// The payload, which the pool hands out.
    var memory: UnsafeMutableRawPointer { unsafe pointer(toByteOffset: Self.headerByteCount) }

    /// The size, header included.
    var byteCount: Int { Int(self[8] & ~Self.useMask) }

    var use: Use { Use(rawValue: self[8] & Self.useMask) ?? .taken }

    var isFree: Bool { use == .resident || use == .returned }

    /// The block behind this one.
    var following: MemoryBlock { MemoryBlock(at: address + UInt(byteCount)) }

    /// The block before this one, if there is one.
    var preceding: MemoryBlock? { self[0] == 0 ? nil : MemoryBlock(at: address - self[0]) }

    /// How many bytes of a mapped block the pool has charged to the store's reserve.
    var chargedByteCount: Int {
        get { Int(self[0]) }
        nonmutating set { self[0] = UInt(newValue) }
    }

    /// Sets the block's size and use, and records the size in the following block's header.
    func set(byteCount: Int, _ use: Use) {
        self[8] = UInt(byteCount) | use.rawValue
        if use != .mapped { following[0] = UInt(byteCount) }
    }

    /// The next block in the free list; see ``MemoryShelf``.
    var next: MemoryBlock? {
        get { self[16] == 0 ? nil : MemoryBlock(at: self[16]) }
        nonmutating set { self[16] = newValue?.address ?? 0 }
    }

    /// The previous block in the free list.
    var previous: MemoryBlock? {
        get { self[24] == 0 ? nil : MemoryBlock(at: self[24]) }
        nonmutating set { self[24] = newValue?.address ?? 0 }
    }

    /// Poisons the payload, apart from the links of the free list.
    func poison() {
        guard Poison.isEnabled else { return }
        unpoison(byteCount: 0)
        unsafe Poison(32..<byteCount, from: pointer(toByteOffset: 0)).apply()
    }

    /// Lifts the poison from the first `byteCount` bytes, and from the header and links of a block that is split off behind them.
    func unpoison(byteCount: Int) {
        guard Poison.isEnabled else { return }
        unsafe Poison(0..<min(byteCount + 32, self.byteCount), from: pointer(toByteOffset: 0)).lift()
    }

    /// A word of the header, or of the memory of a free block.
    private subscript(offset: Int) -> UInt {
        get { unsafe pointer(toByteOffset: offset).load(as: UInt.self) }
        nonmutating set { unsafe pointer(toByteOffset: offset).storeBytes(of: newValue, as: UInt.self) }
    }

    private func pointer(toByteOffset offset: Int) -> UnsafeMutableRawPointer {
        unsafe UnsafeMutableRawPointer(bitPattern: address + UInt(offset)).unsafelyUnwrapped
    }
}
