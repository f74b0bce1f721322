private import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridVersioning
import Synchronization

/// In which slots this node may decide changes from its own copy alone; all threads share it.
///
/// A placement makes a node the primary of a slot, but others may still go by the one before, and what they decided may be on its way.
/// So a slot whose owners have changed is in doubt, and each of its changes begins with a ``ReplicaQuery``, until a poll confirms it.
///
/// Whoever decides asks within the lock of the shard, and whoever testifies asks before taking it. So a testimony that denies
/// the claim has seen every decision that was made under it.
final class PrimaryState: Sendable {
    private struct State {
        /// Nothing is confirmed by what was known before this stamp.
        var doubtedAt = HybridTimestamp.zero
        /// The flushes that are under way, each named by a stamp.
        var holds: [(flush: HybridTimestamp, end: Instant)] = []
    }

    let confirmed = AtomicSlotSet()
    let covered = CoveredVersions()

    private let state = Locked(State())

    private let resigned = Atomic(false)
    private let isShared = Atomic(false)
    private let holdEnd = Atomic<UInt64>(0)

    /// Whether this node may decide by `ownership`.
    func goes(by ownership: Ownership) -> Bool {
        !hasResigned && !ownership.isReplaced.load(ordering: .acquiring)
    }

    var hasResigned: Bool { resigned.load(ordering: .acquiring) }

    /// Whether there are other members.
    var hasRivals: Bool { isShared.load(ordering: .acquiring) }

    /// Keeps the slots confirmed whose owners stay the same; called before `new` is published.
    func replace(_ old: Ownership, by new: Ownership) {
        state.withLock { _ in
            if old !== Ownership.none { old.isReplaced.store(true, ordering: .releasing) }
            guard !hasResigned else { return }
            isShared.store(new.table.members.count > 1, ordering: .releasing)
            guard new.table.members.count > 1 else { return confirmed.formUnion(SlotSet(new.primarySlots)) }
            guard confirmed.count > 0 else { return }
            let formerIndexes = new.table.indexes(in: old.table)
            let kept = new.primarySlots.filter { slot in
                new.ordering.owners(of: slot).elementsEqual(old.ordering.owners(of: slot)) {
                    formerIndexes[Int($0)] == $1
                }
            }
            confirmed.formIntersection(SlotSet(kept))
        }
    }

    /// The witnesses have delivered everything up to `delivered`, and none of them decides about `slots` by `ownership`.
    func confirm(_ slots: @autoclosure () -> SlotSet, by ownership: Ownership, delivered: HybridTimestamp) {
        state.withLock { state in
            if goes(by: ownership), state.doubtedAt <= delivered { confirmed.formUnion(slots()) }
        }
    }

    /// Another member may have decided about a slot, or about any, until `stamp`.
    func doubt(_ slot: KeySlot?, at stamp: HybridTimestamp) {
        state.withLock { state in
            state.doubtedAt = max(state.doubtedAt, stamp)
            if let slot { confirmed.remove(slot) } else { confirmed.subtract(.all) }
        }
    }

    /// Decides nothing any more.
    func resign() {
        state.withLock { _ in
            resigned.store(true, ordering: .releasing)
            confirmed.subtract(.all)
        }
    }

    // MARK: Flushes

    /// Whether changes that depend on an entry have to wait: they could carry its value over the fence of a flush.
    func isHeld(at now: Instant) -> Bool { now.nanoseconds < holdEnd.load(ordering: .acquiring) }

    func endHolds(at now: Instant) {
        if isHeld(at: .zero), !isHeld(at: now) { hold(for: .zero, until: now, at: now) }
    }

    /// Holds such changes until `end` for a flush; an instant that has passed releases them.
    func hold(for flush: HybridTimestamp, until end: Instant, at now: Instant) {
        state.withLock { state in
            state.holds.removeAll { $0.flush == flush || $0.end <= now }
            if end > now { state.holds.append((flush, end)) }
            holdEnd.store(state.holds.map(\.end.nanoseconds).max() ?? 0, ordering: .releasing)
        }
    }
}
