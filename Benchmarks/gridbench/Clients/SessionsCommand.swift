import GridCommandLine
import GridCommands
import GridDeterminism

/// Prints what requests of clients take between reading their bytes and sending the replies, without sockets.
///
/// Unlike a server, this can be counted in instructions, which are the same on every machine.
struct SessionsCommand {
    private static let form = RequestForm(.redis)
    private static let keyCount = 10_000
    /// What a client sends, and how many requests at once.
    private struct Load {
        let name: String
        let operation: ClientOperation
        var requestCount = 16
        /// Whether another member owns the keys; both members' work is counted.
        var isForwarded = false
        /// Commands on collections that are sent in turn in place of the operation; `#` stands for one of 100 numbers.
        var commands: [String] = []
    }

    private static let batchCount = 1_024
    private static let roundCounts = 1...1_000

    private var roundCount = 5
    private var loads = [
        Load(name: "GET, one at a time", operation: .get, requestCount: 1),
        Load(name: "GET, sixteen at a time", operation: .get),
        Load(name: "SET, one at a time", operation: .set, requestCount: 1),
        Load(name: "SET, sixteen at a time", operation: .set),
        Load(name: "INCR, sixteen at a time", operation: .increment),
        Load(name: "EXPIRE, sixteen at a time", operation: .expire),
        Load(name: "MGET of ten keys", operation: .getMany),
        Load(name: "EVAL of an INCR", operation: .incrementByScript),
        Load(name: "GET, forwarded", operation: .get, isForwarded: true),
        Load(name: "SET, forwarded", operation: .set, isForwarded: true),
        Load(name: "HSET", operation: .set, commands: ["HSET hash # value-of-twenty-bytes"]),
        Load(name: "HGET", operation: .get, commands: ["HGET hash #"]),
        Load(name: "SADD", operation: .set, commands: ["SADD set #"]),
        Load(name: "ZADD", operation: .set, commands: ["ZADD zset # #"]),
        Load(name: "LPUSH and RPOP", operation: .set, commands: ["LPUSH list #", "RPOP list"]),
    ]

    private static func request(_ command: String, number: () -> Int) -> [UInt8] {
        RequestForm.command(
            command.split(separator: " ").map { $0 == "#" ? "\(100_000_000_000 + number())" : String($0) })
    }

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        roundCount = try arguments.number("--rounds", in: Self.roundCounts) ?? roundCount
        for text in arguments.values(of: "--only") {
            // A whole name selects that load alone, although another may end with it.
            let isWhole = loads.contains { $0.name == text }
            loads.removeAll { isWhole ? $0.name != text : !$0.name.contains(text) }
            if loads.isEmpty { throw CommandProblem(message: "no load has '\(text)' in its name") }
        }
    }

    /// The loads in turn, because a machine is not equally fast all the time.
    func run() throws(CommandProblem) {
        var clients: [(client: SessionClient, batches: [[UInt8]])] = []
        for load in loads { clients.append(try Self.prepare(load)) }
        var times = [[Double]](repeating: [], count: loads.count)
        for _ in 0..<roundCount {
            for (index, (client, batches)) in clients.enumerated() {
                let start = ProcessorTime.now
                for batch in batches { try client.send(batch) }
                let time = (ProcessorTime.now - start).inSeconds * 1e9
                times[index].append(time / Double(batches.count * loads[index].requestCount))
            }
        }
        for (load, times) in zip(loads, times) {
            print("\(load.name): \(Int((times.min() ?? 0).rounded())) ns for each")
        }
    }

    /// Stores the keys of a load, and makes what its client sends.
    private static func prepare(_ load: Load) throws(CommandProblem) -> (SessionClient, [[UInt8]]) {
        let client = try SessionClient(isForwarded: load.isForwarded)
        let keys = Array(
            (0..<4 * keyCount).lazy.map { RequestForm.key($0, for: load.operation) }
                .filter { client.owns($0) != load.isForwarded }.prefix(keyCount))
        for key in keys {
            try client.send(form.request(load.operation.usesCounters ? .setCounter : .set, keys: [key]))
        }
        for command in ["HSET hash # value-of-twenty-bytes", "SADD set #", "ZADD zset # #", "LPUSH list #"]
        where !load.commands.isEmpty {
            for number in 0..<100 { try client.send(request(command) { number }) }
        }
        client.forgetWrites()
        var random = SeededRandom(seed: 7)
        let batches = (0..<batchCount).map { _ in
            (0..<load.requestCount).flatMap { index in
                guard load.commands.isEmpty else {
                    return request(load.commands[index % load.commands.count]) { random.next(below: 100) }
                }
                let chosen = (0..<load.operation.keyCount).map { _ in
                    keys[Int(random.next() % UInt64(keys.count))]
                }
                return form.request(load.operation, keys: chosen)
            }
        }
        return (client, batches)
    }
}
