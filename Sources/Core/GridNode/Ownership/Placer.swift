import GridDeterminism
import GridIdentity
import GridMembership
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// A member's leave for a restart, when it is all that distinguishes a placement from the one before.
enum Restart: Sendable {
    case ofThisNode
    case ofPeer
}

/// Turns the members as they are known into an ``Ownership``, and keeps one outbox for each of the others.
struct Placer: Sendable {
    private static let maximumAbsenceCount = 1_024

    /// The outboxes of the latest placement.
    private(set) var outboxes: [Outbox] = []
    /// The restart that the latest placement is due to.
    private(set) var restart: Restart?
    /// The merge that the latest placement is due to.
    private(set) var merge: ClusterMerge?

    private let replica: Replica
    private let configuration: NodeConfiguration
    private let placements: PlacementMemory
    private var nextOutboxNumber: UInt32 = 0
    /// The members that have given notice of leaving; a node that leaves too hands no slots to them.
    private var leavers: [NodeID] = []
    /// Whether a seed had not answered when the slots were placed.
    private var missedSeeds = false
    /// Owners that died or left, and since when.
    private var absences: [(member: NodeID, since: HybridTimestamp)] = []

    init(replica: Replica, configuration: NodeConfiguration, placements: PlacementMemory) {
        self.replica = replica
        self.configuration = configuration
        self.placements = placements
    }

    /// Places the slots; returns `nil` when that leaves them where they are.
    mutating func place(on membership: inout Membership, isLeaving: Bool, at now: Moment) -> Ownership? {
        guard membership.isJoined else { return nil }
        let own = membership.local.id
        let (members, live) = self.members(of: membership)
        let strangers = membership.findStrangers().map { address in
            NodeID(name: String(address.description.prefix(255)), epoch: 0)
        }
        // A guest is never missed, because it has accepted no writes that it could return with.
        replica.completeness.absentees =
            members.filter { $0.state.isDead && !$0.wantsNoSlots }.map(\.id) + strangers
        // A member that has crashed is marked as left, too, when another one takes its address. It has given no notice.
        replica.completeness.noteLeavers(
            members.filter { $0.state == .left && leavers.contains($0.id) }.map(\.id))
        leavers.removeAll { leaver in !live.contains { $0.id == leaver } }
        CollectionEntries(of: replica.store).note(
            areTransferredInParts: live.allSatisfy { $0.capabilities.contains(.collectionParts) })
        var ring = live.ringMembers(without: isLeaving || membership.isStandingBack ? [own] : [])
        if isLeaving {
            // If all members are leaving, the ring keeps the others, so that the last one to go can serve until then.
            let staying = live.ringMembers(without: leavers + [own])
            if staying.contains(where: { $0.weight > 0 }) { ring = staying }
        }
        let table = placements.table(of: ring, configuration.placement)
        // Until this node announces its departure, the other members still consider it the primary of its slots.
        let ordering =
            !isLeaving || membership.isStandingBack
            ? table : placements.table(of: live.ringMembers(without: []), configuration.placement)
        let (old, stamp) = (replica.ownership, replica.clock.stamp(at: now.wall))
        guard table.fingerprint != old.table.fingerprint || live.map(\.address) != old.addresses else {
            return nil
        }
        // A guest cannot serve requests, and so does not become ready, before it has met an owner.
        if old.localIndex == nil, table.ownerCount == 0, membership.local.wantsNoSlots { return nil }
        precondition(live.count == table.members.count, "\(live.count) live, \(table.members.count) placed")
        let (localIndex, formerIndexes) = (table.index(of: own), table.indexes(in: old.table))
        let boxes = live.indices.map { index -> Outbox? in
            if index == localIndex.map(Int.init) { return nil }
            return outbox(for: live[index], formerly: formerIndexes[index].flatMap { old.outboxes[Int($0)] })
        }
        outboxes = boxes.compactMap { $0 }
        merge = merge(from: old, meeting: live, as: own)
        missedSeeds = !membership.unansweredSeeds.isEmpty
        // After a merge the node knows as little of the slots' former owners as one that joins.
        let former = merge == nil ? old.table : .empty
        // The placed members that leave without a handoff; this node can be one.
        let restarters = members.filter {
            $0.capabilities.contains(.leavesForRestart) && old.table.index(of: $0.id) != nil
        }.map(\.id)
        let crashCount = old.crashCount + crashedCount(from: old, to: table, restarters: restarters)
        func ownership(keeping kept: Ownership?) -> Ownership {
            Ownership(
                table: table, localIndex: localIndex, addresses: live.map(\.address), outboxes: boxes,
                former: former, placedAt: kept?.placedAt ?? stamp,
                placedInstant: kept?.placedInstant ?? now.instant, ordering: ordering,
                capabilities: live.map(\.capabilities), formerProximity: old.proximity,
                crashCount: crashCount,
                keepingCopiesOf: kept)
        }
        var new = ownership(keeping: nil)
        if new.hasSameHosts(as: old) { new = ownership(keeping: old) }
        restart = restart(of: restarters, from: old, to: new, isLeaving: isLeaving)
        for index in live.indices {
            guard let roundTrip = membership.roundTrip(to: live[index].id) else { continue }
            new.proximity.note(roundTrip: roundTrip, to: UInt16(index))
        }
        return new
    }

    /// Whether the next placement may wait for further deaths.
    ///
    /// The first one may not, nor may a merge, before which the node trusts its misses.
    func mayWait(in membership: borrowing Membership) -> Bool {
        let (old, live) = (replica.ownership, members(of: membership).live)
        return old.localIndex != nil && merge(from: old, meeting: live, as: membership.local.id) == nil
    }

    /// A member has given notice; returns whether this node did not know that yet.
    mutating func noteDeparture(of member: NodeID) -> Bool {
        guard !leavers.contains(member), replica.ownership.table.index(of: member) != nil else {
            return false
        }
        leavers.append(member)
        return true
    }

    /// Remembers when an owner died or left; if it returns, that becomes the `lostAt` of its outbox.
    mutating func noteAbsence(of member: NodeID, at now: Moment) {
        guard replica.ownership.table.index(of: member) != nil else { return }
        absences.removeAll { $0.member.hasSameName(as: member) }
        if absences.count == Self.maximumAbsenceCount { absences.removeFirst() }
        absences.append((member, replica.clock.stamp(at: now.wall)))
    }

    func checkInvariants() {
        precondition(
            outboxes.elementsEqual(replica.ownership.outboxes.compactMap { $0 }, by: ===),
            "outboxes are not published")
    }

    /// The members that are not forgotten, and those of them that get a place in the table.
    private func members(of membership: borrowing Membership) -> (known: [Member], live: [Member]) {
        let (own, isHeldDown) = (membership.local.id, membership.isHeldDown)
        let known = membership.members.filter { $0.id == own || !replica.forgotten.contains($0.id) }
        // A node that is held down stays in its own table without slots, so that it can go on forwarding requests to the owners.
        return (known, known.filter { $0.state.isLive || ($0.id == own && isHeldDown) })
    }

    /// A member that returns after it was declared dead is no newcomer: it syncs again when it refutes its death.
    private func merge(from old: Ownership, meeting live: [Member], as own: NodeID) -> ClusterMerge? {
        guard old.localIndex != nil else { return nil }
        let newcomers = live.filter { member in
            !member.wantsNoSlots && member.id != own && old.table.index(of: member.id) == nil
                && !absences.contains { $0.member == member.id }
        }
        return ClusterMerge(
            of: own, among: old.nodes(old.hosts), meeting: newcomers.map(\.id), missedSeeds: missedSeeds,
            latest: replica.clock.latest.wall)
    }

    private func restart(of restarters: [NodeID], from old: Ownership, to new: Ownership, isLeaving: Bool)
        -> Restart?
    {
        guard restarters.count == 1, leavers.isEmpty else { return nil }
        let (before, after) = (old.nodes(old.hosts), new.nodes(new.hosts))
        guard isLeaving else { return before.filter { $0 != restarters[0] } == after ? .ofPeer : nil }
        let isFirst = old.ordering === old.table
        return isFirst && before == after && new.table.index(of: restarters[0]) == new.localIndex
            ? .ofThisNode : nil
    }

    /// How many owners have gone without a graceful leave; a restart counts too, because it costs the same copies.
    private func crashedCount(from old: Ownership, to table: PlacementTable, restarters: [NodeID]) -> Int {
        old.hosts.count { index in
            let member = old.table.members[Int(index)].id
            return index != old.localIndex && table.index(of: member) == nil
                && (restarters.contains(member) || !replica.completeness.haveLeft([member]))
        }
    }

    private mutating func outbox(for member: Member, formerly known: Outbox?) -> Outbox {
        if let known, known.address == member.address { return known }
        defer { nextOutboxNumber += 1 }
        return Outbox(
            peer: member.id, address: member.address, number: nextOutboxNumber, limits: configuration.outbox,
            lostAt: absences.first { $0.member == member.id }?.since ?? .zero)
    }

}
