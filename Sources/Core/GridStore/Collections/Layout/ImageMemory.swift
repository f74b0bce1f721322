private import CGridMemory

/// The one block of memory in which a collection is worked on; everything in it is named by its offset.
///
/// It begins in the place of an entry, or in memory of its own, and moves to a larger block of its own when it is full. So no change
/// fails halfway. Pieces are handed out one behind the other and are never given back: packing the collection drops them. In a
/// ``GrowableEntry`` it grows in place instead, and its pages are reused.
///
/// Memory safety: `base` points to `capacity` bytes that this value uses exclusively, and every access is checked against `capacity`.
@safe struct ImageMemory: ~Copyable {
    /// What the image of a ``GrowableEntry`` has; both are zero in any other.
    struct Growth: BitwiseCopyable {
        /// The capacity up to which there is address space.
        var reservedByteCount: UInt32 = 0
        var freePages = FreePages()
    }

    var growth = Growth()
    private var base: UnsafeMutableRawPointer
    private(set) var capacity: Int
    /// Where the next piece begins.
    var end = 0
    private(set) var isBorrowed: Bool

    init(capacity: Int) {
        unsafe base = .allocate(byteCount: capacity, alignment: 8)
        self.capacity = capacity
        isBorrowed = false
    }

    init(borrowing bytes: UnsafeMutableRawBufferPointer) {
        unsafe base = bytes.baseAddress.unsafelyUnwrapped
        capacity = bytes.count
        isBorrowed = true
    }

    deinit { if !isBorrowed { unsafe base.deallocate() } }

    var isGrowable: Bool { growth.freePages.exist }

    /// A longer page of records is split, unless it has one record.
    var pageByteCount: Int { isGrowable ? FreePages.pageByteCount : RecordRun.pageByteCount }

    /// Returns the offset of a new piece, and invalidates all views of this memory.
    @inline(__always)
    mutating func allocate(_ byteCount: Int) -> Int {
        if end + byteCount > capacity { grow(for: end + byteCount) }
        defer { end += byteCount }
        return end
    }

    @inline(never)
    private mutating func grow(for needed: Int) {
        // Small steps, because a full store evicts for each of them at once.
        let extended = needed + max(needed / 128, 64 << 10)
        if isBorrowed, extended <= growth.reservedByteCount, unsafe grid_commit(base, extended) {
            return capacity = extended
        }
        let byteCount = 2 * needed
        let larger = UnsafeMutableRawPointer.allocate(byteCount: byteCount, alignment: 8)
        unsafe larger.copyMemory(from: base, byteCount: end)
        if !isBorrowed { unsafe base.deallocate() }
        unsafe base = larger
        (capacity, isBorrowed) = (byteCount, false)
    }

    @inline(__always)
    func view(at offset: Int, count: Int) -> ByteView {
        unsafe ByteView(address(offset, count), count: count)
    }

    @inline(__always)
    func load<Value: BitwiseCopyable>(at offset: Int) -> Value {
        unsafe address(offset, MemoryLayout<Value>.size).loadUnaligned(as: Value.self)
    }

    @inline(__always)
    func store<Value: BitwiseCopyable>(_ value: Value, at offset: Int) {
        unsafe address(offset, MemoryLayout<Value>.size).storeBytes(of: value, as: Value.self)
    }

    /// Copies bytes, which may overlap the target, and advances `offset` behind them.
    @inline(__always)
    func write(_ bytes: ByteView, at offset: inout Int) {
        unsafe bytes.copy(to: address(offset, bytes.count))
        offset &+= bytes.count
    }

    /// Writes an integer as ``ByteCursor/readNumber()`` reads it, and advances `offset` past it.
    @inline(__always)
    func write(number: UInt64, at offset: inout Int) {
        var rest = number
        while rest >= 0x80 {
            store(UInt8(truncatingIfNeeded: rest | 0x80), at: offset)
            rest >>= 7
            offset &+= 1
        }
        store(UInt8(truncatingIfNeeded: rest), at: offset)
        offset &+= 1
    }

    @inline(__always)
    static func byteCount(ofNumber number: UInt64) -> Int {
        number < 0x80 ? 1 : (70 &- number.leadingZeroBitCount) / 7
    }

    @inline(__always)
    func move(_ count: Int, from source: Int, to target: Int) {
        var target = target
        write(view(at: source, count: count), at: &target)
    }

    @inline(__always)
    private func address(_ offset: Int, _ count: Int) -> UnsafeMutableRawPointer {
        precondition(offset >= 0 && count >= 0 && count <= capacity &- offset, "outside of a collection")
        return unsafe base + offset
    }
}
