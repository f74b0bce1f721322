package import GridIdentity
import GridPlacement

/// Which owner of a slot serves a zone.
extension Ownership {
    /// The owner that is asked in place of a primary in another zone, which may be this node; `nil` if none is nearer.
    func nearerOwner(of slot: KeySlot) -> UInt16? {
        guard proximity.spansZones, ordering === table, let primary = table.primary(of: slot),
            !proximity.zone(of: primary).isLocal
        else { return nil }
        guard !owns(slot) else { return localIndex }
        var nearest = primary
        for owner in table.owners(of: slot) where proximity.isNearer(owner, than: nearest) { nearest = owner }
        return nearest == primary ? nil : nearest
    }

    /// The owner that takes a request with a ``NearRoute/floor``: this node, a nearer owner, or the primary.
    ///
    /// A primary that executes such a request runs no replica query, which after a join or an eviction would cross zones.
    func nearestOwner(of slot: KeySlot) -> UInt16? {
        guard proximity.spansZones, ordering === table else { return nil }
        return owns(slot) ? localIndex : nearerOwner(of: slot) ?? table.primary(of: slot)
    }

    /// The ``nearerOwner(of:)`` if it is in this node's zone; near copies come from there, and otherwise from the primary.
    package func neighbor(in slot: KeySlot) -> UInt16? {
        nearerOwner(of: slot).flatMap { proximity.zone(of: $0).isLocal ? $0 : nil }
    }

    /// The owners of a slot without this node, the nearest first.
    func nearestOwners(of slot: KeySlot) -> [UInt16] {
        var owners = otherOwners(of: slot)
        guard proximity.spansZones else { return owners }
        // An insertion sort, because `sort` needs a consistent order, and another thread can change the round trips meanwhile.
        for end in owners.indices {
            for index in (0..<end).reversed() where proximity.isNearer(owners[index + 1], than: owners[index])
            {
                owners.swapAt(index, index + 1)
            }
        }
        return owners
    }

    /// The owner that passes the changes from other zones on to `owner`: the first in its zone, unless that is `owner` itself.
    func gateway(of owner: UInt16, in slot: KeySlot) -> UInt16? {
        let (owners, zone) = (table.owners(of: slot), proximity.zone(of: owner))
        guard owners.contains(owner), let first = owners.first(where: { proximity.zone(of: $0) === zone }),
            first != owner
        else { return nil }
        return first
    }

    /// The slots in which `member` gets this node's changes through a gateway.
    ///
    /// - Complexity: O(slots).
    func slots(behindGatewayAt member: UInt16) -> SlotSet {
        guard proximity.spansZones, !proximity.zone(of: member).isLocal else { return SlotSet() }
        return SlotSet(table.slots(ownedBy: member).sorted.filter { gateway(of: member, in: $0) != nil })
    }
}
