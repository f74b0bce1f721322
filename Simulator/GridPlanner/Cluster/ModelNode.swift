import GridDeterminism
import GridIdentity
import GridNode
import GridStore
import GridVersioning

/// The real store of one node, scaled down to a sample of the keys.
///
/// Source: Waldspurger et al., "Cache Modeling and Optimization using Miniature Simulations" (USENIX ATC 2017).
final class ModelNode {
    /// A smaller shard loses more of its memory to half-empty pages than a real one.
    static let smallestFaithfulByteCount = 2 << 20
    /// How long tombstones stay in a healthy cluster.
    private static let tombstoneLifetime = Duration.seconds(12)

    private let store: ShardedStore
    private let isAlone: Bool
    /// Which part of its digests counts against the limit.
    private let digestShare: Double
    private var key: [UInt8] = []
    private var zeros: [UInt8] = []

    init(of shape: ClusterShape, scale: Double, seed: UInt64) {
        let settings = shape.settings
        let limit = max(
            StoreConfiguration.minimumMemoryLimitInBytes, Int(Double(settings.memoryLimitInBytes) * scale))
        var shardCount = settings.effectiveShardCount
        let leastShardByteCount = min(
            settings.memoryLimitInBytes / shardCount, 4 * Self.smallestFaithfulByteCount)
        while shardCount > 1, limit / shardCount < leastShardByteCount * 3 / 4 { shardCount /= 2 }
        // The values are zeros, which stand for what is left after compression.
        store = ShardedStore(
            StoreConfiguration(
                shardCount: shardCount, memoryLimitInBytes: limit, compressionThresholdInBytes: nil,
                maximumValueByteCount: scale < 1
                    ? min(settings.maximumValueByteCount, limit / shardCount / 2)
                    : settings.maximumValueByteCount,
                tombstoneGracePeriod: settings.tombstoneGracePeriod, hashSeed: seed))
        isAlone = shape.nodeCount == 1
        HotEntries(of: store).note(areReplicated: shape.copyCount > 1)
        // Real digests are at least as large as these and at most in proportion to the keys; this is the geometric mean.
        digestShare = scale.squareRoot()
        if !isAlone { _ = store.prepareDigests(at: WallTime(milliseconds: 0)) }
    }

    var hasEvicted: Bool { store.hasEvicted }

    /// What the node holds of the request's key, if that is live; `isRead` lets it count as a use.
    func entry(for request: SampledRequest, isRead: Bool, at now: WallTime) -> (
        metadata: EntryMetadata, byteCount: Int
    )? {
        let surplus = spellKey(of: request)
        let key = key
        var found: (metadata: EntryMetadata, byteCount: Int)?
        _ = store.visitStoredEntry(
            forKey: key.span, in: KeySlot(index: request.slot), readAt: isRead ? now : nil
        ) {
            if $0.isLive(at: now) { found = ($0, $1.count + surplus) }
        }
        return found
    }

    /// Stores a value of that size or a tombstone, unless the node holds a newer one; returns whether it was not too large.
    @discardableResult
    func put(_ metadata: EntryMetadata, byteCount: Int, for request: SampledRequest, at now: WallTime) -> Bool
    {
        // A value that the real node takes must fit into its miniature, too.
        let byteCount = min(
            max(0, byteCount - spellKey(of: request)), store.configuration.maximumValueByteCount)
        if zeros.count < byteCount { zeros = [UInt8](repeating: 0, count: byteCount + byteCount / 4) }
        let (key, zeros) = (key, zeros)
        let outcome = try? store.merge(
            zeros.span.extracting(first: byteCount), forKey: key.span, in: KeySlot(index: request.slot),
            metadata: metadata,
            at: now)
        return outcome != nil
    }

    /// Whether the latest read has made its entry hot.
    func takeHotReport() -> Bool {
        let entries = HotEntries(of: store)
        return entries.hasReports && !entries.takeReports().isEmpty
    }

    func isHot(_ request: SampledRequest) -> Bool {
        _ = spellKey(of: request)
        let key = key
        return HotEntries(of: store).contains(key.span, in: KeySlot(index: request.slot))
    }

    /// Returns whether the node holds an entry to mark.
    @discardableResult
    func markHot(_ request: SampledRequest) -> Bool {
        _ = spellKey(of: request)
        let key = key
        return HotEntries(of: store).mark(key.span, in: KeySlot(index: request.slot))
    }

    /// Forgets the request's key without a tombstone.
    func drop(_ request: SampledRequest, upTo version: Version) {
        _ = spellKey(of: request)
        let key = key
        store.evict(key.span, in: KeySlot(index: request.slot), upTo: version)
    }

    /// One round of what a node does in the background.
    func sweep(at now: WallTime) {
        store.forgetDeletions(
            upTo: HybridTimestamp(wall: isAlone ? now : now - Self.tombstoneLifetime, counter: 0))
        for _ in 0..<10_000 {
            if store.sweep(budget: 1 << 20, at: now).didCompleteRound { break }
        }
        guard !isAlone else { return }
        store.setAside(byteCount: Int(Double(store.statistics.digestByteCount) * (digestShare - 1)), at: now)
    }

    /// Makes ``key`` the hash, padded to the length of the real key; returns by how much it is longer than that.
    private func spellKey(of request: SampledRequest) -> Int {
        let count = max(8, Int(request.keyByteCount))
        if key.count > count { key.removeLast(key.count - count) }
        if key.count < count { key += repeatElement(0, count: count - key.count) }
        // The highest bit stays clear, or the key might name a key space.
        for index in 0..<8 { key[index] = UInt8(truncatingIfNeeded: request.keyHash &>> (8 * index)) }
        key[0] &= 0x7F
        return count - Int(request.keyByteCount)
    }
}
