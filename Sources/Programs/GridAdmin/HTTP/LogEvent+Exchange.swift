import GridConfiguration
import GridDeterminism
import GridReplication

extension LogEvent {
    /// The line for a request at the HTTP port; with the trace that it belongs to, if the client says so.
    package init(_ exchange: HTTPExchange) {
        var event = LogEvent(.debug, "http.answered").with("method", exchange.method)
            .with("route", exchange.route).with("status", exchange.status)
            .with("milliseconds", exchange.duration.wholeMilliseconds)
        if let trace = exchange.trace { event = event.with(trace) }
        self = event
    }

    /// The line with the trace that it belongs to.
    func with(_ trace: TraceContext) -> LogEvent {
        with("trace_id", trace.traceID).with("parent_id", trace.parentID)
    }
}
