import GridDeterminism
package import GridIdentity
package import GridPlacement
package import GridReplication

/// Which node clients are to ask for which keys, in the terms of Redis Cluster: every node is the master of some ranges of
/// slots, and there are no replicas.
///
/// A client that asks another node is answered all the same.
package struct ClusterTopology: Hashable, Sendable {
    /// How a client wants to be told.
    package enum Form: Hashable, Sendable {
        case slots
        case shards
        case nodes
        case summary
        case localID
        /// As the error that names the node for a slot.
        case redirection(KeySlot)
    }

    struct Member: Hashable, Sendable {
        let node: NodeID
        /// 40 hexadecimal digits.
        let id: String
        /// Where the node serves clients.
        let address: NodeAddress
        let isLocal: Bool
        /// The first and last slot of each range, ascending.
        var ranges: [ClosedRange<UInt16>] = []
    }

    private(set) var members: [Member]
    /// The slots that this node is master of.
    package private(set) var localSlots = SlotSet()
    /// For each slot the position of its master among the members.
    private var masters: [UInt16] = []

    /// Gives each slot to the first of its owners that serves clients.
    ///
    /// A slot without such an owner goes to a member that every node picks alike, so that no key has two masters.
    ///
    /// - Precondition: `local` is among the members that serve clients, which are in the order of the table.
    package init(_ table: PlacementTable, served members: [ServingMember], local: NodeID) {
        precondition(members.contains { $0.node == local }, "\(local) serves clients and is not listed")
        self.members = members.map { member in
            Member(
                node: member.node, id: Self.id(of: member.node), address: member.address,
                isLocal: member.node == local)
        }
        let positions = table.members.map { member in members.firstIndex { $0.node == member.id } }
        for index in 0..<UInt16(KeySlot.count) {
            let slot = KeySlot(index: index)
            let position =
                table.owners(of: slot).lazy.compactMap { positions[Int($0)] }.first
                ?? Int(table.primary(of: slot) ?? 0) % members.count
            self.members[position].add(index)
            masters.append(UInt16(position))
            if self.members[position].isLocal { localSlots.insert(slot) }
        }
    }

    /// The master of a slot; `nil` when that is this node.
    package func remoteMaster(of slot: KeySlot) -> NodeID? {
        let master = members[Int(masters[Int(slot.index)])]
        return master.isLocal ? nil : master.node
    }

    /// A name that is different for every life of a node.
    package static func id(of node: NodeID) -> String {
        let words = (UInt64(0)..<3).map { part in
            var hash = StableHash()
            hash.combine(node.name)
            hash.combine(node.epoch)
            hash.combine(part)
            let digits = String(hash.value, radix: 16)
            return String(repeating: "0", count: 16 - digits.count) + digits
        }
        return String(words.joined().prefix(40))
    }
}

extension ClusterTopology.Member {
    /// Adds the next slot.
    fileprivate mutating func add(_ slot: UInt16) {
        if let last = ranges.last, last.upperBound + 1 == slot {
            ranges[ranges.count - 1] = last.lowerBound...slot
        } else {
            ranges.append(slot...slot)
        }
    }
}
