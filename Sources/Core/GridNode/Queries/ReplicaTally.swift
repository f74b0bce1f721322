import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridVersioning

/// Counts the owners that hold the writes which this node has made since some timestamp.
///
/// Nothing is recorded for a write. An owner counts once it has confirmed what its outbox held when the tally began, unless it has
/// lost a change since that stamp. So the count can be too low because of other clients' writes, and is never too high.
struct ReplicaTally: Sendable {
    struct Terms: Hashable, Sendable {
        var wantedCount: Int
        var since: HybridTimestamp
        var includesDirectWrites = false
        /// Set if the writes are those of a member that is gone: the fingerprint of a placement without that member.
        ///
        /// They reach the owners by the handoffs and comparisons that follow that placement.
        var placement: UInt64?
    }

    /// The longest time from a placement's timestamp to its publication.
    static let publicationTime = Duration.seconds(1)

    private let options: Terms
    /// Marks the direct writes from before the tally, which may still end up in an outbox; `nil` once they have ended.
    private var directWrites: UInt64?
    private var marked: (ownership: Ownership, marks: [UInt64])?
    /// Whether the latest count had to examine slots, which is too expensive to repeat every millisecond.
    private(set) var awaitsSlots = false

    init(_ options: Terms, at replica: Replica) {
        self.options = options
        directWrites = options.includesDirectWrites ? replica.directWrites.moment : nil
    }

    mutating func count(at replica: Replica) -> ReplicaCount {
        if let directWrites, !replica.directWrites.haveEnded(since: directWrites) { return .unknown }
        directWrites = nil
        let ownership = replica.ownership
        // Handoffs matter only for writes from before the placement; later ones reach the present owners key by key.
        let includesHandoffs =
            options.placement != nil || options.since.wall <= ownership.placedAt.wall + Self.publicationTime
        // Handoffs are queued after their placement is published.
        guard !includesHandoffs || !replica.isPlacementDue,
            options.placement.map({ $0 == ownership.ordering.fingerprint }) ?? true
        else { return .unknown }
        if marked?.ownership !== ownership { marked = (ownership, ownership.outboxes.map { $0?.mark ?? 0 }) }

        var (isFinal, short, behind) = (true, [UInt16](), [(member: UInt16, slots: SlotSet)]())
        for case let (member, outbox?) in ownership.outboxes.enumerated() {
            let mark = marked?.marks[member] ?? 0
            let isDelivered =
                options.placement == nil
                ? outbox.hasDeliveredKeys(before: mark) : outbox.hasDelivered(before: mark)
            let slots = outbox.missingSlots(includingHandoffs: includesHandoffs)
            // Check for losses last, because a refusal is recorded before its batch counts as delivered.
            if outbox.hasLostChange(after: options.since) {
                short.append(UInt16(member))
            } else if !isDelivered || !slots.isEmpty {
                isFinal = false
                if isDelivered {
                    behind.append((UInt16(member), slots))
                } else {
                    short.append(UInt16(member))
                }
            }
        }
        awaitsSlots = !behind.isEmpty
        let lackingCount = max(short.count, Self.mostLacking(short, behind, in: ownership.table))
        return ReplicaCount(count: max(0, ownership.table.ownerCount - 1 - lackingCount), isFinal: isFinal)
    }

    /// The greatest number of owners of one slot that are `short` of any write, or `behind` in that slot.
    private static func mostLacking(
        _ short: [UInt16], _ behind: [(member: UInt16, slots: SlotSet)], in table: PlacementTable
    ) -> Int {
        guard !behind.isEmpty else { return 0 }
        let waiting = behind.reduce(SlotSet()) { $0.union($1.slots) }
        // `levels[i]` has the slots with more than `i` such owners.
        var levels: [SlotSet] = []
        for var rising in short.map({ table.slots(ownedBy: $0).intersection(waiting) }) + behind.map(\.slots)
        {
            for index in levels.indices {
                (levels[index], rising) = (levels[index].union(rising), levels[index].intersection(rising))
            }
            if !rising.isEmpty { levels.append(rising) }
        }
        return levels.count
    }
}
