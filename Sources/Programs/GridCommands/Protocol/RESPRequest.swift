private import GridCollections

/// One request of a client, whose arguments stay in the receive buffer until a caller copies them.
///
/// The first argument is the name of the command.
package struct RESPRequest: Sendable {
    /// Where an argument lies, relative to the first byte of its request.
    struct ArgumentRange: Hashable, Sendable {
        // Requests are shorter than 2 GiB, see `RESPLimits`. Small ranges matter, because the shortest argument has
        // only six bytes on the wire.
        let offset: UInt32
        let byteCount: UInt32

        init(offset: Int, byteCount: Int) {
            self.offset = UInt32(offset)
            self.byteCount = UInt32(byteCount)
        }

        /// Skips the overflow checks, for a request that was read ahead: it has at most 99 arguments, with lengths of at most five digits.
        init(shortOffset offset: Int, byteCount: Int) {
            self.offset = UInt32(truncatingIfNeeded: offset)
            self.byteCount = UInt32(truncatingIfNeeded: byteCount)
        }
    }

    /// Everything that was received and not yet discarded.
    var buffer: [UInt8] = []
    /// Where the request begins in ``buffer``.
    var start = 0
    /// The argument ranges, starting at ``firstRange``; other elements belong to requests that were read ahead, or are spare.
    var ranges: [ArgumentRange] = []
    private var firstRange = 0
    /// How many arguments the request has, its name included.
    package private(set) var count = 0
    /// Why the arguments were not kept; then there are none, and the request must not be carried out.
    package internal(set) var refusal: RESPRefusal?

    init(buffer: [UInt8] = [], ranges: [ArgumentRange] = [], refusal: RESPRefusal? = nil) {
        self.buffer = buffer
        (self.ranges, count) = (ranges, ranges.count)
        self.refusal = refusal
    }

    /// Creates a request from its arguments, without parsing.
    init(arguments: [[UInt8]]) {
        for argument in arguments {
            append(argument: buffer.count..<buffer.count + argument.count)
            buffer += argument
        }
    }

    /// Adds an argument that lies in the buffer.
    mutating func append(argument: Range<Int>) {
        let range = ArgumentRange(offset: argument.lowerBound - start, byteCount: argument.count)
        if firstRange + count < ranges.count {
            ranges[firstRange + count] = range
        } else {
            ranges.append(range)
        }
        count += 1
    }

    /// Forgets the arguments, and keeps their room unless it is large.
    @inline(__always)
    mutating func removeArguments() {
        (firstRange, count) = (0, 0)
        if ranges.count > 2_048 { ranges = [] }
    }

    /// Switches to the request that begins at `start` and whose arguments are the elements `own` of ``ranges``.
    @inline(__always)
    mutating func select(_ own: Range<Int>, from start: Int) {
        (self.start, firstRange, count) = (start, own.lowerBound, own.count)
    }

    /// How many bytes the request has up to the end of its last argument.
    var byteCount: Int { count == 0 ? 0 : range(at: count - 1).upperBound - start }

    /// A copy that owns its bytes, and so stays valid when the receive buffer is reused.
    var copy: RESPRequest {
        RESPRequest(
            buffer: Array(buffer[start..<start + byteCount]),
            ranges: Array(ranges[firstRange..<firstRange + count]),
            refusal: refusal)
    }

    /// The bytes of one argument, in place.
    ///
    /// - Precondition: `index` is below ``count``.
    @inline(__always)
    @_lifetime(borrow self)
    package func span(at index: Int) -> Span<UInt8> {
        buffer.span.extracting(range(at: index))
    }

    /// Where an argument lies in ``buffer``.
    @inline(__always)
    func range(at index: Int) -> Range<Int> {
        precondition(UInt(bitPattern: index) < UInt(bitPattern: count), "the request has no such argument")
        let range = ranges[firstRange &+ index]
        let lowerBound = start &+ Int(range.offset)
        // Safe because the byte count is unsigned, so the bounds are in order.
        return unsafe Range(uncheckedBounds: (lowerBound, lowerBound &+ Int(range.byteCount)))
    }

    /// A copy of the bytes of one argument.
    ///
    /// - Precondition: `index` is below ``count``.
    package func bytes(at index: Int) -> [UInt8] {
        [UInt8](copying: span(at: index))
    }

    /// Copies of all arguments from `index` on.
    package func bytes(from index: Int) -> [[UInt8]] {
        (min(index, count)..<count).map { bytes(at: $0) }
    }

    /// One argument as text; bytes that are not UTF-8 become replacement characters.
    package func text(at index: Int) -> String {
        String(decoding: bytes(at: index), as: UTF8.self)
    }

    /// Whether an argument is `keyword`, an upper-case ASCII word, in any case.
    package func isKeyword(_ keyword: StaticString, at index: Int) -> Bool {
        let argument = span(at: index)
        guard argument.count == keyword.utf8CodeUnitCount else { return false }
        // Safe because the bytes of a static string live as long as the program.
        let expected = unsafe UnsafeBufferPointer(start: keyword.utf8Start, count: keyword.utf8CodeUnitCount)
        for offset in argument.indices
        where unsafe argument[offset].lowercasedASCII != expected[offset].lowercasedASCII {
            return false
        }
        return true
    }

    /// One argument as a number, or `nil` when it is not one.
    package func integer(at index: Int) -> Int64? {
        Int64(decimal: span(at: index))
    }
}
