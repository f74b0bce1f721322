import Foundation
import GridCollections
import GridCommandLine

/// The workers of one pattern against one group of servers, each on a thread of its own.
final class TrafficRun: Sendable {
    struct Figures {
        var unitCount = 0
        /// How long the workers have waited for replies, together.
        var wait = Duration.zero
        /// Of all servers.
        var processorTime = Duration.zero
        var errors: [String] = []

        var processorMicroseconds: Double { processorTime.inSeconds * 1e6 / Double(unitCount) }
        var wallMicroseconds: Double { wait.inSeconds * 1e6 / Double(unitCount) }
    }

    private static let backgroundIntervalInSeconds = 0.05

    private let pattern: TrafficPattern
    /// No request begins after this, except the first of each worker.
    private let end: ContinuousClock.Instant
    private let state: Locked<(figures: Figures, workerCount: Int, problem: String?)>

    private init(_ pattern: TrafficPattern, for duration: Duration) {
        self.pattern = pattern
        end = .now + duration
        state = Locked((Figures(), pattern.workerCount, nil))
    }

    /// Sets the pattern up and runs it; `routing` names the servers that take writes.
    static func measure(
        _ pattern: TrafficPattern, on group: ServerGroup, through routing: Routing, isPeer: Bool,
        for duration: Duration
    ) throws(CommandProblem) -> Figures {
        let port = { (worker: Int) in routing.ports[server(of: worker, pattern.entry, routing)] }
        try CommandConnection(port: port(0)).require(pattern.setUp())
        if !isPeer { try CommandConnection(port: port(0)).require(pattern.nodeSetUp) }
        Thread.sleep(forTimeInterval: Contender.trailingSeconds)

        let (run, threads, start) = (TrafficRun(pattern, for: duration), DispatchGroup(), group.processorTime)
        // The worker after the last one is the client in the background.
        for worker in 0...pattern.workerCount {
            threads.enter()
            Thread.detachNewThread { [port = port(worker)] in
                run.work(as: worker, at: port)
                threads.leave()
            }
        }
        threads.wait()
        Thread.sleep(forTimeInterval: Contender.trailingSeconds)
        var (figures, _, problem) = run.state.withLock { $0 }
        figures.processorTime = group.processorTime - start
        if let problem { throw CommandProblem(message: "\(pattern.name): \(problem)") }
        try group.checkRunning()
        return figures
    }

    private static func server(of worker: Int, _ entry: TrafficPattern.Entry, _ routing: Routing) -> Int {
        switch entry {
        case .spread: worker % routing.ports.count
        case .first: 0
        case .primary(let key): routing.server(of: key)
        case .other(let key): (routing.server(of: key) + 1) % routing.ports.count
        }
    }

    private func work(as worker: Int, at port: UInt16) {
        do throws(CommandProblem) {
            guard worker < pattern.workerCount else { return try keepBusy(port) }
            defer { state.withLock { $0.workerCount -= 1 } }
            let connection = try CommandConnection(port: port)
            for number in 0..<pattern.requestLimit {
                let pipelines = pattern.request(worker, number).map(CommandConnection.Pipeline.init)
                try send(pipelines, unitCount: pattern.unit.count, over: connection)
                guard ContinuousClock.now < end else { break }
            }
        } catch {
            state.withLock { $0.problem = error.message }
        }
    }

    private func keepBusy(_ port: UInt16) throws(CommandProblem) {
        guard let background = pattern.background else { return }
        let connection = try CommandConnection(port: port)
        var number = 0
        while ContinuousClock.now < end, state.withLock({ $0.workerCount > 0 }) {
            try send([CommandConnection.Pipeline([background(number)])], unitCount: 0, over: connection)
            Thread.sleep(forTimeInterval: Self.backgroundIntervalInSeconds)
            number += 1
        }
    }

    private func send(
        _ pipelines: [CommandConnection.Pipeline], unitCount: Int, over connection: CommandConnection
    ) throws(CommandProblem) {
        var tally = CommandConnection.Tally()
        let start = ContinuousClock.now
        for pipeline in pipelines { try connection.exchange(pipeline, into: &tally) }
        let wait = unitCount > 0 ? ContinuousClock.now - start : .zero
        state.withLock { [errors = tally.errors] state in
            state.figures.unitCount += unitCount
            state.figures.wait += wait
            state.figures.errors += errors
        }
    }
}
