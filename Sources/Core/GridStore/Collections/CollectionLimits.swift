import GridIdentity

/// The sizes that decide how a collection is stored and sent, and how large it may become.
struct CollectionLimits {
    /// The bytes of records that one message can carry.
    let messageByteCount: Int
    /// The bytes of records of an ordinary entry: a quarter of the largest one is left for the tables.
    private let ordinaryByteCount: Int
    private let memoryByteCount: Int
    private let keySpaceByteCount: Int

    @inline(__always)
    init(ofKey key: Span<UInt8>, _ settings: ShardSettings, _ keySpaces: KeySpaceLedger) {
        messageByteCount = Self.messageByteCount(settings)
        keySpaceByteCount = keySpaces.maximumValueByteCount(forKey: key)
        ordinaryByteCount = min(
            messageByteCount, min(settings.maximumEntryByteCount, keySpaceByteCount) / 4 * 3)
        memoryByteCount = settings.equalShareInBytes &* settings.shardCount
    }

    /// How many bytes of records a collection may have; only a member that transfers it in parts can take more than a message.
    @inline(__always)
    func byteCount(isTransferredInParts: Bool = true) -> Int {
        guard isTransferredInParts, allowsParts else { return ordinaryByteCount }
        // Its entry takes about 1.6 times as much. Offsets in it have 32 bits, and a block of a snapshot has up to 1 GiB.
        return max(ordinaryByteCount, min(memoryByteCount / 5, keySpaceByteCount / 2, 768 << 20))
    }

    /// How many bytes the elements may have after a merge, not counting the ranking; the other owner may have more memory.
    func mergedByteCount(of kind: CollectionKind) -> Int {
        let factor = kind == .sortedSet || !allowsParts ? 1 : 2
        return max(messageByteCount, min(factor * byteCount(), 960 << 20))
    }

    /// A collection with more bytes of records is a ``GrowableEntry``; the second term bounds the number of mappings.
    var growableByteCount: Int {
        allowsParts ? max(min(messageByteCount / 8, 2 << 20), memoryByteCount >> 13) : .max
    }

    /// The address space of a ``GrowableEntry``, which has room for sparse pages and for a merge that exceeds the limit.
    var reservedByteCount: Int { 4 * byteCount() + (16 << 20) }

    /// A patch must fit a message, and blocks the shard while it is applied.
    var journalByteCount: Int { min(messageByteCount / 4, 4 << 20) }

    private var allowsParts: Bool { Self.allowsParts(messageByteCount: messageByteCount) }

    @inline(__always)
    static func messageByteCount(_ settings: ShardSettings) -> Int { settings.maximumValueByteCount - 64 }

    /// With smaller messages the journal could not span the changes between two parts.
    static func allowsParts(messageByteCount: Int) -> Bool { messageByteCount >= 32 << 10 }
}
