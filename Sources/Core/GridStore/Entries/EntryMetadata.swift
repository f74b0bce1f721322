package import GridDeterminism
package import GridVersioning

/// What is known about an entry beside its key and value.
package struct EntryMetadata: Hashable, Sendable {
    /// How the bytes of a value are kept and replicated.
    package enum Encoding: Hashable, Sendable {
        case raw
        /// One LZ4 block that expands to exactly so many bytes.
        case lz4(uncompressedByteCount: Int)
        /// An ``EntryLabel``, then a value of so many bytes: as it is, or as one LZ4 block if that is shorter.
        case labelled(valueByteCount: Int)
        /// The elements of a collection, in a ``CollectionForm``.
        case collection(CollectionKind)

        /// Whether the length of the value is kept beside its bytes.
        @inline(__always)
        var hasLength: Bool {
            switch self {
            case .raw, .collection: false
            case .lz4, .labelled: true
            }
        }

        /// The declared length of the uncompressed value; zero for encodings that declare none.
        var claimedByteCount: Int {
            switch self {
            case .raw, .collection: 0
            case .lz4(let byteCount), .labelled(let byteCount): byteCount
            }
        }
    }

    /// The version of the write that produced the entry.
    package let version: Version
    /// From when on the entry is not served any more, or `nil`.
    ///
    /// ``WallTime/maximum`` counts as never.
    package let expiry: WallTime?
    /// Whether the write deleted the key.
    ///
    /// A tombstone has no value and no expiry.
    package private(set) var isTombstone = false
    /// Whether the value is small and was written on a condition, so that it may be a lock; see ``Reprieves``.
    ///
    /// Eviction and the order of pipelines depend on this flag.
    package let isClaimed: Bool
    package let encoding: Encoding

    @inline(__always)
    package init(
        version: Version, expiry: WallTime? = nil, encoding: Encoding = .raw, isClaimed: Bool = false
    ) {
        self.isClaimed = isClaimed
        self.version = version
        self.expiry = expiry == .maximum ? nil : expiry
        self.encoding = encoding
    }

    /// The metadata of a deletion.
    ///
    /// A collection of `kind` that has lost its last element keeps its removal records as the tombstone's bytes.
    @inline(__always)
    package static func tombstone(version: Version, emptying kind: CollectionKind? = nil) -> EntryMetadata {
        var metadata = EntryMetadata(version: version, encoding: kind.map { .collection($0) } ?? .raw)
        metadata.isTombstone = true
        return metadata
    }

    /// The tombstone that replaces the entry once it has expired.
    package var tombstoneAfterExpiry: EntryMetadata {
        .tombstone(version: isCollection ? version.lost : version)
    }

    @inline(__always)
    package var collectionKind: CollectionKind? {
        if case .collection(let kind) = encoding { kind } else { nil }
    }

    @inline(__always)
    package var isCollection: Bool { if case .collection = encoding { true } else { false } }

    /// The same value in another encoding.
    func encoded(as encoding: Encoding) -> EntryMetadata {
        EntryMetadata(version: version, expiry: expiry, encoding: encoding, isClaimed: isClaimed)
    }

    /// The length of the value, of which `storedByteCount` bytes are stored if it is not compressed.
    package func valueByteCount(storedByteCount: Int) -> Int {
        encoding.hasLength ? encoding.claimedByteCount : storedByteCount
    }

    /// How much a reader of the stored bytes holds: a value that travels compressed is expanded there.
    @inline(__always)
    package func readerByteCount(storedByteCount: Int) -> Int {
        max(storedByteCount, encoding.claimedByteCount)
    }

    /// Whether the stored bytes begin with an ``EntryLabel``.
    @inline(__always)
    package var isLabelled: Bool { if case .labelled = encoding { true } else { false } }

    /// Whether there is a label and no value.
    var isVoid: Bool { isLabelled && expiry == EntryLabel.voidExpiry }

    /// Whether a value with this metadata may be served at `now`.
    package func isLive(at now: WallTime) -> Bool {
        guard !isTombstone else { return false }
        guard let expiry else { return true }
        return expiry > now || PlantedDefect.servedAfterExpiry.isPlanted
    }
}
