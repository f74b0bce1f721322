import GridDeterminism
import GridIdentity
import GridReplication
import GridStore

/// Drops this node's copies of the slots that other members own now.
///
/// A slot may be dropped once its owners have everything that this node holds of it. So this node *offers* each slot to them,
/// which is a comparison, and marks its outboxes. When they have delivered everything before those marks, the ``Upkeep`` removes
/// the slots. It cannot wait for empty outboxes, because under load they are never empty.
///
/// *Strays*, entries of such slots, can also arrive later from members with an outdated placement. This node passes them on, and
/// looks for them from time to time. A slot that such a member has compared with this node since the offer stays until the next
/// offer; otherwise two members that each consider the other the owner would both drop it. A slot also stays if all its owners
/// have refused entries for lack of memory.
struct SlotCleanup: Sendable {
    /// How often the node checks whether the owners have everything.
    private static let deliveryInterval = Duration.milliseconds(250)
    /// The pause between two steps of building the store's digests.
    private static let pause = Duration.milliseconds(5)
    /// How often the node checks whether the slots are gone.
    private static let removalInterval = Duration.milliseconds(100)

    private struct Delivery: Sendable {
        let outbox: Outbox
        let mark: UInt64
    }

    private let upkeep: Upkeep
    private var isRemoving = false
    /// The outbox marks that have yet to be delivered; `nil` before the outboxes were marked.
    private var awaited: [Delivery]?
    /// The slots that were offered to their owners; `nil` before that.
    private var slots: SlotSet?
    /// When to go on, or `nil` when there is nothing to do.
    private(set) var continuesAt: Instant?
    /// Whether the cleanup is finished, so that it only runs again if strays have arrived.
    private(set) var looksForStrays = false

    init(upkeep: Upkeep) { self.upkeep = upkeep }

    var hasOffered: Bool { slots != nil }

    /// Begins at `start`, by which time all writes that were accepted under an earlier placement must have ended.
    mutating func begin(at start: Instant) {
        cancel()
        awaited = nil
        slots = nil
        continuesAt = start
    }

    /// Schedules a look for strays at `time`.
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

    /// Whether the owners have confirmed all that was in `outboxes` at the first call; if not, the next check is scheduled.
    mutating func isDelivered(by outboxes: [Outbox], at now: Instant) -> Bool {
        guard slots != nil else { return false }
        let marked = awaited ?? outboxes.map { Delivery(outbox: $0, mark: $0.mark) }
        let rest = marked.filter { !$0.outbox.hasDelivered(before: $0.mark) }
        awaited = rest
        if !rest.isEmpty { continuesAt = now + Self.deliveryInterval }
        return rest.isEmpty
    }

    /// Has the ``Upkeep`` remove the slots; when all are gone, it schedules a look for strays after `interval`.
    mutating func remove(at now: Instant, lookingAgainAfter interval: Duration) {
        if !exchange(&isRemoving, with: true) { upkeep.beginCleanup(of: slots ?? SlotSet()) }
        continuesAt = now + Self.removalInterval
        if !upkeep.isCleaning { lookForStrays(at: now + interval) }
    }
}
