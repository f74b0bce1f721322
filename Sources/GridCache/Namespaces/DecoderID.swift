private import Synchronization

/// Identifies one way to decode bytes into one type; equal IDs imply the same type.
@usableFromInline
struct DecoderID: Sendable {
    /// The built-in codecs, which are the same however often they are made.
    @usableFromInline
    enum Format: UInt64, Sendable {
        case json = 1
        case bytes, text, decimal
    }

    private static let customCount = Atomic<UInt64>(0)

    private(set) var rawValue: UInt64
    /// A shorter value is decoded faster than it is looked up.
    let minimumKeptByteCount: Int

    /// Makes the ID of a built-in codec; without a `format`, each call makes a new ID.
    init(_ format: Format?, of type: Any.Type) {
        // The address of a type is a multiple of eight, which leaves the low bits for the format.
        rawValue =
            format.map { UInt64(UInt(bitPattern: ObjectIdentifier(type))) | $0.rawValue }
            ?? Self.customCount.add(8, ordering: .relaxed).newValue
        minimumKeptByteCount = format == nil || format == .json ? 0 : 512
    }

    /// The ID of the same decoder for a schema version; addresses leave the upper 16 bits free.
    func versioned(_ version: UInt16) -> DecoderID {
        var versioned = self
        versioned.rawValue ^= UInt64(version) << 48
        return versioned
    }
}
