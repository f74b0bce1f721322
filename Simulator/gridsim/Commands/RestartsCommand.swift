import GridCommandLine
import GridSimulator

/// Rehearses restarts from snapshots for a range of seeds, and stops at the first failure.
struct RestartsCommand {
    static let options = [
        CommandOption("--first", "N", "First seed (default: 1)."),
        CommandOption("--seeds", "N", "Number of seeds (default: 1, and its events are printed)."),
    ]

    private let first: UInt64
    private let count: Int?

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        first = try arguments.number("--first", atLeast: 0) ?? 1
        count = try arguments.number("--seeds", in: 1...1_000_000_000)
    }

    func run() -> ExitStatus {
        var (checkCounts, restoredCount) = ([RestartRehearsal.Rule: Int](), 0)
        for seed in (0..<UInt64(count ?? 1)).lazy.map({ first &+ $0 }) {
            let rehearsal = RestartRehearsal(seed: seed)
            let result = Result { () throws(RestartRehearsal.Violation) in try rehearsal.run() }
            if count == nil { print(rehearsal.account.joined(separator: "\n")) }
            if case .failure(let violation) = result {
                print(
                    "FAILED     gridsim restarts --first \(seed)\nviolated   \(violation.rule.rawValue): \(violation.details)"
                )
                return .violated
            }
            checkCounts.merge(rehearsal.checkCounts, uniquingKeysWith: +)
            restoredCount += rehearsal.restoredCount
        }
        for rule in RestartRehearsal.Rule.allCases {
            print("\(rule.rawValue): \(checkCounts[rule, default: 0]) checks")
        }
        print("PASSED     \(count ?? 1) seeds, \(restoredCount) values restored")
        return .passed
    }
}
