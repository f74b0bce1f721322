private import GridCollections
import GridDeterminism
import GridReplication
private import Synchronization

/// Which members keep copies of hot keys that this node owns: those who want to be told when a key changes.
///
/// It forgets: after a while, and when other hot keys take a place. Whoever is not told notices when its copy is too old.
final class CopyHolders: Sendable {
    private struct Key: Sendable {
        var hash: UInt64 = 0
        var holders: [Outbox] = []
        var endsAt = WallTime(milliseconds: 0)
    }

    private static let segmentCount = 16
    private static let keysPerSegment = 256
    private static let maximumWaiterCount = 65_536
    /// Longer than any copy serves.
    private static let memory = Duration.seconds(20)

    private let segments: InlineArray<16, Locked<[Key]>>
    private let waiters = FilteredTable<Key>()
    /// Whether anybody ever kept a copy: most clusters have none, and a write then pays for one look.
    private let isUsed = Atomic(false)

    init() {
        segments = InlineArray { _ in Locked([]) }
    }

    var mayHaveAny: Bool { isUsed.load(ordering: .relaxed) || waiters.count > 0 }

    /// A member waits for a load of the key; unlike one with a copy, it is not displaced by other keys.
    func addWaiter(_ holder: Outbox, for hash: UInt64, at wall: WallTime) {
        guard waiters.count < Self.maximumWaiterCount else { return }
        waiters.update(hash) { key in
            let others = key?.holders.filter { $0 !== holder } ?? []
            key = Key(hash: hash, holders: others + [holder], endsAt: wall + Self.memory)
        }
    }

    func expireWaiters(at wall: WallTime) { waiters.removeAll { $0.endsAt <= wall } }

    /// Somebody is about to get an answer and will keep it.
    func add(_ holder: Outbox, of hash: UInt64, at wall: WallTime) {
        isUsed.store(true, ordering: .relaxed)
        withKey(hash) { key in
            if key.hash != hash || key.endsAt <= wall { key.holders.removeAll() }
            key.hash = hash
            key.endsAt = wall + Self.memory
            if !key.holders.contains(where: { $0 === holder }) { key.holders.append(holder) }
        }
    }

    /// A key has changed: removes and returns those who keep a copy.
    func take(of bytes: Span<UInt8>) -> (hash: UInt64, holders: [Outbox]) {
        guard mayHaveAny else { return (0, []) }
        let hash = HotCache.hash(of: bytes)
        var waiting: [Outbox] = []
        if waiters.mayContain(hash) { waiters.update(hash) { waiting = $0.take()?.holders ?? [] } }
        guard isUsed.load(ordering: .relaxed) else { return (hash, waiting) }
        return withKey(hash) { key in
            guard key.hash == hash else { return (hash, waiting) }
            defer { key.holders.removeAll() }
            return (hash, key.holders + waiting)
        }
    }

    private func withKey<Result>(_ hash: UInt64, _ body: (inout Key) -> Result) -> Result {
        segments[Int(hash % UInt64(Self.segmentCount))].withLock { keys in
            if keys.isEmpty { keys = [Key](repeating: Key(), count: Self.keysPerSegment) }
            return body(&keys[Int(hash >> 8 % UInt64(Self.keysPerSegment))])
        }
    }
}
