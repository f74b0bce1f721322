/// The pages of a ``RecordRun`` in their order, as an array in an ``ImageMemory``.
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
        /// How many of its records are no removals.
        var liveCount: Int {
            get { Int(fields.liveCount) }
            set { fields.liveCount = UInt32(newValue) }
        }

        /// An empty page with room for so many bytes.
        init(capacity: Int, in memory: inout ImageMemory) {
            offset = memory.allocate(capacity)
            self.capacity = capacity
        }

        func bytes(in memory: borrowing ImageMemory) -> ByteView { memory.view(at: offset, count: used) }
    }

    static var stride: Int { MemoryLayout<Page>.stride }

    private var offset = 0
    private var capacity = 0
    private(set) var count = 0

    init() {}

    init(capacity: Int, in memory: inout ImageMemory) {
        offset = memory.allocate(capacity * Self.stride)
        self.capacity = capacity
    }

    @inline(__always)
    func page(_ index: Int, in memory: borrowing ImageMemory) -> Page {
        precondition(index < count, "a page outside of its table")
        return memory.load(at: offset &+ index &* Self.stride)
    }

    @inline(__always)
    func set(_ page: Page, at index: Int, in memory: borrowing ImageMemory) {
        memory.store(page, at: offset &+ index &* Self.stride)
    }

    mutating func insert(_ page: Page, at index: Int, in memory: inout ImageMemory) {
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

    /// The last page that `beginsBefore` holds for, or else the first; it holds for all up to some page.
    @inline(__always)
    func search(in memory: borrowing ImageMemory, beginsBefore: (Page) -> Bool) -> Int {
        var (low, high) = (0, count)
        while high &- low > 1 {
            let middle = (low &+ high) >> 1
            if beginsBefore(page(middle, in: memory)) { low = middle } else { high = middle }
        }
        return low
    }
}
