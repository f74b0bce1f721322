private import GridCollections
package import GridDriver
package import GridIdentity

/// Passes the log events of a member to a closure of the app.
package final class EventHandler: EventSink {
    private let leastLevel: Locked<LogLevel>
    private let handler: @Sendable (GridCache.Event) -> Void

    package init(level: GridCache.Event.Level, _ handler: @escaping @Sendable (GridCache.Event) -> Void) {
        leastLevel = Locked(level == .warning ? .warn : LogLevel(rawValue: level.rawValue) ?? .info)
        self.handler = handler
    }

    package var level: LogLevel {
        get { leastLevel.withLock { $0 } }
        set { leastLevel.withLock { $0 = newValue } }
    }

    package func write(_ event: LogEvent) {
        guard event.level >= level else { return }
        var metadata: [String: String] = [:]
        for (name, value) in event.fields {
            switch value {
            case .text(let text), .number(let text): metadata[name] = text
            }
        }
        let level = GridCache.Event.Level(rawValue: event.level.rawValue) ?? .warning
        handler(GridCache.Event(level: level, name: event.name, metadata: metadata))
    }
}
