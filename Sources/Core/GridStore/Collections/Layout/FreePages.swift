/// The free lists of a collection that grows in place, which reuses the memory of its pages instead of being packed.
///
/// Pages have one of a few sizes, four to each power of two. The first word of a free page is the offset of the next one of its size.
struct FreePages: BitwiseCopyable {
    /// Such a collection has larger pages, which keeps its page tables short.
    static var pageByteCount: Int { 4_096 }

    private static var sizeCount: Int { 80 }

    /// Where the heads of the lists are; zero in a collection that has none.
    private var offset: UInt32 = 0

    init() {}

    init(in memory: inout ImageMemory) {
        offset = UInt32(memory.allocate(4 * Self.sizeCount))
        for size in 0..<Self.sizeCount { memory.store(UInt32(0), at: head(of: size)) }
    }

    var exist: Bool { offset != 0 }

    /// The capacity of the page that ``take(_:in:)`` returns.
    static func capacity(for byteCount: Int) -> Int { capacity(ofSize: size(for: byteCount)) }

    func take(_ byteCount: Int, in memory: inout ImageMemory) -> (offset: Int, capacity: Int) {
        let size = Self.size(for: byteCount)
        let (first, capacity) = (Int(memory.load(at: head(of: size)) as UInt32), Self.capacity(ofSize: size))
        guard first != 0 else { return (memory.allocate(capacity), capacity) }
        memory.store(memory.load(at: first) as UInt32, at: head(of: size))
        return (first, capacity)
    }

    /// Does nothing in a collection without free lists, whose unused pages stay until it is packed.
    func release(_ page: PageTable.Page, in memory: borrowing ImageMemory) {
        guard exist, case let size = Self.size(for: page.capacity),
            Self.capacity(ofSize: size) == page.capacity
        else { return }
        memory.store(memory.load(at: head(of: size)) as UInt32, at: page.offset)
        memory.store(UInt32(page.offset), at: head(of: size))
    }

    private func head(of size: Int) -> Int { Int(offset) + 4 * size }

    /// The smallest size has room for the record that makes a full page split.
    private static func capacity(ofSize size: Int) -> Int {
        ((pageByteCount + 256) << (size / 4)) / 4 * (4 + size % 4)
    }

    private static func size(for byteCount: Int) -> Int {
        var size = 0
        while capacity(ofSize: size) < byteCount { size += 1 }
        return size
    }
}
