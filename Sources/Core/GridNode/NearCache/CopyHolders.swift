private import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
private import Synchronization

/// Which members are to be told when a key of this node changes or leaves the store: they keep a copy, or wait for a load.
///
/// A member is told once, and is forgotten then. It is also told when its key has to make room in the table, so no copy goes untracked.
/// News is first noted here, which may happen within the lock of a shard, and then taken to the outboxes.
final class CopyHolders: Sendable {
    /// Members by the numbers of their outboxes; members whose numbers are 64 apart share a bit, and each other's news.
    struct Members: OptionSet, Sendable {
        let rawValue: UInt64

        init(rawValue: UInt64) { self.rawValue = rawValue }

        init(_ outbox: Outbox) { rawValue = 1 << UInt64(outbox.number % 64) }
    }

    /// News that has yet to be put into outboxes.
    struct Notice: Sendable {
        let hash: UInt64
        let members: Members
        /// `nil` when the key has not changed, but is no longer tracked.
        let version: Version?
    }

    private struct Notices: Sendable {
        var waiting: [Notice] = []
        /// Whether some changes will not be told, which every member then sees as a gap.
        var isInterrupted = false
    }

    private static let maximumWaiterCount = 65_536
    private static let maximumNoticeCount = 65_536
    /// Longer than any waiter waits.
    private static let waiterMemory = Duration.seconds(20)

    private let copies: BoundedTable<Members>
    private let waiters = FilteredTable<(members: Members, endsAt: WallTime)>()
    private let notices = Locked(Notices())
    private let hasNotices = Atomic(false)
    /// Whether anybody ever kept a copy: many clusters have none, and a write then pays for one look.
    private let isUsed = Atomic(false)
    private let firstUse = Locked(())
    /// Held while notices are on their way into the outboxes, so that a later call of `send` finds them there.
    private let sending = Locked(())

    init(beside store: ShardedStore) {
        copies = BoundedTable(seed: store.configuration.hashSeed)
        follow(memoryLimitInBytes: store.memoryLimitInBytes)
    }

    var mayHaveAny: Bool { isUsed.load(ordering: .sequentiallyConsistent) || waiters.count > 0 }

    var byteCount: Int { copies.byteCount }

    /// A key takes a seventh of what the smallest copy takes, so all copies of default size can be tracked.
    func follow(memoryLimitInBytes: Int) { note(untracked: copies.setLimit(memoryLimitInBytes / 128)) }

    // MARK: Adding

    /// Somebody is about to get an answer from `store`, and will keep it.
    func add(_ holder: Outbox, ofKey key: Span<UInt8>, in store: ShardedStore) {
        if !isUsed.load(ordering: .acquiring) { watch(store) }
        let (hash, added) = (NearCache.hash(of: key), Members(holder))
        guard copies.use(hash, { $0.formUnion(added) }) == nil else { return }
        var isReplaced = false
        let removed = copies.put(hash) { members in
            isReplaced = members != nil
            return added.union(members ?? [])
        }
        note(untracked: Array(removed.dropFirst(isReplaced ? 1 : 0)))
    }

    /// A member waits for a load of the key; unlike one with a copy, it is not displaced by other keys.
    func addWaiter(_ holder: Outbox, for hash: UInt64, at wall: WallTime) {
        guard waiters.count < Self.maximumWaiterCount else { return }
        waiters.update(hash) { $0 = (Members(holder).union($0?.members ?? []), wall + Self.waiterMemory) }
    }

    func expireWaiters(at wall: WallTime) { waiters.removeAll { $0.endsAt <= wall } }

    private func watch(_ store: ShardedStore) {
        firstUse.withLock { _ in
            guard !isUsed.load(ordering: .relaxed) else { return }
            store.recallCopies { [self] key in
                let hash = NearCache.hash(of: key)
                guard !PlantedDefect.unrecalledCopy.isPlanted, let members = copies.remove(hash) else {
                    return false
                }
                note(Notice(hash: hash, members: members, version: nil))
                return true
            }
            isUsed.store(true, ordering: .sequentiallyConsistent)
        }
    }

    // MARK: Telling

    /// A key has come to a version in the store.
    @inline(__always)
    func noteChange(ofKey key: Span<UInt8>, to version: Version) {
        if _slowPath(mayHaveAny) { noteChange(of: NearCache.hash(of: key), to: version) }
    }

    @inline(never)
    private func noteChange(of hash: UInt64, to version: Version) {
        var members = copies.remove(hash) ?? []
        if waiters.mayContain(hash) { waiters.update(hash) { members.formUnion($0.take()?.members ?? []) } }
        if !members.isEmpty { note(Notice(hash: hash, members: members, version: version)) }
    }

    /// This node will not hear of all changes any more, because it has given up slots.
    func interrupt() {
        guard isUsed.load(ordering: .sequentiallyConsistent) else { return }
        notices.withLock { $0.isInterrupted = true }
        hasNotices.store(true, ordering: .releasing)
    }

    var hasInvalidations: Bool { @inline(__always) get { hasNotices.load(ordering: .acquiring) } }

    /// Puts what has been noted into outboxes; `stamp` gives the version for a key that has not changed.
    ///
    /// - Returns: the outboxes whose flusher must be woken, or they never send anything again.
    func send(to outboxes: @autoclosure () -> [Outbox?], stamp: () -> Version) -> [Outbox] {
        sending.withLock { _ in enqueueNotices(in: outboxes, stamp: stamp) }
    }

    private func enqueueNotices(in outboxes: () -> [Outbox?], stamp: () -> Version) -> [Outbox] {
        hasNotices.store(false, ordering: .sequentiallyConsistent)
        let taken = notices.withLock { exchange(&$0, with: Notices()) }
        var woken: [Outbox] = []
        // Looked up only now, so that every member of a notice is among them.
        for case let outbox? in outboxes() {
            var isWoken = taken.isInterrupted && outbox.interruptInvalidations() == .wakesFlusher
            for notice in taken.waiting where notice.members.contains(Members(outbox)) {
                let invalidation = KeyInvalidation(keyHash: notice.hash, version: notice.version ?? stamp())
                if outbox.enqueue(invalidation) == .wakesFlusher { isWoken = true }
            }
            if isWoken { woken.append(outbox) }
        }
        return woken
    }

    private func note(untracked elements: [BoundedTable<Members>.Element]) {
        for element in elements {
            note(Notice(hash: element.hash, members: element.value ?? [], version: nil))
        }
    }

    private func note(_ notice: Notice) {
        notices.withLock { notices in
            guard notices.waiting.count < Self.maximumNoticeCount else { return notices.isInterrupted = true }
            notices.waiting.append(notice)
        }
        hasNotices.store(true, ordering: .releasing)
    }
}
