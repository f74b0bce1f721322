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

    /// What a server has written the dump for.
    package enum Purpose: Hashable, Sendable {
        case snapshot
        /// The start of an append-only file of Redis 4 to 6, whose commands follow in the same file.
        case preamble
        /// The base of an append-only folder, whose commands are in other files.
        case base
    }

    private enum Opcode: UInt8 {
        case hashTemplate = 242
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

    private(set) var input: RDBInput
    private let version: RDBVersion
    private let limits: RDBLimits
    private var database: UInt64 = 0
    /// The expiry of the next key.
    private var expiry: UInt64?
    private var hasEnded = false
    private var templates = HashTemplates()
    /// Known after the first record.
    package private(set) var purpose = Purpose.snapshot
    /// The first byte after the checksum, if there is one; known after the last record.
    package private(set) var trailingByte: UInt8?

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
            let content = try input.content(of: type, in: version, within: limits, templates: templates)
            return Entry(database: database, key: key, expiry: expiry.take(), content: content)
        } catch var problem {
            problem.key = key
            throw problem
        }
    }

    private mutating func follow(_ opcode: Opcode) throws(RDBProblem) -> Record? {
        switch opcode {
        case .hashTemplate where version.isOfValkey:
            throw RDBProblem(.unknownType(opcode.rawValue), at: offset - 1)
        case .hashTemplate: try templates.define(from: &input)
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
        case .auxiliaryField: try readAuxiliaryField()
        case .databaseSizes: try input.skipNumbers(2)
        case .expiryInMilliseconds:
            expiry = UInt64(clamping: Int64(bitPattern: try input.littleEndian(byteCount: 8)))
        case .expiryInSeconds: expiry = try input.littleEndian(byteCount: 4) * 1_000
        case .database: database = try input.number()
        case .end: try finish()
        }
        return nil
    }

    private mutating func readAuxiliaryField() throws(RDBProblem) {
        let name = try input.string(maximumByteCount: 16)
        guard try input.string(maximumByteCount: 1) == [UInt8(ascii: "1")] else { return }
        if name == Array("aof-preamble".utf8) { purpose = .preamble }
        if name == Array("aof-base".utf8) { purpose = .base }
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
        (hasEnded, trailingByte) = (true, input.peek())
    }
}
