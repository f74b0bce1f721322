/// Reads an RDB file of Redis or Valkey record by record, and holds one value at a time.
///
///     ┌─────────────────────────┬────────────────────────────────────────────┬──────┬────────────────────┐
///     │ REDIS0011 or VALKEY080  │ opcodes, and keys: type, name, value …     │ 0xFF │ CRC-64, or 8 zeros │
///     └─────────────────────────┴────────────────────────────────────────────┴──────┴────────────────────┘
package struct RDBFileReader {
    package struct Entry: Hashable, Sendable {
        package let database: UInt64
        /// Empty if it has more than ``RDBFileReader/maximumNameByteCount`` bytes.
        package let key: [UInt8]
        /// In milliseconds since 1970.
        package let expiry: UInt64?
        package let content: RDBContent
    }

    package enum Record: Hashable, Sendable {
        case entry(Entry)
        /// A library of functions, with its name.
        case functions([UInt8])
        /// What a module keeps outside of keys, with the name of its type.
        case moduleState(String)
    }

    private enum Opcode: UInt8 {
        /// In Redis what modules attach to a key; in Valkey the slots that a node is importing.
        case keyMetadataOrSlotImport = 243
        case slotSizes = 244
        case functions = 245
        case moduleState = 247
        case idleTime = 248
        case frequency = 249
        case auxiliaryField = 250
        case databaseSizes = 251
        case expiryInMilliseconds = 252
        case expiryInSeconds = 253
        case database = 254
        case end = 255
    }

    /// The longest key, or source of a library, that is read.
    package static let maximumNameByteCount = 1 << 20

    private var input: RDBInput
    private let version: RDBVersion
    private let limits: RDBLimits
    private var database: UInt64 = 0
    /// Of the next key.
    private var expiry: UInt64?
    private var hasEnded = false
    /// Whether something follows the checksum, as commands do in an append-only file; known after the last record.
    package private(set) var hasTrailingBytes = false

    /// Reads the header.
    ///
    /// `nextChunk` returns the next bytes of the file, and none at its end.
    ///
    /// With a `byteCount`, a length that reaches beyond the end is refused without reading on.
    package init(byteCount: Int?, within limits: RDBLimits, nextChunk: @escaping () -> [UInt8])
        throws(RDBProblem)
    {
        input = RDBInput(byteCount: byteCount, nextChunk: nextChunk)
        self.limits = limits
        version = try Self.version(inHeader: (try? input.bytes(9)) ?? [])
    }

    /// How many bytes have been read.
    package var offset: Int { input.offset }

    /// The next record; `nil` at the end, once the checksum is found to be right.
    package mutating func next() throws(RDBProblem) -> Record? {
        while !hasEnded {
            let byte = try input.byte()
            guard let opcode = Opcode(rawValue: byte) else { return .entry(try entry(ofType: byte)) }
            if let record = try follow(opcode) { return record }
        }
        return nil
    }

    private static func version(inHeader header: [UInt8]) throws(RDBProblem) -> RDBVersion {
        if header.starts(with: [0x1F, 0x8B]) { throw RDBProblem(.compressed("gzip"), at: 0) }
        if header.starts(with: [0x28, 0xB5, 0x2F, 0xFD]) { throw RDBProblem(.compressed("zstd"), at: 0) }
        guard let magic = ["REDIS", "VALKEY"].first(where: { header.starts(with: $0.utf8) }),
            let number = UInt16(String(decoding: header.dropFirst(magic.count), as: UTF8.self))
        else { throw RDBProblem(.notRDB, at: 0) }
        let version = RDBVersion(number: Int(number))
        guard version.isKnown else { throw RDBProblem(.unknownVersion(version.number), at: magic.count) }
        guard version.isOfValkey == (magic == "VALKEY") else { throw RDBProblem(.damaged("header"), at: 0) }
        return version
    }

    private mutating func entry(ofType byte: UInt8) throws(RDBProblem) -> Entry {
        guard let type = RDBType(byte, in: version) else {
            throw RDBProblem(.unknownType(byte), at: offset - 1)
        }
        let key = try input.string(maximumByteCount: Self.maximumNameByteCount) ?? []
        do throws(RDBProblem) {
            let content = try input.content(of: type, in: version, within: limits)
            return Entry(database: database, key: key, expiry: expiry.take(), content: content)
        } catch var problem {
            problem.key = key
            throw problem
        }
    }

    private mutating func follow(_ opcode: Opcode) throws(RDBProblem) -> Record? {
        switch opcode {
        case .keyMetadataOrSlotImport where version.isOfValkey:
            try input.skipString()
            for _ in 0..<(try input.count()) { try input.skipNumbers(2) }
        case .keyMetadataOrSlotImport: try input.skipKeyMetadata()
        case .slotSizes: try input.skipNumbers(3)
        case .functions:
            let source = try input.string(maximumByteCount: Self.maximumNameByteCount) ?? []
            return .functions(Self.name(ofLibrary: source))
        case .moduleState: return .moduleState(try input.skipModuleValue())
        case .idleTime: try input.skipNumbers(1)
        case .frequency: try input.skip(1)
        case .auxiliaryField: for _ in 0..<2 { try input.skipString() }
        case .databaseSizes: try input.skipNumbers(2)
        case .expiryInMilliseconds:
            expiry = UInt64(clamping: Int64(bitPattern: try input.littleEndian(byteCount: 8)))
        case .expiryInSeconds: expiry = try input.littleEndian(byteCount: 4) * 1_000
        case .database: database = try input.number()
        case .end: try finish()
        }
        return nil
    }

    /// The source begins with a line such as `#!lua name=mine`.
    private static func name(ofLibrary source: [UInt8]) -> [UInt8] {
        let words = source.prefix(1_024).prefix { $0 != UInt8(ascii: "\n") }.split { $0 <= UInt8(ascii: " ") }
        return Array(words.first { $0.starts(with: "name=".utf8) }?.dropFirst(5) ?? [])
    }

    private mutating func finish() throws(RDBProblem) {
        if version.hasChecksum {
            let (computed, start) = (input.checksum, offset)
            // A server with `rdbchecksum no` writes 0.
            guard [0, computed].contains(try input.littleEndian(byteCount: 8)) else {
                throw RDBProblem(.wrongChecksum, at: start)
            }
        }
        (hasEnded, hasTrailingBytes) = (true, !input.isAtEnd())
    }
}
