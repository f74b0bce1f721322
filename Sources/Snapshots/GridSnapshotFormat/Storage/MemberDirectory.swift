package import GridDeterminism
package import GridIdentity
package import GridLink
import GridWire

/// The addresses that members store beside the snapshots, so that a new member needs no other seeds.
///
/// The content of an entry `members/HASH`, where `HASH` is a hash of the address:
///
///     u64     time of writing, in Unix milliseconds
///     cluster name, node, address
///     u8      1 if the member is shutting down; otherwise absent
package struct MemberDirectory: Sendable {
    /// A member that has registered lately.
    package struct Entry: Sendable {
        package let node: NodeID
        package let address: NodeAddress
        /// Whether the member is shutting down, and will save a snapshot if all others are too.
        package let isEnding: Bool
    }

    /// How often a member renews its entry.
    package static let renewalInterval = Duration.seconds(15)
    package static let endingRenewalInterval = Duration.seconds(1)
    private static let lifetime = renewalInterval * 3
    private static let endingLifetime = Duration.seconds(6)
    /// Any member removes an entry of this age, which a crashed member has left behind.
    private static let removalAge = Duration.seconds(600)
    private static let folder = "members/"

    package let store: any ObjectStore
    package let cluster: String

    package init(store: any ObjectStore, cluster: String) {
        self.store = store
        self.cluster = cluster
    }

    package func register(_ local: LinkIdentity, isEnding: Bool, at wall: WallTime) throws(SnapshotError) {
        let bytes = Envelope.presence.sealing { writer in
            writer.write(wall.milliseconds)
            writer.write(local.cluster)
            writer.write(local.node)
            writer.write(local.address)
            if isEnding { writer.write(UInt8(1)) }
        }
        try store.write(bytes, to: Self.folder + Self.name(of: local.address))
    }

    package func withdraw(_ local: LinkIdentity) throws(SnapshotError) {
        try store.remove(Self.folder + Self.name(of: local.address))
    }

    /// The members of the cluster that have registered lately, apart from those that are `known`.
    package func members(besides known: [NodeAddress], at wall: WallTime) throws(SnapshotError) -> [Entry] {
        let skipped = Set(known.map(Self.name))
        var found: [Entry] = []
        for name in try store.list(Self.folder).map(\.name).sorted() where !skipped.contains(name) {
            guard let bytes = try store.read(Self.folder + name, in: 0..<4_096),
                let (time, owner, entry) = try? Envelope.presence.open(bytes, named: name, Self.read)
            else { continue }
            let age = wall.elapsed(since: time)
            // An entry that cannot be removed does no harm.
            if age > Self.removalAge { try? store.remove(Self.folder + name) }
            if age <= (entry.isEnding ? Self.endingLifetime : Self.lifetime), owner.rawValue == cluster {
                found.append(entry)
            }
        }
        return found
    }

    private static func read(_ reader: inout WireReader) throws(WireError) -> (WallTime, ClusterName, Entry) {
        let (time, cluster) = (WallTime(milliseconds: try reader.readUInt64()), try reader.readClusterName())
        let (node, address) = (try reader.readNodeID(), try reader.readNodeAddress())
        let isEnding = reader.remainingByteCount > 0 ? try reader.readUInt8() == 1 : false
        return (time, cluster, Entry(node: node, address: address, isEnding: isEnding))
    }

    private static func name(of address: NodeAddress) -> String {
        var hash = StableHash()
        hash.combine(address.description)
        return String(hash.value, radix: 16)
    }
}
