package import GridIdentity
package import GridReplication

/// The cluster as the Sentinel port describes it to one client: one master under each name, and no replicas.
///
/// Source: redis.io, "Sentinel client spec" and "High availability with Redis Sentinel".
package struct SentinelView: Sendable {
    let names: [String]
    let local: NodeID
    /// `nil` while no node is ready.
    let master: ServingMember?
    /// The Sentinel ports of the other nodes.
    let sentinels: [ServingMember]

    package init(names: [String], local: NodeID, master: ServingMember?, sentinels: [ServingMember]) {
        (self.names, self.local, self.master, self.sentinels) = (names, local, master, sentinels)
    }

    func writeMaster(named name: String, to writer: inout RESPWriter) {
        let fields =
            Self.fields(
                of: master, named: name, flags: master == nil ? "master,s_down,o_down,disconnected" : "master"
            )
            + [
                ("info-refresh", "0"), ("role-reported", "master"), ("role-reported-time", "0"),
                ("config-epoch", "0"), ("num-slaves", "0"), ("num-other-sentinels", "\(sentinels.count)"),
                ("quorum", "1"), ("failover-timeout", "0"), ("parallel-syncs", "1"),
            ]
        Self.write(fields, to: &writer)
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
        return ["sentinel_masters:\(names.count)", "sentinel_tilt:0"]
            + names.enumerated().map {
                "master\($0):name=\($1),status=\(master == nil ? "odown" : "ok"),address=\(address),slaves=0,"
                    + "sentinels=\(sentinels.count + 1)"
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
