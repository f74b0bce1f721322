/// The encoded values that one entry holds for different schema versions of its namespace.
///
/// All versions share the key, so that any delete, write or invalidation ends them together. A value of version 0 alone is stored as
/// it is. Anything else is stored in this form, with little-endian integers:
///
///     ┌───────┬─────────┬────────┬───────┬─────────┬───
///     │ magic │ version │ length │ value │ version │ …
///     │ 8     │ 2       │ 4      │       │ 2       │
///     └───────┴─────────┴────────┴───────┴─────────┴───
struct SchemaValues {
    /// What a codec throws for an entry that holds only values of other versions.
    struct OtherVersion: Error {}

    /// The limit on versions per entry; entries that never expire would otherwise keep the value of every release.
    private static let maximumCount = 3
    /// Neither UTF-8 nor JSON begins like this.
    private static let magic: [UInt8] = [0xFE] + "GCschm".utf8 + [1]
    private static let headerByteCount = 6

    /// The one that was stored last comes first.
    private var values: [(version: UInt16, bytes: ArraySlice<UInt8>)] = []

    init(_ bytes: [UInt8], version: UInt16) { values = [(version, bytes[...])] }

    /// Reads what an entry holds; bytes that do not have the form above are a value of version 0.
    init(stored bytes: [UInt8]) {
        var rest = Self.hasMagic(bytes) ? bytes.dropFirst(Self.magic.count) : []
        while rest.count >= Self.headerByteCount {
            let header = rest.prefix(Self.headerByteCount).reversed().reduce(0) { $0 << 8 | Int($1) }
            guard header >> 16 <= rest.count - Self.headerByteCount else { break }
            let value = rest.dropFirst(Self.headerByteCount).prefix(header >> 16)
            values.append((UInt16(truncatingIfNeeded: header), value))
            rest = rest[value.endIndex...]
        }
        if values.isEmpty || !rest.isEmpty { values = [(0, bytes[...])] }
    }

    static func hasMagic(_ bytes: [UInt8]) -> Bool { bytes.first == 0xFE && bytes.starts(with: magic) }

    subscript(version: UInt16) -> [UInt8]? { values.first { $0.version == version }.map { Array($0.bytes) } }

    /// These values and the latest of `others`; `nil` if both have a value of one version.
    func merged(with others: SchemaValues) -> SchemaValues? {
        guard !others.values.contains(where: { other in values.contains { $0.version == other.version } })
        else {
            return nil
        }
        var merged = self
        merged.values = Array((values + others.values).prefix(Self.maximumCount))
        return merged
    }

    /// The values in the form above.
    var bytes: [UInt8] {
        values.reduce(into: Self.magic) { bytes, value in
            let header = value.bytes.count << 16 | Int(value.version)
            bytes += (0..<Self.headerByteCount).map { UInt8(truncatingIfNeeded: header >> (8 * $0)) }
            bytes += value.bytes
        }
    }
}

extension CacheCodec {
    /// The codec of whole entries for a namespace with this schema version.
    func versioned(_ version: UInt16) -> CacheCodec {
        CacheCodec(decoder: decoder.versioned(version)) { [encode] value in
            let bytes = try encode(value)
            return version == 0 && !SchemaValues.hasMagic(bytes)
                ? bytes : SchemaValues(bytes, version: version).bytes
        } decode: { [decode] bytes in
            if version == 0, !SchemaValues.hasMagic(bytes) { return try decode(bytes) }
            guard let own = SchemaValues(stored: bytes)[version] else { throw SchemaValues.OtherVersion() }
            return try decode(own)
        }
    }
}
