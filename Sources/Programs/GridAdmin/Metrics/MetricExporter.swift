private import GridCache
import GridCollections
private import GridDeterminism
package import GridDocument
private import GridHTTPClient
private import GridLink
package import GridRuntime

/// Periodically sends the metrics of a node to an OpenTelemetry collector.
package final class MetricExporter: Sendable {
    /// How long a collector may take to answer; the program's exit may be delayed by this long.
    private static let timeout = Duration.seconds(5)

    private let url: String
    private let fields: Locked<[String]>
    private let interval: Duration
    private let parse: DocumentParser

    /// Sends to `endpoint`, such as `http://localhost:4318`, with `fields` in the header, which may hold secrets.
    ///
    /// `parse` reads the collector's responses.
    package init(endpoint: String, fields: [String], interval: Duration, parse: @escaping DocumentParser) {
        url = (endpoint.hasSuffix("/") ? String(endpoint.dropLast()) : endpoint) + "/v1/metrics"
        self.fields = Locked(fields)
        self.interval = interval
        self.parse = parse
    }

    /// Replaces the header fields that are sent with each export.
    package func adopt(_ fields: [String]) { self.fields.withLock { $0 = fields } }

    /// Sends until the task is cancelled.
    ///
    /// `observer` is called with the reason when exports start to fail, and with `nil` when they succeed again.
    ///
    /// - Throws: ``SocketError`` when the system refuses a thread.
    package func run(
        for node: AdministeredNode, with server: AdminServer?, observer: @Sendable (String?) -> Void
    ) async throws(SocketError) {
        // The HTTP call blocks, so it gets a thread of its own.
        let loop = EventLoop(name: "grid-metrics")
        try loop.start()
        defer { loop.stop() }
        let source =
            server?.metricSource(for: node) ?? MetricSource(node: node, startedAt: SystemClock().wall)
        var pacing = ExportPacing(interval: interval)
        var isFailing = false
        var outcome: ExportPacing.Outcome
        repeat {
            let document = OTLPDocument(
                snapshot: source.snapshot, cluster: "\(node.cache.host.identity.cluster)",
                node: node.cache.memberName, now: SystemClock().wall)
            let problem: String?
            (outcome, problem) = await send(document, on: loop)
            if let problem, !isFailing { observer(problem) }
            if problem == nil, isFailing { observer(nil) }
            isFailing = problem != nil
        } while await loop.sleep(for: pacing.pause(after: outcome, share: .random(in: 0...1)))
    }

    /// Exports the metrics once; returns the outcome, and a description of the problem if there was one.
    private func send(_ document: OTLPDocument, on loop: EventLoop) async -> (ExportPacing.Outcome, String?) {
        var call = HTTPCall(
            "POST", url, fields: ["Content-Type: application/json"] + fields.withLock { $0 },
            body: Array(document.document.jsonLine.utf8))
        call.timeout = Self.timeout
        let request = call
        return await withCheckedContinuation { continuation in
            let isTaken = loop.submit { [parse] in
                do throws(HTTPCall.Failure) {
                    let answer = try request.answer()
                    let outcome = ExportPacing.Outcome(status: answer.status, pause: answer.pause)
                    let problem =
                        outcome == .taken
                        ? OTLPRejection(in: answer.body, parse: parse)?.description
                        : "the collector replied with HTTP \(answer.status)"
                    continuation.resume(returning: (outcome, problem))
                } catch {
                    continuation.resume(returning: (.postponed(nil), error.details))
                }
            }
            if !isTaken { continuation.resume(returning: (.postponed(nil), "the node is shutting down")) }
        }
    }
}
