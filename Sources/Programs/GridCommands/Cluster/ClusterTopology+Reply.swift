import GridIdentity

extension ClusterTopology {
    /// Writes the reply of the subcommand of `CLUSTER` that asked.
    func write(as form: Form, to writer: inout RESPWriter) {
        switch form {
        case .slots: writeSlots(to: &writer)
        case .shards: writeShards(to: &writer)
        case .nodes: writer.writeVerbatim(members.map { $0.line + "\n" }.joined())
        case .summary: writer.writeVerbatim(summary)
        case .localID: writer.writeBulk(members.first(where: \.isLocal)?.id ?? "")
        case .localShardID: writer.writeBulk(members.first(where: \.isLocal)?.shardID ?? "")
        case .redirection(let slot):
            // Exactly one member is the master of the slot.
            for member in members where member.ranges.contains(where: { $0.contains(slot.index) }) {
                writer.writeError(Self.redirection(of: slot, to: member.address))
            }
        }
    }

    static func redirection(of slot: KeySlot, to address: NodeAddress) -> [UInt8] {
        Array("MOVED \(slot.index) \(address.host):\(address.port)".utf8)
    }

    private func writeSlots(to writer: inout RESPWriter) {
        let replicaIDs = members.map(\.replicaID)
        writer.beginArray(count: assignments.count)
        for assignment in assignments {
            writer.beginArray(count: 3 + assignment.replicas.count)
            writer.writeInteger(Int64(assignment.slots.lowerBound))
            writer.writeInteger(Int64(assignment.slots.upperBound))
            for position in [assignment.master] + assignment.replicas {
                let (member, isMaster) = (members[position], position == assignment.master)
                writer.beginArray(count: 4)
                writer.writeBulk(member.address.host)
                writer.writeInteger(Int64(isMaster ? member.address.port : member.replicaPort))
                writer.writeBulk(isMaster ? member.id : replicaIDs[position])
                writer.beginMap(count: member.zoneFields.count / 2)
                for text in member.zoneFields { writer.writeBulk(text) }
            }
        }
    }

    private func writeShards(to writer: inout RESPWriter) {
        writer.beginArray(count: members.count)
        for (position, member) in members.enumerated() {
            writer.beginMap(count: 3)
            writer.writeBulk("slots")
            writer.beginArray(count: 2 * member.ranges.count)
            for range in member.ranges {
                writer.writeInteger(Int64(range.lowerBound))
                writer.writeInteger(Int64(range.upperBound))
            }
            // A shard lists one set of replicas for all its ranges, so list one per zone; that node forwards to the nearest owner.
            var zones: Set<String> = []
            let replicas = assignments.filter { $0.master == position }.flatMap(\.replicas)
                .filter { zones.insert(members[$0].zone).inserted }
            writer.writeBulk("nodes")
            writer.beginArray(count: 1 + replicas.count)
            write(member, isMaster: true, to: &writer)
            for replica in replicas { write(members[replica], isMaster: false, to: &writer) }
            writer.writeBulk("id")
            writer.writeBulk(member.shardID)
        }
    }

    private func write(_ member: Member, isMaster: Bool, to writer: inout RESPWriter) {
        let ports = usesTLS ? ["port", "tls-port"] : ["port"]
        writer.beginMap(count: 6 + ports.count + member.zoneFields.count / 2)
        writer.writeBulk("id")
        writer.writeBulk(isMaster ? member.id : member.replicaID)
        for name in ports {
            writer.writeBulk(name)
            writer.writeInteger(Int64(isMaster ? member.address.port : member.replicaPort))
        }
        let host = member.address.host
        for text in [
            "ip", host, "endpoint", host, "role", isMaster ? "master" : "replica", "replication-offset",
        ] {
            writer.writeBulk(text)
        }
        writer.writeInteger(0)
        for text in ["health", "online"] + member.zoneFields { writer.writeBulk(text) }
    }

    private var summary: String {
        let masterCount = members.count { !$0.ranges.isEmpty }
        return [
            "cluster_state:ok", "cluster_slots_assigned:\(KeySlot.count)",
            "cluster_slots_ok:\(KeySlot.count)",
            "cluster_slots_pfail:0", "cluster_slots_fail:0", "cluster_known_nodes:\(members.count)",
            "cluster_size:\(masterCount)", "cluster_current_epoch:0", "cluster_my_epoch:0",
            "cluster_stats_messages_sent:0", "cluster_stats_messages_received:0",
        ].map { $0 + "\r\n" }.joined()
    }
}

extension ClusterTopology.Member {
    fileprivate var replicaID: String { ClusterTopology.id(of: node, as: "replica") }

    fileprivate var shardID: String { ClusterTopology.id(of: node, as: "shard") }

    fileprivate var zoneFields: [String] { zone.isEmpty ? [] : ["availability-zone", zone] }

    /// The node as a line of `CLUSTER NODES`; there is no port of a cluster bus.
    fileprivate var line: String {
        let slots = ranges.map { range in
            range.count == 1 ? " \(range.lowerBound)" : " \(range.lowerBound)-\(range.upperBound)"
        }
        let flags = isLocal ? "myself,master" : "master"
        return "\(id) \(address.host):\(address.port)@0 \(flags) - 0 0 0 connected" + slots.joined()
    }
}
