package import GridDocument
import GridYAML

/// Runs that are worth repeating after every change, such as those that failed once.
package struct RunList: Sendable {
    package struct Entry: Sendable {
        /// A file, or the name of a scenario.
        package let scenario: String
        package let seed: UInt64
        /// What broke when the run failed; empty when it never did.
        package let cause: String
        package let position: DocumentPosition
    }

    package let entries: [Entry]

    /// Reads a list from YAML or JSON; whatever is not understood is an error with its line.
    ///
    /// `fileName`: what messages call the text.
    package init(_ bytes: [UInt8], fileName: String) throws(DocumentProblems) {
        let problems = DocumentProblemSink()
        var entries: [Entry] = []
        if let node = DocumentReader.read(bytes, fileName: fileName, problems: problems) {
            let root = DocumentMapReader(node, fileName: fileName, problems: problems)
            root.require("runs")
            for run in root.maps("runs") {
                run.require("scenario", "seed")
                entries.append(
                    Entry(
                        scenario: run.text("scenario") ?? "",
                        seed: run.integer("seed", in: 0...UInt64(Int.max)) ?? 0,
                        cause: run.text("cause") ?? "",
                        position: run.position))
            }
            root.finish()
        }
        try problems.throwIfNotEmpty()
        self.entries = entries
    }

    /// The listed runs, and then those of each listed scenario with the seeds from 1 to `last`; no run is added twice.
    package func entries(withSeedsUpTo last: Int) -> [Entry] {
        var all = entries
        for entry in entries {
            let seeds = Set(all.filter { $0.scenario == entry.scenario }.map(\.seed))
            all += (0..<UInt64(last)).map { $0 + 1 }.filter { !seeds.contains($0) }.map {
                Entry(scenario: entry.scenario, seed: $0, cause: "", position: entry.position)
            }
        }
        return all
    }
}
