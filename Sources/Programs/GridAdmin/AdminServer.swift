private import GridCache
private import GridCollections
private import GridDeterminism
private import GridDriver
package import GridIdentity
private import GridReplication
package import GridRuntime

/// The HTTP port of a node, which serves probes, metrics, operator requests and cache entries.
///
///     let server = try AdminServer(at: address)       // the port is taken, or an error says why not
///     try await server.run(for: node)                 // serves until the task is cancelled
package final class AdminServer: Sendable {
    /// How long a large response is put off before the client is told to try again.
    private static let longestWaitForBuffers = Duration.seconds(30)

    private let server: HTTPServer
    private let http3: HTTP3Access?
    private let policy: Locked<AccessPolicy>
    private let counters = HTTPCounters()
    private let history = EventHistory()
    private let readiness = ReadinessProbe()
    private let clock = SystemClock()
    private let claimedAt: WallTime

    /// Binds the port, and the HTTP/3 port if one is configured, without serving requests yet.
    ///
    /// - Throws: ``SocketError`` that names the address.
    package init(
        at address: NodeAddress, _ policy: AccessPolicy = AccessPolicy(), _ limits: HTTPLimits = HTTPLimits(),
        http3: (address: NodeAddress, credentials: HTTP3Credentials)? = nil
    ) throws(SocketError) {
        server = try HTTPServer(at: address, limits)
        if let http3 {
            self.http3 = try HTTP3Access(at: http3.address, http3.credentials, limits)
        } else {
            self.http3 = nil
        }
        self.policy = Locked(policy)
        claimedAt = clock.wall
    }

    /// Where the server listens, with the port that the system picked if it was asked to.
    package var boundAddress: NodeAddress { server.boundAddress }

    /// Where the HTTP/3 server listens; `nil` when HTTP/3 is not served.
    package var boundHTTP3Address: NodeAddress? { http3?.boundAddress }

    /// The source of the node's metrics, including those of this port.
    func metricSource(for node: AdministeredNode) -> MetricSource {
        MetricSource(node: node, counters: counters, server: server, startedAt: claimedAt)
    }

    /// Replaces the access policy and the HTTP/3 credentials; a `nil` argument keeps the current value.
    package func adopt(_ policy: AccessPolicy?, _ credentials: HTTP3Credentials?) {
        if let policy { self.policy.withLock { $0 = policy } }
        if let credentials { http3?.adopt(credentials) }
    }

    /// Makes the readiness probe fail from now on, so that load balancers send the node no new requests.
    package func announceEnd() { readiness.announceEnd() }

    /// Serves until the task is cancelled, and reports every answer to `observer`.
    ///
    /// `onEviction` gets the host of a client that is disconnected for holding the most buffers, and their limit.
    ///
    /// - Throws: ``SocketError`` when the system refuses a thread or a descriptor.
    package func run(
        for node: AdministeredNode, observer: @escaping @Sendable (HTTPExchange) -> Void = { _ in },
        onEviction: @escaping @Sendable (_ host: String, _ limitInBytes: Int) -> Void = { _, _ in }
    ) async throws(SocketError) {
        let routes = Routes(
            node: node, source: metricSource(for: node), history: history, readiness: readiness,
            changes: ChangeRoute(cache: node.cache))
        node.cache.host.observeMembers { [history, clock] change in history.append(change, at: clock.wall) }
        let refusal: @Sendable (HTTPRequest) -> HTTPResponse? = { [self] request in
            policy.withLock { $0 }.refusal(of: request)
        }
        let report: @Sendable (HTTPRequest, HTTPResponse, Duration) -> Void = { [counters] in
            counters.count($1.status, after: $2)
            observer(HTTPExchange($0, $1, after: $2))
        }
        let onRefusal: @Sendable (HTTPRequest, HTTPResponse) -> Void = { report($0, $1, .zero) }
        let response: @Sendable (HTTPRequest) async -> HTTPResponse = { [clock] request in
            let begin = clock.monotonic
            let response = await TraceContext.$ofTask.withValue(request.trace) {
                await Self.affordableResponse(to: request, from: routes, at: node.driver)
            }
            report(request, response, clock.monotonic.elapsed(since: begin))
            return response
        }
        let budget = node.driver.bufferBudget
        // Both servers run until the task is cancelled, or one of them fails.
        let problem = await withTaskGroup(of: SocketError?.self) { [server, http3] group in
            group.addTask {
                await Self.problem { () async throws(SocketError) in
                    try await server.run(
                        within: budget, refusal: refusal, onRefusal: onRefusal, onEviction: onEviction,
                        response: response)
                }
            }
            if let http3 {
                group.addTask {
                    await Self.problem { () async throws(SocketError) in
                        try await http3.run(refusal: refusal, onRefusal: onRefusal, response: response)
                    }
                }
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        if let problem { throw problem }
    }

    /// Answers a request; a large value is dropped and read again while the node is short of buffers.
    private static func affordableResponse(to request: HTTPRequest, from routes: Routes, at node: NodeDriver)
        async
        -> HTTPResponse
    {
        let (buffers, deadline) = (node.bufferBudget.clients, SystemClock().monotonic + longestWaitForBuffers)
        while SystemClock().monotonic < deadline, !Task.isCancelled {
            let response = await routes.response(to: request)
            guard response.body.count >= BufferHolding.largeByteCount, buffers.isShort,
                request.method == "GET",
                Routes.pathsOfKeys.contains(where: request.path.hasPrefix)
            else { return response }
            _ = consume response
            while buffers.isShort, SystemClock().monotonic < deadline,
                await node.loops[0].sleep(for: ClientBuffers.retryInterval)
            {}
        }
        return .text(.serviceUnavailable, "too many large responses in progress; try again")
    }

    private static func problem(of body: () async throws(SocketError) -> Void) async -> SocketError? {
        do throws(SocketError) {
            try await body()
            return nil
        } catch {
            return error
        }
    }
}
