internal import GridDriver

extension GridCache {
    /// A log event of a member; its name and fields are those of `gridcached`.
    public struct Event: Hashable, Sendable {
        /// The severity of an event; the raw values are those of swift-log's `Logger.Level`.
        @nonexhaustive
        public enum Level: String, Hashable, Sendable {
            case debug, info, warning, error
        }

        /// The severity.
        public let level: Level
        /// What has happened, such as `member.joined`.
        public let name: String
        /// The fields of the event, by name.
        public let metadata: [String: String]
    }

    /// Starts a member, as ``init(options:)`` does, that passes its events of `logLevel` and above to `log`.
    ///
    /// `log` is called on the member's threads, so it must not block. Warnings about `options` arrive before this returns.
    public convenience init(
        options: Options = Options(), logLevel: Event.Level = .info, log: @escaping @Sendable (Event) -> Void
    ) throws(GridCacheError) {
        try self.init(options: options, sink: EventHandler(level: logLevel, log))
    }

    package convenience init(options: Options, sink: EventHandler) throws(GridCacheError) {
        for warning in options.exposedSecretWarnings { sink.write(warning) }
        let eventLog = NodeEventLog(sink)
        try self.init(options: options, log: eventLog, observer: { eventLog.write($0) })
    }
}
