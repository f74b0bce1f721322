extension Scenario {
    /// The article that explains everything a scenario may say; the tables of fields write it.
    package static var referenceText: String {
        let entries = fields.entries(of: Scenario(name: ""))
        var sections: [(title: String, entries: [FieldEntry])] = [("The scenario", [])]
        for entry in entries {
            let group = entry.path.split(separator: ".").first.map(String.init) ?? ""
            let isNested = entry.path.contains(".")
            let title = isNested ? "`\(group)`" : "The scenario"
            if let index = sections.firstIndex(where: { $0.title == title }) {
                sections[index].entries.append(entry)
            } else {
                sections.append((title, [entry]))
            }
        }
        let tables = sections.map { Self.section($0.title, $0.entries) }
        return ([introduction] + tables + [timelineText, valuesText, ending]).joined(separator: "\n")
    }

    private static func section(_ title: String, _ entries: [FieldEntry]) -> String {
        "## \(title)\n\n| field | meaning | permitted | default |\n|---|---|---|---|\n"
            + entries.map { entry in
                let standard = entry.standard.isEmpty ? "" : "`\(entry.standard)`"
                let cells = [
                    "`\(entry.path)`", entry.documentation, entry.expectation.escapingTableCells, standard,
                ]
                return "| \(cells.joined(separator: " | ")) |\n"
            }.joined()
    }

    private static let introduction = """
        # Scenario reference

        Every field of a `gridsim` scenario.

        ## Overview

        A scenario is a YAML or JSON file. Unknown keys and invalid values are errors, reported with their
        line. Only `name` is required. Durations have a unit, such as `200ms`, `5s` or `10m`; sizes are
        written like `100B` or `4KiB`, and shares like `0.25` or `25%`.

        `gridsim explain SCENARIO` describes a scenario in plain words. <doc:Simulation> covers what is
        simulated and checked. This page is generated from the table of fields in the simulator's code.

        """

    private static let valuesText = """
        ## Values and variables

        Values take the forms in <doc:ConfigurationReference>, including `${NAME}` and `${NAME:-default}`. Variables
        are not expanded in a recording, which is a file with `recorded.digest`: it holds the values that the run used,
        and replays the same anywhere. Per-machine node settings need not have their variables set.

        """

    private static var timelineText: String {
        let rows = FaultForm.all.map { form in
            let cells = [
                "`\(form.key)`", "`\(form.example.escapingTableCells)`",
                form.documentation.escapingTableCells,
            ]
            return "| " + cells.joined(separator: " | ") + " |\n"
        }
        return timelineIntroduction + rows.joined()
    }

    private static let timelineIntroduction = """
        ## `timeline`

        Each element has the time `at` and one of these faults. In place of a node, `zone:north` names all
        nodes of a zone. Give several nodes as a list, or separated by spaces in a sentence.

        | fault | example | meaning |
        |---|---|---|

        """

    private static let ending = """
        ## Node settings

        The map `config` takes the settings of a `gridcached` file, with the same names, checks and defaults;
        see <doc:Deploying>. `gridsim run SCENARIO --config FILE` uses a production file unchanged,
        and its settings override the scenario's. Per-node and per-machine settings have no effect: identity,
        cluster name, zone, addresses, seeds, listeners, threads and logging. Without `--config`, a simulated
        node has 256 MiB (`storage.max_memory_mb`) in 4 shards (`storage.shard_count`), and local reads. With it, those defaults are
        `gridcached`'s, and clients and network follow `read_level`, `write_concern` and `network.type` even where the
        file leaves them out.

        ## Recorded requests

        `workload.trace` names a file in any format of <doc:Sizing>, of up to 256 MiB unpacked and a million
        requests. In the `gridsim` format, times count from the start of the run. Other formats, and a trace that would end while the cluster starts,
        begin 5 s after the last node has started, or at `workload.from`; without times they have `workload.operations_per_second`. The trace's
        clients are spread over `workload.clients`. Keys that are small numbers keep them; others are numbered as they
        appear. A write without a size draws it from `workload.value_size`. A trace that outlasts `duration` is cut,
        and the report says so. A run in which no request succeeds fails.

        """
}

extension String {
    fileprivate var escapingTableCells: String {
        split(separator: "|", omittingEmptySubsequences: false).joined(separator: "\\|")
    }
}
