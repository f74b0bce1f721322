package import GridConfiguration
package import GridDocument
package import GridSimulator
import GridYAML

/// Reads scenarios from YAML or JSON; whatever is not understood is an error with its line.
package struct ScenarioReader {
    /// Reads the scenario in `bytes`.
    ///
    /// `fileName`: what messages call the text. `readFile`: gives the bytes of a file that the scenario names.
    /// `environment`: what `${NAME}` refers to. A recording is not expanded, so that it replays the same anywhere.
    package static func read(
        _ bytes: [UInt8], fileName: String, environment: [(String, String)] = environmentVariables(),
        readFile: (String) -> Result<[UInt8], FileProblem> = { _ in .failure(.absent) }
    ) throws(DocumentProblems) -> Scenario {
        let problems = DocumentProblemSink()
        var scenario = Scenario(name: "")
        if let node = DocumentReader.read(bytes, fileName: fileName, problems: problems) {
            let expanded = node.isRecording ? node : VariableExpansion(environment).expanding(node)
            let root = DocumentMapReader(expanded, fileName: fileName, problems: problems)
            scenario.read(root, readFile: readFile)
        }
        try problems.throwIfNotEmpty()
        return scenario
    }
}

extension Scenario {
    /// Lays the settings of a gridcached file over those of the scenario.
    ///
    /// `fileName`: what messages call the text.
    ///
    /// - Returns: what was ignored or adjusted.
    @discardableResult
    package mutating func configure(
        with bytes: [UInt8], fileName: String, environment: [(String, String)] = environmentVariables()
    ) throws(DocumentProblems) -> [DocumentProblem] {
        let problems = DocumentProblemSink()
        let overlay = DocumentReader.read(bytes, fileName: fileName, problems: problems).map {
            configure(asNodesWith: VariableExpansion(environment).expanding($0), fileName: fileName)
        }
        for problem in overlay?.problems ?? [] { problems.record(problem) }
        try problems.throwIfNotEmpty()
        return overlay?.warnings ?? []
    }
}

extension DocumentNode {
    /// Whether this scenario has the digest of a recorded run.
    fileprivate var isRecording: Bool {
        DocumentMapReader(self, fileName: "", problems: DocumentProblemSink()).map("recorded").contains(
            "digest")
    }
}
