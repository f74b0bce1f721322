package import GridIdentity
package import GridReplication

/// The cluster as the Sentinel port describes it to one client: the same master and replicas under each name.
///
/// Source: redis.io, "Sentinel client spec" and "High availability with Redis Sentinel".
package struct SentinelView: Hashable, Sendable {
    /// The form in which a client asks for its master.
    package enum Form: Hashable, Sendable {
        case address
        case master(name: String)
        case masters
        case replicas
    }

    let names: [String]
    let local: NodeID
    /// The Sentinel ports of the other nodes.
    let sentinels: [ServingMember]
    /// `nil` while no node is ready.
    package var master: ServingMember?
    package var replicas: [ServingMember] = []
    /// It rises whenever the client gets another master.
    package var epoch = 0
    /// The nodes that could be the master.
    package var candidates: [NodeID] = []

    package init(names: [String], local: NodeID, sentinels: [ServingMember]) {
        (self.names, self.local, self.sentinels) = (names, local, sentinels)
    }

    func write(as form: Form, to writer: inout RESPWriter) {
        switch form {
        case .address:
            guard let address = master?.address else { return writer.writeNullArray() }
            writer.beginArray(count: 2)
            writer.writeBulk(address.host)
            writer.writeBulk("\(address.port)")
        case .master(let name):
            writeMaster(named: name, to: &writer)
        case .masters:
            writer.beginArray(count: names.count)
            for name in names { writeMaster(named: name, to: &writer) }
        case .replicas:
            writer.beginArray(count: replicas.count)
            for replica in replicas { write(replica, to: &writer) }
        }
    }

    private func writeMaster(named name: String, to writer: inout RESPWriter) {
        let fields =
            Self.fields(
                of: master, named: name, flags: master == nil ? "master,s_down,o_down,disconnected" : "master"
            )
            + [
                ("info-refresh", "0"), ("role-reported", "master"), ("role-reported-time", "0"),
                ("config-epoch", "\(epoch)"), ("num-slaves", "\(replicas.count)"),
                ("num-other-sentinels", "\(sentinels.count)"),
                ("quorum", "1"), ("failover-timeout", "0"), ("parallel-syncs", "1"),
            ]
        Self.write(fields, to: &writer)
    }

    private func write(_ replica: ServingMember, to writer: inout RESPWriter) {
        let link = [
            ("info-refresh", "0"), ("role-reported", "slave"), ("role-reported-time", "0"),
            ("master-link-down-time", "0"), ("master-link-status", "ok"),
            ("master-host", master?.address.host ?? "?"),
            ("master-port", "\(master?.address.port ?? 0)"), ("slave-priority", "100"),
            ("slave-repl-offset", "0"),
            ("replica-announced", "1"),
        ]
        Self.write(Self.fields(of: replica, named: "\(replica.address)", flags: "slave") + link, to: &writer)
    }

    func writeSentinels(to writer: inout RESPWriter) {
        writer.beginArray(count: sentinels.count)
        for sentinel in sentinels {
            let fields = Self.fields(
                of: sentinel, named: ClusterTopology.id(of: sentinel.node), flags: "sentinel")
            Self.write(
                fields + [("last-hello-message", "0"), ("voted-leader", "?"), ("voted-leader-epoch", "0")],
                to: &writer)
        }
    }

    /// The section `Sentinel` of `INFO`.
    var summary: [String] {
        let address = master.map { "\($0.address.host):\($0.address.port)" } ?? ":0"
        return [
            "sentinel_masters:\(names.count)", "sentinel_tilt:0", "sentinel_tilt_since_seconds:-1",
            "sentinel_running_scripts:0", "sentinel_scripts_queue_length:0",
            "sentinel_simulate_failure_flags:0",
        ]
            + names.enumerated().map {
                "master\($0):name=\($1),status=\(master == nil ? "odown" : "ok"),address=\(address),"
                    + "slaves=\(replicas.count),sentinels=\(sentinels.count + 1)"
            }
    }

    private static func fields(of member: ServingMember?, named name: String, flags: String) -> [(
        String, String
    )] {
        [
            ("name", name), ("ip", member?.address.host ?? ""), ("port", "\(member?.address.port ?? 0)"),
            ("runid", member.map { ClusterTopology.runID(of: $0.node) } ?? ""), ("flags", flags),
            ("link-pending-commands", "0"), ("link-refcount", "1"), ("last-ping-sent", "0"),
            ("last-ok-ping-reply", "0"), ("last-ping-reply", "0"), ("down-after-milliseconds", "1000"),
        ]
    }

    private static func write(_ fields: [(String, String)], to writer: inout RESPWriter) {
        writer.beginMap(count: fields.count)
        for (name, value) in fields {
            writer.writeBulk(name)
            writer.writeBulk(value)
        }
    }
}
