package import GridCache
private import GridDeterminism
private import GridMonitoring
private import GridRuntime

/// A metric that `/metrics` exposes.
package typealias Metric = MetricDefinition<MetricSnapshot>

// The metrics of the ports and of the process.

extension Metric {
    /// Every metric, in the order in which `/metrics` and the reference page list them.
    package static let all: [Metric] = ofMember + clients + commands + http + process

    private static let ofMember: [Metric] = MemberMetric.all.map { $0.reading(\.member) }

    private static let clients = [
        Metric(.gauge, "gridcache_clients", "Connected Redis clients.") {
            .count($0.clients?.connectedClientCount ?? 0)
        },
        Metric(.counter, "gridcache_accepted_clients_total", "Redis client connections accepted.") {
            .count($0.clients?.acceptedClientCount ?? 0)
        },
        Metric(
            .counter, "gridcache_rejected_clients_total",
            "Redis client connections rejected at the client limit."
        ) {
            .count($0.clients?.rejectedClientCount ?? 0)
        },
        Metric(
            .counter, "gridcache_client_backlog_overflows_total",
            "Clients disconnected for exceeding resp.max_backlog_mb, or for holding the most when all client "
                + "buffers were at their limit."
        ) { .count($0.clients?.backlogOverflowCount ?? 0) },
        Metric(.counter, "gridcache_commands_total", "Redis commands processed, including failed ones.") {
            .count($0.clients?.commandCount ?? 0)
        },
        Metric(.counter, "gridcache_client_received_bytes_total", "Bytes received from Redis clients.") {
            .count($0.clients?.receivedByteCount ?? 0)
        },
        Metric(.counter, "gridcache_client_sent_bytes_total", "Bytes sent to Redis clients.") {
            .count($0.clients?.sentByteCount ?? 0)
        },
    ]

    private static let http = [
        Metric(.counter, "gridcache_http_responses_total", by: "code", "HTTP responses sent.") {
            snapshot in
            HTTPResponse.Status.allCases.compactMap { status in
                snapshot.http.responseCounts[status].map { ("\(status.rawValue)", .count($0)) }
            }
        },
        Metric(
            .histogram, "gridcache_http_response_duration_seconds",
            "Time from the end of an HTTP request to its response."
        ) { .histogram($0.http.times) },
        Metric(
            .counter, "gridcache_http_cut_connections_total",
            "HTTP connections closed for being too slow, or for holding the most buffers."
        ) { .count($0.cutConnectionCount) },
    ]

    private static let process = [
        Metric(.gauge, "gridcache_build_info", by: "version", "Always 1; the label holds the version.") {
            [($0.version, .count(1))]
        },
        Metric(
            .counter, "gridcache_dropped_log_lines_total",
            "Log lines dropped because standard error was not read fast enough."
        ) { .count($0.program.droppedLogLineCount) },
        Metric(
            .gauge, "gridcache_certificate_expiry_timestamp_seconds", by: "port",
            "Unix time at which the certificate in use on a port (peer, resp or http3), or an issuer, expires."
        ) { $0.program.certificateExpiries.map { ($0.port, .count($0.time.milliseconds / 1_000)) } },
        Metric(
            .gauge, "process_start_time_seconds", "Start time of the process in seconds since the Unix epoch."
        ) {
            .seconds(.milliseconds($0.startedAt.milliseconds))
        },
        Metric(
            .gauge, "gridcache_longest_stall_seconds",
            "Longest time in the last one to two minutes for which a thread did not return to its event loop.",
            labels: ["thread"]
        ) { snapshot in
            snapshot.stalls.map {
                MetricSample(labels: [("thread", $0.thread)], value: .seconds($0.duration))
            }
        },
        Metric(
            .counter, "process_cpu_seconds_total", "User and system CPU time of the process."
        ) {
            .seconds($0.process.userTime + $0.process.systemTime)
        },
        Metric(.gauge, "process_resident_memory_bytes", "Resident memory of the process.") {
            .count($0.process.residentByteCount)
        },
    ]
}
