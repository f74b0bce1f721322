private import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
private import Synchronization

/// Tracks the members to notify when a key changes or leaves the store: those that keep a near copy or wait for a load.
///
/// A member gets one invalidation, and is then forgotten. It also gets one when the table evicts the key, so no copy goes
/// untracked. Invalidations are first queued here, which may happen under a shard's lock, and are later moved to the outboxes.
final class CopyHolders: Sendable {
    /// A set of members by outbox number; members whose numbers are 64 apart share a bit, and get each other's invalidations.
    struct Members: OptionSet, Sendable {
        let rawValue: UInt64

        init(rawValue: UInt64) { self.rawValue = rawValue }

        init(_ outbox: Outbox) { rawValue = 1 << UInt64(outbox.number % 64) }
    }

    /// An invalidation that has yet to be put into outboxes.
    struct Notice: Sendable {
        let hash: UInt64
        let members: Members
        /// `nil` when the key has not changed, but is no longer tracked.
        let version: Version?
    }

    private struct Notices: Sendable {
        var waiting: [Notice] = []
        /// Whether some invalidations will not be sent; every member then sees a gap in the message numbers.
        var isInterrupted = false
    }

    private static let maximumWaiterCount = 65_536
    private static let maximumNoticeCount = 65_536
    /// How long a waiter stays registered, which is longer than any waiter waits.
    private static let waiterMemory = Duration.seconds(20)

    private let copies: BoundedTable<Members>
    private let waiters = FilteredTable<(members: Members, endsAt: WallTime)>()
    private let notices = Locked(Notices())
    private let hasNotices = Atomic(false)
    /// Whether any member has ever kept a copy; in many clusters none has, and a write then checks only this flag.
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

    /// Limits the table to 1/128 of the memory limit.
    ///
    /// A key here takes a seventh of the smallest near copy, so the table can track a full near cache of the default size.
    func follow(memoryLimitInBytes: Int) { note(untracked: copies.setLimit(memoryLimitInBytes / 128)) }

    // MARK: Adding

    /// Registers a member that is about to get an answer from `store`, and will keep it as a near copy.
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

    /// Registers a member that waits for a load of the key; unlike the holder of a copy, it is not evicted for other keys.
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

    // MARK: Invalidating

    /// Queues invalidations for a key that has a new version in the store.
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

    /// Signals a gap to all holders, because this node has given up slots and will no longer see their changes.
    func interrupt() {
        guard isUsed.load(ordering: .sequentiallyConsistent) else { return }
        notices.withLock { $0.isInterrupted = true }
        hasNotices.store(true, ordering: .releasing)
    }

    var hasInvalidations: Bool { @inline(__always) get { hasNotices.load(ordering: .acquiring) } }

    /// Moves the queued invalidations into outboxes; `stamp` gives the version for a key that has not changed.
    ///
    /// - Returns: the outboxes whose flusher must be woken, or they never send anything again.
    func send(to outboxes: @autoclosure () -> [Outbox?], stamp: () -> Version) -> [Outbox] {
        sending.withLock { _ in enqueueNotices(in: outboxes, stamp: stamp) }
    }

    private func enqueueNotices(in outboxes: () -> [Outbox?], stamp: () -> Version) -> [Outbox] {
        hasNotices.store(false, ordering: .sequentiallyConsistent)
        let taken = notices.withLock { exchange(&$0, with: Notices()) }
        var woken: [Outbox] = []
        // The outboxes are read after the notices, so that they include every member that a notice names.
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
