private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridPlacement
package import GridReplication
package import GridVersioning
import Synchronization

/// Who owns what, as this node sees it, together with the way to each member: published as a whole, never changed.
package final class Ownership: Sendable {
    /// The members that take part, this node included once it has joined, and their slots.
    package let table: PlacementTable
    /// The table that the other members use too, which names the primaries.
    ///
    /// It differs from ``table`` while this node leaves, which the others hear of only when it has handed off.
    package let ordering: PlacementTable
    /// This node's index in the table; `nil` before it has joined.
    package let localIndex: UInt16?
    /// Where each member of the table is reached.
    package let addresses: [NodeAddress]
    /// What each member of the table was known to understand when the slots were placed.
    let capabilities: [Capabilities]
    /// What each member of the table has yet to be told; `nil` for this node.
    package let outboxes: [Outbox?]
    /// Each member of the table as a source of near copies.
    let copySources: [CopySource]
    package let proximity: Proximity
    /// The slots that this node owns.
    package let localSlots: SlotSet
    /// When this node adopted the placement, on its hybrid clock.
    package let placedAt: HybridTimestamp
    /// The same on the monotonic clock, for measuring the time since.
    let placedInstant: Instant
    /// How many members that can own slots this node has seen vanish without a graceful leave.
    package let crashCount: Int
    /// Whether the next ownership is about to be published, so that no request may be decided under this one any more.
    let isReplaced = Atomic(false)
    /// Who owned the slots before; by their index in ``table``, as far as they still take part.
    private let former: (table: PlacementTable, indexes: [UInt16?])
    /// For each member, the slots that it shares with this node; computed on first use.
    private let shared = Locked<[[KeySlot]]?>(nil)
    /// The placement that the other members had before this node joined; computed on first use.
    private let tableBeforeJoining = Locked<PlacementTable?>(nil)

    /// The empty ownership of a node that has not joined.
    package static let none = Ownership(table: .empty, localIndex: nil, addresses: [], outboxes: [])

    /// - Complexity: O(slots).
    package init(
        table: PlacementTable, localIndex: UInt16?, addresses: [NodeAddress], outboxes: [Outbox?],
        former: PlacementTable = .empty, placedAt: HybridTimestamp = .zero, placedInstant: Instant = .zero,
        ordering: PlacementTable? = nil,
        capabilities: [Capabilities]? = nil, formerProximity: Proximity? = nil, crashCount: Int = 0,
        keepingCopiesOf kept: Ownership? = nil
    ) {
        precondition(
            addresses.count == table.members.count && outboxes.count == table.members.count,
            "\(table.members.count) members, \(addresses.count) addresses, \(outboxes.count) outboxes")
        self.table = table
        self.ordering = ordering ?? table
        self.capabilities = capabilities ?? addresses.map { _ in .current }
        self.localIndex = localIndex
        self.addresses = addresses
        self.outboxes = outboxes
        copySources = table.members.map { member in
            kept.flatMap { kept in kept.table.index(of: member.id).map { kept.copySources[Int($0)] } }
                ?? CopySource()
        }
        proximity = Proximity(
            members: table.members, addresses: addresses, localIndex: localIndex, former: formerProximity)
        self.former = (former, former.indexes(in: table))
        (self.placedAt, self.placedInstant) = (placedAt, placedInstant)
        self.crashCount = crashCount
        localSlots = localIndex.map(table.slots(ownedBy:)) ?? SlotSet()
    }

    /// Makes a replica without a control plane use this ownership as if all handoffs were over; for benchmarks.
    package func impose(on replica: Replica) {
        replica.publish(self)
        replica.slots.settleEverything()
        replica.primaryState.confirm(SlotSet(primarySlots), by: self, delivered: .zero)
    }

    /// The indexes of all members but this node.
    var others: [UInt16] { (0..<UInt16(addresses.count)).filter { $0 != localIndex } }

    /// The indexes of all members but the guests, which own nothing by their own choice and so never hold or stamp an entry.
    var hosts: [UInt16] { (0..<UInt16(addresses.count)).filter { !isGuest($0) } }

    /// Whether this node is a guest.
    var isGuest: Bool { localIndex.map(isGuest) ?? false }

    private func isGuest(_ member: UInt16) -> Bool {
        capabilities[Int(member)].contains(.ownsNothing) && table.members[Int(member)].weight == 0
    }

    /// Whether this ownership differs from `former` at most in its guests.
    func hasSameHosts(as former: Ownership) -> Bool {
        localIndex != nil && former.localIndex != nil
            && hosts.elementsEqual(former.hosts) { own, other in
                table.members[Int(own)] == former.table.members[Int(other)]
                    && addresses[Int(own)] == former.addresses[Int(other)]
            }
    }

    /// Ends the near copies from the sources of `former` that this ownership has not kept.
    func closeCopySources(of former: Ownership) {
        for (source, index) in zip(former.copySources, former.table.indexes(in: table))
        where index.map({ copySources[Int($0)] }) !== source {
            source.close()
        }
    }

    /// Whether this node is one of the owners of a slot.
    package func isLocal(_ owners: OwnerList) -> Bool {
        localIndex.map(owners.contains) ?? false
    }

    /// Whether this node is an owner of the slot.
    package func owns(_ slot: KeySlot) -> Bool { localSlots.contains(slot) }

    /// Whether this node puts the changes of the slot into order.
    package func isPrimary(of slot: KeySlot) -> Bool {
        localIndex != nil && ordering.primary(of: slot) == localIndex
    }

    /// Whether every member has these capabilities.
    package func isSupported(_ needed: Capabilities) -> Bool {
        capabilities.allSatisfy { $0.contains(needed) }
    }

    /// The origin of the versions that the primary of a slot stamps.
    func primaryOrigin(of slot: KeySlot) -> OriginTag? {
        ordering.primary(of: slot).map { OriginTag(of: table.members[Int($0)].id) }
    }

    /// The member whose versions have this origin, if it takes part.
    func member(withOrigin origin: OriginTag) -> NodeID? {
        table.members.first { OriginTag(of: $0.id) == origin }?.id
    }

    /// The slots of which this node is the primary.
    var primarySlots: [KeySlot] {
        guard let localIndex else { return [] }
        return (ordering === table ? localSlots : ordering.slots(ownedBy: localIndex)).sorted.filter(
            isPrimary)
    }

    /// Whether a member takes part, or did until the latest change.
    func knows(_ member: NodeID) -> Bool {
        table.index(of: member) != nil || former.table.index(of: member) != nil
    }

    /// Whether this node owned the slot until the latest change, and may have been the only one to hand off some of its keys.
    ///
    /// That is so when none of the former owners has stayed, or when owners evict and so hold different keys.
    func hasPassedOn(_ slot: KeySlot, whileEvicting isEvicting: Bool) -> Bool {
        let formerOwners = former.table.owners(of: slot).compactMap { former.indexes[Int($0)] }
        guard formerOwners.contains(where: { $0 == localIndex }) else { return false }
        return isEvicting || !formerOwners.contains { table.owns($0, slot) }
    }

    /// Whether this node owned the slot until the latest change.
    func ownedBefore(_ slot: KeySlot) -> Bool {
        localIndex != nil && former.table.owners(of: slot).contains { former.indexes[Int($0)] == localIndex }
    }

    /// The outbox of a member; `nil` for this node and for a member that is not in the table.
    func outbox(of member: NodeID) -> Outbox? { table.index(of: member).flatMap { outboxes[Int($0)] } }

    /// The members that may hold keys of a slot or have been its primary: the other owners, and up to `limit` further members.
    func respondents(of slot: KeySlot, limit: Int) -> [UInt16] {
        var candidates = Array(ordering.owners(of: slot))
        if former.table.members.isEmpty, table.members.count > limit + 1 {
            candidates += ownersBeforeJoining(of: slot)
        }
        return (candidates + bystanders(of: slot, limit: limit)).reduce(into: otherOwners(of: slot)) {
            respondents, node in
            if node != localIndex, !respondents.contains(node) { respondents.append(node) }
        }
    }

    /// The members that owned a slot until the latest change, and take no part any more.
    func departedOwners(of slot: KeySlot) -> [NodeID] {
        former.table.owners(of: slot).filter { former.indexes[Int($0)] == nil }.map {
            former.table.members[Int($0)].id
        }
    }

    /// The other members that owned a slot until the latest change, or before this node joined.
    func predecessors(in slot: KeySlot) -> [UInt16] {
        let owners =
            former.table.members.isEmpty
            ? Array(ownersBeforeJoining(of: slot))
            : former.table.owners(of: slot).compactMap { former.indexes[Int($0)] }
        return owners.filter { $0 != localIndex }
    }

    /// - Complexity: that of placing the slots, for the first call.
    private func ownersBeforeJoining(of slot: KeySlot) -> OwnerList {
        tableBeforeJoining.withLock { known in
            let others = table.members.enumerated().map { index, member in
                RingMember(
                    id: member.id, weight: index == localIndex.map(Int.init) ? 0 : member.weight,
                    zone: member.zone)
            }
            let before = known ?? PlacementTable(members: others, configuration: table.configuration)
            known = before
            return before.owners(of: slot)
        }
    }

    /// The owners of a slot without this node, in order of preference.
    package func otherOwners(of slot: KeySlot) -> [UInt16] {
        table.owners(of: slot).filter { $0 != localIndex }
    }

    /// The time between rounds of a message to every member, at which a node sends about 100 of them per second.
    var backgroundInterval: Duration { .milliseconds(10) * table.members.count }

    /// The slots that this node and another member both own, ascending.
    ///
    /// - Complexity: O(1), but O(slots of this node) for the first call.
    package func slots(sharedWith member: UInt16) -> [KeySlot] {
        shared.withLock { lists in
            let known = lists ?? shares(of: localSlots).map(\.sorted)
            lists = known
            return known[Int(member)]
        }
    }

    /// For each member, those of `slots` that it owns; none for this node.
    func shares(of slots: SlotSet) -> [SlotSet] {
        var shares = [SlotSet](repeating: SlotSet(), count: table.members.count)
        for slot in slots.sorted {
            for owner in table.owners(of: slot) where owner != localIndex { shares[Int(owner)].insert(slot) }
        }
        return shares
    }

    /// Has each member compare its share of slots with this node's copies; returns the outboxes whose flusher must be woken.
    func enqueue(_ shares: [SlotSet], for reason: RepairReason) -> [Outbox] {
        zip(outboxes, shares).compactMap { outbox, share in
            outbox?.enqueue(share, for: reason) == .wakesFlusher ? outbox : nil
        }
    }

    /// Has these slots compared with their other owners at the next check, even if entries were evicted from them.
    func suspect(_ slots: SlotSet) {
        if !slots.isEmpty { _ = enqueue(shares(of: slots.intersection(localSlots)), for: .suspicion) }
    }

    /// Tells the owners of a slot that one of them does not get a change from here; returns the outboxes to be woken.
    func tellOfGap(in slot: KeySlot) -> [Outbox] {
        let gap = SlotSet([slot])
        return table.owners(of: slot).compactMap { outboxes[Int($0)] }.filter {
            $0.enqueue(gap, for: .gap) == .wakesFlusher
        }
    }

    /// Up to `limit` members that do not own the slot, this node excepted: who may hold a key from before a change.
    ///
    /// Those who owned it until the latest change come first.
    package func bystanders(of slot: KeySlot, limit: Int) -> [UInt16] {
        let owners = table.owners(of: slot)
        var bystanders: [UInt16] = []
        bystanders.reserveCapacity(min(limit, table.members.count))
        func consider(_ index: UInt16) {
            guard bystanders.count < limit, index != localIndex, !owners.contains(index), !isGuest(index),
                !bystanders.contains(index)
            else { return }
            bystanders.append(index)
        }
        for owner in former.table.owners(of: slot) { former.indexes[Int(owner)].map(consider) }
        for index in 0..<UInt16(table.members.count) where bystanders.count < limit { consider(index) }
        return bystanders
    }

    /// Where members were reached under `former` and none is now.
    package func addressesGone(since former: Ownership) -> [NodeAddress] {
        let indexes = former.table.indexes(in: table)
        return former.addresses.indices.compactMap { index in
            let address = former.addresses[index]
            if let present = indexes[index], addresses[Int(present)] == address { return nil }
            return addresses.contains(address) ? nil : address
        }
    }

    /// The identities of members, for messages to people.
    package func nodes(_ indexes: [UInt16]) -> [NodeID] {
        indexes.map { table.members[Int($0)].id }
    }
}
