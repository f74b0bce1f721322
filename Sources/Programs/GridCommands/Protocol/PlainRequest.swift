private import GridCollections
private import GridIdentity

/// A simple `GET` or `SET` request, parsed in place in the received bytes.
///
/// The forms are `GET key`, `SET key value` with an optional `EX` or `PX`, and `SETEX`. They are recognised by comparing machine words.
/// Any request that is unusual, malformed or incomplete is left to ``RESPParser``.
struct PlainRequest {
    enum Command: UInt8 {
        case get
        case set
        case setWithSeconds
    }

    var command = Command.get
    var key = 0..<0
    var value = 0..<0
    /// The TTL; zero if the request gives none.
    var lifetimeInMilliseconds: UInt64 = 0
    /// Where the next request begins.
    var end = 0

    /// The key within the `bytes` from which the request was read.
    @inline(__always)
    @_lifetime(copy bytes)
    func key(in bytes: Span<UInt8>) -> Span<UInt8> {
        // Safe because ``read(_:at:)`` has compared the range with the length of these bytes.
        unsafe bytes.extracting(unchecked: key)
    }

    /// The first eight bytes of a request with so many arguments, whose name has so many letters.
    private static func form(argumentCount: UInt64, letterCount: UInt64) -> UInt64 {
        0x0A0D_3024_0A0D_302A + argumentCount << 8 + letterCount << 40
    }

    /// Reads the request that begins at `start`; returns whether it is a plain one, and complete.
    @inline(__always)
    mutating func read(_ bytes: Span<UInt8>, at start: Int) -> Bool {
        // No plain request is shorter than a `GET` of one byte.
        guard start >= 0, bytes.count &- start >= 20 else { return false }
        let form: UInt64 = bytes.word(at: start)
        // The command name in upper case, and its CRLF, assuming that the name has three letters.
        let name = (bytes.word(at: start &+ 8) as UInt64) & 0xFF_FFDF_DFDF
        end = start &+ 13
        if form == Self.form(argumentCount: 2, letterCount: 3), name == 0x0A_0D54_4547 {
            command = .get
            return readKey(bytes)
        }
        if name == 0x0A_0D54_4553 {
            (command, lifetimeInMilliseconds) = (.set, 0)
            guard readKey(bytes), bytes.readArgument(at: &end, into: &value) else { return false }
            return form == Self.form(argumentCount: 3, letterCount: 3)
                || form == Self.form(argumentCount: 5, letterCount: 3)
                    && readAside { $0.readExpiryOption(bytes) }
        }
        return form == Self.form(argumentCount: 4, letterCount: 5)
            && readAside { $0.readSetWithSeconds(bytes, at: start) }
    }

    /// Reads the key; returns `false` unless the key is certain to be stored in database 0 without escaping.
    ///
    /// - Precondition: the bytes have room for an argument at ``end``.
    @inline(__always)
    private mutating func readKey(_ bytes: Span<UInt8>) -> Bool {
        bytes.readArgument(withRoomAt: &end, into: &key)
            && bytes.word(at: key.lowerBound) != KeySpace.firstByte
    }

    /// Runs `read` on a copy, so that the compiler can keep `self` in registers on the paths that do not call this method.
    @inline(__always)
    private mutating func readAside(_ read: (inout PlainRequest) -> Bool) -> Bool {
        var copy = self
        defer { self = copy }
        return read(&copy)
    }

    /// Reads `EX seconds` or `PX milliseconds`.
    private mutating func readExpiryOption(_ bytes: Span<UInt8>) -> Bool {
        guard bytes.count - end >= 8 else { return false }
        let option = (bytes.word(at: end) as UInt64) & 0xFFFF_DFDF_FFFF_FFFF
        end += 8
        return switch option {
        case 0x0A0D_5845_0A0D_3224: readLifetime(bytes, in: .seconds)
        case 0x0A0D_5850_0A0D_3224: readLifetime(bytes, in: .milliseconds)
        default: false
        }
    }

    /// Reads `SETEX key seconds value`.
    @inline(never)
    private mutating func readSetWithSeconds(_ bytes: Span<UInt8>, at start: Int) -> Bool {
        (command, end) = (.setWithSeconds, start + 15)
        return (bytes.word(at: start + 8) as UInt64) & 0xFF_FFDF_DFDF_DFDF == 0x0A_0D58_4554_4553
            && bytes.hasRoomForArgument(at: end) && readKey(bytes) && readLifetime(bytes, in: .seconds)
            && bytes.readArgument(at: &end, into: &value)
    }

    /// Reads a positive number so short that nothing overflows.
    private mutating func readLifetime(_ bytes: Span<UInt8>, in unit: TimeUnit) -> Bool {
        var digits = 0..<0
        guard bytes.readArgument(at: &end, into: &digits), digits.count <= 10,
            let amount = Int64(decimal: bytes.extracting(digits)), amount > 0
        else { return false }
        lifetimeInMilliseconds = UInt64(amount * unit.rawValue)
        return true
    }
}

// Memory safety: every position that is read here has been compared with the count before, and none is negative.
extension Span<UInt8> {
    private static var lineEnd: UInt16 { 0x0A0D }

    /// Loads a little-endian integer at `position`.
    @inline(__always)
    fileprivate func word<Word: FixedWidthInteger & BitwiseCopyable>(at position: Int) -> Word {
        assert(position >= 0 && position + MemoryLayout<Word>.size <= count, "byte \(position) of \(count)")
        return unsafe bytes.unsafeLoadUnaligned(fromUncheckedByteOffset: position, as: Word.self).littleEndian
    }

    /// Reads the argument count of the request at `position`, and advances `position` past it; returns `nil` unless it is 1 to 99.
    @inline(__always)
    func readArgumentCount(at position: inout Int) -> Int? {
        guard position >= 0, count &- position >= 8, word(at: position) == UInt8(ascii: "*") else {
            return nil
        }
        var number = Int(word(at: position &+ 1) &- UInt8(ascii: "0"))
        let digit = word(at: position &+ 2) &- UInt8(ascii: "0")
        guard (1...9).contains(number) else { return nil }
        if digit < 10 { (number, position) = (number &* 10 &+ Int(digit), position &+ 1) }
        position &+= 4
        return word(at: position &- 2) == Self.lineEnd ? number : nil
    }

    /// Reads the argument at `position` and advances past it; returns `false` if it is incomplete, empty or longer than 99,999 bytes.
    @inline(__always)
    func readArgument(at position: inout Int, into range: inout Range<Int>) -> Bool {
        hasRoomForArgument(at: position) && readArgument(withRoomAt: &position, into: &range)
    }

    /// Whether 7 bytes remain: the size of the shortest argument, and also enough to read `$`, five digits and one more byte.
    @inline(__always)
    fileprivate func hasRoomForArgument(at position: Int) -> Bool { count &- position >= 7 }

    @inline(__always)
    fileprivate func readArgument(withRoomAt position: inout Int, into range: inout Range<Int>) -> Bool {
        guard word(at: position) == UInt8(ascii: "$") else { return false }
        var byteCount = Int(word(at: position &+ 1) &- UInt8(ascii: "0"))
        guard (1...9).contains(byteCount) else { return false }
        var start = position &+ 4
        for _ in 0..<4 {
            let digit = word(at: start &- 2) &- UInt8(ascii: "0")
            guard digit < 10 else { break }
            byteCount = byteCount &* 10 &+ Int(digit)
            start &+= 1
        }
        position = start &+ byteCount &+ 2
        range = unsafe Range(uncheckedBounds: (start, start &+ byteCount))
        return position <= count && word(at: start &- 2) == Self.lineEnd
            && word(at: position &- 2) == Self.lineEnd
    }
}
