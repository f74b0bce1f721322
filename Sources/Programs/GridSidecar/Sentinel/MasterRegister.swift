import GridCommands
import GridDeterminism
import GridIdentity
import GridReplication

/// Decides what this node tells a client host: as a Sentinel its master, and at its other ports whether it is that master.
///
/// An assignment changes only when a client is about to be told, or when its master hands it over. A node that wrongly suspects the
/// others therefore moves no host that does not listen to it.
struct MasterRegister {
    /// The ports at which clients may be Sentinel clients.
    enum Port {
        case sentinel
        case plain
        /// `resp.sentinel_data_addr`.
        case data
    }

    private static let loopbackHosts = ["127.0.0.1", "::1"]
    /// Where Istio's proxy connects from; that of Linkerd uses the loopback address or the pod's own.
    private static let proxyHosts = ["127.0.0.6", "::6"]

    var lineup: Lineup
    var table = AssignmentTable()
    /// The ports at which a client of another machine has appeared under its own address, so that no local proxy is in front of them.
    private var directPorts: Set<Port> = []

    init(_ lineup: Lineup) { self.lineup = lineup }

    /// The name of a client's host at all nodes, which for a client on this machine is not the loopback address.
    func host(at remoteHost: String) -> String {
        let host = MasterChoice.bare(remoteHost)
        guard Self.loopbackHosts.contains(host), let own = lineup.localMember?.candidate.address,
            own.isNumeric,
            !own.isLoopback
        else { return host }
        return own.host
    }

    /// What a Sentinel would tell the host now.
    func view(for host: String, names: [String]) -> SentinelView {
        var view = SentinelView(names: names, local: lineup.local, sentinels: lineup.otherSentinels)
        guard let master = lineup.master(for: host, assigned: table[host]?.master) else { return view }
        view.candidates = lineup.candidates.map(\.candidate.node)
        (view.master, view.replicas) = (lineup.serving(master), lineup.replicas(of: master))
        view.epoch = table[host]?.generation ?? 0
        return view
    }

    /// Records the masters that these hosts are about to be told; returns those assignments that a peer may lack.
    mutating func settle(_ hosts: [String], at now: Instant) -> [MasterAssignment] {
        for host in hosts {
            guard let master = lineup.master(for: host, assigned: table[host]?.master) else { continue }
            table.assign(host, to: master, at: now)
        }
        return hosts.filter { !table.isShared($0) }.compactMap { table[$0] }
    }

    /// This node's hosts that would get another master if they were new, each with the port that it uses here.
    func misplacedHosts(isLeaving: Bool) -> [String: Port] {
        var hosts: [String: Port] = [:]
        for host in table.hosts(where: { $0.master.key == lineup.localKey }) {
            guard let present = table[host]?.master,
                let preferred = lineup.preferredMaster(for: host, isLeaving: isLeaving), preferred != present
            else { continue }
            hosts[host] = present.isPlainPort ? .plain : .data
        }
        return hosts
    }

    /// Gives those of the hosts that still are this node's their preferred masters.
    mutating func move(_ hosts: [String], isLeaving: Bool, at now: Instant) {
        for host in hosts where table[host]?.master.key == lineup.localKey {
            guard let master = lineup.preferredMaster(for: host, isLeaving: isLeaving) else { continue }
            table.assign(host, to: master, at: now)
        }
    }

    /// Records a new connection; returns whether that may change the role towards other hosts.
    mutating func noteClient(from host: String, at port: Port) -> Bool {
        !mayBeProxy(host) && directPorts.insert(port).inserted
    }

    /// Whether the port has to call itself a replica towards the host.
    ///
    /// The data port does so unless it is the host's master. The plain port does so only if it was that master before.
    ///
    /// On the plain port, a connection that `wasDemoted` stays so when the host returns. StackExchange.Redis then opens another one
    /// beside it, and would alternate between two masters.
    func isDemoted(_ port: Port, towards host: String, wasDemoted: Bool = false) -> Bool {
        guard port != .sentinel else { return false }
        // A node that has just restarted must not take back the clients that reconnect to it.
        guard let assignment = table[host] else { return port == .data && !lineup.isInformed }
        let own = MasterAssignment.Master(key: lineup.localKey, isPlainPort: port == .plain)
        guard assignment.master != own else { return port == .plain && wasDemoted }
        guard port == .data || assignment.formerMasters.contains(own.key) else { return false }
        // Behind a proxy the client may be any host, also one whose master this is.
        return directPorts.contains(port) || !mayBeProxy(host) || !table.hasHost(of: own)
    }

    /// The master that a demoted port reports to the host.
    func reportedMaster(of host: String) -> NodeAddress? {
        let master = lineup.master(for: host, assigned: table[host]?.master).flatMap(lineup.serving)
        return master?.address ?? lineup.localMember?.candidate.address
    }

    /// Ages the table, and renews the hosts that are connected; returns those of which the peers have to learn.
    mutating func age(at now: Instant, connected: [String: Set<Port>]) -> [String] {
        let atSentinel = connected.keys.filter {
            connected[$0]?.contains(.sentinel) == true
                && table.renew($0, ifIdleFor: AssignmentTable.renewalSeconds, at: now)
        }
        table.expire(at: now)
        // Many clients ask a Sentinel only when they connect. They keep their master, but not their former ones.
        return atSentinel
            + connected.keys.filter {
                table[$0]?.master.key == lineup.localKey
                    && table.renew($0, ifIdleFor: AssignmentTable.demotionSeconds, at: now)
            }
    }

    private func mayBeProxy(_ host: String) -> Bool {
        let own = lineup.localMember?.candidate
        return Self.proxyHosts.contains(host) || Self.loopbackHosts.contains(host) || host == own?.peerHost
            || host == own?.address.host
    }
}
