/// A fixed number of values side by side, which stay where they are.
///
/// Unlike an array it takes values that cannot be copied, and whoever knows where one lies need not count references.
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
        // There is room for all of them.
        for number in 0..<count { unsafe (elements + number).initialize(to: element(number)) }
        address = UInt(bitPattern: elements)
        self.count = count
    }

    deinit {
        // All elements are initialised, and the memory was allocated above.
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

    /// Where an element lies, for as long as the table lives; nobody checks that there is one with this number.
    @inline(__always)
    @unsafe func pointer(to number: Int) -> UnsafePointer<Element> {
        assert(number >= 0 && number < count, "element \(number) of \(count)")
        return unsafe UnsafePointer(base + number)
    }
}
