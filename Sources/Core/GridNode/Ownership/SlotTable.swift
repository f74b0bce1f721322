import GridCollections
package import GridDeterminism
import GridIdentity
import GridPlacement
import GridVersioning
import Synchronization

/// The published ownership, and the state of each slot at this node; all threads share it, and read single slots without a lock.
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
        /// This node owns it and has synced it, so a miss here is final.
        case serving
        /// Others own it, and this node may hold entries of it.
        case draining
    }

    /// The slots that are syncing or serving, while this node answers for them.
    let owned = AtomicSlotSet()

    /// The current ownership; its lock is held for every change of a slot's state.
    private let published = Locked(Ownership.none)
    private let serving = AtomicSlotSet()
    /// The slots in which this node has refused a copy for lack of memory: they stay syncing, so that a miss here is no answer.
    private let incomplete = AtomicSlotSet()
    /// The ``incomplete`` slots that would be serving if nothing had been refused.
    private let heldBack = AtomicSlotSet()
    private let draining = AtomicSlotSet()
    /// The slots that this node has lost without dropping its copy, and when the first of them went.
    private let lapsed = Locked((slots: SlotSet(), since: HybridTimestamp.zero))
    /// The slots of others for which a member has taken this node to be an owner.
    private let reliedOn = AtomicSlotSet()
    /// The slots that were received completely under a placement that this node has yet to make, and since when.
    private let early = Locked((slots: SlotSet(), placement: UInt64(0), since: Instant.zero))
    private let stage = Atomic(Lifecycle.serving)
    private let everSynced = Atomic(false)
    /// Changes only under the lock of ``published``.
    private let caughtUp = Atomic(false)
    private let memberCount = Atomic(0)
    private let isRouted = Atomic(false)
    private let hasStrays = Atomic(false)
    private let latestHandoff = Atomic<UInt64>(0)

    var ownership: Ownership { published.withLock { $0 } }

    /// Whether the ownership has no other member; unlike ``ownership``, it takes no lock.
    package var isAlone: Bool { memberCount.load(ordering: .acquiring) == 1 }

    /// Whether the slots have been placed, and have owners; it takes no lock either.
    package var hasOwners: Bool { isRouted.load(ordering: .acquiring) }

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

    /// How many owned slots are synced: this node has received, or refused, what the others held of them.
    package var syncedCount: Int { serving.count + heldBack.count }

    /// In how many slots this node lacks copies that it had no memory for.
    package var incompleteCount: Int { incomplete.count }

    /// Whether a slot is synced, or would be if nothing had been refused; anti-entropy goes on for those.
    func hasReceived(_ slot: KeySlot) -> Bool { serving.contains(slot) || heldBack.contains(slot) }

    func isIncomplete(_ slot: KeySlot) -> Bool { incomplete.contains(slot) }

    /// The slots that have a ``lapse(of:)``.
    var lapsedSlots: SlotSet { lapsed.withLock { $0.slots } }

    /// Since when the copy of a slot may have missed changes, because others owned it; `nil` if it has been checked since.
    func lapse(of slot: KeySlot) -> HybridTimestamp? {
        lapsed.withLock { $0.slots.contains(slot) ? $0.since : nil }
    }

    /// Whether this node has ever had a synced slot.
    var wasSynced: Bool { everSynced.load(ordering: .relaxed) }

    /// Whether this node has had all its slots synced at once, now or earlier; only a merge of clusters takes that back.
    ///
    /// - Precondition: the node has placed the slots.
    package func hasCaughtUp() -> Bool {
        caughtUp.load(ordering: .relaxed) || published.withLock { _ in noteProgress() || ownedCount == 0 }
    }

    /// When a peer last sent whole slots, even if they were refused; it tells the control plane that a handoff is in progress.
    package var latestHandoffAt: Instant { Instant(nanoseconds: latestHandoff.load(ordering: .relaxed)) }

    /// Whether *strays*, entries of slots that this node does not own, may have arrived since the cleanup last looked.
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
            isRouted.store(new.table.ownerCount > 0, ordering: .releasing)
            // A writer that finds its slot owned then looks up the other owners under this lock, and so gets the new ownership.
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

    /// Marks as synced those of `slots` that this node answers for.
    func settle(_ slots: SlotSet) {
        guard !slots.isEmpty else { return }
        published.withLock { _ in serve(owned.intersection(slots)) }
    }

    /// Marks every owned slot as synced, except `others`.
    func settleEverything(except others: SlotSet = SlotSet()) {
        guard lifecycle.acceptsRequests else { return }
        published.withLock { serve($0.localSlots.subtracting(others)) }
    }

    /// Takes the node as caught up, because no member has anything for it.
    package func skipCatchUp() { published.withLock { _ in caughtUp.store(true, ordering: .relaxed) } }

    /// Forgets that the node has caught up, because that was without the members that it has met since.
    package func restartCatchUp() { published.withLock { _ in caughtUp.store(false, ordering: .relaxed) } }

    /// `slots` have been received completely from a node that had synced them.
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
    }

    /// Returns the slots whose handoff under this placement was completed shortly before this node adopted it.
    func takeReceivedEarly(placedAs placement: UInt64, at now: Instant) -> SlotSet {
        early.withLock { early in
            let slots = exchange(&early.slots, with: SlotSet())
            return early.placement == placement && now < early.since + Rebalance.spreadingTime
                ? slots : SlotSet()
        }
    }

    /// Notes handoff traffic from a peer, which prolongs the wait for further handoffs.
    func expectHandoff(at now: Instant) { latestHandoff.max(now.nanoseconds, ordering: .relaxed) }

    /// Returns slots to syncing, because other members may hold entries that this node lacks.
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

    /// Whether ``noteStray(in:)`` was called since the last call.
    func takeStrayNote() -> Bool { hasStrays.exchange(false, ordering: .relaxed) }

    /// A member compares a slot that this node does not own, and may give up its own copy for what it finds here.
    func noteReliance(on slot: KeySlot) { published.withLock { _ in reliedOn.insert(slot) } }

    func isReliedOn(_ slot: KeySlot) -> Bool { reliedOn.contains(slot) }

    /// Clears the slots that members rely on, because the draining slots are about to be offered to their owners again.
    func forgetReliance() {
        published.withLock { _ in reliedOn.subtract(.all) }
        early.withLock { $0.slots = SlotSet() }
    }

    /// Marks slots as absent, because this node holds no entries of them any more.
    func disposed(of slots: SlotSet) {
        published.withLock { _ in draining.subtract(slots) }
        endLapse(of: slots)
    }

    /// The copies of these slots are gone, or have been compared with those of the other owners.
    func endLapse(of slots: SlotSet) { lapsed.withLock { $0.slots = $0.slots.subtracting(slots) } }

    private func serve(_ slots: SlotSet) {
        everSynced.store(true, ordering: .relaxed)
        defer { _ = noteProgress() }
        guard incomplete.count > 0 else { return serving.formUnion(slots) }
        let lacking = incomplete.intersection(slots)
        heldBack.formUnion(lacking)
        serving.formUnion(slots.subtracting(lacking))
    }

    private func noteProgress() -> Bool {
        // A handoff can arrive before the first placement, when the node owns nothing yet.
        if ownedCount > 0, syncedCount == ownedCount { caughtUp.store(true, ordering: .relaxed) }
        return caughtUp.load(ordering: .relaxed)
    }
}
