/// One value as `DUMP` returns it and `RESTORE` takes it.
///
///     ┌──────┬───────┬───────────┬──────────────────────────┐
///     │ type │ value │ version 2 │ CRC-64 of what is before │
///     └──────┴───────┴───────────┴──────────────────────────┘
package struct DumpPayload {
    /// How many more bytes than its string a payload has, at most.
    package static var stringOverheadByteCount: Int { 16 }

    private static var footerByteCount: Int { 10 }
    /// The RDB version that payloads are written with, which is low because a server refuses versions above its own.
    ///
    /// Version 9 is that of Redis 5, and every later Redis and Valkey accepts it.
    private static var writtenVersion: UInt64 { 9 }
    /// The RDB version of Redis 7.4, written for hashes with expiring fields; Valkey has a layout of its own.
    private static var versionWithFieldExpiry: UInt64 { 12 }
    /// In Redis 8.6 and later, what modules have attached to the key may precede the type.
    private static var keyMetadataOpcode: UInt8 { 243 }

    package private(set) var bytes: [UInt8]

    package init(bytes: [UInt8]) { self.bytes = bytes }

    // MARK: Reading

    /// Checks the version and the checksum, and reads the value.
    ///
    /// With `acceptsLaterVersions` only the type has to be known: a type number never changes its layout between versions.
    package func content(within limits: RDBLimits, acceptsLaterVersions: Bool = false) throws(RDBProblem)
        -> RDBContent
    {
        let (version, end) = (try checkedVersion(), bytes.count - Self.footerByteCount)
        guard version.isKnown || acceptsLaterVersions else {
            throw RDBProblem(.unknownVersion(version.number), at: end)
        }
        var input = RDBInput(bytes, count: end)
        var byte = try input.byte()
        if byte == Self.keyMetadataOpcode, !version.isOfValkey {
            try input.skipKeyMetadata()
            byte = try input.byte()
        }
        guard let type = RDBType(byte, in: version) else {
            throw RDBProblem(.unknownType(byte), at: input.offset - 1)
        }
        let content = try input.content(of: type, in: version, within: limits, templates: HashTemplates())
        guard input.isAtEnd() else { throw RDBProblem(.damaged("end of the value"), at: input.offset) }
        return content
    }

    private func checkedVersion() throws(RDBProblem) -> RDBVersion {
        guard bytes.count >= Self.footerByteCount else { throw RDBProblem(.wrongChecksum, at: 0) }
        var input = RDBInput(bytes, count: bytes.count)
        try input.skip(bytes.count - Self.footerByteCount)
        let version = RDBVersion(number: Int(try input.littleEndian(byteCount: 2)))
        guard input.checksum == (try input.littleEndian(byteCount: 8)) else {
            throw RDBProblem(.wrongChecksum, at: bytes.count - 8)
        }
        return version
    }

    // MARK: Writing

    /// Writes a value in the plain encoding of its type, without compression.
    package init(_ value: RedisValue) {
        bytes = []
        switch value {
        case .string(let string):
            bytes.reserveCapacity(string.count + Self.stringOverheadByteCount)
            bytes.append(RDBType.string.rawValue)
            append(string: string)
        case .list(let elements):
            begin(.list, count: elements.count)
            for element in elements { append(string: element) }
        case .set(let members):
            begin(.set, count: members.count)
            for member in members { append(string: member) }
        case .sortedSet(let members):
            begin(.sortedSet, count: members.count)
            for scored in members {
                append(string: scored.member)
                append(littleEndian: scored.score.bitPattern, byteCount: 8)
            }
        case .hash(let fields) where value.hasExpiringFields:
            append(expiring: fields)
            seal(version: Self.versionWithFieldExpiry)
            return
        case .hash(let fields):
            begin(.hash, count: fields.count)
            for field in fields {
                append(string: field.name)
                append(string: field.value)
            }
        }
        seal(version: Self.writtenVersion)
    }

    /// Puts a footer behind an encoded type and value.
    package init(sealing encoded: [UInt8], version: UInt16) {
        bytes = encoded
        seal(version: UInt64(version))
    }

    private mutating func seal(version: UInt64) {
        append(littleEndian: version, byteCount: 2)
        var checksum = CRC64()
        checksum.combine(bytes, count: bytes.count)
        append(littleEndian: checksum.value, byteCount: 8)
    }

    private mutating func begin(_ type: RDBType, count: Int) {
        bytes.append(type.rawValue)
        append(count: count)
    }

    /// Writes each expiry before its field and value, as 0 for none or as 1 plus its distance from the earliest expiry.
    private mutating func append(expiring fields: [RedisValue.Field]) {
        let earliest = fields.compactMap(\.expiry).min() ?? 0
        bytes.append(RDBType.hashWithEarliestExpiry.rawValue)
        append(littleEndian: earliest, byteCount: 8)
        append(count: fields.count)
        for field in fields {
            append(count: field.expiry.map { Int(clamping: $0 - earliest &+ 1) } ?? 0)
            append(string: field.name)
            append(string: field.value)
        }
    }

    private mutating func append(string: [UInt8]) {
        append(count: string.count)
        bytes += string
    }

    private mutating func append(count: Int) {
        if count < 1 << 6 {
            bytes.append(UInt8(count))
        } else if count < 1 << 14 {
            append(littleEndian: UInt64(UInt16(0x4000 | count).byteSwapped), byteCount: 2)
        } else if count <= UInt32.max {
            bytes.append(0x80)
            append(littleEndian: UInt64(UInt32(count).byteSwapped), byteCount: 4)
        } else {
            bytes.append(0x81)
            append(littleEndian: UInt64(count).byteSwapped, byteCount: 8)
        }
    }

    private mutating func append(littleEndian number: UInt64, byteCount: Int) {
        for index in 0..<byteCount { bytes.append(UInt8(truncatingIfNeeded: number >> UInt64(8 * index))) }
    }
}
