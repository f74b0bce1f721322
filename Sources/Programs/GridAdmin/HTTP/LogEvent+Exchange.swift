import GridDeterminism
package import GridDriver
import GridIdentity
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

}
