private import GridCollections
import GridDeterminism
import GridVersioning

/// The join by which replicas agree: how an incoming state compares with the held one.
///
/// The states of a key are ordered: by version; within a version a tombstone is above a value; between two
/// values of one version the bytes decide, then the encoding, then the expiry. Merging keeps the greater state.
///
/// The clock has no part in it. An expired value is not served, but it stays a value, and supersedes older versions that come
/// late, until a sweep makes a tombstone of its version: a step upwards in this order, so replicas that sweep at different
/// moments end with the same state.
enum JoinOrder {
    case lower
    case equal
    case greater

    @inline(__always)
    init(of incoming: EntryMetadata, _ stored: Span<UInt8>, against held: Entry, _ dictionary: LZ4Dictionary)
    {
        let heldVersion = held.version
        if incoming.version == heldVersion {
            self = Self.contentOrder(of: incoming, stored, against: held, dictionary)
        } else {
            self = incoming.version < heldVersion ? .lower : .greater
        }
    }

    /// Compares two contents of one version.
    @inline(never)
    private static func contentOrder(
        of incoming: EntryMetadata, _ stored: Span<UInt8>, against held: Entry, _ dictionary: LZ4Dictionary
    ) -> JoinOrder {
        switch (incoming.isTombstone, held.isTombstone) {
        case (true, true): return .equal
        case (true, false): return .greater
        case (false, true): return .lower
        case (false, false): break
        }
        // A collection's bytes differ between replicas, so they cannot break the tie.
        guard !held.isCollection else { return .equal }
        let offered = StoredEntry(key: Span(), metadata: incoming, stored: stored, dictionary: dictionary)
        return held.withStoredEntry(dictionary) { order(of: offered, against: $0) }
    }

    /// Compares two values of one version as other stores would see them.
    private static func order(of left: StoredEntry, against right: StoredEntry) -> JoinOrder {
        left.withPortableForm { left, leftBytes in
            right.withPortableForm { right, rightBytes in
                byteOrder(of: leftBytes, against: rightBytes)
                    ?? integerOrder(
                        of: left.encoding.claimedByteCount, against: right.encoding.claimedByteCount)
                    ?? integerOrder(of: left.expiry ?? .maximum, against: right.expiry ?? .maximum)
                    ?? .equal
            }
        }
    }

    private static func byteOrder(of left: Span<UInt8>, against right: Span<UInt8>) -> JoinOrder? {
        guard !hasEqualBytes(left, right) else { return nil }
        for index in 0..<min(left.count, right.count) where left[index] != right[index] {
            return left[index] < right[index] ? .lower : .greater
        }
        return integerOrder(of: left.count, against: right.count)
    }

    private static func integerOrder<Value: Comparable>(of left: Value, against right: Value) -> JoinOrder? {
        if left == right { nil } else if left < right { .lower } else { .greater }
    }
}
