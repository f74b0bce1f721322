/// A way in which Redis packs the items of a small collection into one string.
///
/// All numbers are little-endian unless noted.
enum PackedForm: String {
    case zipmap
    case ziplist
    case listpack
    case intset

    private static let endMark: UInt8 = 0xFF

    /// Appends the items in `bytes`; returns `false` when these are damaged.
    func unpack(_ bytes: [UInt8], into items: inout ItemList) -> Bool {
        var input = RDBInput(bytes, count: bytes.count)
        do throws(RDBProblem) {
            let isSound =
                switch self {
                case .zipmap: try Self.unpackZipmap(&input, into: &items)
                case .ziplist, .listpack: try unpackEntries(&input, byteCount: bytes.count, into: &items)
                case .intset: try Self.unpackIntset(&input, into: &items)
                }
            return items.isOversized || isSound && input.isAtEnd()
        } catch {
            return false
        }
    }

    /// The width of an integer (4 bytes), their count (4), and the integers.
    private static func unpackIntset(_ input: inout RDBInput, into items: inout ItemList) throws(RDBProblem)
        -> Bool
    {
        let (width, count) = (try input.littleEndian(byteCount: 4), try input.littleEndian(byteCount: 4))
        guard [2, 4, 8].contains(width) else { return false }
        for _ in 0..<count {
            guard !items.isOversized else { break }
            items.append(try input.digits(byteCount: Int(width)))
        }
        return true
    }

    /// A count that is not to be trusted (1 byte); then for each pair a length, the field, a length, the number of unused bytes
    /// (1), the value and the unused bytes.
    private static func unpackZipmap(_ input: inout RDBInput, into items: inout ItemList) throws(RDBProblem)
        -> Bool
    {
        try input.skip(1)
        while !items.isOversized, case let first = try input.byte(), first != endMark {
            items.append(try input.bytes(try input.shortLength(beginning: first)))
            let byteCount = try input.shortLength(beginning: try input.byte())
            let unusedByteCount = Int(try input.byte())
            items.append(try input.bytes(byteCount))
            try input.skip(unusedByteCount)
        }
        return true
    }

    /// The length of all (4 bytes), in a ziplist the offset of the last entry (4), the count (2; 65,535 for many), and the entries.
    private func unpackEntries(_ input: inout RDBInput, byteCount: Int, into items: inout ItemList)
        throws(RDBProblem) -> Bool
    {
        guard try input.littleEndian(byteCount: 4) == byteCount else { return false }
        if self == .ziplist { try input.skip(4) }
        let announcedCount = try input.littleEndian(byteCount: 2)
        var count = 0
        while !items.isOversized, case let first = try input.byte(), first != Self.endMark {
            let item =
                self == .ziplist
                ? try input.ziplistEntry(beginning: first) : try input.listpackEntry(beginning: first)
            guard let item else { return false }
            items.append(item)
            count += 1
        }
        return announcedCount == count || announcedCount == UInt16.max
    }
}

extension RDBInput {
    /// One byte, or 254 and four more.
    fileprivate mutating func shortLength(beginning first: UInt8) throws(RDBProblem) -> Int {
        first < 254 ? Int(first) : Int(try littleEndian(byteCount: 4))
    }

    /// The length of the entry before, an encoding and the content; `nil` when it is damaged.
    fileprivate mutating func ziplistEntry(beginning first: UInt8) throws(RDBProblem) -> [UInt8]? {
        _ = try shortLength(beginning: first)
        let encoding = try byte()
        return switch encoding {
        case ..<0x40: try bytes(Int(encoding))
        case ..<0x80: try bytes(Int(encoding & 0x3F) << 8 | Int(try byte()))
        case ..<0xC0: try bytes(Int(try bigEndian(byteCount: 4)))
        case 0xC0: try digits(byteCount: 2)
        case 0xD0: try digits(byteCount: 4)
        case 0xE0: try digits(byteCount: 8)
        case 0xF0: try digits(byteCount: 3)
        case 0xF1...0xFD: Array(String(encoding - 0xF1).utf8)
        case 0xFE: try digits(byteCount: 1)
        default: nil
        }
    }

    /// An encoding, the content, and the length of both in groups of seven bits; `nil` when it is damaged.
    fileprivate mutating func listpackEntry(beginning encoding: UInt8) throws(RDBProblem) -> [UInt8]? {
        let start = offset - 1
        guard let item = try listpackContent(encoding) else { return nil }
        let byteCount = offset - start
        // Some lengths are written with a leading zero, so the number of groups does not follow from the length.
        var told = 0
        for _ in 0..<5 where told < byteCount { told = told << 7 | Int(try byte() & 0x7F) }
        return told == byteCount ? item : nil
    }

    private mutating func listpackContent(_ encoding: UInt8) throws(RDBProblem) -> [UInt8]? {
        switch encoding {
        case ..<0x80: return Array(String(encoding).utf8)
        case ..<0xC0: return try bytes(Int(encoding & 0x3F))
        case ..<0xE0:
            let bits = Int(encoding & 0x1F) << 8 | Int(try byte())
            return Array(String(bits < 4_096 ? bits : bits - 8_192).utf8)
        case ..<0xF0: return try bytes(Int(encoding & 0x0F) << 8 | Int(try byte()))
        case 0xF0: return try bytes(Int(try littleEndian(byteCount: 4)))
        case 0xF1...0xF3: return try digits(byteCount: Int(encoding - 0xEF))
        case 0xF4: return try digits(byteCount: 8)
        default: return nil
        }
    }
}
