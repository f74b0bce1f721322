extension Setting {
    /// The page of the documentation about every setting.
    package static var pageText: String {
        let defaults = SidecarConfiguration()
        return sections.reduce(into: pageIntroduction) { text, section in
            text +=
                "\n## \(section.title)\n\n| Setting | Description | Allowed values | Default |\n| --- | --- | --- | --- |\n"
            for setting in section.settings { text += setting.pageRow(defaults) }
        }
    }

    private static let pageIntroduction = """
        # Configuration

        Every setting of `gridcached`, for files, environment variables and flags.

        ## Overview

        A dot in a name stands for nesting: `resp.bind_addr` is the key `bind_addr` under `resp`. The same setting is the flag
        `--resp-bind-addr` and the variable `GRIDCACHE_RESP_BIND_ADDR`. Flags override variables, which override the file.
        `gridcached check` validates a configuration, and `gridcached config show --origin` shows where each value was set.
        See also <doc:RunningTheSidecar>. This page and `configs/sidecar/full-reference.yaml` are generated from the settings table.

        """

    private func pageRow(_ defaults: SidecarConfiguration) -> String {
        let standard = derivedDefault ?? text(of: defaults)
        let cells = [
            "`\(path)`", documentation, expectation.prefix(1).uppercased() + expectation.dropFirst(),
            standard.isEmpty ? "none" : standard,
        ]
        return "| " + cells.map(Self.escaped).joined(separator: " | ") + " |\n"
    }

    /// The text of a cell of a table, with placeholders that no browser takes for markup.
    private static func escaped(_ text: String) -> String {
        text.map { character in
            switch character {
            case "|": "\\|"
            case "<": "&lt;"
            default: String(character)
            }
        }.joined()
    }
}
