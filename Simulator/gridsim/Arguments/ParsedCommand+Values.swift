import GridCommandLine
import GridDocument

extension ParsedCommand {
    /// The value of an option that takes an integer of at least `minimum`.
    func number(_ name: String, atLeast minimum: UInt64) throws(CommandProblem) -> UInt64? {
        try number(name, in: minimum...UInt64(Int.max))
    }

    /// The value of an option that takes a duration such as `5m`.
    func duration(_ name: String, in range: ClosedRange<Duration>) throws(CommandProblem) -> Duration? {
        try value(name, .duration(in: range))
    }

    func value<Value>(_ name: String, _ kind: ScalarKind<Value>) throws(CommandProblem) -> Value? {
        guard let text = self[name] else { return nil }
        return try kind.parse(text).mapError { CommandProblem.misuse("\(name): \($0)") }.get()
    }
}
