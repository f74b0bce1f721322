import Foundation
import GridCommandLine

/// A group of servers with its clients: one line of a comparison for each load.
struct Contender {
    /// What one load cost, round by round.
    struct Figures {
        /// Microseconds of CPU of all servers for a request.
        var costs: [Double] = []
        /// Requests per second at full speed.
        var rates: [Double] = []
        /// Of the batches of all rounds at the offered rate.
        var latencies: [Duration] = []
    }

    static let clientCount = 50
    /// How long after the last reply CPU still counts, so that asynchronous replication is included.
    static let trailingSeconds = 0.3

    let name: String
    private let group: ServerGroup
    private var clients: ClientLoad

    init(_ name: String, _ group: ServerGroup, clients: ClientLoad) {
        self.name = name
        self.group = group
        self.clients = clients
    }

    /// Adds one round at full speed and one at the offered rate to `figures`.
    mutating func measure(
        _ load: ComparedLoad, _ options: ComparisonOptions, into figures: inout Figures
    ) throws(CommandProblem) {
        do {
            try saturate(load, requestCount: options.requestCount ?? load.requestCount, into: &figures)
            if options.pacedRequestCount > 0 { figures.latencies += try pace(load, options) }
            try group.checkRunning()
        } catch {
            throw CommandProblem(message: "\(load.name), \(name): \(error.message)")
        }
    }

    private mutating func saturate(
        _ load: ComparedLoad, requestCount: Int, into figures: inout Figures
    ) throws(CommandProblem) {
        let batchCount = load.batchCount(for: requestCount)
        let batches = clients.prepare(.uniform(load.operation), depth: load.depth, batchCount: batchCount)
        let start = group.processorTime
        let result = try clients.run(batches, count: batchCount)
        Thread.sleep(forTimeInterval: Self.trailingSeconds)
        figures.costs.append((group.processorTime - start).inSeconds * 1e6 / Double(result.requestCount))
        figures.rates.append(Double(result.requestCount) / result.duration.inSeconds)
    }

    private mutating func pace(_ load: ComparedLoad, _ options: ComparisonOptions) throws(CommandProblem)
        -> [Duration]
    {
        let result = try clients.run(
            .uniform(load.operation), depth: load.depth,
            batchCount: load.batchCount(for: options.pacedRequestCount),
            every: .seconds(load.depth) / options.offeredRate)
        // What remains to be replicated must not count for the next round.
        Thread.sleep(forTimeInterval: Self.trailingSeconds)
        return result.latencies
    }
}
