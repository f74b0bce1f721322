public import GridCache

/// A log handler that a member shares with its ``OperationsServer``, so that `gridctl log-level` can change its level.
///
///     let log = LogHook { event in logger.info("\(event.name)", metadata: event.metadata.mapValues { "\($0)" }) }
///     let cache = try GridCache(options: options, log: log)
public final class LogHook: Sendable {
    /// How important an event is; the raw values are those of swift-log's `Logger.Level`.
    @nonexhaustive
    public enum Level: String, Hashable, Sendable {
        case debug, info, warning, error
    }

    /// One entry of the log.
    public struct Event: Hashable, Sendable {
        /// The severity of the event.
        public let level: Level
        /// The name of the event, such as `member.joined`.
        public let name: String
        /// The fields of the event, by name.
        public let metadata: [String: String]
    }

    let sink: EventHandler

    /// Makes a hook for the events of `level` and above.
    ///
    /// `handler` is called on the member's threads, so it must not block.
    public init(level: Level = .info, _ handler: @escaping @Sendable (Event) -> Void) {
        sink = EventHandler(level: .init(rawValue: level.rawValue) ?? .info) {
            handler(
                Event(
                    level: Level(rawValue: $0.level.rawValue) ?? .info, name: $0.name, metadata: $0.metadata))
        }
    }
}

extension GridCache {
    /// Starts a member, as `init(options:)` does, that reports to `log`.
    public convenience init(options: Options = Options(), log: LogHook) throws(GridCacheError) {
        try self.init(options: options, sink: log.sink)
    }
}
