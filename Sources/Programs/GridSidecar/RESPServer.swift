private import GridCollections
package import GridCommands
private import GridDeterminism
package import GridDriver
package import GridIdentity
private import GridLink
private import GridMembership
package import GridMonitoring
private import GridNode
private import GridReplication
package import GridRuntime
package import GridTLS
private import Synchronization

/// The ports for clients of Redis, Sentinel and memcached.
///
/// Connections are accepted on the first loop and served by all loops in turn, each by the data plane of its loop: a
/// request that this node can answer by itself never changes threads.
///
///     let server = try RESPServer(configuration)      // the port is taken, or an error says why not
///     try node.start()
///     server.start(on: node) { failure in … }
///     …
///     server.stopAccepting()
///     node.stop()                                     // ends the connections
package final class RESPServer: ClientPort {
    /// One of the places where clients connect.
    private struct Endpoint: Sendable {
        let dialect: ClientDialect
        let isReplicaPort: Bool
        /// What the port is to Sentinel clients; `nil` if none come to it.
        let sentinelPort: MasterRegister.Port?
        let openedAt = SystemClock().monotonic
        /// As `CLIENT LIST` shows it.
        let address: String
        /// Whether it is a Unix socket, whose clients have no address of their own.
        let isLocal: Bool
        let credentials: TLSCredentials?
    }

    /// How many rejected connections may linger at a time so that their clients can read the error.
    private static let maximumLingeringCount = 16
    /// For so long after the start, clients wait for the node to join instead of getting `LOADING`.
    ///
    /// A node without seeds adds its wait for a call, so that a client which starts with it need not expect an error.
    private static let joinTimeout = Duration.seconds(1)

    /// Where the server listens, with the port that the system picked if it was asked to; `nil` with a Unix socket only.
    package var boundAddress: NodeAddress? { listener?.boundAddress }

    private let configuration: RESPServerConfiguration
    private let listener: TCPListener?
    private let unixListener: TCPListener?
    private let memcachedListener: TCPListener?
    private let sentinelListener: TCPListener?
    private let sentinelDataListener: TCPListener?
    private let replicaListener: TCPListener?
    private let counters: ServerCounters
    private let users: UserDirectory?
    private let credentials: TLSCredentials?
    private let channels = ChannelHub()
    private let onEvent: @Sendable (ServerEvent) -> Void
    private let turn = Atomic<UInt>(0)
    private let started = Locked<Administration?>(nil)

    /// Binds the ports without serving clients yet.
    ///
    /// Without `users`, clients need not authenticate and may run every command. With `credentials`, clients have to use TLS.
    /// `onEvent` runs on any thread, and clients can trigger it as often as they like.
    ///
    /// - Throws: ``SocketError`` that names the address.
    package init(
        _ configuration: RESPServerConfiguration, users: UserDirectory? = nil,
        credentials: TLSCredentials? = nil,
        onEvent: @escaping @Sendable (ServerEvent) -> Void = { _ in }
    ) throws(SocketError) {
        var configuration = configuration
        configuration.usesTLS = credentials != nil
        self.configuration = configuration
        self.onEvent = onEvent
        self.users = users
        self.credentials = credentials
        counters = ServerCounters(maximumClientCount: configuration.maximumClientCount)
        func claim(_ address: NodeAddress?) throws(SocketError) -> TCPListener? {
            try address.map { address throws(SocketError) in
                try TCPListener(binding: address, bufferByteCount: configuration.socketBufferByteCount)
            }
        }
        listener = try claim(configuration.bindAddress)
        memcachedListener = try claim(configuration.memcachedAddress)
        sentinelListener = try claim(configuration.sentinelAddress)
        sentinelDataListener = try claim(configuration.sentinelDataAddress)
        replicaListener = try claim(configuration.replicaAddress)
        unixListener = try configuration.unixSocketPath.map { path throws(SocketError) in
            try TCPListener(bindingPath: path, mode: configuration.unixSocketMode)
        }
    }

    package var unixSocketPath: String? { configuration.unixSocketPath }

    /// Where clients of memcached connect.
    package var memcachedAddress: NodeAddress? { memcachedListener?.boundAddress }

    package var sentinelAddress: NodeAddress? { sentinelListener?.boundAddress }

    package var sentinelDataAddress: NodeAddress? { sentinelDataListener?.boundAddress }

    package var replicaAddress: NodeAddress? { replicaListener?.boundAddress }

    /// Whether Sentinel or Redis Cluster clients can be redirected to another node, which takes them a moment.
    package var redirectsClients: Bool { configuration.session.isCluster || servesSentinelClients }

    private var servesSentinelClients: Bool { sentinelListener != nil || sentinelDataListener != nil }

    /// `nil` before the start.
    package var traffic: (any TrafficSource)? { started.withLock { $0 }?.facilities.recorder }

    /// What happened at the port; from any thread.
    package var statistics: ServerStatistics { counters.statistics }

    /// The latencies and errors of the commands of every family; from any thread.
    package var families: [CommandFamily: FamilyCounts] {
        let parts = started.withLock { $0 }?.rosters.flatMap(\.families) ?? []
        var totals: [CommandFamily: FamilyCounts] = [:]
        for (family, counts) in parts.joined() { totals[family, default: FamilyCounts()].add(counts) }
        return totals
    }

    /// The limit on connected clients, settable from any thread; lowering it disconnects no client.
    package var maximumClientCount: Int {
        get { counters.maximumClientCount }
        set { counters.maximumClientCount = newValue }
    }

    /// Begins to serve clients; from any thread, after the node was started.
    ///
    /// `completion` runs on the node's first loop.
    package func start(
        on node: NodeDriver, completion: @escaping @Sendable (SocketError?) -> Void
    ) {
        guard let address = boundAddress ?? unixListener?.boundAddress else {
            preconditionFailure("a server has a port or a Unix socket")
        }
        let reports = PeerReports()
        let facilities = ClientFacilities(
            users: users, replica: node.replica, clock: MicrosecondClock { SystemClock().wallInMicroseconds },
            lockTimer: LockTimer(writeTimeout: node.configuration.node.dataPlane.writeTimeout) {
                SystemClock().monotonic
            },
            receiverCount: { [channels] in
                channels.countReceivers(of: $0).count + reports.countReceivers(of: $0).count
            })
        facilities.hostScripts(configuration.session)
        node.replica.clients.maximumAnswerByteCount = configuration.session.maximumReplyByteCount
        let administration = Administration(
            node: node, configuration: configuration, boundAddress: address, counters: counters,
            channels: channels, reports: reports, facilities: facilities)
        started.withLock { $0 = administration }
        node.bufferBudget.clients.observeShortage { [weak self] isShort in
            let administration = self?.started.withLock { $0 }
            administration?.facilities.setShortOfBuffers(isShort)
            guard !isShort else { return }
            for roster in administration?.rosters ?? [] { roster.loop.submit { roster.resumeAll() } }
        }
        node.replica.clients.address = boundAddress.map {
            configuration.addressForClients(bound: $0, peerHost: node.identity.address.host)
        }
        if configuration.session.isCluster { administration.directory.start() }
        beginReporting(for: administration)
        administration.observeKeys()
        node.observeChannels(
            MessageInbox.Observer(
                hasSubscribers: { [channels] in !channels.isEmpty },
                deliver: { [channels] in channels.deliver($0.message, countedAt: $0.reportNumber) }))
        let loop = node.loops[0]
        let isTaken = loop.submit { [self] in
            do throws(SocketError) {
                for case let listener? in [listener, unixListener, sentinelDataListener, replicaListener] {
                    try open(listener, for: .redis, on: loop, administration)
                }
                if let memcachedListener {
                    try open(memcachedListener, for: .memcached, on: loop, administration)
                }
                if let sentinelListener {
                    try open(sentinelListener, for: .sentinel, on: loop, administration)
                }
                completion(nil)
            } catch {
                completion(error)
            }
        }
        if !isTaken { completion(.loopStopped) }
    }

    private func beginReporting(for administration: Administration) {
        var status = ClientReport.Status()
        status.address = administration.node.replica.clients.address
        (status.sentinelPort, status.replicaPort) = (sentinelAddress?.port ?? 0, replicaAddress?.port ?? 0)
        status.dataPort = sentinelDataAddress?.port ?? 0
        if configuration.session.isCluster { status.seniority = ClientReport.Seniority() }
        administration.sentinel.start()
        administration.exchange.start(with: status) { [weak administration] in
            administration?.sentinel.followMembers()
            administration?.handover.followMembers()
            administration?.directory.followMembers()
        }
        administration.facilities.routing.answerSentinelClients { [weak sentinel = administration.sentinel] in
            sentinel?.view(for: $0)
        } master: { [weak sentinel = administration.sentinel] in
            sentinel?.master(ofDemoted: $0)
        }
    }

    /// Replaces the users, also for the connections that are open; from any thread.
    package func adopt(_ latest: UserDirectory) {
        users?.adopt(latest)
        for roster in started.withLock({ $0 })?.rosters ?? [] { roster.loop.submit { roster.followUsers() } }
    }

    /// Sends the clients of Sentinel and of Redis Cluster to other nodes, because this one is about to leave.
    package func beginDraining() async {
        guard let drain = started.withLock({ $0 })?.drain else { return }
        await withCheckedContinuation { continuation in drain.beginStopping { continuation.resume() } }
    }

    /// Does the same for an operator, or undoes it; from any thread.
    package func setDrained(_ isDrained: Bool) { started.withLock { $0 }?.drain.setDrained(isDrained) }

    private func sentinelPort(of listener: TCPListener) -> MasterRegister.Port? {
        if listener === self.listener { return servesSentinelClients ? .plain : nil }
        return listener === sentinelListener ? .sentinel : listener === sentinelDataListener ? .data : nil
    }

    private func open(
        _ listener: TCPListener, for dialect: ClientDialect, on loop: EventLoop,
        _ administration: Administration
    ) throws(SocketError) {
        listener.onRefusal = { [onEvent] error in onEvent(.clientNotAccepted(error)) }
        let path = listener === unixListener ? configuration.unixSocketPath : nil
        let endpoint = Endpoint(
            dialect: dialect, isReplicaPort: listener === replicaListener,
            sentinelPort: sentinelPort(of: listener),
            address: path.map { "\($0):0" } ?? listener.boundAddress.description,
            isLocal: path != nil,
            credentials: path == nil ? credentials : nil)
        try listener.start(on: loop) { [self] socket in
            receive(socket, at: endpoint, on: loop, administration)
        }
    }

    /// Frees the ports except that of Sentinel; from any thread.
    ///
    /// Existing connections stay open until the node stops accepting requests.
    package func stopAccepting(on node: NodeDriver) {
        node.loops[0].submit { [self] in
            for listener in [
                listener, unixListener, memcachedListener, sentinelDataListener, replicaListener,
            ] { listener?.close() }
        }
        for roster in started.withLock({ $0 })?.rosters ?? [] {
            roster.loop.submit { roster.dismissAll { !node.replica.acceptsRequests } }
        }
    }

    /// Assigns a new client to a data plane, round-robin.
    private func receive(
        _ socket: AcceptedSocket, at endpoint: Endpoint, on loop: EventLoop,
        _ administration: Administration, wasMoved: Bool = false
    ) {
        let isMoved = endpoint.sentinelPort.map {
            administration.handover.holdsBack(socket.remoteAddress?.host ?? "", at: $0)
        }
        if isMoved == true || isJoining(at: endpoint, administration) {
            let wasMoved = wasMoved || isMoved == true
            _ = loop.schedule(after: .milliseconds(10)) { [self] isDue in
                if isDue { receive(socket, at: endpoint, on: loop, administration, wasMoved: wasMoved) }
            }
            return
        }
        guard let number = counters.admitClient() else {
            return turnAway(socket, at: endpoint, on: loop)
        }
        let planes = administration.node.planes
        let index = Int(turn.wrappingAdd(1, ordering: .relaxed).oldValue % UInt(planes.count))
        let (plane, roster) = (planes[index], administration.rosters[index])
        let client = ClientConnection(
            id: Int64(number),
            remoteAddress: endpoint.isLocal ? endpoint.address : socket.remoteAddress?.description ?? "?:0",
            localAddress: endpoint.address,
            openedAt: SystemClock().wall)
        if let port = endpoint.sentinelPort { administration.sentinel.admit(client, at: port, in: roster) }
        var configuration = configuration
        configuration.session.dialect = endpoint.dialect
        configuration.session.isReplicaPort = endpoint.isReplicaPort
        let isTaken = plane.loop.submit { [configuration, counters, onEvent] in
            RESPConnection.serve(
                client, socket, securedBy: endpoint.credentials?.makeSession(.accepting), on: plane,
                configuration,
                administration: administration, roster: roster,
                counters: counters, mayHaveGone: wasMoved, onEvent: onEvent)
        }
        if !isTaken { counters.clientLeft() }
    }

    /// Whether a new client is not served yet, because the node is joining.
    private func isJoining(at endpoint: Endpoint, _ administration: Administration) -> Bool {
        let runtime = administration.node.configuration
        let (membership, address) = (runtime.node.membership, runtime.node.identity.address)
        let awaitsCall = membership.mayBeCalled && runtime.seeds.allSatisfy { $0 == address }
        let timeout = Self.joinTimeout + (awaitsCall ? membership.founderGracePeriod : .zero)
        guard endpoint.dialect != .sentinel, SystemClock().monotonic < endpoint.openedAt + timeout else {
            return false
        }
        let replica = administration.node.replica
        // The role towards a Sentinel client follows from the assignments, which the peers send.
        return replica.ownership.localIndex == nil || !replica.servesUsers
            || endpoint.sentinelPort != nil && !administration.exchange.isInformed
    }

    /// Rejects a client that exceeds the limit, with the error that Redis or memcached would send.
    private func turnAway(_ socket: AcceptedSocket, at endpoint: Endpoint, on loop: EventLoop) {
        // A connection that broke meanwhile needs no answer.
        let session = endpoint.credentials?.makeSession(.accepting)
        guard let stream = try? TCPStream.adopt(socket, on: loop, securedBy: session) else { return }
        let words =
            endpoint.dialect != .memcached
            ? "-ERR max number of clients reached" : "ERROR Too many open connections"
        let reply = Array("\(words)\r\n".utf8)
        // Rejected clients must not use up the descriptors, so beyond a few, close without waiting for the client to read the error.
        guard counters.beginTurningAway(maximum: Self.maximumLingeringCount) else {
            stream.write(reply)
            return stream.closeAfterFlush()
        }
        LingeringEnd.begin(stream, after: reply) { [counters] in counters.endTurningAway() }
    }
}
