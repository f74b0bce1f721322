import GridAdmin
import GridCache
import GridCommandLine
import GridDeterminism
import GridDriver
import GridHTTPClient
import GridIdentity
import GridRuntime
import Synchronization

/// Measures what reads of a node's own memory cost while somebody asks for its metrics, and while nobody does.
///
/// Both happen by turns within one run. The time is that of the reading thread alone, so that it shows what readers lose, and not
/// what the answers take.
struct ScrapingCommand {
    private static let roundCounts = 1...10_000
    private static let keyCount = 10_000
    /// How often all keys are read before it is the other one's turn.
    private static let passCount = 30

    private var roundCount = 200

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        roundCount = try arguments.number("--rounds", in: Self.roundCounts) ?? roundCount
    }

    func run() async throws(CommandProblem) {
        do {
            var options = GridCache.Options()
            options.replicaCount = 1
            let node = try NodeDriver.running(options) { _ in }
            let cache = GridCache(host: node, options: options)
            try await cache.waitUntilReady()
            let keys = (0..<Self.keyCount).map { Array("key-\($0)".utf8) }
            for key in keys { try await cache.set(key, to: [UInt8](repeating: 7, count: 100)) }
            try await measure(cache, of: node, keys)
            await cache.shutdown()
        } catch {
            throw CommandProblem(message: "\(error)")
        }
    }

    private func measure(_ cache: GridCache, of node: NodeDriver, _ keys: [[UInt8]]) async throws {
        guard let address = NodeAddress(host: "127.0.0.1", port: 0) else {
            preconditionFailure("an address of numbers is valid")
        }
        let server = try AdminServer(at: address)
        let controls = ProgramControls(logLevel: { "" }, setLogLevel: { _ in false }, end: { _ in })
        let administered = AdministeredNode(
            cache: cache, driver: node, clients: nil, version: "", controls: controls)
        let scraper = Scraper(url: "http://\(server.boundAddress)/metrics")
        try await withThrowingTaskGroup { group in
            group.addTask { try await server.run(for: administered) }
            try await scraper.start()
            defer { scraper.stop() }
            let rounds = (0..<roundCount).map { round in
                // Whoever comes first may find the caches colder.
                let first = time(of: cache, keys, scraper, isScraped: round.isMultiple(of: 2))
                let second = time(of: cache, keys, scraper, isScraped: !round.isMultiple(of: 2))
                return round.isMultiple(of: 2) ? (with: first, without: second) : (second, first)
            }
            let (answerCount, failureCount) = (
                scraper.answerCount.load(ordering: .relaxed), scraper.failureCount.load(ordering: .relaxed)
            )
            guard answerCount >= roundCount, failureCount == 0 else {
                throw CommandProblem(
                    message:
                        "the node gave \(answerCount) answers and missed \(failureCount) in \(roundCount) rounds"
                )
            }
            report(rounds, answerCount: answerCount)
            group.cancelAll()
            // Whatever went wrong meanwhile spoils the figures.
            while try await group.next() != nil {}
        }
    }

    /// The nanoseconds of this thread that a read takes.
    private func time(
        of cache: GridCache, _ keys: [[UInt8]], _ scraper: Scraper, isScraped: Bool
    ) -> Double {
        scraper.isOn.store(isScraped, ordering: .relaxed)
        var byteCount = 0
        let start = ProcessorTime.ofThread
        for _ in 0..<Self.passCount {
            for key in keys {
                if case .hit(let count) = cache.withLocalValue(forKey: key, { $0.count }) {
                    byteCount += count
                }
            }
        }
        let time = ProcessorTime.ofThread - start
        precondition(byteCount == 100 * keys.count * Self.passCount, "\(byteCount) bytes were read")
        return time.inSeconds * 1e9 / Double(keys.count * Self.passCount)
    }

    private func report(_ rounds: [(with: Double, without: Double)], answerCount: Int) {
        let difference = rounds.map { ($0.with / $0.without - 1) * 100 }.median
        print("reads of a node's own memory while its metrics are asked for, and while they are not")
        print(Table.line("ns with", "ns without", "difference in %", "answers"))
        print(
            Table.line(
                rounds.map(\.with).median.rounded(to: 1), rounds.map(\.without).median.rounded(to: 1),
                difference.rounded(to: 2), "\(answerCount)"))
    }
}

/// Asks for the metrics of a node again and again while it is switched on.
///
/// It has a thread of its own: the node answers on those of tasks, of which the one that reads takes half on a small machine.
private final class Scraper: Sendable {
    /// Prometheus asks every 15 seconds or so; this is often enough for each half of a round to have its share.
    private static let pause = Duration.milliseconds(200)

    let isOn = Atomic(false)
    let answerCount = Atomic(0)
    let failureCount = Atomic(0)
    private let url: String
    private let loop = EventLoop(name: "scraper")

    init(url: String) { self.url = url }

    /// Begins, and returns when there is an answer for the first time.
    func start() async throws {
        while (try? HTTPCall("GET", url).answer()) == nil { try await Task.sleep(for: Self.pause) }
        try loop.start()
        loop.submit { [self] in
            let timer = LoopTimer(on: loop)
            timer.onFire = { [self] in
                if isOn.load(ordering: .relaxed) { ask() }
                timer.arm(at: loop.now + Self.pause)
            }
            timer.arm(at: loop.now)
        }
    }

    private func ask() {
        let isAnswered = (try? HTTPCall("GET", url).answer().status) == 200
        if isAnswered {
            answerCount.wrappingAdd(1, ordering: .relaxed)
        } else {
            failureCount.wrappingAdd(1, ordering: .relaxed)
        }
    }

    func stop() { loop.stop() }
}
