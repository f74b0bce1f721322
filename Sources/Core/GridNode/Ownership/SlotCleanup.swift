import GridDeterminism
import GridIdentity
import GridReplication
import GridStore

/// What this node holds of slots that others own now, on its way out.
///
/// A slot may be forgotten once its owners have everything that this node holds of it. So each slot is offered to them, the
/// outboxes are marked, and nothing is removed before all of them have delivered what was in them at that moment. Then the
/// ``Upkeep`` removes them.
///
/// Entries of such slots can also come later, from members that place the slots as this one did before; they are passed on,
/// and looked for again from time to time. A slot that such a member has compared with this node since the offer stays until the
/// next one: otherwise two members that take each other for the owner would both forget it. So does a slot that all its owners have
/// refused for lack of memory.
struct SlotCleanup: Sendable {
    /// How often it is looked whether the owners have everything.
    private static let deliveryInterval = Duration.milliseconds(250)
    /// How long the store is left in peace between two steps towards its digests.
    private static let pause = Duration.milliseconds(5)
    /// How often it is looked whether the slots are gone.
    private static let removalInterval = Duration.milliseconds(100)

    private struct Delivery: Sendable {
        let outbox: Outbox
        let mark: UInt64
    }

    private let upkeep: Upkeep
    private var isRemoving = false
    /// What has to be confirmed first; `nil` before the outboxes were marked.
    private var awaited: [Delivery]?
    /// The slots that were offered to their owners; `nil` before that.
    private var slots: SlotSet?
    /// When to go on, or `nil` when there is nothing to do.
    private(set) var continuesAt: Instant?
    /// Whether all is gone that there was, and there is something to do only if more has come.
    private(set) var looksForStrays = false

    init(upkeep: Upkeep) { self.upkeep = upkeep }

    var hasOffered: Bool { slots != nil }

    /// Begins at `start`: when no change is under way any more that was accepted while other slots were owned.
    mutating func begin(at start: Instant) {
        cancel()
        awaited = nil
        slots = nil
        continuesAt = start
    }

    /// Looks at `time` whether entries have come that do not belong here.
    mutating func lookForStrays(at time: Instant) {
        begin(at: time)
        looksForStrays = true
    }

    /// Stops, because the slots are placed anew.
    mutating func cancel() {
        upkeep.stopCleanup()
        isRemoving = false
        continuesAt = nil
        looksForStrays = false
    }

    /// Whether the offer has to wait, and is tried again later: it would have the rest of an unfinished handoff sent twice.
    mutating func awaitsHandoff(through outboxes: [Outbox], at now: Instant) -> Bool {
        guard !hasOffered, outboxes.contains(where: \.isHandingOff) else { return false }
        continuesAt = now + Self.deliveryInterval
        return true
    }

    /// The slots outside of `owned` in which there is an entry or an eviction stamp, to be offered to their owners now.
    ///
    /// - Returns: `nil` when they have been offered, or when the store cannot tell yet.
    mutating func takeSlotsToOffer(from store: ShardedStore, except owned: SlotSet, at now: Moment)
        -> SlotSet?
    {
        guard slots == nil else { return nil }
        guard store.prepareDigests(at: now.wall) else {
            continuesAt = now.instant + Self.pause
            return nil
        }
        let digests = store.digests(asOf: WallTime(milliseconds: 0))
        let others = SlotSet.all.subtracting(owned)
        // The eviction stamp of an empty slot may be a veto, and would make this node refuse a later handoff.
        slots = digests.filled(among: others).union(digests.evicting.intersection(others))
        return slots
    }

    /// Whether the owners have confirmed all that was in `outboxes` at the first call; if not, it is looked again later.
    mutating func isDelivered(by outboxes: [Outbox], at now: Instant) -> Bool {
        guard slots != nil else { return false }
        let marked = awaited ?? outboxes.map { Delivery(outbox: $0, mark: $0.mark) }
        let rest = marked.filter { !$0.outbox.hasDelivered(before: $0.mark) }
        awaited = rest
        if !rest.isEmpty { continuesAt = now + Self.deliveryInterval }
        return rest.isEmpty
    }

    /// Has the slots removed; when all are gone, it is looked for further ones after `interval`.
    mutating func remove(at now: Instant, lookingAgainAfter interval: Duration) {
        if !exchange(&isRemoving, with: true) { upkeep.beginCleanup(of: slots ?? SlotSet()) }
        continuesAt = now + Self.removalInterval
        if !upkeep.isCleaning { lookForStrays(at: now + interval) }
    }
}
