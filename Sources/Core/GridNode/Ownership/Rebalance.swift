import GridDeterminism
import GridIdentity
import GridPlacement
import GridStore
import GridVersioning

/// Tells from the recent placements which changes a copy may have missed; see <doc:Replication>.
///
/// In a single join or leave every change reaches the new owners by its key. That does not hold when placements overlap, or when a member
/// returns that was declared dead.
struct Rebalance: Sendable {
    /// The time within which gossip spreads and a change is replicated, unless there is a fault.
    static let spreadingTime = Duration.seconds(2)
    /// The time within which former owners drop the copies that they were given while a member was away.
    private static let cleanupTime = Duration.seconds(60)

    /// The stamp after which a new owner may have missed changes that no outbox holds by key; `nil` if it has missed none.
    ///
    /// It is zero, which covers all changes, for a minute after a dead member has returned. It is ``beganAt`` if a placement
    /// change follows another within ``spreadingTime`` or during a handoff, because nodes may then disagree about the new owners.
    private(set) var missedSince: HybridTimestamp?

    /// A little before the first of the placements that overlap.
    private var beganAt = HybridTimestamp.zero
    private var overlapEndsAt = Instant.zero
    private var returnEndsAt = Instant.zero
    private var suspected = SlotSet()

    /// The slots are placed anew; `failed` are the departed members that have not left gracefully.
    mutating func note(_ change: OwnershipChange, failed: [UInt16], isHandingOff: Bool, at now: Moment) {
        let overlaps = isHandingOff || now.instant < overlapEndsAt
        if !overlaps { beganAt = HybridTimestamp(wall: now.wall - Self.spreadingTime, counter: 0) }
        overlapEndsAt = now.instant + Self.spreadingTime
        if change.hasReturnedMember { returnEndsAt = now.instant + Self.cleanupTime }
        missedSince = now.instant < returnEndsAt ? .zero : overlaps ? beganAt : nil
        // A leave may run out of time. A member that fails may also have carried writes for slots that it did not own.
        let isAfterFault = change.hasReturnedMember || !failed.isEmpty
        suspected.formUnion(isAfterFault ? .all : change.slots(ownedBy: change.departed()))
    }

    /// The slots in which this node may veto what a new owner holds; it was `synced` in some under the `old` placement.
    ///
    /// Without a fault, a node that was alone knows nothing about the keys of others. And where some keys must not be evicted, only
    /// a synced copy has all of those.
    func slotsWithVeto(_ synced: SlotSet, under old: Ownership, _ replica: Replica) -> SlotSet {
        guard missedSince != .zero else { return .all }
        guard missedSince != nil, old.hosts.count > 1 else { return SlotSet() }
        return replica.store.evictionScope == .allKeys ? .all : synced
    }

    mutating func suspectEverything() { suspected = .all }

    /// Returns the slots in which a change may have reached only some owners.
    mutating func takeSuspected() -> SlotSet { exchange(&suspected, with: SlotSet()) }
}
