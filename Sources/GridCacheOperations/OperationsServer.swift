private import GridAdmin
public import GridCache
private import GridDriver
private import GridIdentity
private import GridRuntime

/// Gives an embedded member the HTTP port of `gridcached`: metrics, probes, the dashboard, and what `gridctl` needs.
///
///     let operations = try OperationsServer(for: cache)       // 127.0.0.1:7980
///     try await operations.run()                              // serves until the task is cancelled
public final class OperationsServer: Sendable {
    /// The address of the server, and its access control.
    public struct Options: Hashable, Sendable {
        /// The address as `HOST:PORT`; port 0 lets the system choose.
        public var listenAddress = "127.0.0.1:7980"
        /// The bearer token that requests other than probes must show.
        public var token: String?
        /// The DNS names by which clients may address the server if there is no token; a leading dot stands for a domain.
        public var hostNames: [String] = []
        /// Whether the server may listen on a non-loopback address without a token.
        public var isInsecureListeningAllowed = false

        /// Makes the default options.
        public init() {}
    }

    private let cache: GridCache
    private let driver: NodeDriver
    private let server: AdminServer
    private let log: EventHandler

    /// Binds the port; `gridctl log-level` changes the level of `log`.
    ///
    /// - Throws: `GridCacheError.invalidOptions` or `GridCacheError.cannotListen`.
    public init(for cache: GridCache, options: Options = Options(), log: LogHook? = nil)
        throws(GridCacheError)
    {
        guard let driver = cache.host as? NodeDriver else {
            throw .invalidOptions([
                "a member of a TestCluster has no ports; use MetricsHook or its statistics"
            ])
        }
        guard let address = NodeAddress(options.listenAddress) else {
            throw .invalidOptions(["listenAddress must be HOST:PORT, not '\(options.listenAddress)'"])
        }
        guard options.token != "" else { throw .invalidOptions(["token must not be empty"]) }
        guard address.isLoopback || options.token != nil || options.isInsecureListeningAllowed else {
            throw .invalidOptions([
                "\(address) is reachable from other machines, and anyone could read and modify the cache: set token, "
                    + "listen on 127.0.0.1, or set isInsecureListeningAllowed"
            ])
        }
        var limits = HTTPLimits()
        limits.maximumBodyByteCount = cache.options.maximumValueByteCount
        let policy = AccessPolicy(token: options.token.map { Array($0.utf8) }, hostNames: options.hostNames)
        do throws(SocketError) {
            server = try AdminServer(at: address, policy, limits)
        } catch {
            throw .cannotListen(error.description)
        }
        self.cache = cache
        self.driver = driver
        self.log = (log ?? LogHook { _ in }).sink
    }

    /// Where the server listens, with the port that the system has chosen.
    public var address: String { server.boundAddress.description }

    /// Serves until the task is cancelled, or until `gridctl leave` has shut the member down; call it once.
    ///
    /// - Throws: `GridCacheError.cannotListen` when the system refuses a thread or a descriptor.
    public func run() async throws(GridCacheError) {
        let (departures, departure) = AsyncStream.makeStream(of: Void.self)
        let controls = ProgramControls(
            logLevel: { [log] in log.level.rawValue },
            setLogLevel: { [log] name in
                guard let level = LogLevel(rawValue: name) else { return false }
                log.level = level
                return true
            }, end: { _ in departure.yield() })
        let node = AdministeredNode(
            cache: cache, driver: driver, clients: nil, version: programVersion, controls: controls)
        node.beginReportingHealth()
        defer { node.endReportingHealth() }
        let problem = await withTaskGroup(of: SocketError?.self) { [cache, log, server] group in
            group.addTask {
                do throws(SocketError) {
                    try await server.run(for: node) { log.write(LogEvent($0)) }
                    return nil
                } catch {
                    return error
                }
            }
            group.addTask {
                guard await departures.contains(where: { true }) else { return nil }
                server.announceEnd()
                await cache.shutdown()
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        if let problem { throw .cannotListen(problem.description) }
    }
}
