/// How long to wait until metrics are sent again.
///
/// The export to a busy or unreachable collector is retried with exponential backoff. No counts are lost, because every message
/// has the totals since the start. Source: OpenTelemetry Protocol 1.0, "OTLP/HTTP Response" and "OTLP/HTTP Throttling".
struct ExportPacing {
    enum Outcome: Equatable {
        case taken
        /// The collector did not answer or is temporarily unavailable; the duration is its `Retry-After`, if it sent one.
        case postponed(Duration?)
        /// The collector rejected the message, and a retry would not help.
        case refused

        init(status: Int, pause: Duration?) {
            switch status {
            case 200..<300: self = .taken
            case 429, 502, 503, 504: self = .postponed(pause)
            default: self = .refused
            }
        }
    }

    /// The pause before the first retry, which doubles with each further one.
    private static let firstPause = Duration.seconds(1)

    /// The pause after an accepted message, and the longest pause unless the collector asks for a longer one.
    let interval: Duration
    private var nextPause = Self.firstPause

    init(interval: Duration) {
        self.interval = interval
    }

    /// The pause before the next message, given the outcome of the last one.
    ///
    /// `share`, from 0 to 1, is the jitter: it spreads the retries of many nodes over the second half of the pause.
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
