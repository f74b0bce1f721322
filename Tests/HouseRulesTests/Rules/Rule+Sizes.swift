/// A type that may be longer than the rest.
struct LongType: Sendable {
    /// `Module.Type`.
    let name: String
    let maximumLineCount: Int
    let reason: String

    init(_ name: String, atMost maximumLineCount: Int, _ reason: String) {
        self.name = name
        self.maximumLineCount = maximumLineCount
        self.reason = reason
    }

    /// Whether the type exists and would break the rule without this exception.
    func isNeeded(in repository: Repository) -> Bool {
        repository.typeLengths[name, default: 0] > Rule.maximumTypeLineCount
    }
}

extension Rule {
    /// What a reader has to hold in mind at once stays small, however it is spread over files.
    static let sizes = [typeLengths(except: longTypes), fileLengths]

    static let maximumTypeLineCount = 800

    static let longTypes: [LongType] = [
        LongType("GridCache.GridCache", atMost: 1_100, "the public API, with its documentation"),
        LongType("GridCommands.CommandTable", atMost: 2_500, "static handlers that share no state"),
        LongType("GridSimulator.Inspector", atMost: 1_050, "feeds every checker from one view of the run"),
        LongType(
            "GridSimulatedCluster.SimulatedCluster", atMost: 1_700,
            "one event loop orders all members and faults"),
    ]

    /// A nested type counts by itself, and so does the code of one file that is outside of any type.
    static func typeLengths(except exceptions: [LongType]) -> Rule {
        Rule(
            "A type has at most \(maximumTypeLineCount) lines with all its extensions in a module",
            in: .shipped,
            instead: "extract a component that owns a part of the state"
        ) { file, repository in
            let findings = file.typeParts.compactMap { part -> Finding? in
                let name = "\(file.module).\(part.name)"
                let lineCount = repository.typeLengths[name, default: 0]
                let maximum = exceptions.first { $0.name == name }?.maximumLineCount ?? maximumTypeLineCount
                guard lineCount > maximum else { return nil }
                return Finding(
                    line: part.line, found: "`\(name)` has \(lineCount) lines, more than \(maximum)")
            }
            let freeLineCount = file.lines.count - file.typeParts.map(\.lineCount).reduce(0, +)
            guard freeLineCount > maximumTypeLineCount else { return findings }
            return findings + [Finding(line: 1, found: "\(freeLineCount) lines outside of any type")]
        }
    }

    static let fileLengths = Rule(
        "A file of C has at most 400 lines, a file of tests 500", in: .everything,
        instead: "split by concept into files that are named after what they hold"
    ) { file, _ in
        let isTest = Scope.swift(in: "Tests").contains(file.path)
        guard isTest || [".c", ".h"].contains(where: file.path.hasSuffix) else { return [] }
        let maximum = isTest ? 500 : 400
        return file.lines.count > maximum
            ? [Finding(line: maximum + 1, found: "\(file.lines.count) lines")] : []
    }
}
