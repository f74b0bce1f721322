import GridCommandLine

/// Runs the standard clusters of the simulator, several times in turn, and prints what they took.
struct SimulatorCommand {
    private var roundCount = 5
    private var benchmarks = SimulatorBenchmark.standard

    private static let roundCounts = 1...1_000

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        roundCount = try arguments.number("--rounds", in: Self.roundCounts) ?? roundCount
        for text in arguments.values(of: "--only") { try select(text) }
    }

    private mutating func select(_ text: String) throws(CommandProblem) {
        benchmarks.removeAll { !$0.name.contains(text) }
        guard benchmarks.isEmpty else { return }
        let names = SimulatorBenchmark.standard.map(\.name).joined(separator: "; ")
        throw CommandProblem(message: "no benchmark has '\(text)' in its name; there are \(names)")
    }

    /// In turn, because a machine is not equally fast all the time: what is compared ran at about the same time.
    func run() throws(CommandProblem) {
        var results = benchmarks.map { SimulatorResult(benchmark: $0) }
        for _ in 0..<roundCount {
            for index in results.indices { try results[index].measure() }
        }
        print(SimulatorResult.heading)
        for result in results { print(result.line(comparedWith: results[0])) }
    }
}
