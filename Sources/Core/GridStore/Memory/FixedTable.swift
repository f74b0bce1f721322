/// A fixed number of values side by side, which stay where they are.
///
/// Unlike an array, it can hold noncopyable values, and access through a pointer to an element needs no reference counting.
@safe struct FixedTable<Element: ~Copyable & Sendable>: ~Copyable, Sendable {
    /// Two cache lines, because processors fetch lines in pairs.
    private static var alignment: Int { 128 }

    private let count: Int
    // Memory safety: the address of `count` initialised elements.
    private let address: UInt

    /// Makes a table of `count` elements, the first of which is `element(0)`.
    init(count: Int, _ element: (Int) -> Element) {
        let memory = UnsafeMutableRawPointer.allocate(
            byteCount: count * MemoryLayout<Element>.stride, alignment: Self.alignment)
        let elements = unsafe memory.bindMemory(to: Element.self, capacity: count)
        // Safe because the allocation has room for `count` elements.
        for number in 0..<count { unsafe (elements + number).initialize(to: element(number)) }
        address = UInt(bitPattern: elements)
        self.count = count
    }

    deinit {
        // Safe because all elements are initialised, and `init` allocated the memory.
        unsafe base.deinitialize(count: count)
        unsafe UnsafeMutableRawPointer(base).deallocate()
    }

    private var base: UnsafeMutablePointer<Element> {
        @inline(__always) get { unsafe UnsafeMutablePointer(bitPattern: address).unsafelyUnwrapped }
    }

    subscript(number: Int) -> Element {
        _read {
            precondition(number >= 0 && number < count, "element \(number) of \(count)")
            yield unsafe base[number]
        }
    }

    /// A pointer to an element, valid as long as the table lives; release builds do not check `number`.
    @inline(__always)
    @unsafe func pointer(to number: Int) -> UnsafePointer<Element> {
        assert(number >= 0 && number < count, "element \(number) of \(count)")
        return unsafe UnsafePointer(base + number)
    }
}
