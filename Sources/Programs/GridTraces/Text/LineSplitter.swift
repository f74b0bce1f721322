/// What is wrong with a line of a trace.
struct LineProblem: Error {
    let message: String
    var column = 1

    init(_ message: String, column: Int = 1) { (self.message, self.column) = (message, column) }
}

/// Cuts a text that arrives in pieces into lines: with LF, CRLF or CR, in UTF-8 or in UTF-16 with a byte order mark.
struct LineSplitter {
    /// MONITOR spells a byte of a value with up to four characters.
    static let maximumLineByteCount = 128 << 20

    private enum Encoding {
        case undecided, bytes
        case sixteenBits(isBigEndian: Bool)
    }

    private static let compressions: [(magic: [UInt8], name: String, command: String)] = [
        ([0x28, 0xB5, 0x2F, 0xFD], "zstd", "zstd -dc"), ([0xFD, 0x37, 0x7A, 0x58], "xz", "xz -dc"),
        ([0x50, 0x4B, 0x03, 0x04], "zip", "unzip -p"), ([0x04, 0x22, 0x4D, 0x18], "LZ4", "lz4 -dc"),
        ([0x42, 0x5A, 0x68, 0x39], "bzip2", "bzip2 -dc"), ([0x1F, 0x8B, 0x08], "gzip", "gzip -dc"),
    ]

    private var encoding = Encoding.undecided
    /// What cannot be decoded before more has come.
    private var undecoded: [UInt8] = []
    private var buffer: [UInt8] = []
    private var (lineStart, searched) = (0, 0)
    private var followsReturn = false
    private var isEnded = false
    /// The number of the line that was returned last, from 1.
    private(set) var lineNumber = 0

    /// Whether that line ended with the text, without a line end.
    private(set) var isUnterminated = false

    mutating func append(_ bytes: [UInt8], isLast: Bool) throws(LineProblem) {
        isEnded = isLast
        if lineStart > 0 {
            (buffer, searched, lineStart) = (Array(buffer[lineStart...]), searched - lineStart, 0)
        }
        guard buffer.count <= Self.maximumLineByteCount else {
            throw LineProblem("the line is longer than \(Self.maximumLineByteCount >> 20) MiB")
        }
        if case .bytes = encoding { return buffer += bytes }
        undecoded += bytes
        if case .undecided = encoding {
            guard undecoded.count >= 4 || isLast else { return }
            try decide()
        }
        guard case .sixteenBits(let isBigEndian) = encoding else {
            return buffer += exchange(&undecoded, with: [])
        }
        var units = stride(from: 1, to: undecoded.count, by: 2).map {
            UInt16(undecoded[isBigEndian ? $0 - 1 : $0]) << 8 | UInt16(undecoded[isBigEndian ? $0 : $0 - 1])
        }
        if units.last.map(UTF16.isLeadSurrogate) == true { units.removeLast() }
        undecoded.removeFirst(2 * units.count)
        buffer += String(decoding: units, as: UTF16.self).utf8
    }

    private mutating func decide() throws(LineProblem) {
        if let compression = Self.compressions.first(where: { undecoded.starts(with: $0.magic) }) {
            throw LineProblem(
                "the file is compressed with \(compression.name); unpack it with '\(compression.command)'")
        }
        let isBigEndian = undecoded.starts(with: [0xFE, 0xFF])
        encoding =
            isBigEndian || undecoded.starts(with: [0xFF, 0xFE])
            ? .sixteenBits(isBigEndian: isBigEndian) : .bytes
    }

    /// The next whole line without its terminator; `nil` when more input is needed or the text has ended.
    mutating func next() -> ArraySlice<UInt8>? {
        if followsReturn, lineStart < buffer.count {
            if buffer[lineStart] == 0x0A { (lineStart, searched) = (lineStart + 1, lineStart + 1) }
            followsReturn = false
        }
        let end = Self.lineEnd(in: buffer.span, from: searched)
        searched = end
        guard end < buffer.count || isEnded && lineStart < end else { return nil }
        var line = buffer[lineStart..<end]
        isUnterminated = end == buffer.count
        followsReturn = !isUnterminated && buffer[end] == 0x0D
        searched = min(end + 1, buffer.count)
        (lineStart, lineNumber) = (searched, lineNumber + 1)
        // Files that were joined have a byte order mark at each seam.
        while line.first == 0xEF, line.starts(with: [0xEF, 0xBB, 0xBF]) { line = line.dropFirst(3) }
        return line
    }

    private static func lineEnd(in bytes: Span<UInt8>, from start: Int) -> Int {
        var end = start
        while end < bytes.count, bytes[end] != 0x0A, bytes[end] != 0x0D { end &+= 1 }
        return end
    }
}
