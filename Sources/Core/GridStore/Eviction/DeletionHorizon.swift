private import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning
import Synchronization

/// The timestamp up to which tombstones may be dropped, because no older write can still arrive.
///
/// All shards of a store share it. It only ever advances.
final class DeletionHorizon: Sendable {
    private let packedStamp = Atomic<UInt64>(0)
    private let packedAgingLimit = Atomic<UInt64>(.max)
    private let isSuspended = Atomic(false)
    private let isAwaitingOffers = Atomic(false)
    /// The packed stamp up to which removals have reached every owner, and the slots for which that is known.
    private let removals = Locked((stamp: UInt64(0), slots: SlotSet()))
    private let isSoleCopy = Atomic(false)
    private let hasRemovals = Atomic(false)
    private let hasNewRemovals = Atomic(false)
    private let gracePeriodInMilliseconds: UInt64

    init(gracePeriod: Duration) { gracePeriodInMilliseconds = gracePeriod.wholeMilliseconds }

    /// The packed timestamp above which tombstones are kept even after their grace period; it may decrease.
    var agingLimit: UInt64 {
        get { packedAgingLimit.load(ordering: .relaxed) }
        set { packedAgingLimit.store(newValue, ordering: .relaxed) }
    }

    /// Suspends or resumes the dropping of tombstones and removal records.
    func suspend(_ suspends: Bool) { isSuspended.store(suspends, ordering: .relaxed) }

    /// While former owners have yet to send their entries, keeps tombstones for five grace periods, regardless of the horizon.
    ///
    /// A node that was partitioned brings writes from before the agreed horizon, and older copies of their keys may still arrive.
    func awaitOffers(_ awaits: Bool) { isAwaitingOffers.store(awaits, ordering: .relaxed) }

    func advance(to stamp: HybridTimestamp) { packedStamp.max(stamp.packed, ordering: .relaxed) }

    /// The latest stamp, packed, whose deletion is old enough at `now` to be forgotten.
    func forgottenStamp(at now: WallTime) -> UInt64 {
        isAwaitingOffers.load(ordering: .relaxed)
            ? stamp(agreed: 0, orOlderThan: 5 * gracePeriodInMilliseconds, at: now)
            : everForgottenStamp(at: now)
    }

    /// The latest packed timestamp whose tombstone may be gone, ignoring the longer retention of ``awaitOffers(_:)``.
    func everForgottenStamp(at now: WallTime) -> UInt64 {
        stamp(agreed: packedStamp.load(ordering: .relaxed), orOlderThan: gracePeriodInMilliseconds, at: now)
    }

    private func stamp(agreed stamp: UInt64, orOlderThan milliseconds: UInt64, at now: WallTime) -> UInt64 {
        if PlantedDefect.earlyTombstoneCollection.isPlanted { return .max }
        guard !isSuspended.load(ordering: .relaxed) else { return 0 }
        guard now.milliseconds >= milliseconds else { return stamp }
        let wall = now.milliseconds - milliseconds
        return max(stamp, min(agingLimit, wall << 16 | 0xFFFF))
    }

    // MARK: Removal records

    /// The packed timestamp up to which the collections of `slot`, or of at least one slot for `nil`, may drop removal records.
    ///
    /// This needs less than dropping a tombstone: a removed element never returns, so only other owners' additions must have arrived.
    func forgottenRemovalStamp(in slot: KeySlot?, at now: WallTime) -> UInt64 {
        guard !isSuspended.load(ordering: .relaxed) else { return 0 }
        guard !isSoleCopy.load(ordering: .relaxed) else { return .max }
        let agreed = removals.withLock { slot.map($0.slots.contains) ?? true ? $0.stamp : 0 }
        return max(agreed, forgottenStamp(at: now))
    }

    func advanceRemovals(to stamp: HybridTimestamp, in slots: SlotSet) {
        removals.withLock { $0 = (max($0.stamp, stamp.packed), slots) }
    }

    func note(isSoleCopy isSole: Bool) { isSoleCopy.store(isSole, ordering: .relaxed) }

    /// Whether a collection has ever had many removal records.
    var hasSeenRemovals: Bool { hasRemovals.load(ordering: .relaxed) }

    func noteRemovals() {
        guard !hasNewRemovals.load(ordering: .relaxed) else { return }
        hasRemovals.store(true, ordering: .relaxed)
        hasNewRemovals.store(true, ordering: .releasing)
    }

    /// Whether a collection has been left with many removal records since ``takeNewRemovals()``.
    var wantsRemovalStamp: Bool { hasNewRemovals.load(ordering: .relaxed) }

    func takeNewRemovals() -> Bool { hasNewRemovals.exchange(false, ordering: .acquiring) }

    // MARK: Tombstones

    /// Whether a tombstone of this version may be dropped, because no older version can still arrive.
    func isPastGrace(_ version: Version, at now: WallTime) -> Bool {
        version.timestamp.packed <= forgottenStamp(at: now)
    }
}
