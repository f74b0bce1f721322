import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridMembership
import GridReplication
import GridRuntime

/// Tells Sentinel clients their masters, and keeps the assignments in step with the other nodes; thread-safe.
///
/// A client learns of an assignment only after the peers have it, so that the new master confirms its role and no other Sentinel
/// contradicts. It also waits while any node is in a ``Handover``. Both waits are limited.
final class SentinelService: Sendable {
    /// How long a silent peer delays a client.
    private static let sharingTimeout = Duration.milliseconds(250)
    /// How long a client waits in all, which covers a handover.
    private static let maximumDelay = Duration.milliseconds(1_500)
    private static let agingInterval = Duration.seconds(20)
    static let pollInterval = Duration.milliseconds(5)

    let register: Locked<MasterRegister>
    let clients = ClientHosts()
    private let names: [String]
    private let node: NodeDriver
    private let exchange: ReportExchange
    private let audiences = SentinelAudiences()

    private var loop: EventLoop { node.planes[0].loop }

    init(names: [String], of node: NodeDriver, _ exchange: ReportExchange) {
        (self.names, self.node, self.exchange) = (names, node, exchange)
        register = Locked(MasterRegister(Lineup(local: exchange.localID)))
    }

    /// Begins to exchange assignments; call it before the exchange starts.
    func start() {
        exchange.carry(
            ReportExchange.Assignments(
                list: { [weak self] hosts in
                    self?.register.withLock { $0.table.assignments(of: hosts, at: SystemClock().monotonic) }
                        ?? []
                },
                merge: { [weak self] in self?.merge($0) }))
        scheduleAging()
    }

    /// What a client would be told now, without making it a Sentinel client.
    func view(for remoteHost: String) -> SentinelView {
        register.withLock { $0.view(for: $0.host(at: remoteHost), names: names) }
    }

    /// Assigns a client its master; `completion` runs on the first loop.
    func findMaster(for remoteHost: String, _ completion: @escaping @Sendable (SentinelView) -> Void) {
        let host = register.withLock { $0.host(at: remoteHost) }
        tell([host]) { completion($0[0]) }
    }

    /// Applies the subscription changes of the connection whose ID is `number`.
    func apply(
        _ changes: [SubscriptionChange], of number: Int64, at remoteHost: String,
        _ receiver: @escaping ChannelHub.Receiver
    ) {
        let host = register.withLock { $0.host(at: remoteHost) }
        let isNew = audiences.listening(among: [host]).isEmpty
        audiences.apply(changes, of: number, at: host, after: view(for: host), receiver)
        if isNew { tell(audiences.listening(among: [host])) }
    }

    /// Registers a new connection, which is closed when the role of its port towards its host changes.
    func admit(_ client: ClientConnection, at port: MasterRegister.Port, in roster: ConnectionRoster) {
        // Within the lock, so that no change of the role falls between reading it and registering the connection.
        let changesRoles = register.withLock { register in
            let host = register.host(at: client.remoteHost)
            let changesRoles = register.noteClient(from: host, at: port)
            let isDemoted = register.isDemoted(port, towards: host)
            clients.insert(.init(id: client.id, port: port, roster: roster, isDemoted: isDemoted), from: host)
            return changesRoles
        }
        if changesRoles { reviewRoles(towards: nil) }
    }

    /// The master that the port of a connection reports to its client; `nil` if the port calls itself the master.
    func master(ofDemoted client: ClientConnection) -> NodeAddress? {
        guard let (connection, host) = clients[client.id] else { return nil }
        return register.withLock {
            $0.isDemoted(connection.port, towards: host, wasDemoted: connection.isDemoted)
                ? $0.reportedMaster(of: host) : nil
        }
    }

    /// Takes over the members' present statuses; call it on the first loop.
    func followMembers() {
        let (statuses, local) = (exchange.statuses, exchange.localID)
        func member(_ id: NodeID, at peerHost: String, in zone: String) -> Lineup.Member? {
            guard let status = statuses[id], let address = status.address else { return nil }
            return Lineup.Member(.init(node: id, address: address, peerHost: peerHost, zone: zone), status)
        }
        var members = node.overview.members.compactMap { member($0.id, at: $0.address.host, in: $0.zone) }
        if !members.contains(where: { $0.candidate.node == local }),
            let joining = member(local, at: node.identity.address.host, in: "")
        {
            members.append(joining)
        }
        let unheard = exchange.unheardMembers
        // If all peers are slow to report, the node must not take its empty table for the cluster's.
        let isInformed =
            register.withLock { $0.lineup.isInformed }
            || exchange.isInformed && (members.count > 1 || unheard.isEmpty)
        let lineup = Lineup(local: local, members: members, unheard: unheard, isInformed: isInformed)
        guard register.withLock({ Swift.exchange(&$0.lineup, with: lineup) }) != lineup else { return }
        reviewRoles(towards: nil)
        tell(audiences.hosts)
    }

    /// Sends the peers a change; `completion` runs on the first loop when they have it, or after ``sharingTimeout``.
    func share(
        _ hosts: [String], changing change: (@Sendable (inout ClientReport.Status) -> Void)? = nil,
        _ completion: @escaping @Sendable () -> Void
    ) {
        let isDone = Locked(false)
        let finish: @Sendable () -> Void = {
            if !isDone.withLock({ Swift.exchange(&$0, with: true) }) { completion() }
        }
        _ = loop.schedule(after: Self.sharingTimeout) { if $0 { finish() } }
        exchange.announce(hosts: hosts, changing: change) { [loop] in loop.submit(finish) }
    }

    /// Settles the masters of these hosts, publishes their events, and passes on their views.
    private func tell(
        _ hosts: [String], _ completion: @escaping @Sendable ([SentinelView]) -> Void = { _ in }
    ) {
        guard !hosts.isEmpty else { return }
        let deadline = SystemClock().monotonic + Self.maximumDelay
        loop.submit { self.tell(hosts, by: deadline, completion) }
    }

    private func tell(
        _ hosts: [String], by deadline: Instant, _ completion: @escaping @Sendable ([SentinelView]) -> Void
    ) {
        let now = SystemClock().monotonic
        guard now >= deadline || !register.withLock({ $0.lineup.isHandingOver }) else {
            _ = loop.schedule(after: Self.pollInterval) {
                if $0 { self.tell(hosts, by: deadline, completion) }
            }
            return
        }
        let (unshared, renewed, views) = register.withLock { register in
            let renewed = hosts.filter {
                register.table.renew($0, ifIdleFor: AssignmentTable.renewalSeconds, at: now)
            }
            let unshared = register.settle(hosts, at: now)
            let mayTell = unshared.isEmpty || now >= deadline
            return (unshared, renewed, mayTell ? hosts.map { register.view(for: $0, names: names) } : nil)
        }
        if !renewed.isEmpty { exchange.announce(hosts: renewed) }
        if !unshared.isEmpty {
            reviewRoles(towards: unshared.map(\.host))
            share(unshared.map(\.host)) { [self] in
                register.withLock { $0.table.noteShared(unshared) }
                if views == nil { tell(hosts, by: deadline, completion) }
            }
        }
        guard let views else { return }
        for (host, view) in zip(hosts, views) { audiences.publish(view, to: host) }
        completion(views)
    }

    private func merge(_ assignments: [MasterAssignment]) {
        let now = SystemClock().monotonic
        let outcomes = register.withLock { register in
            Dictionary(grouping: assignments) { register.table.merge($0, at: now) }.mapValues {
                $0.map(\.host)
            }
        }
        if let outdated = outcomes[.outdated] { exchange.announce(hosts: outdated) }
        guard let changed = outcomes[.changed] else { return }
        reviewRoles(towards: changed)
        tell(audiences.listening(among: changed))
    }

    /// Closes the connections whose clients remember a role that no longer holds, as Redis Sentinel does with `CLIENT KILL`.
    private func reviewRoles(towards hosts: [String]?) {
        register.withLock { register in
            _ = clients.sendAway(from: hosts) {
                $1.isDemoted != register.isDemoted($1.port, towards: $0, wasDemoted: $1.isDemoted)
            }
        }
    }

    private func scheduleAging() {
        _ = loop.schedule(after: Self.agingInterval) { [weak self] isDue in
            guard isDue, let self else { return }
            let connected = clients.ports
            let renewed = register.withLock { $0.age(at: SystemClock().monotonic, connected: connected) }
            if !renewed.isEmpty { exchange.announce(hosts: renewed) }
            followMembers()
            reviewRoles(towards: nil)
            scheduleAging()
        }
    }
}
