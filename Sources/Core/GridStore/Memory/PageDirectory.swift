import Synchronization

/// A table that owns pages of memory and finds them by number; it can be read while it grows.
///
/// Only the holder of the shard's lock writes. An outgrown table is not freed, because a reader may still be using it; all outgrown
/// tables together are smaller than the current one.
@safe struct PageDirectory: ~Copyable {
    // Memory safety: `table` is zero or the address of a table: its capacity, the address of the table before it, then
    // one address for each page, or zero for a missing page. Tables are freed only when no reader is left.
    private let table = Atomic<UInt>(0)
    let memory: MemoryPool

    private static let headerWordCount = 2
    private static let smallestCapacity = 8

    init(memory: MemoryPool) {
        self.memory = memory
    }

    deinit { removeAll() }

    /// The page with this number.
    ///
    /// A reader that knows of the page sees its address, because that was written first.
    @inline(__always)
    subscript(number: Int) -> UnsafeMutableRawPointer? {
        let word = unsafe Self.word(number &+ Self.headerWordCount, of: table.load(ordering: .acquiring))
        return unsafe UnsafeMutableRawPointer(bitPattern: word.pointee.load(ordering: .acquiring))
    }

    /// Allocates a page, whose content is undefined.
    ///
    /// - Precondition: there is none with this number, which is at most one more than the greatest so far.
    func add(_ number: Int, byteCount: Int) { unsafe set(number, to: memory.allocate(byteCount: byteCount)) }

    /// The same for the memory of an entry that exists already.
    func add(_ number: Int, adopting entry: GrowableEntry) { unsafe set(number, to: entry.relinquish()) }

    /// Frees a page, which no thread may be reading.
    func remove(_ number: Int) {
        // Safe because `add` allocated the page from this pool.
        if let page = unsafe self[number] { unsafe memory.free(page) }
        unsafe set(number, to: nil)
    }

    private func set(_ number: Int, to address: UnsafeMutableRawPointer?) {
        if number >= capacity { grow() }
        let word = unsafe Self.word(number + Self.headerWordCount, of: table.load(ordering: .relaxed))
        unsafe word.pointee.store(UInt(bitPattern: address), ordering: .releasing)
    }

    /// The bytes allocated.
    var byteCount: Int {
        var sum = 0
        var capacity = capacity
        while capacity >= Self.smallestCapacity {
            sum += Self.byteCount(capacity: capacity)
            capacity /= 2
        }
        return sum
    }

    /// The bytes that are added to ``byteCount`` when page `number` is the next.
    func growthByteCount(forPage number: Int) -> Int {
        number < capacity ? 0 : Self.byteCount(capacity: nextCapacity)
    }

    /// Frees all pages and tables; no reader may be active.
    func removeAll() {
        for number in 0..<capacity {
            // Safe because `add` allocated the page from this pool.
            if let page = unsafe self[number] { unsafe memory.free(page) }
        }
        var address = table.load(ordering: .relaxed)
        while address != 0 {
            let previous = unsafe Self.word(1, of: address).pointee.load(ordering: .relaxed)
            unsafe Self.word(0, of: address).deallocate()
            address = previous
        }
        table.store(0, ordering: .releasing)
    }

    private var capacity: Int {
        let address = table.load(ordering: .relaxed)
        return address == 0 ? 0 : Int(unsafe Self.word(0, of: address).pointee.load(ordering: .relaxed))
    }

    private var nextCapacity: Int { max(Self.smallestCapacity, capacity * 2) }

    private func grow() {
        let (previous, previousCapacity, capacity) = (table.load(ordering: .relaxed), capacity, nextCapacity)
        let words = UnsafeMutablePointer<Atomic<UInt>>.allocate(capacity: Self.headerWordCount + capacity)
        unsafe words.initialize(to: Atomic(UInt(capacity)))
        unsafe (words + 1).initialize(to: Atomic(previous))
        for number in 0..<capacity {
            let address = unsafe number < previousCapacity ? UInt(bitPattern: self[number]) : 0
            unsafe (words + Self.headerWordCount + number).initialize(to: Atomic(address))
        }
        table.store(UInt(bitPattern: words), ordering: .releasing)
    }

    private static func byteCount(capacity: Int) -> Int {
        (headerWordCount + capacity) * MemoryLayout<UInt>.stride
    }

    @inline(__always)
    private static func word(_ index: Int, of table: UInt) -> UnsafeMutablePointer<Atomic<UInt>> {
        unsafe UnsafeMutablePointer(bitPattern: table).unsafelyUnwrapped + index
    }
}
