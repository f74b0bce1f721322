import GridCollections
import GridDeterminism
package import GridIdentity
package import GridPlacement
package import GridReplication

/// Which node clients are to ask for which keys, in the terms of Redis Cluster: every node is the master of some ranges of slots.
///
/// The other owners of a range are its replicas if they have a port for that. Clients keep one role for each address, so they would
/// leave a master out of their scans if its address appeared as a replica too.
///
/// A client that asks another node is answered all the same.
package struct ClusterTopology: Hashable, Sendable {
    /// The form in which a client asks for the topology.
    package enum Form: Hashable, Sendable {
        case slots
        case shards
        case nodes
        case summary
        case localID
        case localShardID
        /// The `MOVED` error that names the master of a slot.
        case redirection(KeySlot)

        /// Whether it is a slot map.
        package var namesMasters: Bool { [.slots, .shards, .nodes].contains(self) }
    }

    struct Member: Hashable, Sendable {
        let node: NodeID
        /// 40 hexadecimal digits.
        let id: String
        /// Where the node serves clients.
        let address: NodeAddress
        /// The port at which the node presents itself as a replica; 0 if it has none.
        let replicaPort: UInt16
        let zone: String
        let isLocal: Bool
        /// The first and last slot of each range, ascending.
        var ranges: [ClosedRange<UInt16>] = []
    }

    /// Slots in a row with the same master and replicas, which are given by their positions among the members.
    struct Assignment: Hashable, Sendable {
        var slots: ClosedRange<UInt16>
        let master: Int
        let replicas: [Int]
    }

    private(set) var members: [Member]
    private(set) var assignments: [Assignment] = []
    /// Whether clients have to speak TLS.
    let usesTLS: Bool
    /// The slots that this node is master of.
    package private(set) var localSlots = SlotSet()
    /// For each slot the position of its master among the members.
    private var masters: [UInt16] = []

    /// Gives each slot to the first of its owners that serves clients and does not drain, unless all members do.
    ///
    /// A slot without such an owner goes to a member that every node picks alike, so that no key has two masters.
    ///
    /// - Precondition: `local` is among the members that serve clients, which are in the order of the table.
    package init(_ table: PlacementTable, served: [ServingMember], local: NodeID, usesTLS: Bool = false) {
        precondition(served.contains { $0.node == local }, "\(local) serves clients and is not listed")
        let staying = served.allSatisfy(\.isDraining) ? served : served.filter { !$0.isDraining }
        let listed =
            staying + (staying.contains { $0.node == local } ? [] : served.filter { $0.node == local })
        self.usesTLS = usesTLS
        members = listed.map { member in
            Member(
                node: member.node, id: Self.id(of: member.node), address: member.address,
                replicaPort: member.replicaPort,
                zone: table.index(of: member.node).map { table.members[Int($0)].zone } ?? "",
                isLocal: member.node == local)
        }
        let positions = table.members.map { member in staying.firstIndex { $0.node == member.id } }
        for index in 0..<UInt16(KeySlot.count) {
            let slot = KeySlot(index: index)
            let owners = table.owners(of: slot).compactMap { positions[Int($0)] }
            let master = owners.first ?? Int(table.primary(of: slot) ?? 0) % staying.count
            assign(index, to: master, replicas: owners.dropFirst().filter { listed[$0].replicaPort != 0 })
        }
    }

    /// The master of a slot; `nil` when that is this node.
    package func remoteMaster(of slot: KeySlot) -> ServingMember? {
        let master = members[Int(masters[Int(slot.index)])]
        return master.isLocal ? nil : ServingMember(node: master.node, address: master.address)
    }

    /// The ID of a node, which stays the same when it restarts under its name.
    package static func id(of node: NodeID) -> String { id(of: node, as: "master") }

    /// Returns an ID that changes with every restart of the node.
    package static func runID(of node: NodeID) -> String { id(of: node, as: "\(node.epoch)") }

    static func id(of node: NodeID, as role: String) -> String {
        let words = (UInt64(0)..<3).map { part in
            var hash = StableHash()
            hash.combine(node.name)
            hash.combine(part)
            hash.combine(role)
            return hash.value.paddedHexadecimal
        }
        return String(words.joined().prefix(40))
    }

    private mutating func assign(_ slot: UInt16, to master: Int, replicas: [Int]) {
        members[master].add(slot)
        masters.append(UInt16(master))
        if members[master].isLocal { localSlots.insert(KeySlot(index: slot)) }
        if let last = assignments.last, last.master == master, last.replicas == replicas {
            assignments[assignments.count - 1].slots = last.slots.lowerBound...slot
        } else {
            assignments.append(Assignment(slots: slot...slot, master: master, replicas: replicas))
        }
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
