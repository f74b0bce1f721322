import GridCommandLine
import GridConfiguration
import GridDocument
import GridFolder
import GridScenarioFiles
import GridSimulator

/// A scenario and the file it was read from.
struct ScenarioFile: Sendable {
    /// Where a checkout has its scenarios; a file there takes precedence, so that an edit needs no build.
    static let folder = "configs/simulator"
    static let suffix = ".yaml"

    /// The names of the scenarios in ``folder``, in no particular order; none if it cannot be listed.
    static var localNames: [String] {
        let files: [String] = entryNames(in: folder) ?? []
        return files.filter { $0.hasSuffix(suffix) && !$0.hasPrefix(".") }
            .map { String($0.dropLast(suffix.count)) }
    }

    /// The argument that selects this scenario again: a path, or the name of a shipped one.
    let path: String
    let scenario: Scenario

    /// Reads the file at a path, or the scenario of that name.
    init(named name: String) throws(CommandProblem) {
        if name.contains("/") || name.contains(".") {
            try self.init(path: name)
        } else {
            try self.init(listedAs: name)
        }
    }

    /// Reads the scenario that `gridsim list` calls `name`.
    init(listedAs name: String) throws(CommandProblem) {
        if Self.localNames.contains(name) {
            try self.init(path: "\(Self.folder)/\(name)\(Self.suffix)")
        } else if let shipped = ShippedScenario.all.first(where: { $0.name == name }) {
            try self.init(Array(shipped.text.utf8), path: name)
        } else {
            throw CommandProblem(
                message: "unknown scenario '\(name)'; see 'gridsim list', or write ./\(name) for a file")
        }
    }

    private init(path: String) throws(CommandProblem) {
        let bytes: [UInt8]
        do throws(FileProblem) {
            bytes = try readWholeFile(path)
        } catch {
            let shipped = ShippedScenario.all.first { ("/" + path).hasSuffix("/\($0.name)\(Self.suffix)") }
            let hint = shipped.map { "; write '\($0.name)' for the shipped scenario" } ?? ""
            throw CommandProblem(message: "the file \(path) \(error)\(hint)")
        }
        try self.init(bytes, path: path)
    }

    private init(_ bytes: [UInt8], path: String) throws(CommandProblem) {
        self.path = path
        do throws(DocumentProblems) {
            scenario = try ScenarioReader.read(bytes, fileName: path) { path in
                Result { () throws(FileProblem) in try TraceFile.contents(of: path) }
            }
        } catch {
            throw CommandProblem(message: error.description)
        }
    }
}
