/// The pages of a ``RecordRun`` in their order, as an array in an ``ImageMemory``; a single one needs no array.
struct PageTable: BitwiseCopyable {
    struct Page: BitwiseCopyable {
        /// The least hash that belongs into the page, or the first score in it.
        var key: UInt64 = 0
        private var fields = (offset: UInt32(0), used: UInt32(0), capacity: UInt32(0), liveCount: UInt32(0))

        var offset: Int {
            get { Int(fields.offset) }
            set { fields.offset = UInt32(newValue) }
        }
        var used: Int {
            get { Int(fields.used) }
            set { fields.used = UInt32(newValue) }
        }
        var capacity: Int {
            get { Int(fields.capacity) }
            set { fields.capacity = UInt32(newValue) }
        }
        /// How many of its records are not removal records.
        var liveCount: Int {
            get { Int(fields.liveCount) }
            set { fields.liveCount = UInt32(newValue) }
        }

        /// An empty page with room for so many bytes.
        init(capacity: Int, in memory: inout ImageMemory) {
            let free = memory.growth.freePages
            (offset, self.capacity) =
                free.exist ? free.take(capacity, in: &memory) : (memory.allocate(capacity), capacity)
        }

        /// Moves the records to memory with room for so many bytes.
        mutating func move(toCapacity byteCount: Int, in memory: inout ImageMemory) {
            let target = Page(capacity: byteCount, in: &memory)
            memory.move(used, from: offset, to: target.offset)
            release(in: memory)
            (offset, capacity) = (target.offset, target.capacity)
        }

        func release(in memory: borrowing ImageMemory) { memory.growth.freePages.release(self, in: memory) }

        /// A page that these bytes fill.
        init(bytes: Range<Int>, liveCount: Int) {
            (offset, used, capacity) = (bytes.lowerBound, bytes.count, bytes.count)
            self.liveCount = liveCount
        }

        func bytes(in memory: borrowing ImageMemory) -> ByteView { memory.view(at: offset, count: used) }
    }

    static var stride: Int { MemoryLayout<Page>.stride }

    private var offset = 0
    private var capacity = 0
    private(set) var count = 0
    /// The page, while there is no array.
    private var sole = Page(bytes: 0..<0, liveCount: 0)

    init() {}

    init(sole: Page) { (self.sole, count) = (sole, 1) }

    init(capacity: Int, in memory: inout ImageMemory) {
        offset = memory.allocate(capacity * Self.stride)
        self.capacity = capacity
    }

    @inline(__always)
    func page(_ index: Int, in memory: borrowing ImageMemory) -> Page {
        precondition(index < count, "a page outside of its table")
        return capacity == 0 ? sole : memory.load(at: offset &+ index &* Self.stride)
    }

    @inline(__always)
    mutating func set(_ page: Page, at index: Int, in memory: borrowing ImageMemory) {
        guard capacity > 0 else { return sole = page }
        memory.store(page, at: offset &+ index &* Self.stride)
    }

    mutating func insert(_ page: Page, at index: Int, in memory: inout ImageMemory) {
        if capacity == 0 {
            guard count > 0 else { return self = PageTable(sole: page) }
            capacity = 2
            offset = memory.allocate(capacity * Self.stride)
            set(sole, at: 0, in: memory)
        }
        if count == capacity {
            capacity += 1 + capacity / 2
            let larger = memory.allocate(capacity * Self.stride)
            memory.move(count * Self.stride, from: offset, to: larger)
            offset = larger
        }
        let start = offset + index * Self.stride
        memory.move((count - index) * Self.stride, from: start, to: start + Self.stride)
        count += 1
        set(page, at: index, in: memory)
    }

    mutating func remove(at index: Int, in memory: borrowing ImageMemory) {
        count -= 1
        let start = offset + index * Self.stride
        memory.move((count - index) * Self.stride, from: start + Self.stride, to: start)
    }

    mutating func keepFirst(_ keptCount: Int) { count = min(count, keptCount) }

    /// A short range of pages that includes the page of a 48-bit hash; hashes are uniform, so two interpolation steps usually find one.
    @inline(__always)
    func neighbourhood(ofHash hash: UInt64, in memory: borrowing ImageMemory) -> Range<Int> {
        guard count > 64, hash < 1 << 48 else { return 0..<count }
        var guess = (Int(hash >> 16) &* count) >> 32
        guess &+= ((Int(hash >> 16) &- Int(page(guess, in: memory).key >> 16)) &* count) >> 32
        guard guess >= 4, guess &+ 4 < count, page(guess &- 4, in: memory).key <= hash,
            page(guess &+ 4, in: memory).key > hash
        else { return 0..<count }
        return guess &- 4..<guess &+ 4
    }

    /// The last of some pages whose key is at most `key`, or else the first; it takes no branch that a processor could mispredict.
    @inline(__always)
    func last(withKeyUpTo key: UInt64, among pages: Range<Int>, in memory: borrowing ImageMemory) -> Int {
        var (low, count) = (pages.lowerBound, pages.count)
        while count > 1 {
            let half = count >> 1
            let middle: Page = memory.load(at: offset &+ (low &+ half) &* Self.stride)
            low &+= half & ((middle.key > key ? 1 : 0) &- 1)
            count &-= half
        }
        return low
    }

    /// Binary search for the last page that satisfies `beginsBefore`, or else the first; the matching pages must come first.
    @inline(__always)
    func search(among pages: Range<Int>, in memory: borrowing ImageMemory, beginsBefore: (Page) -> Bool)
        -> Int
    {
        var (low, high) = (pages.lowerBound, pages.upperBound)
        while high &- low > 1 {
            let middle = (low &+ high) >> 1
            if beginsBefore(page(middle, in: memory)) { low = middle } else { high = middle }
        }
        return low
    }
}
