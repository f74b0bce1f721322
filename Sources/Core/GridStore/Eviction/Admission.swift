import GridCollections
import GridDeterminism
package import GridIdentity
import GridVersioning
private import Synchronization

/// A store's eviction policy and the size of the values that it pins (exempts from eviction); all shards share it.
final class PinLedger: Sendable {
    let policy = Locked(EvictionPolicy.standard)
    private let scopeNumber = Atomic(EvictionScope.allKeys.rawValue)
    private let pinned = Atomic(0)

    var scope: EvictionScope {
        get { EvictionScope(rawValue: scopeNumber.load(ordering: .relaxed)) ?? .allKeys }
        set { scopeNumber.store(newValue.rawValue, ordering: .relaxed) }
    }

    @inline(__always)
    var pinsAny: Bool { scopeNumber.load(ordering: .relaxed) != EvictionScope.allKeys.rawValue }

    /// The bytes of the pinned values, including their share of pages and index.
    var byteCount: Int { pinned.load(ordering: .relaxed) }

    func add(byteCount: Int) { pinned.add(byteCount, ordering: .relaxed) }
}

/// Decides whether a write may add to a store that cannot evict everything.
///
/// That is decided before anything changes, and a write that is admitted gets its memory even from an empty reserve. So a refusal
/// never costs the existing entry, and a transaction is refused whole. Client writes are refused at seven eighths of the limit: the
/// rest is for tombstones and for replicas of writes that other primaries have accepted.
package struct Admission {
    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// Whether any write can be refused.
    @inline(__always)
    package var isSelective: Bool { store.shared.pins.pinsAny }

    /// The bytes of the values that cannot be evicted.
    package var pinnedByteCount: Int { store.shared.pins.byteCount }

    /// Whether a user may add so many bytes to a key space.
    package func hasRoom(for byteCount: Int, in space: KeySpace) -> Bool {
        let limit = store.memory.limitInBytes
        return fits(byteCount, in: space, eighths: 7, of: limit - store.memory.wantedAsideByteCount)
            && store.shared.reserve.shortfall <= limit / 128
    }

    /// Whether users would be refused after another sixteenth of the limit of the store, or of the key space.
    package func isNearlyFull(_ space: KeySpace) -> Bool {
        !hasRoom(for: min(store.memory.limitInBytes, store.shared.keySpaces[limitOf: space]) / 16, in: space)
    }

    /// Whether the store is far enough below its limit to retry the replicas that it has refused.
    package var hasRoomForRefill: Bool { pinnedByteCount <= store.memory.limitInBytes / 8 * 7 }

    private func hasRoomForCopy(of byteCount: Int, in space: KeySpace) -> Bool {
        let limit = store.memory.limitInBytes
        return fits(byteCount, in: space, eighths: 8, of: limit)
            && store.shared.reserve.shortfall <= limit / 32
    }

    /// Flushed values count as pinned until the next sweep, so until then this check passes and only the shortfall refuses writes.
    private func fits(_ byteCount: Int, in space: KeySpace, eighths: Int, of limit: Int) -> Bool {
        let (spaces, fences) = (store.shared.keySpaces, store.shared.fences)
        return (pinnedByteCount + byteCount <= limit / 8 * eighths || fences.unsweptCount > 0)
            && (spaces.pinnedByteCount(of: space) + byteCount <= spaces[limitOf: space] / 8 * eighths
                || fences.unsweptCount(of: space) > 0)
    }

    /// By how much the entry of `key` grows when it is stored with so many bytes in place of `held`.
    private func growth(of key: Span<UInt8>, to storedByteCount: Int, over held: Entry?) -> Int {
        guard let held, !held.isValueless else {
            return Entry.headerByteCount + key.count + storedByteCount
        }
        return storedByteCount - held.storedByteCount
    }

    private func require(_ growth: Int, for key: Span<UInt8>) throws(StoreError) {
        guard growth <= 0 || hasRoom(for: growth, in: KeySpace(of: key)) else { throw .outOfMemory }
    }

    // MARK: Within the lock of the shard

    /// Throws unless there is room for a client's change, whose new value takes `storedByteCount` bytes as stored.
    @inline(__always)
    func check(
        _ change: EntryChange, storedByteCount: Int, forKey key: Span<UInt8>, over held: Entry?
    ) throws(StoreError) {
        guard _slowPath(isSelective) else { return }
        try require(growth(of: key, by: change, storedByteCount, over: held), for: key)
    }

    @inline(never)
    private func growth(
        of key: Span<UInt8>, by change: EntryChange, _ storedByteCount: Int, over held: Entry?
    ) -> Int {
        switch change {
        case .none, .changeExpiry, .delete: 0
        case .store, .claim, .swap, .operate: growth(of: key, to: storedByteCount, over: held)
        case .rewrite(let value, _, _): growth(of: key, to: value.count, over: held)
        // Counts as one byte, so that an existing counter can be incremented even in a full store.
        case .number: growth(of: key, to: 1, over: held)
        case .splice(let pieces, _, _):
            growth(of: key, to: max(pieces.end, held?.uncompressedByteCount ?? 0), over: held)
        }
    }

    /// Requires room for a user's operation on a collection.
    @inline(__always)
    func check(operation: Span<UInt8>, forKey key: Span<UInt8>) throws(StoreError) {
        guard _slowPath(isSelective), CollectionOperation.mayAdd(operation) else { return }
        try require(operation.count, for: key)
    }

    // MARK: Without a lock

    /// Throws unless there is room for another owner's entry; a refused entry counts as evicted, so that it is not resent forever.
    @inline(never)
    func check(copy stored: Span<UInt8>, _ metadata: EntryMetadata, forKey key: Span<UInt8>, in slot: KeySlot)
        throws(StoreError)
    {
        guard !metadata.isTombstone else { return }
        let fingerprint = store.settings.fingerprint(of: key, in: slot)
        try store.shard(of: slot).withLock { (shard) throws(StoreError) in
            let held = store.heldEntry(key, fingerprint)
            if let held, held.version >= metadata.version { return }
            let isPatch = metadata.isCollection && CollectionExtent.isPatch(stored)
            let referenced =
                metadata.isCollection ? ByteView.lend(stored, to: CollectionForm.referencedByteCount) : nil
            // Pages are two thirds full, and a sorted set has its members twice.
            let whole =
                referenced.map { $0 * (metadata.collectionKind == .sortedSet ? 6 : 3) / 2 } ?? stored.count
            let growth = isPatch ? stored.count : growth(of: key, to: whole, over: held)
            guard growth > 0, !hasRoomForCopy(of: growth, in: KeySpace(of: key)) else { return }
            shard.table.noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            throw .outOfMemory
        }
    }
}

extension ShardedStore {
    package var evictionPolicy: EvictionPolicy { shared.pins.policy.withLock { $0 } }

    /// The scope of ``evictionPolicy``, which takes no lock.
    package var evictionScope: EvictionScope { shared.pins.scope }

    /// Changes which entries may be evicted.
    ///
    /// - Complexity: a change of the scope visits every entry, a shard at a time.
    package func setEvictionPolicy(_ policy: EvictionPolicy) {
        shared.pins.policy.withLock { current in
            current = policy
            for shard in shards { shard.withLock { $0.table.setScope(policy.scope) } }
            shared.pins.scope = policy.scope
            shared.keySpaces.limitAll(policy.scope != .allKeys)
        }
    }
}
