internal import GridAdmin
public import GridCache
private import GridCollections
internal import GridConfiguration
internal import GridDriver

/// Gives the log events of an embedded member to the app's logger; their names and fields are those of the sidecar.
///
///     let log = LogHook { event in logger.info("\(event.name)", metadata: event.metadata.mapValues { "\($0)" }) }
///     let cache = try GridCache(options: options, log: log)
public final class LogHook: Sendable {
    /// How important an event is; the raw values are those of swift-log's `Logger.Level`.
    @nonexhaustive
    public enum Level: String, Hashable, Sendable {
        case debug, info, warning, error
    }

    /// Something that has happened.
    public struct Event: Hashable, Sendable {
        /// How important it is.
        public let level: Level
        /// What has happened, such as `member.joined`.
        public let name: String
        /// The particulars.
        public let metadata: [String: String]
    }

    let sink: Sink

    /// Makes a hook for the events of `level` and above.
    ///
    /// `handler` is called on the member's threads, so it must not block.
    public init(level: Level = .info, _ handler: @escaping @Sendable (Event) -> Void) {
        sink = Sink(level: level == .warning ? .warn : .init(rawValue: level.rawValue) ?? .info, handler)
    }

    final class Sink: EventSink {
        private let leastLevel: Locked<SidecarConfiguration.Log.Level>
        private let handler: @Sendable (Event) -> Void

        init(level: SidecarConfiguration.Log.Level, _ handler: @escaping @Sendable (Event) -> Void) {
            leastLevel = Locked(level)
            self.handler = handler
        }

        var level: SidecarConfiguration.Log.Level {
            get { leastLevel.withLock { $0 } }
            set { leastLevel.withLock { $0 = newValue } }
        }

        func write(_ event: LogEvent) {
            guard event.level >= level else { return }
            var metadata: [String: String] = [:]
            for (name, value) in event.fields {
                switch value {
                case .text(let text), .number(let text): metadata[name] = text
                }
            }
            handler(
                Event(
                    level: Level(rawValue: event.level.rawValue) ?? .warning, name: event.name,
                    metadata: metadata))
        }
    }
}

extension GridCache {
    /// Starts a member, as `init(options:)` does, that reports to `log`.
    public convenience init(options: Options = Options(), log: LogHook) throws(GridCacheError) {
        let occurrences = OccurrenceLog(log.sink)
        try self.init(options: options) { occurrences.write($0) }
    }
}
