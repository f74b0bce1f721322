/// How long to wait until metrics are sent again.
///
/// A collector that is busy or away is asked again soon, and then less and less often. Nothing is lost by that: every message has
/// the numbers since the start. Source: OpenTelemetry Protocol 1.0, "OTLP/HTTP Response" and "OTLP/HTTP Throttling".
struct ExportPacing {
    enum Outcome: Equatable {
        case taken
        /// Nobody answered, or the collector cannot take anything at the moment; it may say for how long.
        case postponed(Duration?)
        /// The collector will not have this, and would not have it a second time.
        case refused

        init(status: Int, pause: Duration?) {
            switch status {
            case 200..<300: self = .taken
            case 429, 502, 503, 504: self = .postponed(pause)
            default: self = .refused
            }
        }
    }

    /// The pause before the first repetition, which doubles with each further one.
    private static let firstPause = Duration.seconds(1)

    /// The pause between messages that are taken; no other one is longer, unless the collector asks for it.
    let interval: Duration
    private var nextPause = Self.firstPause

    init(interval: Duration) {
        self.interval = interval
    }

    /// The pause after a message that ended so.
    ///
    /// `share`, from 0 to 1, spreads the repetitions of many nodes over half of the pause.
    mutating func pause(after outcome: Outcome, share: Double) -> Duration {
        switch outcome {
        case .taken, .refused:
            nextPause = Self.firstPause
            return interval
        case .postponed(let wish?):
            return max(wish, Self.firstPause)
        case .postponed(nil):
            defer { nextPause = min(nextPause * 2, interval) }
            return min(nextPause, interval) * (0.5 + 0.5 * share)
        }
    }
}
