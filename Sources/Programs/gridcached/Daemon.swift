import GridAdmin
import GridCache
import GridCacheConfiguration
import GridConfiguration
import GridDriver
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridRuntime
import GridSidecar
import GridSnapshot
import GridStore
import GridYAML

/// Runs a node with its Redis and HTTP ports, from startup to shutdown.
struct Daemon {
    /// The time allowed for the last step of a shutdown, which closes connections and stops threads.
    private static let closingTimeout = Duration.seconds(5)
    /// The extra time allowed for S3 requests that are still in flight when `snapshot.shutdown_timeout` expires.
    private static let storeTimeout = Duration.seconds(30)

    let node: NodeDriver
    let admin: AdminServer?
    let supervisor: ServiceSupervisor
    let log: EventLog
    /// Reads the settings again as they were given to the program.
    let loader: ConfigurationLoader
    /// The settings that the program was started with.
    let configuration: SidecarConfiguration

    let files: FileContents
    let cache: GridCache
    let server: RESPServer?
    /// Sends the metrics to a collector, if there is one.
    let exporter: MetricExporter?
    /// The events about the descriptor limit, which are logged once the ports are bound.
    private let allowanceEvents: [LogEvent]
    private let orders: AsyncStream<Order>
    private let ordered: AsyncStream<Order>.Continuation

    /// Runs until a signal or a failure ends the program.
    static func run(
        _ configuration: SidecarConfiguration, from loader: ConfigurationLoader,
        for supervisor: ServiceSupervisor
    ) async -> ExitStatus {
        let log: EventLog
        do throws(SocketError) {
            log = try EventLog(configuration.log)
        } catch {
            let event = LogEvent(.error, "node.failed").with("reason", error)
            StandardStream.error.write(event.line(in: configuration.log.format))
            return .failure
        }
        let status = await serve(configuration, loader, supervisor, log)
        await log.flush()
        return status
    }

    private static func serve(
        _ configuration: SidecarConfiguration, _ loader: ConfigurationLoader, _ supervisor: ServiceSupervisor,
        _ log: EventLog
    ) async -> ExitStatus {
        do {
            let daemon = try Daemon(configuration, loader, supervisor, log)
            daemon.administeredNode.beginReportingHealth()
            await daemon.start()
            return await withDiscardingTaskGroup { group in
                group.addTask { await daemon.serveOperators() }
                group.addTask { await daemon.sendMetrics() }
                group.addTask { await daemon.reportToSupervisor() }
                group.addTask { await daemon.watchCertificates() }
                group.addTask { await daemon.watchRoundTrips() }
                group.addTask { await daemon.reserveDescriptorsForPeers() }
                defer { group.cancelAll() }
                return await daemon.followOrders()
            }
        } catch let problems as ConfigurationProblems {
            StandardStream.error.write("\(problems)\n")
            return .wrongConfiguration
        } catch GridCacheError.invalidOptions(let problems) {
            for problem in problems { StandardStream.error.write("\(problem)\n") }
            return .wrongConfiguration
        } catch {
            log.write(LogEvent(.error, "node.failed").with("reason", "\(error)"))
            return .failure
        }
    }

    /// Binds the ports, and starts the node.
    ///
    /// - Throws: an error that describes itself, when a file cannot be used or a port cannot be bound.
    private init(
        _ configuration: SidecarConfiguration, _ loader: ConfigurationLoader, _ supervisor: ServiceSupervisor,
        _ log: EventLog
    ) throws {
        self.log = log
        self.loader = loader
        self.supervisor = supervisor
        self.configuration = configuration
        files = try configuration.readFiles()
        let (orders, ordered) = AsyncStream.makeStream(of: Order.self)
        self.orders = orders
        self.ordered = ordered
        let eventLog = NodeEventLog(log)
        let threadCount = configuration.threadCount(onCores: EventLoopGroup.coreCount)
        let allowance = ClientAllowance.claim(
            clientCount: configuration.respServerConfiguration?.maximumClientCount ?? 0,
            beside: DescriptorReserve(
                threadCount: threadCount, memberCount: 1))
        allowanceEvents = allowance.events
        if var respConfiguration = configuration.respServerConfiguration {
            guard let clientCount = allowance.clientCount else {
                throw TooFewDescriptors(limit: allowance.limit, neededCount: allowance.reserve.ownCount)
            }
            respConfiguration.maximumClientCount = clientCount
            server = try RESPServer(
                respConfiguration, users: files.users, credentials: files.clientCredentials
            ) { eventLog.write($0) }
        } else {
            server = nil
        }
        let accessPolicy = files.accessPolicy
        let http3 = configuration.http.http3Address.flatMap { [files] address in
            files.http3Credentials.map { (address, $0) }
        }
        admin = try configuration.http.bindAddress.map { address in
            try AdminServer(at: address, accessPolicy, configuration.httpLimits, http3: http3)
        }
        exporter =
            configuration.otlp.endpoint.isEmpty
            ? nil
            : MetricExporter(
                endpoint: configuration.otlp.endpoint, fields: files.collectorFields,
                interval: configuration.otlp.interval, parse: DocumentReader.read)
        let name = configuration.node.name
        let others = configuration.node.seedAddresses.filter { [configuration] seed in
            seed != configuration.node.address
        }
        var options = configuration.memberOptions
        (options.ioThreadCount, options.isStandalone) = (threadCount, configuration.isStandalone)
        options.admitsMembers = configuration.admitsMembers
        if !options.admitsMembers {
            log.write(
                LogEvent(.info, "node.closed_to_peers").with(
                    "remedy", "set network.secret_file to form a cluster"))
        }
        node = try NodeDriver.running(options) { [options] reported in
            switch reported {
            case .changed(.replaced(let winner, let previous)) where previous.name.hasSameBytes(as: name):
                ordered.yield(.end(.replaced(by: winner)))
            case .failed(let failure):
                ordered.yield(.end(.failed(event: "node.failed", failure)))
            case .ready(memberCount: 1) where !others.isEmpty:
                eventLog.write(reported)
                log.write(LogEvent(aloneWithSeeds: others))
            case .changed(.died(let member, _)) where member.id.name.hasSameBytes(as: name):
                log.write(LogEvent(heldDown: member))
            case .started, .ready, .changed, .clockCorrected, .keptOut, .refused, .distrusted, .foreign,
                .crowded,
                .notAccepted, .misaddressed,
                .traced, .troubled, .unfinished, .lacksCopies, .snapshot:
                eventLog.write(reported)
            }
            if case .ready(let count) = reported, count < options.minimumInitialMemberCount {
                log.write(
                    LogEvent(.info, "node.awaiting_members").with("members", count)
                        .with("required", options.minimumInitialMemberCount))
            }
        }
        cache = GridCache(host: node, options: options)
        adoptKeySpaceLimits(of: configuration)
        limitClientBuffers()
    }

    private func limitClientBuffers() {
        let (memory, store) = (ClientMemory(configuration), node.replica.store)
        node.bufferBudget.clients.enforce(on: node.loops[0]) {
            let (limit, used) = (store.memoryLimitInBytes, store.statistics.accountedByteCount)
            return BufferLimits(
                byteCount: memory.backlogByteCount(memoryLimitInBytes: limit, usedByteCount: used),
                requestsByteCount: memory.requestsByteCount(memoryLimitInBytes: limit))
        }
    }

    private func start() async {
        let (log, node, ordered) = (log, node, ordered)
        for warning in configuration.warnings(with: files) {
            log.write(LogEvent(.warn, "configuration.doubtful").with("reason", warning))
        }
        for setting in configuration.explicitSettings {
            log.write(LogEvent(.debug, "configuration.set").with("setting", setting))
        }
        for event in allowanceEvents { log.write(event) }
        log.write(
            LogEvent(.info, "node.started").with("node", node.identity.node.name)
                .with("cluster", node.identity.cluster).with("epoch", node.identity.node.epoch)
                .with("address", node.identity.address).with("bound", node.boundAddress)
                .with("threads", node.loops.count)
                .with("transport", configuration.network.transport.rawValue)
                .with("authentication", configuration.network.authentication))
        // Watch for signals before serving clients: a script may send one as soon as a port answers, which would kill the process.
        await withCheckedContinuation { (watching: CheckedContinuation<Void, Never>) in
            let isTaken = node.loops[0].submit {
                Order.watchSignals(on: node.loops[0], log, ordered)
                watching.resume()
            }
            if !isTaken { watching.resume() }
        }
        guard let server else { return }
        server.start(on: node) { failure in
            if let failure {
                ordered.yield(.end(.failed(event: "resp.failed", failure)))
            } else {
                if let address = server.boundAddress {
                    log.write(LogEvent(.info, "resp.listening").with("address", address))
                }
                if let path = server.unixSocketPath {
                    log.write(LogEvent(.info, "unix_socket.listening").with("path", path))
                }
                if let address = server.sentinelAddress {
                    log.write(LogEvent(.info, "sentinel.listening").with("address", address))
                }
                if let address = server.sentinelDataAddress {
                    log.write(LogEvent(.info, "sentinel_data.listening").with("address", address))
                }
                if let address = server.replicaAddress {
                    log.write(LogEvent(.info, "replica.listening").with("address", address))
                }
                if let address = server.memcachedAddress {
                    log.write(LogEvent(.info, "memcached.listening").with("address", address))
                }
            }
        }
    }

    /// Serves the HTTP port, if there is one, until the task is cancelled.
    private func serveOperators() async {
        guard let admin else { return }
        log.write(LogEvent(.info, "http.listening").with("address", admin.boundAddress))
        if let address = admin.boundHTTP3Address {
            log.write(LogEvent(.info, "http3.listening").with("address", address))
        }
        let (log, ordered) = (log, ordered)
        do throws(SocketError) {
            try await admin.run(for: administeredNode) {
                log.write(LogEvent($0))
            } onEviction: { [eventLog = NodeEventLog(log)] host, limitInBytes in
                let event = LogEvent(.warn, "http.backlog_overflow").with("remote", host)
                    .with("limit_mb", limitInBytes >> 20).with("reason", LogEvent.reasonOfEviction)
                eventLog.write(event, repeating: "backlog overflow")
            }
        } catch {
            ordered.yield(.end(.failed(event: "http.failed", error)))
        }
    }

    /// Sends the metrics to a collector, if there is one, until the task is cancelled.
    private func sendMetrics() async {
        guard let exporter else { return }
        let log = log
        do throws(SocketError) {
            try await exporter.run(for: administeredNode, with: admin) { problem in
                let event = problem.map { LogEvent(.warn, "otlp.failing").with("reason", $0) }
                log.write(event ?? LogEvent(.info, "otlp.recovered"))
            }
        } catch {
            log.write(LogEvent(.error, "otlp.failing").with("reason", error))
        }
    }

    /// Logs settings that are too short for the round trips to other members, until the task is cancelled.
    private func watchRoundTrips() async {
        var watch = RoundTripWatch(configuration)
        while await node.loops[0].sleep(for: RoundTripWatch.interval) {
            for event in watch.observe(node.replica.ownership.proximity.longestRoundTrip) { log.write(event) }
        }
    }

    private var administeredNode: AdministeredNode {
        let (log, ordered) = (log, ordered)
        let settings = ComparedSettings(configuration, of: node)
        let controls = ProgramControls(
            logLevel: { log.level.rawValue },
            setLogLevel: { name in
                guard let level = LogLevel(rawValue: name) else { return false }
                log.level = level
                return true
            },
            end: { ordered.yield(.end(.operator(isRestart: $0))) },
            setDrained: { [server] in server?.setDrained($0) })
        return AdministeredNode(
            cache: cache, driver: node, clients: server, version: programVersion, controls: controls
        ) {
            var statistics = ProgramStatistics(
                droppedLogLineCount: log.droppedLineCount, certificateExpiries: certificateExpiries)
            statistics.settings = settings.current
            statistics.leaveLimit = configuration.node.leaveTimes.limit
            return statistics
        }
    }

    /// Handles reload and shutdown orders until the program ends, and returns its exit status.
    private func followOrders() async -> ExitStatus {
        var applied = LiveSettings(of: configuration)
        for await order in orders {
            switch order {
            case .reload: reload(since: &applied)
            case .end(let ending): return await end(ending)
            }
        }
        return .failure
    }

    /// Whether a restart can skip the handoff because the other members hold all of this node's entries; logs the decision.
    private func maySkipHandoff() async -> Bool {
        let obstacles = await cache.obstaclesToStopping
        let event = LogEvent(.info, "node.restarting").with("skips_handoff", obstacles.isEmpty)
        log.write(obstacles.first.map { event.with("reason", $0) } ?? event)
        return obstacles.isEmpty
    }

    private func end(_ ending: Ending) async -> ExitStatus {
        let (leaveTimeout, leaveLimit) = configuration.node.leaveTimes
        // Skip the drain delay if no load balancer or client can learn of the drain, or if there is no other node to turn to.
        let isTold = admin != nil || server?.redirectsClients == true
        let drainDelay =
            isTold && node.overview.liveMemberCount > 1 ? configuration.http.drainDelay : .zero
        let savingTimeout =
            node.snapshots == nil ? .zero : configuration.snapshot.shutdownTimeout + Self.storeTimeout
        supervisor.tell { $0.stop(within: drainDelay + savingTimeout + leaveLimit + Self.closingTimeout) }
        let status: ExitStatus
        switch ending {
        case .signal, .operator:
            log.write(
                LogEvent(.info, "node.leaving").with(ending)
                    .with("estimated_seconds", node.estimatedLeaveTime.components.seconds))
            admin?.announceEnd()
            node.snapshots?.announceEnd()
            await server?.beginDraining()
            // Nothing cancels this task; a second signal ends the process.
            try? await Task.sleep(for: drainDelay)
            let isRestart = ending.isRestart ? await maySkipHandoff() : false
            server?.stopAccepting(on: node)
            await node.leave(timeout: leaveTimeout, limit: leaveLimit, isRestart: isRestart)
            // A signal comes from whoever supervises the process, and starts it again if that is wanted.
            if case .operator(isRestart: true) = ending, supervisor.isThere {
                status = .restart
            } else {
                status = .success
            }
        case .replaced(let winner):
            log.write(
                LogEvent(.error, "node.replaced").with("node", winner.id.name)
                    .with("winner_epoch", winner.id.epoch).with("winner_address", winner.address)
                    .with("reason", "a newer process is running under this node's name"))
            status = .replaced
        case .failed(let event, let failure):
            log.write(LogEvent(.error, event).with("reason", failure))
            status = .failure
        }
        node.stop()
        log.write(LogEvent(.info, "node.stopped"))
        return status
    }
}

extension LogEvent {
    /// The event with the source of the shutdown request: a signal or HTTP.
    fileprivate func with(_ ending: Ending) -> LogEvent {
        guard case .signal(let signal) = ending else { return with("by", "http") }
        return with("signal", signal)
    }
}
