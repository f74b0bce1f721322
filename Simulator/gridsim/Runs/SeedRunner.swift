import GridCommandLine
import GridDeterminism
import GridSimulator

/// Runs seeds of a scenario, several at a time, and passes the reports on in the order of the seeds.
struct SeedRunner {
    let source: ScenarioSource
    let first: UInt64
    /// How many seeds; `nil` for as many as there is time for.
    let count: UInt64?
    let jobCount: Int
    let timeLimit: Duration?

    /// Reads its options and the scenario from the arguments of a command.
    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        count = try arguments.number("--seeds", atLeast: 1)
        first = try arguments.number("--first", atLeast: 0) ?? 1
        jobCount = try arguments.number("--jobs", in: 1...256) ?? 1
        timeLimit = try arguments.duration("--time", in: .seconds(1) ... .seconds(604_800))
        let configuration = arguments["--config"]
        let name = arguments.operand ?? Scenario.randomName
        guard count != nil || timeLimit != nil else {
            throw CommandProblem(message: "--seeds N or --time DURATION is required")
        }
        source = try ScenarioSource(named: name, configuration: configuration)
    }

    /// Runs until all seeds are done, time is up, or `take` has enough.
    ///
    /// `finished` hears of each run at once, `take` in the order of the seeds; it returns whether it wants more.
    func run(finished: (SeedResult) -> Void = { _ in }, take: (SimulationReport) -> Bool) async {
        let deadline = timeLimit.map { ContinuousClock.now + $0 }
        var seeds = SeedSupply(first: first, count: count)
        await runSimulations(
            jobCount: jobCount,
            next: {
                if let deadline, ContinuousClock.now >= deadline { return nil }
                return seeds.next().map { seed in
                    PlannedRun(scenario: source.scenario(for: seed), seed: seed, path: source.path)
                }
            }, finished: finished, take: take)
    }
}

/// The seeds that are still to be run, in order.
private struct SeedSupply {
    private var upcoming: UInt64
    private var left: UInt64

    init(first: UInt64, count: UInt64?) {
        upcoming = first
        left = count ?? .max
    }

    mutating func next() -> UInt64? {
        guard left > 0 else { return nil }
        left -= 1
        defer { upcoming &+= 1 }
        return upcoming
    }
}
