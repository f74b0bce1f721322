import GridCommandLine
import GridDeterminism
import GridRuntime
import Synchronization

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

private let isInterrupted = Atomic(false)

/// Reports an import's progress on standard error: as a bar on a terminal, otherwise as a line every few seconds.
///
/// It also ends the import after the first SIGINT or SIGTERM, so that the summary is still printed.
struct ImportProgress {
    private static let barWidth = 24

    private let isTerminal = isatty(STDERR_FILENO) == 1
    private var start = SystemClock().monotonic
    private var shownAt = SystemClock().monotonic
    private var isBarShown = false
    private var activity = ""
    private var unit = ""
    private var total: Int?

    init() {
        for number in [SIGINT, SIGTERM] {
            signal(number) { number in
                isInterrupted.store(true, ordering: .relaxed)
                signal(number, SIG_DFL)
            }
        }
    }

    /// `total` may be an estimate.
    mutating func begin(_ activity: String, of total: Int?, _ unit: String) {
        (self.activity, self.total, self.unit, start) = (activity, total, unit, SystemClock().monotonic)
    }

    static func requireNoInterruption() throws(CommandProblem) {
        guard !isInterrupted.load(ordering: .relaxed) else { throw CommandProblem(message: "interrupted") }
    }

    mutating func advance(to count: Int) throws(CommandProblem) {
        try Self.requireNoInterruption()
        let now = SystemClock().monotonic
        guard now >= shownAt + (isTerminal ? .milliseconds(200) : .seconds(5)) else { return }
        let line = Self.line(
            count, of: total, unit, after: now.elapsed(since: start), barWidth: isTerminal ? Self.barWidth : 0
        )
        StandardStream.error.write(isTerminal ? "\r\(activity) \(line)\u{1B}[K" : "\(activity) \(line)\n")
        (shownAt, isBarShown) = (now, isTerminal)
    }

    /// Removes the bar.
    func end() { if isBarShown { StandardStream.error.write("\r\u{1B}[K") } }

    static func line(_ count: Int, of total: Int?, _ unit: String, after time: Duration, barWidth: Int)
        -> String
    {
        let rate = "\(Int(Double(count) / max(0.001, time / .seconds(1))))/s"
        guard let total = total.map({ max($0, count, 1) }) else { return "\(count) \(unit), \(rate)" }
        let filled = barWidth * count / total
        let bar = String(repeating: "#", count: filled) + String(repeating: "-", count: barWidth - filled)
        return (bar.isEmpty ? "" : "[\(bar)] ")
            + "\(100 * count / total)% \(count) of \(total) \(unit), \(rate)"
    }
}
