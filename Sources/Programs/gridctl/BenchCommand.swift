import GridCollections
import GridCommandLine
import GridDeterminism
import GridDocument
import GridRuntime

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Measures a node's latency with Redis clients that each send one request at a time.
///
/// The entries that it writes begin with ``keyPrefix``, and are gone a minute later.
struct BenchCommand {
    static let targetOptions = [
        CommandSpecification.Option(
            "--target", "HOST:PORT", "The node's resp.bind_addr (default: 127.0.0.1:6379)."),
        CommandSpecification.Option(
            "--user", "NAME", "User from the node's resp.users_file (default: the user 'default')."),
        CommandSpecification.Option(
            "--password-file", "FILE", "File whose first line is the user's password.", completedBy: .file),
    ]
    static let options =
        targetOptions + [
            CommandSpecification.Option("--clients", "COUNT", "Number of concurrent clients (default: 16)."),
            CommandSpecification.Option(
                "--seconds", "SECONDS", "Duration of the benchmark in seconds (default: 5)."),
            CommandSpecification.Option(
                "--reads", "PERCENT", "Percentage of requests that are reads (default: 90)."),
            CommandSpecification.Option("--keys", "COUNT", "Number of distinct keys (default: 10000)."),
            CommandSpecification.Option("--value-bytes", "COUNT", "Value size in bytes (default: 100)."),
        ]
    private static let keyPrefix = "gridctl-bench:"

    private let host: String
    private let port: String
    /// The `AUTH` command; `nil` when no user or password was given.
    private let login: [[UInt8]]?
    private let wantsJSON: Bool
    private let clientCount: Int
    private let duration: Duration
    private let readPercentage: Int
    private let keyCount: Int
    private let value: [UInt8]

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        let target = arguments["--target"] ?? "127.0.0.1:6379"
        guard let colon = target.lastIndex(of: ":"), colon > target.startIndex else {
            throw .misuse("--target takes an address such as 10.0.0.1:6379, not '\(target)'")
        }
        host = String(target[..<colon].drop { $0 == "[" }.prefix { $0 != "]" })
        port = String(target[target.index(after: colon)...])
        let password = try arguments["--password-file"].map(NodeCommand.readFirstLine)
        login =
            arguments["--user"] == nil && password == nil
            ? nil : ["AUTH", arguments["--user"] ?? "default", password ?? ""].map { Array($0.utf8) }
        wantsJSON = try arguments.wantsJSON
        clientCount = try arguments.count("--clients", in: 1...1_000, standard: 16)
        duration = .seconds(try arguments.count("--seconds", in: 1...3_600, standard: 5))
        readPercentage = try arguments.count("--reads", in: 0...100, standard: 90)
        keyCount = try arguments.count("--keys", in: 1...100_000_000, standard: 10_000)
        value = [UInt8](
            repeating: UInt8(ascii: "v"),
            count: try arguments.count("--value-bytes", in: 0...(1 << 24), standard: 100))
    }

    /// Sends requests until the time is over; an error reply ends the benchmark.
    func run() throws(CommandProblem) -> CommandResult {
        let clock = SystemClock()
        var connections: [LoadConnection] = []
        for _ in 0..<clientCount {
            let connection = try LoadConnection(to: host, port)
            if let login {
                try connection.send(login, at: clock.monotonic)
                while try !connection.receive() {}
            }
            connections.append(connection)
        }
        let begin = clock.monotonic
        let end = begin + duration
        for connection in connections { try sendNext(on: connection, at: begin) }

        var (reads, writes) = (LatencyCounts(), LatencyCounts())
        var watched = connections.map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) }
        while clock.monotonic < end {
            // Safe because `poll` gets the array with its length and does not keep the pointer.
            guard unsafe poll(&watched, nfds_t(watched.count), 1_000) >= 0 else { continue }
            for (index, connection) in connections.enumerated() where watched[index].revents != 0 {
                guard try connection.receive() else { continue }
                let now = clock.monotonic
                let time = now.elapsed(since: connection.sentAt).wholeNanoseconds
                if connection.isWrite { writes.add(nanoseconds: time) } else { reads.add(nanoseconds: time) }
                try sendNext(on: connection, at: now)
            }
        }
        let time = clock.monotonic.elapsed(since: begin)
        return CommandResult(
            text: wantsJSON ? Self.document(reads, writes, within: time) : report(reads, writes, within: time)
        )
    }

    private func sendNext(on connection: LoadConnection, at now: Instant) throws(CommandProblem) {
        let key = Array("\(Self.keyPrefix)\(Int.random(in: 0..<keyCount))".utf8)
        connection.isWrite = Int.random(in: 0..<100) >= readPercentage
        let command =
            connection.isWrite
            ? [Array("SET".utf8), key, value, Array("EX".utf8), Array("60".utf8)] : [Array("GET".utf8), key]
        try connection.send(command, at: now)
    }

    private func report(_ reads: LatencyCounts, _ writes: LatencyCounts, within time: Duration) -> String {
        var table = TextTable(
            "Requests", "Count", "Per second", "p50", "p99", "p99.9", "Max")
        for (name, counts) in [("Reads", reads), ("Writes", writes)] where counts.count > 0 {
            let rate = UInt64(counts.count) * 1_000 / max(1, time.wholeMilliseconds)
            table.append(
                name, "\(counts.count)", "\(rate)", Self.text(counts.percentile(perMillion: 500_000)),
                Self.text(counts.percentile(perMillion: 990_000)),
                Self.text(counts.percentile(perMillion: 999_000)),
                Self.text(counts.longest))
        }
        return table.text()
    }

    /// The report as JSON, with latencies in nanoseconds.
    private static func document(_ reads: LatencyCounts, _ writes: LatencyCounts, within time: Duration)
        -> String
    {
        func numbers(_ counts: LatencyCounts) -> DocumentValue {
            .map([
                .init("count", .number(counts.count)),
                .init("median_ns", .number(counts.percentile(perMillion: 500_000))),
                .init("p99_ns", .number(counts.percentile(perMillion: 990_000))),
                .init("p999_ns", .number(counts.percentile(perMillion: 999_000))),
                .init("longest_ns", .number(counts.longest)),
            ])
        }
        return DocumentValue.map([
            .init("duration_ms", .number(time.wholeMilliseconds)), .init("reads", numbers(reads)),
            .init("writes", numbers(writes)),
        ]).jsonLine
    }

    /// Formats nanoseconds as milliseconds, rounded up to three decimals.
    private static func text(_ nanoseconds: UInt64) -> String {
        let microseconds = (nanoseconds + 999) / 1_000
        return "\(microseconds / 1_000).\(String(microseconds % 1_000 + 1_000).dropFirst()) ms"
    }
}
