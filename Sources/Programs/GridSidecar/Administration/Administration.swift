import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridNode
import GridReplication
import GridRuntime
import GridSnapshot
import GridStore

/// Answers the commands that concern the whole server rather than one connection, such as `INFO`, `CONFIG` and `CLIENT LIST`.
final class Administration: Sendable {
    let node: NodeDriver
    let configuration: RESPServerConfiguration
    let boundAddress: NodeAddress
    let counters: ServerCounters
    let channels: ChannelHub
    let reports: PeerReports
    let exchange: ReportExchange
    let pubSub: PubSub
    let sentinel: SentinelService
    let handover: Handover
    let drain: NodeDrain
    let trackedKeys: TrackedKeys
    let directory: ClusterDirectory
    let facilities: ClientFacilities
    /// One roster of connections for each data plane.
    let rosters: [ConnectionRoster]
    let startedAt = SystemClock().monotonic
    /// Redis's `timeout`: the time after which an idle client without subscriptions is disconnected; 0 for never.
    let idleTimeoutInSeconds = Locked(0)
    let lines = WaitingLines()
    let encodings = EncodingSettings()
    let percentiles = Locked(Percentile.standard)
    private let flusher: Flusher
    private let hotKeys: HotKeyCensus
    private let baseline = StatisticsBaseline()
    private let pace = ServerPace(since: SystemClock().monotonic)

    init(
        node: NodeDriver, configuration: RESPServerConfiguration, boundAddress: NodeAddress,
        counters: ServerCounters,
        channels: ChannelHub, reports: PeerReports, facilities: ClientFacilities
    ) {
        self.node = node
        self.configuration = configuration
        self.boundAddress = boundAddress
        self.counters = counters
        self.channels = channels
        self.facilities = facilities
        trackedKeys = TrackedKeys(of: node.replica, on: node.loops[0])
        flusher = Flusher(of: node)
        hotKeys = HotKeyCensus(of: node)
        self.reports = reports
        let router = MessageRouter(of: node, channels, reports)
        exchange = ReportExchange(of: node, channels, into: reports, router)
        sentinel = SentinelService(names: configuration.sentinelNames, of: node, exchange)
        directory = ClusterDirectory(of: node, exchange, usesTLS: configuration.usesTLS)
        let keyEvents = KeyEventPublisher(
            of: facilities.keyEvents, on: node, router,
            directory: configuration.session.isCluster ? directory : nil)
        pubSub = PubSub(of: node, channels, router, exchange, keyEvents: keyEvents)
        handover = Handover(sentinel, exchange, on: node.planes[0].loop)
        drain = NodeDrain(handover, configuration.session.isCluster ? directory : nil, facilities.routing)
        rosters = node.planes.map {
            ConnectionRoster(
                on: $0.loop, of: node.planes.count, within: node.bufferBudget, traffic: counters.addLoop())
        }
    }

    /// Answers the request of a client; `completion` runs on the loop of `plane`, which the caller is on.
    func answer(
        _ request: AdministrativeRequest, of clientID: Int64, on plane: PlaneDriver,
        _ completion: @escaping @Sendable (AdministrativeAnswer) -> Void
    ) {
        let loop = plane.loop
        switch request {
        case .publish(let message):
            pubSub.publish([message], on: loop) { completion(.count($0)) }
        case .publishCommitted(let messages):
            pubSub.publish(messages, on: loop) { _ in completion(.silent) }
        case .awaitMessages:
            pubSub.announce([], of: clientID, awaitsMessages: true) {
                self.finish(on: loop) { completion(.silent) }
            }
        case .listChannels(let kind, let pattern):
            completion(.names(subscribedNames(kind).filter { pattern?.matches($0.span) ?? true }))
        case .countListeners(let topics):
            let counts = topics.map {
                channels.listenerCount(of: $0) + (listedReports?.listenerCount(of: $0) ?? 0)
            }
            completion(.counts(zip(topics, counts).map { .init(name: $0.name, count: $1) }))
        case .countPatterns:
            completion(.count(subscribedNames(.pattern).count))
        case .removeAllEntries:
            completion(flusher.flush())
        case .flushItems(let space, let delay):
            flusher.flush(space, after: delay, on: plane, completion)
        case .listSettings(let patterns):
            let matching = settings.filter { setting in patterns.contains { $0.matches(setting.name) } }
            completion(.settings(matching.map { .init(name: $0.name, value: $0.value) }))
        case .changeTracking:
            completion(.done)
        case .changeSettings(let changes):
            change(changes, on: plane, completion)
        case .listClients(let selection):
            gather(
                from: 0, [],
                { roster in
                    let now = SystemClock().wall
                    return roster.connections(in: selection).map {
                        $0.description(at: now)
                    }
                }
            ) { lines in self.finish(on: loop) { completion(.text(lines.joined())) } }
        case .endClients(let selection):
            gather(
                from: 0, [],
                { roster in
                    roster.connections(in: selection).map { connection in
                        connection.endByRequest(of: clientID)
                        return ""
                    }
                }
            ) { ended in
                let isMissing = selection.isOne && ended.isEmpty
                self.finish(on: loop) {
                    completion(
                        isMissing
                            ? .refused("ERR No such client") : selection.isOne ? .done : .count(ended.count))
                }
            }
        case .unblockClient(let id, let interruption):
            gather(from: 0, [], { $0.connection(withID: id)?.unblock(by: interruption) == true ? [""] : [] })
            { unblocked in
                self.finish(on: loop) { completion(.count(unblocked.count)) }
            }
        case .resumeClients:
            for roster in rosters { roster.loop.submit { roster.resumeAll() } }
            completion(.done)
        case .saveSnapshot:
            guard let snapshots = node.snapshots else {
                return completion(.refused("ERR this node keeps no snapshots; set snapshot.url"))
            }
            guard snapshots.canSave else {
                return completion(
                    .refused("ERR this node has no snapshot.url, or has weight 0; ask another node"))
            }
            completion(
                snapshots.beginSave() ? .begunSaving : .refused("ERR Background save already in progress"))
        case .tellLatestSave:
            let snapshots = node.snapshots?.statistics ?? SnapshotStatistics()
            completion(.count(ServerReport.latestSaveTime(in: snapshots, of: node.identity.node)))
        case .tellFrequency(let name):
            hotKeys.findFrequency(ofKey: name, on: plane) { completion(.count($0)) }
        case .describeCluster(let form):
            if form.namesMasters { directory.noteMapInUse() }
            directory.findTopology(on: plane) { topology in
                completion(topology.map { .cluster($0, as: form) } ?? .failed(.notReady))
            }
        case .findMaster(let host, let form):
            sentinel.findMaster(for: host) { view in
                self.finish(on: loop) { completion(.sentinel(view, as: form)) }
            }
        case .spreadClients:
            handover.requestFailover { self.finish(on: loop) { completion(.done) } }
        case .describe(let sections, let master):
            addPlanes(from: 0, to: DataPlaneStatistics()) { planes in
                self.finish(on: loop) {
                    var snapshot = self.snapshot(planes: planes)
                    snapshot.zone = self.configuration.session.zone
                    snapshot.droppedNoticeCount =
                        self.node.replica.publications.droppedCount + self.facilities.keyEvents.droppedCount
                    snapshot.master = master
                    completion(.text(ServerReport(snapshot).text(ofSections: sections)))
                }
            }
        case .resetStatistics:
            baseline.set(counters.statistics, node.replica.store.statistics)
            for roster in rosters { roster.loop.submit { roster.resetCommandStatistics() } }
            completion(.done)
        case .listStatistics:
            let flushes = AdministrativeAnswer.Setting(name: "cmd_flush", value: "\(flusher.count)")
            completion(.settings(snapshot(planes: DataPlaneStatistics()).memcachedStatistics + [flushes]))
        }
    }

    /// The peers' subscriber counts for `PUBSUB`; `nil` in cluster mode, where clients ask every master and add up the answers.
    private var listedReports: PeerReports? { configuration.session.isCluster ? nil : reports }

    private func subscribedNames(_ kind: Topic.Kind) -> Set<[UInt8]> {
        Set(channels.channels(kind)).union(listedReports?.names(kind) ?? [])
    }

    /// Runs a request's completion on the loop of the client that sent it.
    private func finish(on loop: EventLoop, _ end: @escaping @Sendable () -> Void) {
        let isTaken = loop.submit(end)
        // If the loop has stopped, it has closed its connections, so no client waits for the answer.
        _ = isTaken
    }

    /// Calls `part` for each roster in turn, on that roster's loop, and concatenates the results.
    private func gather(
        from index: Int, _ found: [String], _ part: @escaping @Sendable (ConnectionRoster) -> [String],
        _ completion: @escaping @Sendable ([String]) -> Void
    ) {
        guard index < rosters.count else { return completion(found) }
        let isTaken = rosters[index].loop.submit {
            self.gather(from: index + 1, found + part(self.rosters[index]), part, completion)
        }
        if !isTaken { gather(from: index + 1, found, part, completion) }
    }

    /// Adds up the statistics of the data planes, reading each in turn on its own loop.
    private func addPlanes(
        from index: Int, to total: DataPlaneStatistics,
        _ completion: @escaping @Sendable (DataPlaneStatistics) -> Void
    ) {
        guard index < node.planes.count else { return completion(total) }
        let plane = node.planes[index]
        let isTaken = plane.loop.submit {
            var total = total
            total.add(plane.statistics)
            self.addPlanes(from: index + 1, to: total, completion)
        }
        // A loop that has ended has nothing more to add.
        if !isTaken { addPlanes(from: index + 1, to: total, completion) }
    }

    private func snapshot(planes: DataPlaneStatistics) -> ServerSnapshot {
        let clock = SystemClock()
        var (server, store) = (counters.statistics, node.replica.store.statistics)
        let rates = pace.rates(of: server, at: clock.monotonic)
        baseline.subtract(from: &server, &store)
        var commands = CommandStatistics()
        for roster in rosters { commands.add(roster.commandStatistics) }
        let overview = node.overview
        return ServerSnapshot(
            advertisedRedisVersion: configuration.session.advertisedRedisVersion,
            isCluster: configuration.session.isCluster,
            identity: node.identity, boundAddress: boundAddress,
            maximumClientCount: counters.maximumClientCount, wall: clock.wall,
            uptime: clock.monotonic.elapsed(since: startedAt), process: .current,
            server: server, rates: rates, channelCount: channels.channels(.channel).count,
            shardChannelCount: channels.channels(.shardChannel).count,
            patternCount: channels.patternCount, tracking: trackedKeys.statistics,
            scriptCount: facilities.scripts.count, blockedClientCount: lines.count, store: store,
            keySpaces: KeySpace.all.map(node.replica.store.usage),
            expiringCounts: KeySpace.all.map(KeyCensus(of: node.replica.store).expiringCount),
            memoryLimitInBytes: node.replica.store.memoryLimitInBytes,
            evictionPolicy: node.replica.store.evictionPolicy,
            replica: node.replica.statistics, syncedSlotCount: node.replica.slots.syncedCount,
            crashCount: node.replica.ownership.crashCount, planes: planes, commands: commands,
            percentiles: percentiles.withLock { $0 },
            overview: overview,
            isReady: ReadinessRules.obstacle(in: overview, of: node.replica, at: node.identity.address)
                == nil,
            snapshots: node.snapshots?.statistics ?? SnapshotStatistics())
    }
}

extension DataPlaneStatistics {
    /// Adds what another plane has done.
    fileprivate mutating func add(_ other: DataPlaneStatistics) {
        sentMessageCount += other.sentMessageCount
        receivedMessageCount += other.receivedMessageCount
        skippedMessageCount += other.skippedMessageCount
        remoteOperationCount += other.remoteOperationCount
        failedOperationCount += other.failedOperationCount
        sentBatchCount += other.sentBatchCount
        retriedBatchCount += other.retriedBatchCount
        repairedCopyCount += other.repairedCopyCount
        checkCount += other.checkCount
        differingSlotCount += other.differingSlotCount
    }
}
