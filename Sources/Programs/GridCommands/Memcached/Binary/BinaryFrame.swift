/// The status of a binary reply; the numbers are those of the protocol.
enum BinaryStatus: UInt16, Hashable, Sendable {
    case success = 0x00
    case notFound = 0x01
    case exists = 0x02
    case tooLarge = 0x03
    case invalidArguments = 0x04
    case notStored = 0x05
    case notNumeric = 0x06
    case authenticationError = 0x20
    case unknownCommand = 0x81
    case outOfMemory = 0x82
    case internalError = 0x84
    case busy = 0x85
    case temporaryFailure = 0x86
}

/// What the header of a binary request says beside its lengths, and the replies to it.
///
///     ┌───────┬────────┬────────────┬───────────────┬───────────┬────────┬─────────────┬────────┬─────┐
///     │ magic │ opcode │ key length │ extras length │ data type │ status │ body length │ opaque │ CAS │
///     │ 1     │ 1      │ 2          │ 1             │ 1         │ 2      │ 4           │ 4      │ 8   │
///     └───────┴────────┴────────────┴───────────────┴───────────┴────────┴─────────────┴────────┴─────┘
///
/// Integers are big-endian. The body is the extras, the key and the value. Requests have no status.
struct BinaryFrame: Hashable, Sendable {
    /// Why a request is not carried out.
    enum Defect: Hashable, Sendable {
        case wrongMagic
        /// The lengths contradict each other or the opcode.
        case wrongLengths
        /// The value is longer than any that can be stored, and is discarded as it arrives.
        case valueTooLong
        /// The body is so long that its end is not waited for.
        case bodyTooLong

        /// Whether nothing after it can be trusted.
        var endsConnection: Bool { self != .valueTooLong }
    }

    static var headerByteCount: Int { 24 }
    static var requestMagic: UInt8 { 0x80 }
    private static var replyMagic: UInt8 { 0x81 }

    var opcodeByte: UInt8 = 0
    /// A value that the reply echoes, so that the client can match it to the request.
    var opaque: UInt32 = 0
    /// The CAS token that the item must have; 0 for any.
    var token: UInt64 = 0
    var defect: Defect?

    var opcode: BinaryOpcode { BinaryOpcode(opcodeByte) }

    func write(
        _ status: BinaryStatus, extras: [UInt8] = [], key: [UInt8] = [], value: [UInt8] = [],
        token: UInt64 = 0,
        to writer: inout RESPWriter
    ) {
        let bodyByteCount = extras.count + key.count + value.count
        var bytes = [Self.replyMagic, opcodeByte]
        bytes.reserveCapacity(Self.headerByteCount + bodyByteCount)
        bytes.append(bigEndian: UInt16(key.count))
        bytes.append(bigEndian: UInt16(extras.count) << 8)
        bytes.append(bigEndian: status.rawValue)
        bytes.append(bigEndian: UInt32(bodyByteCount))
        bytes.append(bigEndian: opaque)
        bytes.append(bigEndian: token)
        bytes += extras
        bytes += key
        bytes += value
        writer.append(bytes)
    }

    /// Writes that the request was carried out, unless it is quiet.
    func writeSuccess(value: [UInt8] = [], token: UInt64 = 0, to writer: inout RESPWriter) {
        if !opcode.isQuiet { write(.success, value: value, token: token, to: &writer) }
    }

    func write(_ status: BinaryStatus, saying text: some StringProtocol, to writer: inout RESPWriter) {
        write(status, value: Array(text.utf8), to: &writer)
    }

    func write(_ error: CommandError, to writer: inout RESPWriter) {
        let text = error.memcachedLine.drop { $0 != " " }.dropFirst()
        write(error.binaryStatus, saying: text, to: &writer)
    }
}

extension [UInt8] {
    mutating func append(bigEndian number: some FixedWidthInteger) {
        for shift in stride(from: number.bitWidth - 8, through: 0, by: -8) {
            append(UInt8(truncatingIfNeeded: number >> shift))
        }
    }

    /// - Precondition: the number lies within the array.
    func bigEndian<Number: FixedWidthInteger & UnsignedInteger>(_: Number.Type, at offset: Int) -> Number {
        self[offset..<offset + Number.bitWidth / 8].reduce(0) { $0 << 8 | Number($1) }
    }
}
