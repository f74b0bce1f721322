private import GridCollections

/// The version of the protocol that a connection speaks.
package enum RESPVersion: UInt8, Hashable, Sendable {
    case two = 2
    case three = 3
}

/// An error reply, recorded for the statistics.
struct WrittenError: Sendable {
    let kind: String
    /// The command that caused the error; `nil` for the latest command.
    var command: CommandPlace?
}

/// Appends replies to a buffer that is reused.
///
/// Types that version 2 does not have are written as what Redis sends in their place.
///
/// Source: the Redis serialization protocol specification, versions 2 and 3.
package struct RESPWriter: Sendable {
    /// The version of the replies that follow.
    package var version: RESPVersion

    private var buffer = ByteBuffer()
    /// From where on the bytes are held back.
    private var heldOffset: Int?
    /// Whether the bytes that are held back will be discarded, because the client has turned replies off.
    private(set) var isMuted = false
    /// The errors that were written and not yet taken.
    private var errors: [WrittenError] = []

    /// The storage of more bytes than this would be freed anyway, so ``take()`` gives it away.
    private static var largestCopiedByteCount: Int { 64 << 10 }

    package init(version: RESPVersion = .two) {
        self.version = version
    }

    /// A copy of everything written and not yet taken.
    package var bytes: [UInt8] { [UInt8](copying: buffer.span) }

    /// How many bytes can be taken.
    package var byteCount: Int { heldOffset ?? buffer.count }

    /// How many bytes are held back.
    var heldByteCount: Int { buffer.count - byteCount }

    /// Takes what was written.
    package mutating func take() -> [UInt8] {
        if heldOffset == nil, buffer.count > Self.largestCopiedByteCount { return buffer.takeBytes() }
        defer { forgetOutput() }
        return [UInt8](copying: output)
    }

    /// The bytes that are ready to be sent, borrowed without copying.
    package var output: Span<UInt8> {
        @_lifetime(borrow self) borrowing get {
            guard let heldOffset else { return buffer.span }
            return buffer.span.extracting(first: heldOffset)
        }
    }

    /// Forgets ``output``.
    @inline(__always)
    package mutating func forgetOutput() {
        guard let byteCount = heldOffset else { return buffer.removeFirst(buffer.count) }
        heldOffset = 0
        buffer.removeFirst(byteCount)
    }

    mutating func releaseMemory(above byteCount: Int) { buffer.releaseMemory(above: byteCount) }

    /// Adds what another writer wrote.
    mutating func append(_ other: RESPWriter) {
        buffer.append(copying: other.buffer.span)
        if other.hasErrors { errors += other.errors }
    }

    /// Puts what another writer wrote between two replies of ``output``.
    mutating func insert(_ other: RESPWriter, at offset: Int) {
        let rest = [UInt8](copying: buffer.span.extracting(droppingFirst: offset))
        buffer.truncate(to: offset)
        buffer.append(copying: other.buffer.span)
        buffer.append(copying: rest.span)
        heldOffset = heldOffset.map { $0 + other.buffer.count }
    }

    /// Adds a whole reply that was written elsewhere.
    mutating func append(_ reply: [UInt8]) { append(reply.span) }

    mutating func append(_ reply: Span<UInt8>) {
        if !reply.isEmpty, reply[0] == UInt8(ascii: "-") {
            noteError([UInt8](copying: reply.extracting(first: 64))[1...])
        }
        buffer.append(copying: reply)
    }

    // MARK: Holding back

    /// Holds back everything written from now on, until ``release()`` or ``forgetHeld()``.
    mutating func hold() { if !isMuted { heldOffset = buffer.count } }

    /// Makes the bytes that were held back part of ``output``.
    mutating func release() { if !isMuted { heldOffset = nil } }

    /// Forgets what was held back.
    mutating func forgetHeld() {
        guard !isMuted else { return }
        if let offset = heldOffset { buffer.truncate(to: offset) }
        heldOffset = nil
    }

    /// Discards everything that is written until ``unmute()``.
    mutating func mute() {
        hold()
        isMuted = true
    }

    mutating func unmute() {
        isMuted = false
        forgetHeld()
    }

    // MARK: Errors

    /// Whether there are errors that ``takeErrors()`` has not returned yet.
    var hasErrors: Bool { !errors.isEmpty }

    mutating func takeErrors() -> [WrittenError] { exchange(&errors, with: []) }

    /// Attributes the errors written since the last call to `request`, a command of a transaction.
    mutating func attributeErrors(to request: RESPRequest) {
        for index in errors.indices.reversed().prefix(while: { errors[$0].command == nil }) {
            errors[index].command = CommandTable.standard.place(of: request)
        }
    }

    /// Remembers the kind of an error: its first word, or `ERR` when that is long or all that there is.
    mutating func noteError(_ message: some Collection<UInt8>) {
        let beginning = message.prefix(32)
        let word = beginning.prefix { $0 != UInt8(ascii: " ") }
        guard word.count < beginning.count else { return errors.append(WrittenError(kind: "ERR")) }
        // Replace the characters that would break a line of `INFO`.
        let safe = word.map { byte in
            (0x21...0x7E).contains(byte) && byte != UInt8(ascii: ":") && byte != UInt8(ascii: "#")
                ? byte : UInt8(ascii: "_")
        }
        errors.append(WrittenError(kind: String(decoding: safe, as: UTF8.self)))
    }

    // MARK: Replies

    /// Writes a status such as `OK`.
    ///
    /// - Precondition: `text` has no line break.
    package mutating func writeSimpleString(_ text: String) {
        assert(!text.utf8.contains { $0 == 0x0D || $0 == 0x0A }, "a status has one line: \(text)")
        buffer.append(UInt8(ascii: "+"))
        buffer.append(contentsOf: text.utf8)
        endLine()
    }

    /// Writes `OK`.
    package mutating func writeOkay() { append(0x0A0D_4B4F_2B, byteCount: 5) }

    /// Writes an error; line breaks within become spaces.
    ///
    /// The first word is the kind of error, in capital letters.
    package mutating func writeError(_ message: [UInt8]) {
        noteError(message)
        buffer.append(UInt8(ascii: "-"))
        for byte in message {
            buffer.append(byte == UInt8(ascii: "\r") || byte == UInt8(ascii: "\n") ? UInt8(ascii: " ") : byte)
        }
        endLine()
    }

    package mutating func writeInteger(_ number: Int64) {
        // Most counts of changed keys and elements have one digit.
        guard (0..<10).contains(number) else { return writeHeader(":", number) }
        append(0x0A0D_303A | UInt64(number) << 8, byteCount: 4)
    }

    package mutating func writeBulk(_ content: Span<UInt8>) {
        let isShort = content.count < Self.shortLineLimit
        if !isShort { writeHeader("$", Int64(content.count)) }
        let (line, lineByteCount) =
            isShort ? Self.shortLine("$", UInt32(truncatingIfNeeded: content.count)) : (0, 0)
        // Safe because the reserved room holds an 8-byte header, the content and the CRLF.
        unsafe buffer.append(upTo: content.count &+ 10) { room in
            unsafe room.storeBytes(of: line.littleEndian, as: UInt64.self)
            unsafe content.withUnsafeBytes { bytes in
                guard let start = bytes.baseAddress else { return }
                unsafe (room + lineByteCount).copyMemory(from: start, byteCount: bytes.count)
            }
            let end = lineByteCount &+ content.count
            unsafe room.storeBytes(of: UInt16(0x0A0D).littleEndian, toByteOffset: end, as: UInt16.self)
            return end &+ 2
        }
    }

    package mutating func writeBulk(_ content: [UInt8]) {
        writeBulk(content.span)
    }

    package mutating func writeBulk(_ text: String) {
        writeHeader("$", Int64(text.utf8.count))
        buffer.append(contentsOf: text.utf8)
        endLine()
    }

    /// Writes the absence of a value: `$-1`, or `_`.
    package mutating func writeNull() {
        switch version {
        case .two: append(0x0A_0D31_2D24, byteCount: 5)
        case .three: append(0x0A0D5F, byteCount: 3)
        }
    }

    /// Writes the absence of an array: version 2 tells it from the absence of a value.
    package mutating func writeNullArray() {
        switch version {
        case .two: buffer.append(contentsOf: "*-1\r\n".utf8)
        case .three: buffer.append(contentsOf: "_\r\n".utf8)
        }
    }

    /// Begins an array; its elements follow.
    package mutating func beginArray(count: Int) {
        writeHeader("*", Int64(count))
    }

    /// Begins a set, for which version 2 has arrays; its elements follow.
    package mutating func beginSet(count: Int) {
        writeHeader(version == .two ? "*" : "~", Int64(count))
    }

    /// Begins a map, for which version 2 has arrays of twice the count; so many pairs follow.
    package mutating func beginMap(count: Int) {
        switch version {
        case .two: writeHeader("*", Int64(count) * 2)
        case .three: writeHeader("%", Int64(count))
        }
    }

    /// Begins a message that answers no request, for which version 2 has arrays; its elements follow.
    package mutating func beginPush(count: Int) {
        writeHeader(version == .two ? "*" : ">", Int64(count))
    }

    /// Writes text for people; version 2 has bulk strings.
    package mutating func writeVerbatim(_ text: String) {
        switch version {
        case .two: writeBulk(text)
        case .three:
            writeHeader("=", Int64(text.utf8.count) + 4)
            buffer.append(contentsOf: "txt:".utf8)
            buffer.append(contentsOf: text.utf8)
            endLine()
        }
    }

    /// Writes a truth value; version 2 has the integers 1 and 0.
    package mutating func writeBoolean(_ value: Bool) {
        switch version {
        case .two: writeInteger(value ? 1 : 0)
        case .three: buffer.append(contentsOf: (value ? "#t\r\n" : "#f\r\n").utf8)
        }
    }

    /// Writes a floating-point number; version 2 has bulk strings.
    package mutating func writeDouble(_ number: Double) {
        let text = DoubleSpelling.text(of: number)
        switch version {
        case .two: writeBulk(text)
        case .three:
            buffer.append(UInt8(ascii: ","))
            buffer.append(contentsOf: text.utf8)
            endLine()
        }
    }

    private mutating func writeHeader(_ marker: Unicode.Scalar, _ number: Int64) {
        guard (0..<Int64(Self.shortLineLimit)).contains(number) else {
            let digits = DecimalDigits(number)
            buffer.append(UInt8(ascii: marker))
            buffer.append(copying: digits.span)
            return endLine()
        }
        let (line, byteCount) = Self.shortLine(marker, UInt32(number))
        append(line, byteCount: byteCount)
    }

    /// The header line of a number below this limit fits into an 8-byte word.
    private static var shortLineLimit: Int { 100_000 }

    /// Packs a header line into a word, last byte first, so that the marker ends up in the lowest byte.
    @inline(__always)
    private static func shortLine(_ marker: Unicode.Scalar, _ number: UInt32) -> (
        word: UInt64, byteCount: Int
    ) {
        if (100..<1_000).contains(number) {
            // A fast path for three digits, a common value length; the multiplications and shifts divide by 100 and by 10.
            let (hundreds, tens) = (UInt64((number &* 41) >> 12), UInt64((number &* 205) >> 11))
            let digits = hundreds | (tens &- 10 &* hundreds) << 8 | (UInt64(number) &- 10 &* tens) << 16
            return ((0x0A_0D30_3030 | digits) << 8 | UInt64(UInt8(ascii: marker)), 6)
        }
        var (line, byteCount, rest) = (UInt64(0x0A0D), 3, number)
        while rest >= 10 {
            line = line << 8 | UInt64(UInt32(UInt8(ascii: "0")) + rest % 10)
            byteCount &+= 1
            rest /= 10
        }
        (line, byteCount) = (line << 8 | UInt64(UInt32(UInt8(ascii: "0")) + rest), byteCount &+ 1)
        return (line << 8 | UInt64(UInt8(ascii: marker)), byteCount)
    }

    /// Appends the low `byteCount` bytes of `word`, lowest first, with a single store.
    private mutating func append(_ word: UInt64, byteCount: Int) {
        assert(byteCount <= 8, "a word has no \(byteCount) bytes")
        unsafe buffer.append(upTo: 8) { room in
            // Safe because 8 bytes are reserved; later appends overwrite the unused ones.
            unsafe room.storeBytes(of: word.littleEndian, as: UInt64.self)
            return byteCount
        }
    }

    private mutating func endLine() { append(0x0A0D, byteCount: 2) }
}
