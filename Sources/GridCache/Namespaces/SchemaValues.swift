internal import GridDeterminism

/// The encoded values that one entry holds for different schema versions of its namespace.
///
/// All versions share the key, so that any delete, `set` or invalidation ends them together. A value of version 0 alone is stored as
/// it is. Anything else is stored in this form, with little-endian integers:
///
///     ┌───────┬─────────┬────────┬───────┬─────────┬───
///     │ magic │ version │ length │ value │ version │ …
///     │ 8     │ 2       │ 4      │       │ 2       │
///     └───────┴─────────┴────────┴───────┴─────────┴───
///
/// A record that repeats an earlier record's version is a ``SchemaNote``; release 0.4.0 skips it, as it reads the first of a version.
struct SchemaValues {
    /// What a codec throws for an entry that holds only values of other versions.
    struct OtherVersion: Error {}

    /// The limit on versions per entry; entries that never expire would otherwise keep the value of every release.
    private static let maximumCount = 3
    /// Neither UTF-8 nor JSON begins like this.
    private static let magic: [UInt8] = [0xFE] + "GCschm".utf8 + [1]
    private static let headerByteCount = 6

    /// The one that was stored last comes first.
    var values: [(version: UInt16, bytes: ArraySlice<UInt8>)] = []
    var notes: [SchemaNote] = []

    init(_ bytes: [UInt8], version: UInt16) { values = [(version, bytes[...])] }

    /// Reads what an entry holds; bytes that do not have the form above are a value of version 0.
    init(stored bytes: [UInt8]) {
        var rest = Self.hasMagic(bytes) ? bytes.dropFirst(Self.magic.count) : []
        while rest.count >= Self.headerByteCount {
            let header = Int(rest.prefix(Self.headerByteCount).littleEndian)
            guard header >> 16 <= rest.count - Self.headerByteCount else { break }
            let value = rest.dropFirst(Self.headerByteCount).prefix(header >> 16)
            let version = UInt16(truncatingIfNeeded: header)
            if !values.contains(where: { $0.version == version }) {
                values.append((version, value))
            } else if let note = SchemaNote(stored: value) {
                notes.append(note)
            }
            rest = rest[value.endIndex...]
        }
        if values.isEmpty || !rest.isEmpty { (values, notes) = ([(0, bytes[...])], []) }
    }

    static func hasMagic(_ bytes: [UInt8]) -> Bool { bytes.first == 0xFE && bytes.starts(with: magic) }

    subscript(version: UInt16) -> [UInt8]? { values.first { $0.version == version }.map { Array($0.bytes) } }

    func note(_ kind: SchemaNote.Kind, of version: UInt16) -> SchemaNote? {
        notes.first { $0.kind == kind && $0.version == version }
    }

    func hasOthers(than version: UInt16) -> Bool {
        values.contains { $0.version != version } || notes.contains { $0.version != version }
    }

    mutating func removeOldestVersions() {
        var versions: [UInt16] = []
        // The first note may be the latest result, and the first value has to stay with the entry's expiry.
        for version in values.prefix(1).map(\.version) + notes.prefix(1).map(\.version)
            + values.map(\.version) + notes.map(\.version)
        where !versions.contains(version) && versions.count < Self.maximumCount {
            versions.append(version)
        }
        values.removeAll { !versions.contains($0.version) }
        notes.removeAll { !versions.contains($0.version) }
    }

    /// What an update stores in place of `stored`: the encoded `value` beside those of other versions; `nil` for the value alone.
    ///
    /// An update ends loaded values of other versions, which it has outdated and they can load again. It keeps those that it
    /// cannot have outdated, since it `hadValue` none or updates have put them side by side; they may be the only copy of a session.
    static func updating(_ stored: [UInt8], with value: [UInt8], hadValue: Bool) -> [UInt8]? {
        guard hasMagic(stored) || hasMagic(value) else { return nil }
        var (shared, held) = (SchemaValues(stored: value), SchemaValues(stored: stored))
        let version = shared.values[0].version
        if held[version] == shared[version] { return stored }
        held.values.removeAll { $0.version == version }
        guard !held.values.isEmpty, !hadValue || held.notes.contains(where: { $0.kind == .updated }) else {
            return nil
        }
        shared.values += held.values
        shared.notes = [SchemaNote(version: version, kind: .updated)]
        shared.removeOldestVersions()
        return shared.bytes
    }

    /// The values and notes in the form above; without values, the notes follow an empty one.
    var bytes: [UInt8] {
        let values = values.isEmpty ? [(0, [])] : values
        return (values + notes.map { (values[0].version, $0.bytes[...]) }).reduce(into: Self.magic) {
            bytes, record in
            bytes += [UInt8](
                littleEndian: UInt64(record.1.count) << 16 | UInt64(record.0), byteCount: Self.headerByteCount
            )
            bytes += record.1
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
