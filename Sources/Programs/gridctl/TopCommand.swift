import GridCommandLine
import GridDocument
import GridRuntime

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Shows the cluster's totals and one node's activity, refreshed periodically.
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
    /// The shortest time between two requests for `/v1/load`, for each of which the node queries every member.
    private static let loadIntervalInSeconds = 5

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
        var latestLoad: DocumentNode?
        if pictureCount == 1 {
            // A rate needs two samples, and no second picture follows.
            former = try sample().numbers
            sleep(1)
        }
        for number in 0..<pictureCount {
            if number > 0 { sleep(UInt32(interval)) }
            do throws(CommandProblem) {
                let (cluster, numbers) = try sample()
                let load: DocumentNode
                if let latestLoad, !Self.isLoadDue(atPicture: number, intervalInSeconds: interval) {
                    load = latestLoad
                } else {
                    load = try client.document("/v1/load")
                }
                draw(Self.picture(of: cluster, load, numbers, since: former, hasColours: hasColours))
                former = numbers
                latestLoad = load
            } catch {
                // A node that has answered before may be restarting.
                guard number > 0 else { throw error }
                latestLoad = nil
                draw(error.message)
            }
        }
        return CommandResult(text: "")
    }

    /// Whether the picture with this number, counted from 0, asks for the cluster's totals again.
    static func isLoadDue(atPicture number: Int, intervalInSeconds: Int) -> Bool {
        number.isMultiple(of: (loadIntervalInSeconds + intervalInSeconds - 1) / intervalInSeconds)
    }

    /// The node's view of the cluster, and its own counters.
    private func sample() throws(CommandProblem) -> (cluster: DocumentNode, numbers: Numbers) {
        let cluster = try client.document("/v1/cluster")
        let statistics = try client.document("/v1/stats")
        return (cluster, Numbers(milliseconds: cluster["now_ms"].count, statistics: statistics))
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
        // Without `/v1/load`, the figures are those of the node alone.
        let scope = load["members"].items.isEmpty ? "this node only" : "all members"
        let status = NodeReport.status(of: cluster, load, hasColours: hasColours)
        return """
            Status, with totals of \(scope)
            \(status)

            Rates and hot keys of node \(cluster["node"].text) only
            \(rates.text())

            \(NodeReport.hotKeys(of: numbers.statistics, limit: hotKeyCount))
            """
    }
}
