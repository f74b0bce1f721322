extension Setting {
    /// The page of the documentation about every setting.
    package static var pageText: String {
        let defaults = SidecarConfiguration()
        return documentedSections.reduce(into: pageIntroduction) { text, section in
            text += "\n## \(section.title)\n\n" + (section.introduction.map { $0 + "\n\n" } ?? "")
            text += "| Setting | Description | Allowed values | Default |\n| --- | --- | --- | --- |\n"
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
        See also <doc:Deploying>. This page and `configs/sidecar/full-reference.yaml` are generated from the settings table.

        ## Values

        The same forms work in files, flags and variables.

        | Kind | Forms |
        | --- | --- |
        | Boolean | `true`, `yes`, `on`, `1`; `false`, `no`, `off`, `0`; in any case |
        | Keyword | Any case: `info`, `INFO` |
        | Integer | `512`, `512.0`, `1e6`, `10_000`; `010` and `1.000` are ambiguous and refused |
        | Duration | `250ms`, `1h30m`, `1.5s`, `5 min`; only `0` needs no unit |
        | Size, in a setting with `_mb` in its name | `512`, `512MB`, `512Mi`, `2GB`; every unit is a power of 1,024, so `2GB` is 2048 |
        | Any other size | `4096`, `64KB`, `100MiB`, `1Gi`; `K` and `KB` are 1,000 bytes, `Ki` and `KiB` are 1,024 |
        | Address | `host:port` or `[::1]:port`; a listener's `:port` means `0.0.0.0:port` |
        | List | A YAML list, or comma-separated values; no value is an empty list |

        In a file, `null` selects the default, and a key may be dotted: `log.level: warn`.

        ## Variables in values

        | Written | Result |
        | --- | --- |
        | `${NAME}` | The environment variable; an error if it is unset |
        | `${NAME:-default}` | The variable, or `default` if it is unset or empty |
        | `$${` | A literal `${`; no other `$` needs escaping |

        Values are expanded once, after parsing, so a variable cannot add keys or further references. Keys, comments and the
        files that settings name, such as secrets and the users file, are not expanded. When an expanded value is invalid, or
        is the path of a secret, messages show the reference instead of the value.

        Shells do not export `HOSTNAME`. Run `export HOSTNAME=$(hostname)`, or add `Environment=HOSTNAME=%H` to the systemd unit.

        `GRIDCACHE_DEFAULT_SECRET_FILE`, which that unit sets, names the secret for a file that names neither one nor a certificate.

        """

    private func pageRow(_ defaults: SidecarConfiguration) -> String {
        let standard = derivedDefault ?? text(of: defaults)
        let cells = [
            "`\(path)`", documentation, expectation.prefix(1).uppercased() + expectation.dropFirst(),
            standard.isEmpty ? "none" : standard,
        ]
        return "| " + cells.map(Self.escaped).joined(separator: " | ") + " |\n"
    }

    /// Escapes the text of a Markdown table cell, so that `|` and `<placeholders>` are not taken for markup.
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
