import GridCache
import GridDeterminism
import GridDriver
import GridMonitoring
import GridNode
import GridRuntime
import GridStore

/// Dispatches each request to its route.
struct Routes: Sendable {
    /// How long the threads of the node may take to show that they are alive.
    private static let pulseLimit = Duration.seconds(5)
    /// A member that left longer ago than this is not expected back.
    private static let longestRestart = Duration.seconds(600)
    /// The path prefixes that are followed by a key or a name.
    static let pathsOfKeys = ["/v1/keys/", "/v1/owners/", "/v1/tags/", "/v1/namespaces/", "/v1/members/"]
    /// All other valid paths.
    static let paths = ControlRoute.paths.union([
        "/", "/livez", "/readyz", "/metrics", "/v1/changes", "/v1/cluster", "/v1/load", "/v1/ring",
        "/v1/safe-to-stop", "/v1/stats", SnapshotRoute.path, TraceRoute.path,
    ])

    let node: AdministeredNode
    let source: MetricSource
    let history: EventHistory
    let readiness: ReadinessProbe
    let changes: ChangeRoute

    func response(to request: HTTPRequest) async -> HTTPResponse {
        let path = request.path
        if let key = path.suffix(behind: "/v1/keys/") {
            return await KeyRoute(cache: node.cache).response(to: request, encodedKey: key)
        }
        for (prefix, isOfNamespace) in [("/v1/tags/", false), ("/v1/namespaces/", true)] {
            guard let name = path.suffix(behind: prefix) else { continue }
            return await InvalidationRoute(cache: node.cache, isOfNamespace: isOfNamespace).response(
                to: request, encodedName: name)
        }
        if let name = path.suffix(behind: "/v1/members/") {
            return await MemberRoute(driver: node.driver).response(to: request, encodedName: name)
        }
        if path == "/v1/changes" { return await changes.response(to: request) }
        if path == SnapshotRoute.path { return await SnapshotRoute(cache: node.cache).response(to: request) }
        if path == TraceRoute.path {
            return TraceRoute(recorder: node.clients?.traffic, memberName: node.cache.memberName).response(
                to: request)
        }
        if ControlRoute.paths.contains(path) {
            let clientCount = Int(node.clients?.statistics.connectedClientCount ?? 0)
            return ControlRoute(controls: node.controls, readiness: readiness, clientCount: clientCount)
                .response(to: request)
        }
        guard request.method == "GET" || request.method == "HEAD" else {
            return .notAllowed("\(path) is read-only", "GET, HEAD")
        }
        if let key = path.suffix(behind: "/v1/owners/") {
            return await OwnersReport.response(to: request, encodedKey: key, at: node)
        }
        switch path {
        case "/": return Dashboard.response
        case "/livez": return await liveness
        case "/readyz": return await readyResponse
        case "/metrics": return metrics
        case "/v1/cluster":
            var report = await clusterReport
            if request.parameters["sync"] == "true" {
                report.sync = await LoadReport(of: node.cache).sync
            }
            return .json(report.document)
        case "/v1/load": return .json(await LoadReport(of: node.cache).document)
        case "/v1/ring": return .json(node.cache.ring.document)
        case "/v1/safe-to-stop": return .json(await safetyReport.document)
        case "/v1/stats": return .json(statisticsReport.document)
        default:
            return .text(
                .notFound, "\(path) not found; the page at / links to the available routes"
            )
        }
    }

    private var liveness: HTTPResponse {
        get async {
            await node.driver.isAlive(within: Self.pulseLimit)
                ? .text(.ok, "alive")
                : .text(
                    .serviceUnavailable, "a thread of the node has been unresponsive for \(Self.pulseLimit)")
        }
    }

    private var readyResponse: HTTPResponse {
        get async {
            guard let obstacle = await readiness.obstacle(of: node.cache) else { return .text(.ok, "ready") }
            return .text(.serviceUnavailable, obstacle)
        }
    }

    private var metrics: HTTPResponse {
        HTTPResponse(
            .ok, contentType: MetricsText.contentType, body: Array(MetricsText.text(of: source.snapshot).utf8)
        )
    }

    private var clusterReport: ClusterReport {
        get async {
            ClusterReport(
                cache: node.cache, version: node.version, obstacle: await readiness.obstacle(of: node.cache),
                startedAt: source.startedAt, now: SystemClock().wall, history: history.entries)
        }
    }

    private var safetyReport: SafetyReport {
        get async {
            let start = SystemClock().wall - Self.longestRestart
            var report = await SafetyReport(of: node.cache, latestLeavers: history.departures(since: start))
            report.leaveTime = node.driver.estimatedLeaveTime
            return report
        }
    }

    private var statisticsReport: StatisticsReport {
        StatisticsReport(
            cache: node.cache.statistics,
            hotKeys: node.cache.replica.store.hotKeys(limit: StatisticsReport.hotKeyCount),
            clients: node.clients?.statistics, process: .current)
    }
}

extension Substring {
    /// What follows `prefix`, if the text begins with it.
    fileprivate func suffix(behind prefix: String) -> Substring? {
        hasPrefix(prefix) ? dropFirst(prefix.count) : nil
    }
}
