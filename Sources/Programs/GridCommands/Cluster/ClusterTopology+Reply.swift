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
        case .redirection(let slot):
            // Exactly one member has it.
            for member in members where member.ranges.contains(where: { $0.contains(slot.index) }) {
                writer.writeError(
                    Array("MOVED \(slot.index) \(member.address.host):\(member.address.port)".utf8))
            }
        }
    }

    private func writeSlots(to writer: inout RESPWriter) {
        let ranges = members.flatMap { member in member.ranges.map { (range: $0, member: member) } }
            .sorted { $0.range.lowerBound < $1.range.lowerBound }
        writer.beginArray(count: ranges.count)
        for (range, member) in ranges {
            writer.beginArray(count: 3)
            writer.writeInteger(Int64(range.lowerBound))
            writer.writeInteger(Int64(range.upperBound))
            writer.beginArray(count: 4)
            writer.writeBulk(member.address.host)
            writer.writeInteger(Int64(member.address.port))
            writer.writeBulk(member.id)
            writer.beginMap(count: 0)
        }
    }

    private func writeShards(to writer: inout RESPWriter) {
        writer.beginArray(count: members.count)
        for member in members {
            writer.beginMap(count: 2)
            writer.writeBulk("slots")
            writer.beginArray(count: 2 * member.ranges.count)
            for range in member.ranges {
                writer.writeInteger(Int64(range.lowerBound))
                writer.writeInteger(Int64(range.upperBound))
            }
            writer.writeBulk("nodes")
            writer.beginArray(count: 1)
            writer.beginMap(count: 7)
            writer.writeBulk("id")
            writer.writeBulk(member.id)
            writer.writeBulk("port")
            writer.writeInteger(Int64(member.address.port))
            for (name, value) in [
                ("ip", member.address.host), ("endpoint", member.address.host), ("role", "master"),
            ] {
                writer.writeBulk(name)
                writer.writeBulk(value)
            }
            writer.writeBulk("replication-offset")
            writer.writeInteger(0)
            writer.writeBulk("health")
            writer.writeBulk("online")
        }
    }

    private var summary: String {
        let masterCount = members.count { !$0.ranges.isEmpty }
        return [
            "cluster_state:ok", "cluster_slots_assigned:\(KeySlot.count)",
            "cluster_slots_ok:\(KeySlot.count)",
            "cluster_slots_pfail:0", "cluster_slots_fail:0", "cluster_known_nodes:\(members.count)",
            "cluster_size:\(masterCount)", "cluster_current_epoch:0", "cluster_my_epoch:0",
        ].map { $0 + "\r\n" }.joined()
    }
}

extension ClusterTopology.Member {
    /// The node as a line of `CLUSTER NODES`; there is no port of a cluster bus.
    fileprivate var line: String {
        let slots = ranges.map { range in
            range.count == 1 ? " \(range.lowerBound)" : " \(range.lowerBound)-\(range.upperBound)"
        }
        let flags = isLocal ? "myself,master" : "master"
        return "\(id) \(address.host):\(address.port)@0 \(flags) - 0 0 0 connected" + slots.joined()
    }
}
