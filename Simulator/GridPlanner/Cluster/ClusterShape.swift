import GridIdentity
package import GridNode
import GridPlacement
import GridStore

/// The cluster that is planned for.
package struct ClusterShape: Sendable {
    package static let nodeCounts = 1...1_000
    /// In bytes, for a node.
    package static let memoryLimits = 2 << 20...512 << 30

    /// Its memory limit is that of each node.
    package var settings: MemberSettings
    package var nodeCount: Int
    /// `nil` when the nodes are not told their zones; they are then taken to be in three.
    package var zoneCount: Int?
    /// Whether clients send each request to the primary of its key, and not to any node.
    package var asksPrimaries = false
    /// How many owners a read asks.
    package var readOwnerCount = 1
    /// Whether writes have the concern `local`.
    package var writesLocally = false
    /// Whether they have `quorum` or `all`, and so go to each copy directly.
    package var writesToEachCopy = false

    package init(_ settings: MemberSettings, nodeCount: Int, zoneCount: Int?) {
        (self.settings, self.nodeCount, self.zoneCount) = (settings, nodeCount, zoneCount)
    }

    var copyCount: Int { min(settings.replicaCount, nodeCount) }

    var memoryLimitInBytes: Int { settings.memoryLimitInBytes }

    func zone(of node: Int) -> Int { node % (zoneCount ?? 3) }

    /// The same with another size; the largest value shrinks with the memory, so that a node still starts.
    package func resized(nodeCount: Int? = nil, memoryLimitInBytes: Int) -> ClusterShape {
        var shape = self
        shape.nodeCount = nodeCount ?? self.nodeCount
        shape.settings.memoryLimitInBytes = memoryLimitInBytes
        if memoryLimitInBytes != self.memoryLimitInBytes { shape.settings.shardCount = nil }
        while shape.settings.maximumValueByteCount > 1 << 20,
            !StoreConfiguration.holds(
                valueByteCount: shape.settings.maximumValueByteCount, memoryLimitInBytes: memoryLimitInBytes,
                shardCount: 1)
        {
            shape.settings.maximumValueByteCount -= 1 << 20
        }
        return shape
    }

    /// The owners of each slot while these nodes take part, the primary first.
    func owners(among nodes: [Int]) -> [OwnerList] {
        let members = nodes.map {
            RingMember(
                id: NodeID(name: "node-\($0 + 1)", epoch: 1),
                zone: zoneCount == nil ? "" : "zone-\(zone(of: $0))")
        }
        let table = PlacementTable(members: members, configuration: settings.placement)
        let numbers = table.members.map { member in nodes[members.firstIndex { $0.id == member.id } ?? 0] }
        return (0..<KeySlot.count).map { slot in
            var owners = OwnerList()
            for owner in table.owners(of: KeySlot(index: UInt16(slot))) {
                owners.append(UInt16(numbers[Int(owner)]))
            }
            return owners
        }
    }
}
