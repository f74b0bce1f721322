/// Reads the numbers and strings that the format is made of, front to back, from one chunk of bytes at a time.
///
/// Allocations grow with the bytes that have arrived, never with a length that the input announces.
struct RDBInput {
    private var chunk: [UInt8]
    private var position = 0
    /// Where the chunk begins in the input.
    private var chunkOffset = 0
    /// Where the input ends; `Int.max` if its length is unknown.
    private let end: Int
    private let nextChunk: (() -> [UInt8])?
    /// The checksum of the chunks before this one.
    private var earlierChecksum = CRC64()

    /// Reads the first `count` of `bytes`.
    init(_ bytes: [UInt8], count: Int) {
        (chunk, end, nextChunk) = (bytes, count, nil)
    }

    /// Reads what `nextChunk` returns, until that is empty.
    init(byteCount: Int?, nextChunk: @escaping () -> [UInt8]) {
        (chunk, end, self.nextChunk) = ([], byteCount ?? .max, nextChunk)
    }

    var offset: Int { chunkOffset + position }

    /// The checksum of all bytes read so far.
    var checksum: UInt64 {
        var checksum = earlierChecksum
        checksum.combine(chunk, count: position)
        return checksum.value
    }

    mutating func isAtEnd() -> Bool { offset == end || position == chunk.count && !advance() }

    /// The next byte, which stays unread; `nil` at the end.
    mutating func peek() -> UInt8? { isAtEnd() ? nil : chunk[position] }

    private mutating func advance() -> Bool {
        guard let nextChunk else { return false }
        earlierChecksum.combine(chunk, count: chunk.count)
        (chunkOffset, position, chunk) = (offset, 0, nextChunk())
        return !chunk.isEmpty
    }

    // MARK: Bytes

    mutating func byte() throws(RDBProblem) -> UInt8 {
        guard !isAtEnd() else { throw RDBProblem(.truncated, at: offset) }
        position += 1
        return chunk[position - 1]
    }

    mutating func bytes(_ count: Int) throws(RDBProblem) -> [UInt8] { try take(count, keeps: true) }

    mutating func skip(_ count: Int) throws(RDBProblem) { _ = try take(count, keeps: false) }

    private mutating func take(_ count: Int, keeps: Bool) throws(RDBProblem) -> [UInt8] {
        let start = offset
        guard count <= end - start else { throw RDBProblem(.truncated, at: start) }
        var (taken, rest) = ([UInt8](), count)
        while rest > 0 {
            guard position < chunk.count || advance() else { throw RDBProblem(.truncated, at: start) }
            let step = min(rest, chunk.count - position)
            if keeps { taken += chunk[position..<position + step] }
            (position, rest) = (position + step, rest - step)
        }
        return taken
    }

    // MARK: Numbers

    mutating func littleEndian(byteCount: Int) throws(RDBProblem) -> UInt64 {
        var number: UInt64 = 0
        for index in 0..<byteCount { number |= UInt64(try byte()) << UInt64(8 * index) }
        return number
    }

    mutating func bigEndian(byteCount: Int) throws(RDBProblem) -> UInt64 {
        try littleEndian(byteCount: byteCount).byteSwapped >> UInt64(64 - 8 * byteCount)
    }

    /// A little-endian integer in two's complement, as the decimal digits that it stands for.
    mutating func digits(byteCount: Int) throws(RDBProblem) -> [UInt8] {
        let shift = 64 - 8 * byteCount
        return Array(String(Int64(bitPattern: try littleEndian(byteCount: byteCount) << shift) >> shift).utf8)
    }

    /// A number in the encoding of lengths.
    ///
    ///     00xxxxxx    01xxxxxx xxxxxxxx    0x80 and 4 bytes    0x81 and 8 bytes    (big-endian)
    mutating func number() throws(RDBProblem) -> UInt64 { try number(beginning: try byte()) }

    private mutating func number(beginning first: UInt8) throws(RDBProblem) -> UInt64 {
        switch first {
        case ..<0x40: UInt64(first)
        case ..<0x80: UInt64(first & 0x3F) << 8 | UInt64(try byte())
        case 0x80: try bigEndian(byteCount: 4)
        case 0x81: try bigEndian(byteCount: 8)
        default: throw RDBProblem(.damaged("length"), at: offset - 1)
        }
    }

    mutating func skipNumbers(_ count: Int) throws(RDBProblem) {
        for _ in 0..<count { _ = try number() }
    }

    /// Reads a count of items, and rejects one that exceeds the remaining bytes, since each item takes at least one.
    mutating func count() throws(RDBProblem) -> Int { try count(beginning: try byte()) }

    private mutating func count(beginning first: UInt8) throws(RDBProblem) -> Int {
        let start = offset - 1
        let count = try number(beginning: first)
        guard count <= end - offset else { throw RDBProblem(.truncated, at: start) }
        return Int(count)
    }

    // MARK: Strings

    /// Reads a plain, integer-encoded or compressed string; skips it and returns `nil` if it exceeds `maximumByteCount`.
    mutating func string(maximumByteCount: Int) throws(RDBProblem) -> [UInt8]? {
        let first = try byte()
        switch first {
        case 0xC0...0xC2:
            let digits = try digits(byteCount: 1 << Int(first & 3))
            return digits.count <= maximumByteCount ? digits : nil
        case 0xC3:
            return try compressedString(maximumByteCount: maximumByteCount)
        default:
            let count = try count(beginning: first)
            let bytes = try take(count, keeps: count <= maximumByteCount)
            return count <= maximumByteCount ? bytes : nil
        }
    }

    mutating func skipString() throws(RDBProblem) { _ = try string(maximumByteCount: -1) }

    private mutating func compressedString(maximumByteCount: Int) throws(RDBProblem) -> [UInt8]? {
        let damage = RDBProblem(.damaged("compressed string"), at: offset - 1)
        guard let block = LZFBlock(byteCount: UInt64(try count()), expandedByteCount: try number()) else {
            throw damage
        }
        guard block.expandedByteCount <= maximumByteCount else {
            try skip(block.byteCount)
            return nil
        }
        guard let expanded = block.expand(try bytes(block.byteCount)) else { throw damage }
        return expanded
    }
}
