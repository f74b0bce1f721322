import GridCollections
package import GridDeterminism
import GridIdentity
import GridPlacement
import GridVersioning
import Synchronization

/// The published ownership, and what this node is to each slot; all threads share it, and read single slots without a lock.
///
///     absent ──gained──► syncing ◄──► serving
///        ▲                ▲  │           │
///        │         gained │  ▼ lost      │ lost
///        └──disposed── draining ◄────────┘
package struct SlotTable: ~Copyable, Sendable {
    enum State: Hashable, Sendable {
        /// Others own it, and nothing of it is here.
        case absent
        /// This node owns it, and others may still hold keys that it lacks.
        case syncing
        /// This node owns it and is settled: a key that is not held here is held nowhere.
        case serving
        /// Others own it, and this node may hold entries of it.
        case draining
    }

    /// How far this node has ever come with the slots that it owned; it only advances.
    private enum Progress: UInt8 {
        case none, someSynced, complete
    }

    /// The slots that are syncing or serving, while this node answers for them.
    let owned = AtomicSlotSet()

    /// Every change of a state is made within its lock.
    private let published = Locked(Ownership.none)
    private let serving = AtomicSlotSet()
    /// The slots in which this node has refused a copy for lack of memory: they stay syncing, so that a miss here is no answer.
    private let incomplete = AtomicSlotSet()
    /// Those of them that would be serving otherwise.
    private let heldBack = AtomicSlotSet()
    private let draining = AtomicSlotSet()
    /// The slots that this node has lost without dropping its copy, and when the first of them went.
    private let lapsed = Locked((slots: SlotSet(), since: HybridTimestamp.zero))
    /// The slots of others for which a member has taken this node to be an owner.
    private let reliedOn = AtomicSlotSet()
    /// The slots that were received completely under a placement that this node has yet to make, and since when.
    private let early = Locked((slots: SlotSet(), placement: UInt64(0), since: Instant.zero))
    private let stage = Atomic(Lifecycle.serving)
    private let progress = Atomic(Progress.none.rawValue)
    private let memberCount = Atomic(0)
    private let hasStrays = Atomic(false)
    private let latestHandoff = Atomic<UInt64>(0)

    var ownership: Ownership { published.withLock { $0 } }

    /// Whether the ownership has no other member, which costs less to ask.
    package var isAlone: Bool { memberCount.load(ordering: .acquiring) == 1 }

    var lifecycle: Lifecycle { stage.load(ordering: .acquiring) }

    func state(of slot: KeySlot) -> State {
        published.withLock { ownership in
            guard ownership.owns(slot) else { return draining.contains(slot) ? .draining : .absent }
            return serving.contains(slot) ? .serving : .syncing
        }
    }

    @inline(__always)
    func isSynced(_ slot: KeySlot) -> Bool { serving.contains(slot) }

    func synced(among slots: SlotSet) -> SlotSet { serving.intersection(slots) }

    var drainingSlots: SlotSet { draining.intersection(.all) }

    func isDraining(_ slot: KeySlot) -> Bool { draining.contains(slot) }

    var isDrainingAny: Bool { draining.count > 0 }

    /// How many slots this node owns and answers for.
    package var ownedCount: Int { owned.count }

    /// How many owned slots this node is settled in: it has received, or refused, what the others held of them.
    package var syncedCount: Int { serving.count + heldBack.count }

    /// In how many slots this node lacks copies that it had no memory for.
    package var incompleteCount: Int { incomplete.count }

    /// Whether a slot is settled, or would be if nothing had been refused; anti-entropy goes on for those.
    func hasReceived(_ slot: KeySlot) -> Bool { serving.contains(slot) || heldBack.contains(slot) }

    func isIncomplete(_ slot: KeySlot) -> Bool { incomplete.contains(slot) }

    /// The slots that have a ``lapse(of:)``.
    var lapsedSlots: SlotSet { lapsed.withLock { $0.slots } }

    /// Since when the copy of a slot may have missed changes, because others owned it; `nil` if it has been checked since.
    func lapse(of slot: KeySlot) -> HybridTimestamp? {
        lapsed.withLock { $0.slots.contains(slot) ? $0.since : nil }
    }

    /// Whether this node was ever settled in a slot.
    var wasSynced: Bool { progress.load(ordering: .relaxed) != Progress.none.rawValue }

    /// Whether this node ever had everything that others held of the slots that it owned.
    package var wasComplete: Bool { progress.load(ordering: .relaxed) == Progress.complete.rawValue }

    /// When a peer last sent whole slots, or tried in vain; tells the control plane that others still hand over.
    package var latestHandoffAt: Instant { Instant(nanoseconds: latestHandoff.load(ordering: .relaxed)) }

    /// Whether entries of draining slots may be here that nobody has looked for yet.
    var holdsStrays: Bool { hasStrays.load(ordering: .relaxed) }

    func checkInvariants() {
        published.withLock { ownership in
            let local = ownership.localSlots
            precondition(serving.intersection(local).count == serving.count, "a slot of others is serving")
            precondition(draining.intersection(local).isEmpty, "an owned slot is draining")
            precondition(
                owned.count == 0 || owned.intersection(.all) == local,
                "\(owned.count) of \(local.count) slots are owned")
        }
    }

    // MARK: Transitions

    /// Slots that are gained begin to sync, and those that are lost to drain.
    func publish(_ new: Ownership) {
        published.withLock { ownership in
            let lost = ownership.localSlots.subtracting(new.localSlots)
            draining.formUnion(lost)
            lapsed.withLock { $0 = ($0.slots.union(lost), $0.slots.isEmpty ? new.placedAt : $0.since) }
            owned.formIntersection(new.localSlots)
            serving.formIntersection(new.localSlots)
            if incomplete.count > 0 {
                heldBack.formIntersection(new.localSlots)
                incomplete.subtract(lost)
            }
            memberCount.store(new.table.members.count, ordering: .releasing)
            // Whoever stores what is owned looks up the other owners afterwards, and so waits for those of now.
            ownership = new
            if lifecycle.acceptsRequests { owned.formUnion(new.localSlots) }
            draining.subtract(new.localSlots)
        }
    }

    /// A node that stops taking requests answers for no slot, until it takes them again and the slots are placed anew.
    func advance(by event: Lifecycle.Event) {
        published.withLock { _ in
            stage.store(lifecycle.after(event), ordering: .releasing)
            if !lifecycle.acceptsRequests { owned.subtract(.all) }
        }
    }

    /// Settles those of `slots` that this node answers for.
    func settle(_ slots: SlotSet) {
        guard !slots.isEmpty else { return }
        published.withLock { _ in serve(owned.intersection(slots)) }
        reach(.someSynced)
    }

    /// Settles every slot that is owned, apart from `others`; `isOver` tells whether nothing is expected any more.
    func settleEverything(except others: SlotSet = SlotSet(), isOver: Bool = true) {
        guard lifecycle.acceptsRequests else { return }
        published.withLock { serve($0.localSlots.subtracting(others)) }
        reach(isOver ? .complete : .someSynced)
    }

    /// `slots` have been received completely from a node that was settled in them.
    func receivedWhole(_ slots: SlotSet, placedAs placement: UInt64? = nil, at now: Instant) {
        guard !slots.isEmpty else { return }
        expectHandoff(at: now)
        if let placement, placement != ownership.table.fingerprint {
            early.withLock { early in
                if early.placement != placement || early.slots.isEmpty { early = (SlotSet(), placement, now) }
                early.slots.formUnion(slots)
            }
        }
        settle(slots)
        if syncedCount == ownedCount { reach(.complete) }
    }

    /// The slots that a member with this placement has completed just before this node made it too.
    func takeReceivedEarly(placedAs placement: UInt64, at now: Instant) -> SlotSet {
        early.withLock { early in
            let slots = exchange(&early.slots, with: SlotSet())
            return early.placement == placement && now < early.since + Rebalance.spreadingTime
                ? slots : SlotSet()
        }
    }

    /// A peer has had something for this node, and more may come.
    func expectHandoff(at now: Instant) { latestHandoff.max(now.nanoseconds, ordering: .relaxed) }

    /// Others may hold something of these slots that this node lacks.
    func unsettle(_ slots: SlotSet) {
        published.withLock { _ in
            serving.subtract(slots)
            heldBack.subtract(slots)
        }
        early.withLock { $0.slots = $0.slots.subtracting(slots) }
    }

    func markIncomplete(_ slot: KeySlot) {
        published.withLock { _ in
            incomplete.insert(slot)
            guard serving.contains(slot) else { return }
            serving.remove(slot)
            heldBack.insert(slot)
        }
    }

    func markComplete(except slots: SlotSet) {
        published.withLock { _ in
            incomplete.formIntersection(slots)
            let released = heldBack.intersection(.all).subtracting(slots)
            heldBack.subtract(released)
            serving.formUnion(released)
        }
    }

    /// An entry was stored whose slot this node does not answer for.
    func noteStray(in slot: KeySlot) {
        if !draining.contains(slot) { published.withLock { if !$0.owns(slot) { draining.insert(slot) } } }
        if !holdsStrays { hasStrays.store(true, ordering: .relaxed) }
    }

    /// Whether that has happened since the last call.
    func takeStrayNote() -> Bool { hasStrays.exchange(false, ordering: .relaxed) }

    /// A member compares a slot that this node does not own, and may give up its own copy for what it finds here.
    func noteReliance(on slot: KeySlot) { published.withLock { _ in reliedOn.insert(slot) } }

    func isReliedOn(_ slot: KeySlot) -> Bool { reliedOn.contains(slot) }

    /// What is held of draining slots is about to be offered to their owners.
    func forgetReliance() {
        published.withLock { _ in reliedOn.subtract(.all) }
        early.withLock { $0.slots = SlotSet() }
    }

    /// Nothing is held of these slots.
    func disposed(of slots: SlotSet) {
        published.withLock { _ in draining.subtract(slots) }
        endLapse(of: slots)
    }

    /// The copies of these slots are gone, or have been compared with those of the other owners.
    func endLapse(of slots: SlotSet) { lapsed.withLock { $0.slots = $0.slots.subtracting(slots) } }

    private func serve(_ slots: SlotSet) {
        guard incomplete.count > 0 else { return serving.formUnion(slots) }
        let lacking = incomplete.intersection(slots)
        heldBack.formUnion(lacking)
        serving.formUnion(slots.subtracting(lacking))
    }

    private func reach(_ step: Progress) { progress.max(step.rawValue, ordering: .relaxed) }
}
