private import CGridMemory
private import GridCollections

/// Borrowed bytes that can be kept in arrays and tuples, which a span cannot; every access is checked against the count.
///
/// Memory safety: a view is used only while its bytes stay in place: within the closure that lends it, or until the
/// ``ImageMemory`` that it points into is changed.
@safe struct ByteView {
    private let start: UnsafeRawPointer?
    let count: Int

    static var empty: ByteView { unsafe ByteView(nil, count: 0) }

    @inline(__always)
    init(_ start: UnsafeRawPointer?, count: Int) {
        unsafe self.start = start
        self.count = count
    }

    @inline(__always)
    static func lend<Result>(_ bytes: Span<UInt8>, to body: (ByteView) -> Result) -> Result {
        unsafe bytes.withUnsafeBytes { unsafe body(ByteView($0.baseAddress, count: $0.count)) }
    }

    var isEmpty: Bool { count == 0 }

    @inline(__always)
    subscript(index: Int) -> UInt8 {
        precondition(UInt(bitPattern: index) < UInt(bitPattern: count), "a byte outside of a view")
        // Without the optimiser, `load` runs in the standard library, where the address sanitizer does not see it.
        return unsafe start.unsafelyUnwrapped.loadUnaligned(fromByteOffset: index, as: UInt8.self)
    }

    @inline(__always)
    func part(from offset: Int, count length: Int) -> ByteView {
        precondition(offset >= 0 && length >= 0 && length <= count &- offset, "a part outside of a view")
        return unsafe ByteView(UnsafeRawPointer(bitPattern: Int(bitPattern: start) &+ offset), count: length)
    }

    /// Skips ``ElementRecord``s whose counts take one byte each, as long as `isSkipped` holds; returns where it stopped.
    ///
    /// It never skips the last record, so that one comparison checks both a record and the counts of the next.
    @inline(__always)
    func skipShortRecords(
        from first: Int, while isSkipped: (_ member: ByteView, _ rest: ByteView, _ isRemoved: Bool) -> Bool
    ) -> Int {
        guard let start = unsafe start, first >= 0, first < count &- 1 else { return first }
        var offset = first
        // Safe because the counts, and then the whole record, are checked against the view before they are read.
        while true {
            let counts = unsafe Int(start.loadUnaligned(fromByteOffset: offset, as: UInt16.self).littleEndian)
            let (memberCount, restCount) = (counts & 0x7F, counts &>> 9)
            let end = offset &+ 2 &+ memberCount &+ restCount
            guard counts & 0x8080 == 0, end < count &- 1,
                unsafe isSkipped(
                    ByteView(start + (offset &+ 2), count: memberCount),
                    ByteView(start + (end &- restCount), count: restCount), counts & 0x100 != 0)
            else { break }
            offset = end
        }
        return offset
    }

    @inline(__always)
    func dropping(_ offset: Int) -> ByteView { part(from: offset, count: count - offset) }

    /// The eight bytes at `offset`, the lowest first.
    @inline(__always)
    func word(at offset: Int) -> UInt64 {
        precondition(offset >= 0 && offset <= count &- 8, "a word outside of a view")
        return UInt64(
            littleEndian: unsafe start.unsafelyUnwrapped.loadUnaligned(
                fromByteOffset: offset, as: UInt64.self))
    }

    /// Prefetches the first kilobyte, so that a walk over its records does not wait for each cache line.
    @inline(__always)
    func prefetch() {
        for offset in stride(from: 0, to: min(count, 1_024), by: 64) {
            unsafe grid_prefetch(start.unsafelyUnwrapped + offset)
        }
    }

    var copy: [UInt8] { withSpan { [UInt8](copying: $0) } }

    @inline(__always)
    func withSpan<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        let buffer = unsafe UnsafeBufferPointer(
            start: start?.assumingMemoryBound(to: UInt8.self), count: count)
        return body(unsafe buffer.span)
    }

    @inline(__always)
    func copy(to target: UnsafeMutableRawPointer) {
        if let start = unsafe start { unsafe target.copyMemory(from: start, byteCount: count) }
    }

    @inline(__always)
    func equals(_ other: ByteView) -> Bool {
        // Compares the last byte first, because names often differ only at the end.
        guard count == other.count, count > 0 else { return count == other.count }
        return unsafe self[count &- 1] == other[count &- 1] && grid_same_bytes(start, other.start, count)
    }

    func precedes(_ other: ByteView) -> Bool {
        let common = min(count, other.count)
        var start = 0
        while start &+ 8 <= common, word(at: start) == other.word(at: start) { start &+= 8 }
        for index in start..<common where self[index] != other[index] {
            return self[index] < other[index]
        }
        return count < other.count
    }
}

/// Reads fields from a view, front to back; each read returns `nil` where the bytes are too few.
struct ByteCursor {
    let bytes: ByteView
    private(set) var offset: Int

    @inline(__always)
    init(_ bytes: ByteView, at offset: Int = 0) {
        self.bytes = bytes
        self.offset = offset
    }

    var isAtEnd: Bool { offset >= bytes.count }

    /// An integer in base 128, the lowest group first.
    @inline(__always)
    mutating func readNumber() -> UInt64? {
        if offset < bytes.count, case let byte = bytes[offset], byte < 0x80 {
            offset &+= 1
            return UInt64(byte)
        }
        var (number, shift) = (UInt64(0), UInt64(0))
        while offset < bytes.count, shift < 64 {
            let byte = bytes[offset]
            offset &+= 1
            number |= UInt64(byte & 0x7F) &<< shift
            if byte < 0x80 { return number }
            shift &+= 7
        }
        return nil
    }

    @inline(__always)
    mutating func readCount() -> Int? { readNumber().flatMap { $0 <= UInt32.max ? Int($0) : nil } }

    @inline(__always)
    mutating func read(_ count: Int) -> ByteView? {
        guard count <= bytes.count &- offset else { return nil }
        defer { offset &+= count }
        return bytes.part(from: offset, count: count)
    }

    @inline(__always)
    mutating func readCounted() -> ByteView? { readCount().flatMap { read($0) } }
}

extension [UInt8] {
    mutating func append(_ view: ByteView) { view.withSpan { append(copying: $0) } }

    /// Appends an integer as ``ByteCursor/readNumber()`` reads it.
    @inline(__always)
    mutating func append(number: UInt64) {
        var rest = number
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }

    mutating func append(counted view: ByteView) {
        append(number: UInt64(view.count))
        append(view)
    }
}
