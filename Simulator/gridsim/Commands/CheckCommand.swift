import GridCommandLine
import GridSimulator

/// Runs one seed in two processes, or in two builds of the program, and compares what happened.
struct CheckCommand {
    private let source: SeededSource
    /// The other build, if there is one.
    private let program: String?

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        program = arguments["--with"]
        source = try SeededSource(arguments)
    }

    func run() throws(CommandProblem) -> ExitStatus {
        let arguments =
            ["run"] + source.arguments + ["--seed", "\(source.seed)", "--trace", "/dev/stdout", "--verbose"]
        var first = try LineReader(ofOutputFrom: arguments)
        var second = try LineReader(ofOutputFrom: arguments, by: program)
        let name = "\(source.path) with seed \(source.seed)"
        var number = 0
        var isComplete = false
        while true {
            let (left, right) = (first.next(), second.next())
            number += 1
            guard left == right else {
                print("\(name) is not deterministic; line \(number) of the traces differs:")
                print("  first   \(left ?? "end of trace")")
                print("  second  \(right ?? "end of trace")")
                return .violated
            }
            guard let left else { break }
            guard TraceFrame.isClosing(left) else { continue }
            isComplete = true
            print(left, terminator: "")
        }
        let statuses = [first.finish(), second.finish()]
        // A run that fails has been run to its end as well.
        let isCarriedOut = statuses.allSatisfy {
            $0 == ExitStatus.passed.rawValue || $0 == ExitStatus.violated.rawValue
        }
        guard isComplete, isCarriedOut else {
            let accounts = statuses.map { $0.map { "exit status \($0)" } ?? "a signal" }
            print(
                "\(name) did not complete: the processes ended with \(accounts.joined(separator: " and "))"
            )
            return .violated
        }
        print("\(name): both processes wrote the same trace of \(number - 1) lines")
        return .passed
    }
}
