import GridAdmin
import GridCollections
import GridConfiguration
import GridDeterminism
import GridDriver
import GridIdentity
import GridRuntime

/// Writes what happens to standard error, one line for each event, without blocking the caller.
///
/// The name of an event and of its fields stay the same from version to version, so that programs can look for them.
final class EventLog: EventSink {
    /// How much may wait for a slow reader: several thousand lines.
    private static let bufferByteCount = 1 << 20
    /// How long the end of the program waits for a slow reader.
    private static let flushTimeout = Duration.seconds(2)

    private let leastLevel: Locked<LogLevel>
    private let format: SidecarConfiguration.Log.Format
    private let writer: LogWriter

    /// Starts the thread that writes; it ends with the process, because a blocked write cannot be cancelled.
    ///
    /// - Throws: ``SocketError`` when descriptors or threads are used up.
    init(_ settings: SidecarConfiguration.Log) throws(SocketError) {
        let loop = EventLoop(name: "grid-log")
        try loop.start()
        leastLevel = Locked(settings.level)
        format = settings.format
        writer = LogWriter(
            on: loop, maximumByteCount: Self.bufferByteCount,
            notice: { LogEvent(.error, "log.dropped").with("lines", $0).line(in: settings.format) },
            output: { StandardStream.error.write($0) })
    }

    /// The least important events that are written.
    var level: LogLevel {
        get { leastLevel.withLock { $0 } }
        set { leastLevel.withLock { $0 = newValue } }
    }

    /// How many lines were dropped because standard error did not take them in time.
    var droppedLineCount: UInt64 { writer.droppedLineCount }

    /// Writes a line, unless events of this level are not wanted.
    func write(_ event: LogEvent) {
        guard event.level >= level else { return }
        writer.write(event.line(in: format))
    }

    /// Waits, for a limited time, until everything is written; call it before the process exits.
    func flush() async { await writer.flush(within: Self.flushTimeout) }
}

extension LogEvent {
    /// The event with the current time and a line feed.
    func line(in format: SidecarConfiguration.Log.Format) -> String {
        switch format {
        case .text: text(at: SystemClock().wall) + "\n"
        case .json: json(at: SystemClock().wall) + "\n"
        }
    }
}
