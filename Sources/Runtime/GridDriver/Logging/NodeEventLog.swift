import GridCollections
package import GridIdentity
import GridRuntime

/// A destination for log events.
package protocol EventSink: Sendable {
    /// The lowest level that is written.
    var level: LogLevel { get }

    func write(_ event: LogEvent)
}

/// Writes what a node reports to the log, from any of its threads, and suppresses repetitions.
package final class NodeEventLog: Sendable {
    private let log: any EventSink
    private let clock = SystemClock()
    private let limiter = Locked(RepetitionLimiter())

    package init(_ log: any EventSink) {
        self.log = log
    }

    package func write(_ reported: NodeEvent) {
        // Return before building the line, because this runs on the I/O thread that serves the peer's request.
        if case .traced = reported, log.level > .debug { return }
        guard let event = LogEvent(reported) else { return }
        if let kind = LogEvent.repeatedKind(of: reported) {
            write(event, repeating: kind)
        } else {
            log.write(event)
        }
    }

    /// Writes `event` unless another of its `kind` was written recently.
    package func write(_ event: LogEvent, repeating kind: String) {
        guard let suppressed = limiter.withLock({ $0.admit(kind, at: clock.monotonic) }) else { return }
        log.write(suppressed > 0 ? event.with("suppressed", suppressed) : event)
    }
}
