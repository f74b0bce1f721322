import GridCollections
import GridConfiguration
import GridDeterminism
import GridRuntime

/// Writes what happens to standard error, one line for each event.
///
/// The name of an event and of its fields stay the same from version to version, so that programs can look for them.
final class EventLog: Sendable {
    typealias Level = SidecarConfiguration.Log.Level

    private let leastLevel: Locked<Level>
    private let format: SidecarConfiguration.Log.Format
    private let clock = SystemClock()

    init(_ settings: SidecarConfiguration.Log) {
        leastLevel = Locked(settings.level)
        format = settings.format
    }

    /// The least important events that are written.
    var level: Level {
        get { leastLevel.withLock { $0 } }
        set { leastLevel.withLock { $0 = newValue } }
    }

    /// Writes a line, unless events of this level are not wanted.
    func write(_ event: LogEvent) {
        guard event.level >= level else { return }
        let line =
            switch format {
            case .text: event.text(at: clock.wall)
            case .json: event.json(at: clock.wall)
            }
        StandardStream.error.write(line + "\n")
    }
}
