import GridCommandLine
import GridSimulator

/// Prints the digest of each seed, so that builds, machines and processes can be compared.
struct DigestCommand {
    private let runner: SeedRunner

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        runner = try SeedRunner(arguments)
    }

    func run() async -> ExitStatus {
        await runner.run { report in
            print("\(report.seed) \(report.digestText)")
            return true
        }
        return .passed
    }
}
