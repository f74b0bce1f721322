import GridCommandLine
import GridRuntime

/// Measures what clients cost our server, next to `redis-server` and `memcached` under the same load.
///
/// Every server is asked in turn, round by round. The clients are served by this process, which has its own times.
struct ClientsCommand {
    private static let clientCount = 50
    private static let depths = [1, 16]
    private static let idleClientCount = 10_000
    private static let counts = 1...10_000_000

    private var roundCount = 5
    private var batchCount = 50_000
    private var threadCount = 1
    private var workload = ClientWorkload(keyCount: 10_000)
    private var valueByteCount = 100
    private var operations: [ClientWorkload.Kind] = [.uniform(.set), .uniform(.get)]
    private var countsIdle = false

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        roundCount = try arguments.number("--rounds", in: Self.counts) ?? roundCount
        batchCount = try arguments.number("--batches", in: Self.counts) ?? batchCount
        threadCount = try arguments.number("--threads", in: Self.counts) ?? threadCount
        valueByteCount = try arguments.number("--bytes", in: 1...4_096) ?? valueByteCount
        if let count = try arguments.number("--keys", in: Self.counts) {
            workload = ClientWorkload(keyCount: count)
        }
        if arguments.contains("--ycsb") {
            operations = ClientWorkload.Mixture.allCases.map { .ycsb($0) }
        }
        countsIdle = arguments.contains("--idle")
    }

    func run() throws(CommandProblem) {
        do {
            if countsIdle { try countIdle() } else { try compare() }
        } catch let problem as CommandProblem {
            throw problem
        } catch {
            throw CommandProblem(message: "\(error)")
        }
    }

    /// The figures of one server under one load.
    private struct Line {
        let kind: ServerKind
        let operation: ClientWorkload.Kind
        let depth: Int
        /// Nanoseconds of the server for a request, in each round.
        var costs: [Double] = []
        /// Requests in a second, in each round.
        var rates: [Double] = []
        /// Microseconds that one batch in a hundred takes longer than at half the rate of Redis, in each round.
        var latencies: [Double] = []
    }

    private func compare() throws {
        let servers = try ServerKind.allCases.map { try ServerUnderTest($0, threadCount: threadCount) }
        var loads = try servers.map {
            try ClientLoad(clientCount: Self.clientCount, of: $0, workload, valueByteCount: valueByteCount)
        }
        for index in loads.indices {
            let before = servers[index].residentByteCount
            try loads[index].fill()
            let byteCount =
                (servers[index].residentByteCount - before) / workload.keyCount - 16 - valueByteCount
            print("above key and value an entry takes \(byteCount) bytes of \(servers[index].kind.rawValue)")
        }
        var lines = Self.depths.flatMap { depth in
            operations.flatMap { operation in
                servers.map { Line(kind: $0.kind, operation: operation, depth: depth) }
            }
        }
        for _ in 0..<roundCount {
            for first in stride(from: 0, to: lines.count, by: servers.count) {
                for index in servers.indices {
                    try measure(&lines[first + index], servers[index], &loads[index])
                }
                let referenceRate = lines[first + 1].rates.max() ?? 1
                for index in servers.indices {
                    try time(&lines[first + index], &loads[index], rate: referenceRate / 2)
                }
            }
        }
        report(lines, serverCount: servers.count)
    }

    private func measure(_ line: inout Line, _ server: ServerUnderTest, _ load: inout ClientLoad) throws {
        let start = server.processorTime
        let result = try load.run(line.operation, depth: line.depth, batchCount: batchCount)
        let time = server.processorTime - start
        line.costs.append(time.inSeconds * 1e9 / Double(result.requestCount))
        line.rates.append(Double(result.requestCount) / result.duration.inSeconds)
    }

    private func time(_ line: inout Line, _ load: inout ClientLoad, rate: Double) throws {
        let interval = Duration.seconds(Double(line.depth) / rate)
        let result = try load.run(
            line.operation, depth: line.depth, batchCount: max(1, batchCount / 2), every: interval)
        line.latencies.append(Latencies(result.latencies).microseconds(atPercentile: 99))
    }

    private func report(_ lines: [Line], serverCount: Int) {
        print(
            "\(Self.clientCount) clients, \(workload.keyCount) keys of 16 and values of \(valueByteCount) bytes; servers with \(threadCount) threads"
        )
        print(Table.line("request", "server", "ns of server", "× redis-server", "requests/s", "99 % µs"))
        for (index, line) in lines.enumerated() {
            let reference = lines[index - index % serverCount + 1]
            print(
                Table.line(
                    "\(line.operation.name), \(line.depth) at once", line.kind.rawValue,
                    line.costs.median.rounded(to: 0),
                    zip(line.costs, reference.costs).map { $0 / $1 }.median.rounded(to: 2),
                    line.rates.median.rounded(to: 0), line.latencies.median.rounded(to: 0)))
        }
        print(
            "99 % of batches are answered sooner than that at half the rate of redis-server, with each server"
        )
    }

    /// What a connection takes that has asked something once and says nothing any more.
    private func countIdle() throws {
        let limit = DescriptorLimit.raise(to: Self.idleClientCount + 100)
        guard limit.current >= Self.idleClientCount + 100 else {
            throw CommandProblem(
                message: "\(limit.current) open files are too few; raise the limit with ulimit -n")
        }
        print(Table.line("server", "connections", "bytes for each"))
        for kind in ServerKind.allCases {
            let server = try ServerUnderTest(kind, threadCount: threadCount)
            let first = try ClientLoad(clientCount: 1, of: server, workload, valueByteCount: valueByteCount)
            try first.fill()
            let before = server.residentByteCount
            var idle = try ClientLoad(
                clientCount: Self.idleClientCount, of: server, workload, valueByteCount: valueByteCount)
            _ = try idle.run(.uniform(.get), depth: 1, batchCount: Self.idleClientCount)
            let byteCount = (server.residentByteCount - before) / Self.idleClientCount
            print(Table.line(kind.rawValue, "\(Self.idleClientCount)", "\(byteCount)"))
        }
    }
}
