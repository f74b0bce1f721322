import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
private import Synchronization

/// What this node's users have changed lately at another member; all threads share it.
///
/// Until every owner has such a change, only the primary is sure to show it. Within one zone it is enough to remember the slot,
/// because the primary is as near as any owner. Slots are hashed into 1,024 buckets, so some count as changed although they are
/// not. With several zones the key and its version are remembered, so that any owner which has that version can answer.
final class RecentWrites: Sendable {
    /// What a read must see.
    enum Requirement: Hashable {
        case nothing
        /// If the version ``GridVersioning/Version/standsForLoss``, it is only a bound, which an owner may never reach.
        case atLeast(Version)
        case primary
    }

    /// How long replication takes at most while members reach each other.
    private static let lifetime = Duration.seconds(10)

    /// For each bucket of slots, the wall-clock millisecond until which their reads go to the primary.
    private let places = InlineArray<1_024, Atomic<UInt64>> { _ in Atomic(0) }
    private let keys: WrittenKeys
    private let byKey = Atomic(false)
    /// For each bucket of slots, the wall-clock millisecond until which an unordered write may be in an outbox.
    private let unorderedEnds = InlineArray<1_024, Atomic<UInt64>> { _ in Atomic(0) }
    private let overdueEnd = Atomic<UInt64>(0)
    private let removals = Atomic<UInt64>(0)

    init(memoryLimitInBytes: Int) { keys = WrittenKeys(limitInBytes: Self.share(of: memoryLimitInBytes)) }

    private static func share(of memoryLimitInBytes: Int) -> Int { memoryLimitInBytes / 32 }

    var byteCount: Int { keys.byteCount }

    /// Whether writes are to be noted by key.
    var isByKey: Bool { @inline(__always) get { byKey.load(ordering: .acquiring) } }

    /// Follows a placement change; the new owners of the `lost` slots may not have this node's writes yet.
    ///
    /// Without zones, reads of those slots go to the primary. With zones, the version in this node's store serves as their floor.
    func ownershipChanged(to ownership: Ownership, losing lost: [KeySlot], at wall: WallTime) {
        for slot in lost where !ownership.proximity.spansZones { note(slot, at: wall) }
        if isByKey, !ownership.proximity.spansZones {
            for place in places.indices { note(KeySlot(index: UInt16(place)), at: wall) }
        }
        byKey.store(ownership.proximity.spansZones, ordering: .releasing)
    }

    func maintain(memoryLimitInBytes: Int, at wall: WallTime) {
        keys.setLimit(Self.share(of: memoryLimitInBytes))
        keys.removeAll(upTo: bound(at: wall))
    }

    @inline(__always)
    func requirement(
        ofKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at replica: Replica, _ wall: WallTime
    ) -> Requirement {
        guard end(of: fingerprint.slot) <= wall else { return .primary }
        guard _slowPath(isByKey) else { return .nothing }
        let version = max(
            keys.version(for: fingerprint.hash), leftover(ofKey: key, in: fingerprint.slot, at: replica))
        return isFloor(version, ofKey: key, at: replica, wall) ? .atLeast(version) : .nothing
    }

    /// The version of a recent write, if it was noted by key and has not been flushed.
    func exactVersion(
        ofKey key: Span<UInt8>, _ fingerprint: KeyFingerprint? = nil, at replica: Replica, _ wall: WallTime
    ) -> Version? {
        guard keys.byteCount > 0 else { return nil }
        let version = keys.version(for: (fingerprint ?? replica.fingerprint(of: key)).hash)
        return !version.standsForLoss && isFloor(version, ofKey: key, at: replica, wall) ? version : nil
    }

    /// Whether a read still has to find the write; no owner keeps a flushed one, and this node hides all that is older.
    @inline(__always)
    private func isFloor(_ version: Version, ofKey key: Span<UInt8>, at replica: Replica, _ wall: WallTime)
        -> Bool
    {
        version > bound(at: wall) && !replica.store.isFlushed(version, ofKey: key)
    }

    /// The floor for a key in a slot that this node has lost: its version in the store, or else the slot's eviction stamp.
    ///
    /// The node keeps the entries of such a slot until the new owners have them.
    @inline(never)
    private func leftover(ofKey key: Span<UInt8>, in slot: KeySlot, at replica: Replica) -> Version {
        guard replica.slots.isDraining(slot) else { return .least }
        let evicted = HybridTimestamp(packed: replica.store.evictedStamp(in: slot))
        return replica.store.metadata(forKey: key, in: slot)?.version
            ?? Version(timestamp: evicted, origin: replica.origin).lost
    }

    /// Until when there is a requirement for the key.
    @inline(never)
    func end(of key: Span<UInt8>, in store: ShardedStore) -> WallTime {
        let key = store.fingerprint(of: key)
        guard isByKey else { return end(of: key.slot) }
        return max(end(of: key.slot), keys.version(for: key.hash).timestamp.wall + Self.lifetime)
    }

    func note(_ slot: KeySlot, at wall: WallTime) {
        places[Int(slot.index) % places.count].max(
            (wall + Self.lifetime).milliseconds, ordering: .sequentiallyConsistent)
    }

    func note(_ version: Version, for key: KeyFingerprint, at wall: WallTime) {
        keys.note(version, for: key.hash, keepingAfter: bound(at: wall))
    }

    private func end(of slot: KeySlot) -> WallTime {
        WallTime(milliseconds: places[Int(slot.index) % places.count].load(ordering: .sequentiallyConsistent))
    }

    /// The newest version that is old enough for every owner to have it.
    private func bound(at wall: WallTime) -> Version {
        Version(
            timestamp: HybridTimestamp(wall: wall - Self.lifetime, counter: 0), origin: Version.least.origin)
    }

    /// Records a user's write that has ended, and may have been applied.
    ///
    /// Reads of the slot go to the primary from now on, unless the write `isHeldHere`, or writes are recorded by key.
    func noteWrite(in slot: KeySlot, isHeldHere: Bool, mayRemove: Bool, at wall: WallTime) {
        if !isHeldHere, !isByKey { note(slot, at: wall) }
        if mayRemove { removals.wrappingAdd(1, ordering: .releasing) }
    }

    /// How many changes of users may have removed a key, at whichever member.
    var removalCount: UInt64 { removals.load(ordering: .acquiring) }

    /// Until when a user's request may be under way that was overdue when this node had stopped taking requests.
    var overdueUntil: Instant { Instant(nanoseconds: overdueEnd.load(ordering: .relaxed)) }

    func noteOverdue(until end: Instant) { overdueEnd.max(end.nanoseconds, ordering: .relaxed) }

    /// Records a write that the primary has not stamped, such as one of concern `local`, and that reaches it through an outbox.
    func noteUnordered(in slot: KeySlot, at wall: WallTime) {
        unorderedEnds[Int(slot.index) % unorderedEnds.count].store(
            (wall + Self.lifetime).milliseconds, ordering: .relaxed)
    }

    /// Whether such a write to the slot may still be in an outbox; if so, the caller has to check its key.
    func hasUnordered(in slot: KeySlot, at wall: WallTime) -> Bool {
        wall.milliseconds < unorderedEnds[Int(slot.index) % unorderedEnds.count].load(ordering: .relaxed)
    }
}
