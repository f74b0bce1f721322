internal import GridDeterminism

/// What an entry records for one schema version, where its one expiry and its one mark would hold for all versions.
///
///     ┌─────────┬──────┬───────┬──────┬────────────┬───────┐
///     │ version │ kind │ count │ time │ kept until │ value │
///     │ 2       │ 1    │ 1     │ 8    │ 8          │       │
///     └─────────┴──────┴───────┴──────┴────────────┴───────┘
///
/// Integers are little-endian, and times are milliseconds.
struct SchemaNote {
    enum Kind: UInt8 {
        /// A value that expires at `time`, and was set aside when another version reloaded its own.
        case value = 1
        /// The origin has no value, which is cached until `time`.
        case absence
        /// `count` loads have failed in a row, and the backoff ends at `time`.
        case failure
        /// The entry's values come from updates rather than loads, so no version can load its own again.
        case updated
    }

    private static let headerByteCount = 20

    let version: UInt16
    let kind: Kind
    var time = WallTime(milliseconds: 0)
    var keptUntil = WallTime(milliseconds: 0)
    var count = 0
    var value: ArraySlice<UInt8> = []

    var bytes: [UInt8] {
        let head = UInt64(version) | UInt64(kind.rawValue) << 16 | UInt64(UInt8(clamping: count)) << 24
        return [UInt8](littleEndian: head, byteCount: 4)
            + [UInt8](littleEndian: time.milliseconds, byteCount: 8)
            + [UInt8](littleEndian: keptUntil.milliseconds, byteCount: 8) + value
    }
}

extension SchemaNote {
    /// Returns `nil` for bytes that are too short, or a note of an unknown kind.
    init?(stored bytes: ArraySlice<UInt8>) {
        func field(at offset: Int, _ byteCount: Int) -> UInt64 {
            bytes.dropFirst(offset).prefix(byteCount).littleEndian
        }
        func time(at offset: Int) -> WallTime {
            WallTime(milliseconds: min(field(at: offset, 8), WallTime.maximum.milliseconds))
        }
        guard bytes.count >= Self.headerByteCount, let kind = Kind(rawValue: UInt8(field(at: 2, 1))) else {
            return nil
        }
        self.init(
            version: UInt16(field(at: 0, 2)), kind: kind, time: time(at: 4), keptUntil: time(at: 12),
            count: Int(field(at: 3, 1)), value: bytes.dropFirst(Self.headerByteCount))
    }
}

extension [UInt8] {
    init(littleEndian number: UInt64, byteCount: Int) {
        self = (0..<byteCount).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
    }
}

extension ArraySlice<UInt8> {
    /// The number that up to eight bytes make.
    var littleEndian: UInt64 { reversed().reduce(0) { $0 << 8 | UInt64($1) } }
}
