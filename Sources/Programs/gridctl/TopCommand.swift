import GridCommandLine
import GridDocument
import GridRuntime

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Shows a node's activity, refreshed periodically.
struct TopCommand {
    /// What a node has counted at one moment.
    struct Numbers {
        let milliseconds: Int
        let statistics: DocumentNode

        /// How often something happened in each second since `former`; `nil` when the node has restarted.
        func rate(of name: String, since former: Numbers) -> Int? {
            let (count, time) = (
                statistics[name].count - former.statistics[name].count, milliseconds - former.milliseconds
            )
            return count >= 0 && time > 0 ? count * 1_000 / time : nil
        }
    }

    /// The counters that are shown as rates per second, each with its title and its name in `/v1/stats`.
    private static let rates = [
        ("Commands", "commands"), ("Hits", "hits"), ("Misses", "misses"), ("Writes", "accepted_writes"),
        ("Evictions", "evictions"),
    ]
    private static let hotKeyCount = 5

    private let client: NodeClient
    private let hasColours: Bool
    private let interval: Int
    private let pictureCount: Int

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        client = try NodeCommand(arguments).client
        hasColours = arguments.hasColours
        interval = try arguments.count("--interval", in: 1...3_600, standard: 2)
        pictureCount = try arguments.count("--count", in: 1...Int.max, standard: .max)
    }

    /// Refreshes the display `--count` times, or until the program is interrupted.
    func run() throws(CommandProblem) -> CommandResult {
        var former: Numbers?
        for number in 0..<pictureCount {
            if number > 0 { sleep(UInt32(interval)) }
            do throws(CommandProblem) {
                let cluster = try client.document("/v1/cluster")
                let numbers = Numbers(
                    milliseconds: cluster["now_ms"].count, statistics: try client.document("/v1/stats"))
                let load = try client.clusterLoad()
                draw(Self.picture(of: cluster, load, numbers, since: former, hasColours: hasColours))
                former = numbers
            } catch {
                // A node that has answered before may be restarting.
                guard former != nil else { throw error }
                draw(error.message)
            }
        }
        return CommandResult(text: "")
    }

    /// Prints one frame, clearing the screen first on a terminal.
    private func draw(_ picture: String) {
        StandardStream.output.write((isatty(1) == 1 ? "\u{1B}[H\u{1B}[2J" : "") + picture + "\n")
    }

    static func picture(
        of cluster: DocumentNode, _ load: DocumentNode, _ numbers: Numbers, since former: Numbers?,
        hasColours: Bool
    ) -> String {
        var rates = TextTable("Per second", "")
        for (title, name) in Self.rates {
            let rate = former.flatMap { numbers.rate(of: name, since: $0) }
            rates.append(title, rate.map(String.init) ?? "-")
        }
        return [
            NodeReport.status(of: cluster, load, hasColours: hasColours), rates.text(),
            NodeReport.hotKeys(of: numbers.statistics, limit: hotKeyCount),
        ].joined(separator: "\n\n")
    }
}
