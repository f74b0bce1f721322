import GridCommandLine

extension ParsedCommand {
    /// The value of an option that takes names from `all`, separated by commas.
    func choices<Choice>(
        _ option: String, among all: [Choice], named name: (Choice) -> String
    ) throws(CommandProblem) -> [Choice]? {
        try list(option, of: all.map(name).joined(separator: ", ")) { item in all.first { name($0) == item } }
    }

    /// The value of an option that takes integers in `range`, separated by commas.
    func numbers(_ option: String, in range: ClosedRange<Int>) throws(CommandProblem) -> [Int]? {
        try list(option, of: "integers from \(range.lowerBound) to \(range.upperBound)") { item in
            Int(item).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    private func list<Element>(
        _ option: String, of allowed: String, _ parse: (String) -> Element?
    ) throws(CommandProblem) -> [Element]? {
        guard let text = self[option] else { return nil }
        return try text.split(separator: ",", omittingEmptySubsequences: false).map {
            item throws(CommandProblem) in
            guard let element = parse(String(item)) else {
                throw .misuse("\(option) takes \(allowed), not '\(item)'")
            }
            return element
        }
    }
}
