import GridCommandLine
import GridDocument

extension ParsedCommand {
    /// The value of an option that takes an integer of at least `minimum`.
    func number(_ name: String, atLeast minimum: UInt64) throws(CommandProblem) -> UInt64? {
        try number(name, in: minimum...UInt64(Int.max))
    }

    /// The value of an option that takes a duration such as `5m`.
    func duration(_ name: String, in range: ClosedRange<Duration>) throws(CommandProblem) -> Duration? {
        guard let text = self[name] else { return nil }
        switch ScalarKind.duration(in: range).parse(text) {
        case .success(let duration): return duration
        case .failure(let problem): throw .misuse("\(name): \(problem)")
        }
    }
}
