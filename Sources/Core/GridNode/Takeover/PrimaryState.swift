private import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridVersioning
import Synchronization

/// The slots in which this node may execute changes without asking other members; all threads share it.
///
/// A placement makes a node the primary of a slot, but other members may still use the previous placement, and their writes may
/// still be in transit. So a slot whose owners have changed is *unconfirmed*. Each change in it begins with a ``ReplicaQuery``,
/// until one of those, or the ``SlotConfirmation``, confirms the slot.
///
/// A plain read needs less. A slot is *up to date* if no other member executes its changes, and this node has received all that
/// were acknowledged. Former owners may still hold copies and key locks then, which only a change has to reach.
///
/// A writer checks this state under the shard lock, and the respondent of a replica query checks it before it takes that lock. So
/// a response that no longer claims the slot includes every write that the respondent made as its primary.
final class PrimaryState: Sendable {
    /// What this node may do in a slot without asking; changes include reads.
    enum Use: Sendable {
        case reads, changes
    }

    private struct State {
        /// When a slot was last marked as unconfirmed; a watermark from before that confirms nothing.
        var doubtedAt = HybridTimestamp.zero
        /// The flushes that are under way, each named by a stamp.
        var holds: [(flush: HybridTimestamp, end: Instant)] = []
    }

    let confirmed = AtomicSlotSet()
    /// It includes the ``confirmed`` slots.
    let upToDate = AtomicSlotSet()
    let covered = CoveredVersions()

    private let state = Locked(State())

    private let resigned = Atomic(false)
    private let isShared = Atomic(false)
    private let hasNewDoubts = Atomic(false)
    /// Whether a data plane runs the ``SlotConfirmation``.
    private let isReviewed = Atomic(false)
    private let holdEnd = Atomic<UInt64>(0)
    private let isHurryWanted = Atomic(false)
    /// From when a delayed read asks for the next hurried round, in nanoseconds of the monotonic clock.
    private let nextHurry = Atomic<UInt64>(0)
    private let standInEnd = Atomic<UInt64>(0)

    /// Whether this node may execute changes under `ownership`, which it may until that is replaced or the node resigns.
    func goes(by ownership: Ownership) -> Bool {
        !hasResigned && !ownership.isReplaced.load(ordering: .acquiring)
    }

    var hasResigned: Bool { resigned.load(ordering: .acquiring) }

    /// Whether there are other members.
    var hasRivals: Bool { isShared.load(ordering: .acquiring) }

    /// Keeps the slots confirmed whose owners stay the same, and those up to date whose primary does; called before `new` is published.
    func replace(_ old: Ownership, by new: Ownership) {
        state.withLock { _ in
            if old !== Ownership.none { old.isReplaced.store(true, ordering: .releasing) }
            guard !hasResigned else { return }
            isShared.store(new.table.members.count > 1, ordering: .releasing)
            guard new.table.members.count > 1 else { return add(SlotSet(new.primarySlots), for: .changes) }
            hasNewDoubts.store(true, ordering: .releasing)
            guard upToDate.count > 0 else { return }
            let (formerIndexes, primarySlots) = (new.table.indexes(in: old.table), new.primarySlots)
            let kept = primarySlots.filter { slot in
                new.ordering.owners(of: slot).elementsEqual(old.ordering.owners(of: slot)) {
                    formerIndexes[Int($0)] == $1
                }
            }
            confirmed.formIntersection(SlotSet(kept))
            // Across a partition, or while this node was declared dead, other members may have acted as the primary.
            let isUnbroken =
                new.localIndex.flatMap { formerIndexes[Int($0)] } != nil
                && !OwnershipChange(from: old, to: new).hasReturnedMember
            upToDate.formIntersection(SlotSet(isUnbroken ? primarySlots : kept))
        }
    }

    /// Marks `slots` as confirmed, or as up to date for reads, unless `ownership` or `delivered` is outdated.
    ///
    /// The caller has learned that no respondent claims the slots, and that all have delivered their writes up to `delivered`.
    func confirm(
        _ slots: @autoclosure () -> SlotSet, for use: Use = .changes, by ownership: Ownership,
        delivered: HybridTimestamp
    ) {
        state.withLock { state in
            if goes(by: ownership), state.doubtedAt <= delivered { add(slots(), for: use) }
        }
    }

    /// Marks a slot as unconfirmed, or all slots for `nil`, because another member may have executed changes until `stamp`.
    func doubt(_ slot: KeySlot?, at stamp: HybridTimestamp) {
        state.withLock { state in
            state.doubtedAt = max(state.doubtedAt, stamp)
            for slots in [confirmed, upToDate] {
                if let slot { slots.remove(slot) } else { slots.subtract(.all) }
            }
            hasNewDoubts.store(true, ordering: .releasing)
        }
    }

    /// Stops this node from executing any more changes.
    func resign() {
        state.withLock { _ in
            resigned.store(true, ordering: .releasing)
            confirmed.subtract(.all)
            upToDate.subtract(.all)
        }
    }

    private func add(_ slots: SlotSet, for use: Use) {
        upToDate.formUnion(slots)
        if use == .changes { confirmed.formUnion(slots) }
    }

    // MARK: Reviews

    /// Whether the caller has to run the ``SlotConfirmation`` from now on, until it calls ``endReview()``.
    @inline(__always)
    func beginReview() -> Bool {
        guard hasNewDoubts.load(ordering: .relaxed), !isReviewed.exchange(true, ordering: .acquiring) else {
            return false
        }
        _ = takeNewDoubts()
        return true
    }

    /// Whether a slot may have become unconfirmed since the last call.
    func takeNewDoubts() -> Bool { hasNewDoubts.exchange(false, ordering: .acquiring) }

    func endReview() { isReviewed.store(false, ordering: .releasing) }

    /// Asks for a hurried round of the ``SlotConfirmation``, because a plain read needs a replica query.
    func noteDelayedRead(at now: Instant) {
        guard now.nanoseconds >= nextHurry.load(ordering: .relaxed) else { return }
        isHurryWanted.store(true, ordering: .relaxed)
    }

    /// Whether the caller has to run a hurried round; reads then ask for no other one before `next`.
    @inline(__always)
    func beginHurry(pausingUntil next: @autoclosure () -> Instant) -> Bool {
        guard isHurryWanted.load(ordering: .relaxed), isHurryWanted.exchange(false, ordering: .relaxed) else {
            return false
        }
        nextHurry.store(next().nanoseconds, ordering: .relaxed)
        return true
    }

    // MARK: Stand-ins

    /// Until when this node may execute a request in place of a primary that it has already told so.
    var standsInUntil: WallTime { WallTime(milliseconds: standInEnd.load(ordering: .acquiring)) }

    func noteStandIn(until end: WallTime) { standInEnd.max(end.milliseconds, ordering: .releasing) }

    // MARK: Flushes

    /// Whether changes that depend on an entry have to wait: they could carry its value over the fence of a flush.
    func isHeld(at now: Instant) -> Bool { now.nanoseconds < holdEnd.load(ordering: .acquiring) }

    func endHolds(at now: Instant) {
        if isHeld(at: .zero), !isHeld(at: now) { hold(for: .zero, until: now, at: now) }
    }

    /// Holds conditional changes back until `end` for a flush; an `end` in the past releases them.
    func hold(for flush: HybridTimestamp, until end: Instant, at now: Instant) {
        state.withLock { state in
            state.holds.removeAll { $0.flush == flush || $0.end <= now }
            if end > now { state.holds.append((flush, end)) }
            holdEnd.store(state.holds.map(\.end.nanoseconds).max() ?? 0, ordering: .releasing)
        }
    }
}
