private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridLink
package import GridMembership
package import GridNode
package import GridReplication
package import GridRuntime
package import GridSnapshot
package import GridStore
package import GridTLS
import GridTransport
package import GridVersioning
private import Synchronization

/// A running node: the control plane and the background work on a loop each, a data plane on each of the others, and the port
/// that peers use.
///
/// Everything here may be called from any thread, unless it says otherwise.
package final class NodeDriver: Sendable {
    package let replica: Replica
    /// The event loops of the data planes.
    package let loops: EventLoopGroup
    /// One for each loop, in the order of the loops.
    package let planes: [PlaneDriver]
    package let bufferBudget: BufferBudget
    /// Where the node listens, with the port that the system picked if it was asked to.
    package let boundAddress: NodeAddress
    /// `nil` when the node neither saves nor restores.
    package let snapshots: SnapshotService?

    package let configuration: RuntimeConfiguration
    private let listener: any PeerListener
    /// The control plane's own loop; on a thread that is busy with transfers, a probe would have to wait for a processor.
    let controlLoop = EventLoop(name: "grid-control", runsPromptly: true)
    let upkeep: UpkeepDriver
    private let control: ControlDriver
    private let snapshotWorkers: EventLoopGroup?
    private let life = Locked(Life.idle)
    private let turn = Atomic<UInt>(0)
    private let tracksLocalWrites = Atomic(false)

    private enum Life {
        case idle
        case running
        case stopped
    }

    /// Binds the port and allocates the node's resources, without starting any thread.
    ///
    /// When the configured port is 0, the node is known by the port that the system picked.
    ///
    /// - Throws: ``SocketError`` that names the address.
    package init(
        _ configuration: RuntimeConfiguration, observer: @escaping @Sendable (NodeEvent) -> Void
    ) throws(SocketError) {
        var configuration = configuration
        listener = try configuration.carrier.listen(at: configuration.bindAddress)
        boundAddress = listener.boundAddress
        if configuration.node.identity.address.port == 0 {
            configuration.node.identity = configuration.node.identity.at(
                port: boundAddress.port, renaming: configuration.isNameDerived)
        }
        self.configuration = configuration
        replica = Replica(
            node: configuration.node.identity.node, store: ShardedStore(configuration.store),
            clock: HybridLogicalClock(maximumOffset: configuration.maximumClockOffset),
            nearCache: configuration.node.nearCache,
            readsFromPrimary: configuration.node.readsFromPrimary)
        replica.inbox.filter(by: DuplicateFilter().admits)
        loops = EventLoopGroup(count: configuration.loopCount, name: "grid")
        let memoryLimit = replica.store.memoryLimitInBytes
        bufferBudget = BufferBudget(memoryLimitInBytes: memoryLimit)
        for loop in loops.loops { loop.ration = ClientRation(within: bufferBudget) }
        let byteLimit = RequestGate.byteLimit(
            memoryLimitInBytes: memoryLimit, planeCount: configuration.loopCount)
        planes = loops.loops.map { [node = configuration.node, loopCount = configuration.loopCount] in
            let gate = RequestGate(
                for: node.dataPlane, byteLimit: byteLimit, readsFromPrimary: node.readsFromPrimary,
                planeCount: loopCount)
            return PlaneDriver(
                on: $0, behind: gate, TransactionGate(for: node.dataPlane, planeCount: loopCount))
        }
        upkeep = UpkeepDriver(of: replica, planes: planes)
        control = ControlDriver(
            configuration, on: controlLoop, planes: planes, upkeep: upkeep, observer: observer)
        guard let settings = configuration.snapshots else {
            (snapshots, snapshotWorkers) = (nil, nil)
            return
        }
        // One more than the loops, because a worker waits for the disk for about a third of its time.
        let workers = EventLoopGroup(
            count: min(max(configuration.loopCount, 2) + 1, 8), name: "grid-snapshot")
        let driver = SnapshotDriver(
            of: replica, as: configuration.node.identity, workers: workers, plane: planes[0], control: control
        ) {
            [controlLoop, control, replica, listener] seeds in
            controlLoop.submit { control.start(discovered: seeds, replica: replica, on: listener) }
        }
        (snapshots, snapshotWorkers) = (SnapshotService(on: driver, settings), workers)
    }

    /// The identity that the node has in its cluster.
    package var identity: LinkIdentity { configuration.node.identity }

    /// Starts the threads, and looks for the cluster.
    ///
    /// - Throws: ``SocketError`` when descriptors or threads are used up; the node cannot be started again then.
    package func start() throws(SocketError) {
        life.withLock { $0 = .running }
        do throws(SocketError) {
            try loops.start()
            try controlLoop.start()
            try upkeep.loop.start()
            try snapshotWorkers?.start()
        } catch {
            loops.stop()
            controlLoop.stop()
            upkeep.loop.stop()
            throw error
        }
        let (replica, configuration, control, listener) = (replica, configuration, control, listener)
        let upkeep = upkeep
        for (number, plane) in planes.enumerated() {
            plane.loop.submit {
                let machine = DataPlane(
                    number: number, local: configuration.node.identity, replica: replica,
                    configuration: configuration.node.dataPlane, clock: { SystemClock().coarseMonotonic })
                let timeout = configuration.node.dataPlane.link.connectTimeout
                let transport = control.makeTransport(on: plane.loop, connectTimeout: timeout)
                plane.start(
                    machine, over: transport, upkeep: upkeep,
                    onTraced: { control.observer(.traced($0)) },
                    onWoken: { control.wake($0, and: $1) }, onDissent: { control.compareView(with: $0) })
            }
        }
        if let snapshots { return snapshots.start() }
        controlLoop.submit { control.start(replica: replica, on: listener) }
    }

    /// Whether the node and its peers authenticate each other.
    package var provesMembership: Bool { configuration.carrier.provesMembership }

    /// When the certificate that the node shows its peers expires; `nil` when it shows none.
    package var certificateExpiry: WallTime? { configuration.carrier.certificateExpiry }

    /// Reloads the certificate or secret files; established connections are not affected.
    ///
    /// - Throws: ``CredentialProblem`` when the files cannot be used; the node keeps its current credentials.
    package func reloadCredentials() throws(CredentialProblem) {
        try configuration.carrier.reloadCredentials()
    }

    // MARK: Requests

    /// Executes a request and calls `completion`: at once for a change that needs no other node, otherwise on the next loop in turn.
    package func perform(_ request: CacheRequest, _ completion: @escaping @Sendable (CacheAnswer) -> Void) {
        if let answer = changeLocally(request) { return completion(answer) }
        submit(request, holding: RequestTicket(), completion)
    }

    /// Executes a change on the calling thread if it needs no other node; otherwise it does nothing, and returns `nil`.
    package func changeLocally(_ request: CacheRequest) -> CacheAnswer? {
        request.isUpdate ? performLocally(request, at: replica.wall) : nil
    }

    /// Executes a request on the next loop in turn, unless its ticket is withdrawn first, and calls `completion` there.
    ///
    /// Requests to peers carry ``TraceContext/ofTask``.
    package func submit(
        _ request: CacheRequest, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (CacheAnswer) -> Void
    ) {
        let plane = nextPlane()
        let (trace, isUrgent) = (TraceContext.ofTask, RequestUrgency.isUrgent)
        let isTaken = plane.loop.submit {
            plane.perform(request, tracedBy: trace, isUrgent: isUrgent, holding: ticket, completion)
        }
        if !isTaken { completion(.failed(.shuttingDown)) }
    }

    /// Runs a transaction over several primaries on one of the loops, once it is admitted, and calls `completion` there.
    package func submit(
        _ transaction: CrossSlotTransaction, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (CrossSlotTransaction.Outcome) -> Void
    ) {
        let (plane, trace) = (nextPlane(), TraceContext.ofTask)
        let isTaken = plane.loop.submit {
            let locks = LockingCommand(on: plane, of: self)
            transaction.run(holding: ticket) {
                TransactionRound(of: $0, under: locks, on: plane, tracedBy: trace, $1).begin()
            } then: {
                locks.end()
                completion($0)
            }
        }
        if !isTaken { completion(.refused(.shuttingDown)) }
    }

    /// Runs a cluster-wide query on one of the loops, and calls `completion` there.
    package func perform(
        _ clusterQuery: ClusterQuery,
        _ completion: @escaping @Sendable (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) {
        submit(clusterQuery, holding: RequestTicket(), completion)
    }

    /// The same; if the ticket is withdrawn first, the query does not run, and `completion` is not called.
    package func submit(
        _ clusterQuery: ClusterQuery, holding ticket: RequestTicket,
        _ completion: @escaping @Sendable (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) {
        // The first plane keeps the notices of the node in one order, and serves them all with the same rounds.
        let plane = clusterQuery.isAnsweredByNotice ? planes[0] : nextPlane()
        let isTaken = plane.loop.submit { if ticket.send() { plane.perform(clusterQuery, completion) } }
        if !isTaken { completion(.failure(.shuttingDown)) }
    }

    private func nextPlane() -> PlaneDriver {
        planes[Int(turn.wrappingAdd(1, ordering: .relaxed).oldValue % UInt(planes.count))]
    }

    /// Executes a request on the calling thread if it needs no other node; `part` is the part of the value that a read needs.
    ///
    /// - Returns: `nil`, having done nothing, when a data plane has to do it.
    package func performLocally(_ request: CacheRequest, part: ValuePart = .whole, at wall: WallTime)
        -> CacheAnswer?
    {
        var woken: [Outbox] = []
        let write = beginLocalWrite()
        defer { endLocalWrite(write, waking: woken) }
        return Executor(replica).answer(request, part: part, at: wall, waking: &woken)
    }

    /// Stores a value on the calling thread without copying it first, if the write concern needs no other replica.
    ///
    /// - Returns: the version of the write, or `nil`, having done nothing, when a data plane has to do it.
    package func storeLocally(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, expiry: WallTime?, _ concern: WriteConcern
    ) throws(OperationFailure) -> Version? {
        let wall = replica.wall
        // An expiry in the past turns the write into a delete, which this fast path does not handle.
        guard expiry.map({ $0 > wall }) ?? true else { return nil }
        var woken: [Outbox] = []
        let write = beginLocalWrite()
        defer { endLocalWrite(write, waking: woken) }
        return try Executor.store(
            value, forKey: key, replica.store.fingerprint(of: key), expiry: expiry, concern, in: replica,
            at: wall,
            waking: &woken)
    }

    /// Sets whether published messages wait for the writes in progress on threads other than the event loops.
    ///
    /// That is needed while the store itself can emit a keyspace notification, before the write has reached the outboxes.
    package func trackLocalWrites(_ isNeeded: Bool) { tracksLocalWrites.store(isNeeded, ordering: .relaxed) }

    @inline(__always)
    private func beginLocalWrite() -> UInt64? {
        tracksLocalWrites.load(ordering: .relaxed) ? replica.directWrites.begin() : nil
    }

    @inline(__always)
    private func endLocalWrite(_ write: UInt64?, waking woken: [Outbox]) {
        if let write { replica.directWrites.end(write) }
        control.wake(woken)
    }

    /// Notifies the data planes that serve these outboxes of new changes.
    package func wake(_ outboxes: [Outbox]) { control.wake(outboxes) }

    // MARK: State

    /// The members and the state of this node, as of the last change.
    package var overview: NodeOverview { control.overview }

    /// Why the node does not serve although it was started.
    package var failure: SocketError? { control.failure }

    /// How many inbound connections were refused.
    package var refusedStrangerCount: UInt64 { control.refusedStrangerCount }

    /// Whether the node was stopped.
    package var isStopped: Bool {
        life.withLock { if case .stopped = $0 { true } else { false } }
    }

    /// Registers `observer` for all future membership changes; it is called on the control plane's loop.
    package func observeMembers(_ observer: @escaping @Sendable (MemberChange) -> Void) {
        control.observeMembers(observer)
    }

    /// Registers `observer`, which is called on the control plane's loop whenever members, placement or readiness may have changed.
    package func observeOverview(_ observer: @escaping @Sendable () -> Void) {
        control.observeOverview(observer)
    }

    /// Registers `observer` for all future channel messages from any member.
    package func observeChannels(_ observer: MessageInbox.Observer) { replica.inbox.add(observer) }

    /// Delivers a message to the observers on all members, at most once and after the writes that preceded it.
    package func publish(_ message: ChannelMessage) { _ = publish(message, for: .everybody, isPaced: false) }

    /// The same for some members; returns the number of the message, or `nil` if the `PublicationQueue` has dropped it.
    package func publish(_ message: ChannelMessage, for recipients: Recipients, isPaced: Bool) -> UInt64? {
        let place = replica.publications.append(message, for: recipients, isPaced: isPaced)
        if place?.wakesPlane == true { planes[0].post { $0.takePublications(at: $1, into: &$2) } }
        return place?.number
    }

    /// Has the sweep for expired entries call `mayContinue` before each step, and pause while that returns `false`.
    package func paceSweep(by mayContinue: @escaping @Sendable () -> Bool) {
        upkeep.paceSweep(by: mayContinue)
    }

    /// Waits until the node knows what it owns, and has seen its initial members.
    ///
    /// - Returns: `false` when the node was stopped, or the task cancelled, before that.
    package func waitUntilReady() async -> Bool { await control.readiness.wait() }

    /// Makes all members forget a failed member permanently, so that they keep no tombstones for it.
    package func forget(memberNamed name: String) async -> Forgetting {
        await control.forget(memberNamed: name)
    }

    /// About how long a leave would take now, on machines that are not busy otherwise.
    package var estimatedLeaveTime: Duration {
        let statistics = replica.store.statistics
        let senderCount = min(planes.count, replica.ownership.addresses.count - 1)
        guard senderCount > 0 else { return .zero }
        let dataPlane = configuration.node.dataPlane
        let rate = max(1, dataPlane.handoffBytesPerSecond) * senderCount
        let entryRate = dataPlane.handoffEntriesPerSecond * planes.count
        return .seconds(1 + max(statistics.arenaByteCount / rate, statistics.liveEntryCount / entryRate))
    }

    // MARK: Shutdown

    /// Leaves the cluster gracefully, and returns when the other members know or `timeout` has passed.
    ///
    /// The timeout restarts while the handoff makes progress, up to `limit`. If all members leave and use snapshots, they save one instead.
    package func leave(timeout: Duration, limit: Duration = .zero) async {
        await leave(timeout: timeout, limit: limit, isRestart: false)
    }

    /// Leaves the cluster; with `isRestart`, slots that have other owners are not handed off, so those owners must be synced.
    package func leave(timeout: Duration, limit: Duration, isRestart: Bool) async {
        let isRunning = life.withLock { if case .running = $0 { true } else { false } }
        guard isRunning, case .handOff(let extraTime) = await snapshots?.close() ?? .handOff(extraTime: .zero)
        else { return }
        await deliverMessages(within: timeout)
        await control.leave(timeout: timeout + extraTime, limit: limit + extraTime, isRestart: isRestart)
        // Clients were served, and could publish, until the end of the handoff.
        await deliverMessages(within: configuration.node.dataPlane.writeTimeout)
        await snapshots?.noteDeparture()
    }

    /// Returns when the messages that were published so far have been delivered, or after `timeout`.
    private func deliverMessages(within timeout: Duration) async {
        let (publications, clock) = (replica.publications, SystemClock())
        let (number, end) = (publications.lastNumber, clock.monotonic + timeout)
        while !publications.hasSent(through: number), clock.monotonic < end {
            // A task of its own, because a node often leaves in one that is cancelled.
            await Task { try? await Task.sleep(for: .milliseconds(1)) }.value
        }
    }

    /// Stops all loops.
    ///
    /// Requests in flight fail. Repeated calls do nothing.
    ///
    /// - Precondition: the caller is not on one of the loops.
    package func stop() {
        let wasRunning = life.withLock { life -> Bool in
            defer { life = .stopped }
            if case .running = life { return true }
            return false
        }
        control.readiness.close()
        replica.publications.close()
        snapshots?.stop()
        replica.refuseRequests()
        replica.resign()
        if wasRunning {
            let control = control
            controlLoop.submit { control.close() }
            for plane in planes { plane.loop.submit { plane.close() } }
        }
        controlLoop.stop()
        upkeep.loop.stop()
        loops.stop()
        snapshotWorkers?.stop()
    }
}

extension ClusterQuery {
    fileprivate var isAnsweredByNotice: Bool {
        switch self {
        case .visibility, .changes: true
        case .list, .count, .draw, .share, .member, .syncStatus, .snapshots, .delivery, .flush, .invalidate:
            false
        }
    }
}

extension LinkIdentity {
    /// This identity with another port; with `isRenamed`, the node is named after its new address.
    fileprivate func at(port: UInt16, renaming isRenamed: Bool) -> LinkIdentity {
        guard let address = NodeAddress(host: address.host, port: port) else {
            preconditionFailure("the host \(address.host) was valid before")
        }
        let name = isRenamed ? address.description : node.name
        return LinkIdentity(
            cluster: cluster, node: NodeID(name: name, epoch: node.epoch), address: address,
            settings: settings)
    }
}
