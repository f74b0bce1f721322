import GridCommandLine
import GridTLS
import GridTransport

#if QUIC && os(Linux)
    import GridQUIC
#endif

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Sends messages over connections of each kind, several times in turn, and prints what each took.
struct TransportCommand {
    private var roundCount = 5
    /// Whether to time probes instead.
    private var timesProbes = false

    private static let roundCounts = 1...1_000

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        timesProbes = arguments.contains("--probes")
        roundCount = try arguments.number("--rounds", in: Self.roundCounts) ?? roundCount
    }

    func run() throws(CommandProblem) {
        let carriers = try Self.carriers()
        if timesProbes { return try runProbes(over: carriers) }
        var lines = TransportBenchmark.Load.allCases.map { load in
            carriers.map { name, carrier in
                Line(connection: name, benchmark: TransportBenchmark(load: load, carrier: carrier))
            }
        }
        for _ in 0..<roundCount {
            for load in lines.indices {
                for index in lines[load].indices { try lines[load][index].measure() }
            }
        }
        print(Line.heading)
        for line in lines.joined() { print(line.text) }
    }

    private func runProbes(over carriers: [(name: String, any Carrier)]) throws(CommandProblem) {
        let cases = carriers.flatMap { name, carrier in
            ProbeBenchmark.Company.allCases.map { (name, ProbeBenchmark(company: $0, carrier: carrier)) }
        }
        var rounds = cases.map { _ in [[Duration]]() }
        for _ in 0..<roundCount {
            for (index, (_, benchmark)) in cases.enumerated() {
                do {
                    rounds[index].append(try benchmark.run())
                } catch {
                    throw CommandProblem(message: "\(error)")
                }
            }
        }
        print(Table.line("connection", "probes", "median us", "99 % us", "99 % us, best"))
        for ((name, benchmark), rounds) in zip(cases, rounds) {
            /// The figure of each round below which that share of its probes lies, in ascending order.
            func figures(_ percent: Int) -> [Int] {
                rounds.map { Int($0[$0.count * percent / 100] / .microseconds(1)) }.sorted()
            }
            print(
                Table.line(
                    name, benchmark.company.description, "\(figures(50)[roundCount / 2])",
                    "\(figures(99)[roundCount / 2])", "\(figures(99)[0])"))
        }
    }

    /// The ways to connect two nodes.
    private static func carriers() throws(CommandProblem) -> [(name: String, any Carrier)] {
        let credentials = try credentials()
        var carriers: [(String, any Carrier)] = [
            ("TCP", TCPCarrier()), ("TCP, TLS", TCPCarrier(credentials: credentials)),
        ]
        #if QUIC && os(Linux)
            do throws(CredentialProblem) {
                carriers.append(("QUIC", try QUICCarrier(credentials: credentials)))
            } catch {
                throw CommandProblem(message: "\(error)")
            }
        #endif
        return carriers
    }

    /// What both ends prove to each other: a secret, because it needs no certificates and is encrypted alike.
    private static func credentials() throws(CommandProblem) -> TLSCredentials {
        var template = Array("gridbench-XXXXXX".utf8CString)
        // The system writes the name of the file that it has made into the template.
        let descriptor = unsafe mkstemp(&template)
        let path = String(decoding: template.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
        defer { _ = unsafe unlink(path) }
        let secret = [UInt8](repeating: UInt8(ascii: "s"), count: 32)
        // The bytes outlive the call.
        let written = unsafe secret.withUnsafeBytes { unsafe write(descriptor, $0.baseAddress, $0.count) }
        close(descriptor)
        guard written == secret.count else { throw CommandProblem(message: "cannot write to \(path)") }
        do throws(CredentialProblem) {
            return try TLSCredentials(.secrets(path), for: nil)
        } catch {
            throw CommandProblem(message: "\(error)")
        }
    }

    /// What all rounds of one benchmark took.
    private struct Line {
        let connection: String
        let benchmark: TransportBenchmark
        var costs: [TransportBenchmark.Cost] = []

        static let heading = row(["message", "connection", "processor ns", "median", "MB/s"])

        init(connection: String, benchmark: TransportBenchmark) {
            self.connection = connection
            self.benchmark = benchmark
        }

        mutating func measure() throws(CommandProblem) {
            do {
                costs.append(try benchmark.run())
            } catch {
                throw CommandProblem(message: "\(error)")
            }
        }

        var text: String {
            let load = benchmark.load
            let times = costs.map { $0.processorTime / load.messageCount }.sorted()
            let shortest = costs.map(\.time).min() ?? .zero
            let bytes = Double(load.messageByteCount * load.messageCount)
            let megabytes = bytes / 1_000_000 / (shortest / .seconds(1))
            return Self.row([
                load.description, connection,
                "\(times[0] / .nanoseconds(1))".prefix { $0 != "." }.description,
                "\(times[times.count / 2] / .nanoseconds(1))".prefix { $0 != "." }.description,
                load == .requests ? "" : "\(Int(megabytes))",
            ])
        }

        private static func row(_ cells: [String]) -> String {
            zip(cells, [22, -10, 13, 10, 8]).map { text, width in
                let padding = String(repeating: " ", count: max(0, abs(width) - text.count))
                return width < 0 || text == cells[0] ? text + padding : padding + text
            }.joined(separator: "  ")
        }
    }
}
