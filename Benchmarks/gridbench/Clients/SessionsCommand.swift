import GridCommandLine
import GridCommands
import GridDeterminism
import GridNode

/// Prints what requests of clients take between reading their bytes and sending the replies, without sockets.
///
/// Unlike a server, this can be counted in instructions, which are the same on every machine.
struct SessionsCommand {
    private static let form = RequestForm(.redis)
    private static let keyCount = 10_000
    /// How many requests a client sends at once, and which.
    private struct Load {
        let name: String
        let batches: [[UInt8]]
        let requestCount: Int
    }

    private static let batchCount = 1_024
    private static let roundCounts = 1...1_000

    private var roundCount = 5
    private var loads = [
        load("GET, one at a time", of: 1) { form.read($0) },
        load("GET, sixteen at a time", of: 16) { form.read($0) },
        load("SET, one at a time", of: 1) { form.write($0) },
        load("SET, sixteen at a time", of: 16) { form.write($0) },
    ]

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        roundCount = try arguments.number("--rounds", in: Self.roundCounts) ?? roundCount
        for text in arguments.values(of: "--only") {
            loads.removeAll { !$0.name.contains(text) }
            if loads.isEmpty { throw CommandProblem(message: "no load has '\(text)' in its name") }
        }
    }

    private static func load(_ name: String, of requestCount: Int, _ request: (Int) -> [UInt8]) -> Load {
        var random = SeededRandom(seed: 7)
        let batches = (0..<batchCount).map { _ in
            (0..<requestCount).flatMap { _ in
                request(Int(random.next() % UInt64(Self.keyCount)))
            }
        }
        return Load(name: name, batches: batches, requestCount: requestCount)
    }

    /// The loads in turn, because a machine is not equally fast all the time.
    func run() throws(CommandProblem) {
        let replica = try LoneNode().replica
        var session = CommandSession(
            connection: ClientConnection(
                id: 1, remoteAddress: "127.0.0.1:1", localAddress: "127.0.0.1:2", openedAt: Self.now))
        try Self.answer((0..<Self.keyCount).map(Self.form.write), in: &session, replica)
        var times = [[Double]](repeating: [], count: loads.count)
        for _ in 0..<roundCount {
            for (index, load) in loads.enumerated() {
                let start = ProcessorTime.now
                try Self.answer(load.batches, in: &session, replica)
                let time = (ProcessorTime.now - start).inSeconds * 1e9
                times[index].append(time / Double(load.batches.count * load.requestCount))
            }
        }
        for (load, times) in zip(loads, times) {
            print("\(load.name): \(Int((times.min() ?? 0).rounded())) ns for each")
        }
    }

    private static let now = LoneNode.now

    /// Has a session answer some batches, as the connection of a client does.
    private static func answer(
        _ batches: [[UInt8]], in session: inout CommandSession, _ replica: Replica
    ) throws(CommandProblem) {
        for batch in batches {
            guard session.receive(batch.span, at: now, using: replica) else {
                throw CommandProblem(message: "a request was not answered at once")
            }
            session.forgetOutput()
        }
    }
}
