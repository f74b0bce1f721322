import GridCommands
import GridIdentity
import GridPlacement
import GridReplication

/// Decides for which slots a node answers `SCAN`, `KEYS` and `DBSIZE` in cluster mode.
///
/// A cluster client asks every master that it knows, and never learns of a new one while its requests are forwarded. It cannot be sent
/// `MOVED` instead, because its connections look like those of a plain client. So the slots are divided among the masters of the lowest
/// ``ClientReport/Seniority/rank``, which every slot map in use has. An old map and a new one then both yield each key once.
struct ListingShare: Sendable {
    private var latest: (placement: UInt64, served: [ServingMember], seniors: [NodeID], slots: SlotSet)?

    /// The slots that `local` lists; `nil` if those are the slots that it is the master of.
    mutating func slots(
        of local: NodeID, in table: PlacementTable, served: [ServingMember],
        statuses: [NodeID: ClientReport.Status]
    ) -> SlotSet? {
        // A member of 0.5.0 lists its own slots, so all have to.
        guard statuses.values.allSatisfy({ $0.address == nil || $0.seniority != nil }) else { return nil }
        let masters = served.filter { member in
            !member.isDraining
                && table.index(of: member.node).map { table.members[Int($0)].weight > 0 } == true
        }.map(\.node)
        let ranks = masters.map { (statuses[$0]?.seniority ?? ClientReport.Seniority()).rank }
        let lowest = ranks.min()
        let seniors = zip(masters, ranks).filter { $1 == lowest }.map(\.0)
        guard seniors != masters else { return nil }
        guard seniors.contains(local) else { return SlotSet() }
        if let latest, latest.placement == table.fingerprint, latest.served == served,
            latest.seniors == seniors
        {
            return latest.slots
        }
        // This is the placement from before the others joined, so a join moves no slot under a running scan.
        let others = served.map(\.node).filter { !seniors.contains($0) }
        let former = PlacementTable(
            members: table.members.filter { !others.contains($0.id) }, configuration: table.configuration)
        let slots = ClusterTopology(former, served: served.filter { seniors.contains($0.node) }, local: local)
            .localSlots
        latest = (table.fingerprint, served, seniors, slots)
        return slots
    }
}

extension ClientReport.Seniority {
    /// Follows the other members; a node that is not `listed` in their slot maps loses its rank.
    ///
    /// A member reports to a newcomer only after it has placed it. So no clock is needed to tell that a map without it is in use.
    mutating func follow(_ others: [ClientReport.Seniority], isListed: Bool) {
        isMapInUse = isMapInUse || others.contains(where: \.isMapInUse)
        guard isListed else { return rank = Self.unranked }
        guard rank == Self.unranked else { return }
        let ranks = others.map(\.rank).filter { $0 != Self.unranked }
        rank = isMapInUse ? ranks.max().map { min($0 + 1, Self.unranked - 1) } ?? 0 : ranks.min() ?? 0
    }
}
