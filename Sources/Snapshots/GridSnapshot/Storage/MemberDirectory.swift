import GridDeterminism
import GridIdentity
import GridLink
import GridWire

/// Where members leave their addresses beside the snapshots, so that a new one needs no other seeds.
struct MemberDirectory: Sendable {
    /// How often a member renews its entry.
    static let renewalInterval = Duration.seconds(15)
    private static let lifetime = renewalInterval * 3
    /// After so long anybody removes the entry of a member that has crashed.
    private static let removalAge = Duration.seconds(600)
    private static let folder = "members/"

    let store: any ObjectStore
    let local: LinkIdentity

    func register(at wall: WallTime) throws(SnapshotError) {
        let bytes = Envelope.presence.sealing { writer in
            writer.write(wall.milliseconds)
            writer.write(local.cluster)
            writer.write(local.node)
            writer.write(local.address)
        }
        try store.write(bytes, to: Self.folder + Self.name(of: local.address))
    }

    func withdraw() throws(SnapshotError) { try store.remove(Self.folder + Self.name(of: local.address)) }

    /// The members of this cluster that have registered lately, apart from those that are `known`.
    func members(besides known: [NodeAddress], at wall: WallTime) throws(SnapshotError) -> [NodeAddress] {
        let skipped = Set((known + [local.address]).map(Self.name))
        var found: [NodeAddress] = []
        for name in try store.list(Self.folder).map(\.name).sorted() where !skipped.contains(name) {
            guard let bytes = try store.read(Self.folder + name, in: 0..<4_096),
                let (time, cluster, node, address) = try? Envelope.presence.open(
                    bytes, named: name,
                    { (reader) throws(WireError) in
                        (
                            WallTime(milliseconds: try reader.readUInt64()), try reader.readClusterName(),
                            try reader.readNodeID(), try reader.readNodeAddress()
                        )
                    })
            else { continue }
            let age = wall.elapsed(since: time)
            if age > Self.removalAge { try store.remove(Self.folder + name) }
            if age <= Self.lifetime, cluster == local.cluster, !node.hasSameName(as: local.node) {
                found.append(address)
            }
        }
        return found
    }

    private static func name(of address: NodeAddress) -> String {
        var hash = StableHash()
        hash.combine(address.description)
        return String(hash.value, radix: 16)
    }
}
