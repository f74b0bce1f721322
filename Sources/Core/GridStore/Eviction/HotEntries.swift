import GridCollections
package import GridIdentity
private import Synchronization

/// The entries that are read so often that every owner should keep them, wherever they are read.
///
/// A store reports the key of an entry that reads have made hot (``HotThreshold``), and its node tells the other owners, which
/// mark their copies. A hot entry outlasts two passes of the CLOCK hand, because the hands of the owners are not in step and the
/// next report comes only after the hand of the reporting node has passed.
package struct HotEntries {
    private let store: ShardedStore

    package init(of store: ShardedStore) { self.store = store }

    /// Says whether keys have other owners; without them the store reports nothing, and treats a hot entry like any used one.
    package func note(areReplicated: Bool) { store.shared.hotReports.isWanted = areReplicated }

    package var hasReports: Bool { store.shared.hotReports.hasAny }

    /// Makes the caller the one that sends the reports, until it calls ``resign()``; returns `false` if another one does.
    package func claimReports() -> Bool { store.shared.hotReports.claim() }

    package func resign() { store.shared.hotReports.resign() }

    /// The keys that were reported since the last call.
    package func takeReports() -> [[UInt8]] { store.shared.hotReports.take() }

    /// Reports a key whose reads this store does not see.
    package func report(_ key: Span<UInt8>) { store.shared.hotReports.add(key) }

    /// Marks the entry of `key` as hot without reporting it; returns whether there is an entry, a tombstone included.
    @discardableResult
    package func mark(_ key: Span<UInt8>, in slot: KeySlot) -> Bool {
        withEntry(of: key, in: slot) { entry in
            if !entry.isTombstone { entry.add([.used, .hot]) }
            return true
        }
    }

    /// Whether a handoff would pass the entry of `key` on as hot.
    package func contains(_ key: Span<UInt8>, in slot: KeySlot) -> Bool {
        withEntry(of: key, in: slot) { $0.wasHotLately }
    }

    private func withEntry(of key: Span<UInt8>, in slot: KeySlot, _ body: (Entry) -> Bool) -> Bool {
        let fingerprint = store.fingerprint(of: key, in: slot)
        return store.shard(of: slot).withLock { _ in store.heldEntry(key, fingerprint).map(body) ?? false }
    }
}

/// The keys of hot entries that wait to be sent to the other owners.
final class HotReports: Sendable {
    private static let maximumByteCount = 1 << 20
    /// What the array of a key takes beside its bytes.
    private static let overheadByteCount = 48

    private let keys = Locked<[[UInt8]]>([])
    private let byteCount = Atomic(0)
    private let wanted = Atomic(false)
    private let isClaimed = Atomic(false)

    var isWanted: Bool {
        get { wanted.load(ordering: .relaxed) }
        set { wanted.store(newValue, ordering: .relaxed) }
    }

    var hasAny: Bool { byteCount.load(ordering: .relaxed) > 0 }

    func claim() -> Bool {
        !isClaimed.load(ordering: .relaxed) && !isClaimed.exchange(true, ordering: .acquiring)
    }

    func resign() { isClaimed.store(false, ordering: .releasing) }

    /// Returns `false` if there is no room or another thread holds the lock, because a read must not wait.
    @discardableResult
    func add(_ key: Span<UInt8>) -> Bool {
        guard byteCount.load(ordering: .relaxed) < Self.maximumByteCount else { return false }
        var isAdded = false
        keys.withLockIfAvailable { keys in
            keys.append([UInt8](copying: key))
            byteCount.add(key.count + Self.overheadByteCount, ordering: .relaxed)
            isAdded = true
        }
        return isAdded
    }

    func take() -> [[UInt8]] {
        keys.withLock { keys in
            byteCount.store(0, ordering: .relaxed)
            return exchange(&keys, with: [])
        }
    }
}
