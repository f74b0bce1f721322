extension Setting {
    /// What `--help-all` prints.
    package static var helpText: String {
        let general = [
            helpEntry("\(FlagScanner.fileFlag) FILE", "Read settings from a YAML or JSON file."),
            helpEntry(FlagScanner.helpFlag, "Print the most important settings."),
            helpEntry(FlagScanner.fullHelpFlag, "Print all settings and commands."),
            helpEntry(FlagScanner.versionFlag, "Print the version."),
        ]
        var parts = [helpIntroduction, "General\n" + general.joined()]
        let defaults = SidecarConfiguration()
        for section in sections {
            let entries = section.settings.map { setting in
                helpEntry("\(setting.flag) \(setting.placeholder)", setting.explanation(defaults))
            }
            parts.append("\(section.title)\n" + entries.joined())
        }
        return parts.joined(separator: "\n")
    }

    private static let helpIntroduction = """
        Usage: gridcached [--config FILE] [--NAME VALUE]...
               gridcached check [--config FILE] [--NAME VALUE]...
               gridcached config show [--origin] [--config FILE] [--NAME VALUE]...
               gridcached completion bash|zsh|fish
               gridcached manual

        Run a GridCache node that serves Redis and memcached clients. With no arguments, it runs as
        a single node on loopback.

        Commands
          check         Validate the configuration and print warnings, without starting a node.
          config show   Print every setting; --origin adds where each one was set.
          completion    Print the completion script for bash, zsh or fish.
          manual        Print the manual page.

        Flags override environment variables, which override the file. --resp-bind-addr is the
        variable GRIDCACHE_RESP_BIND_ADDR and the key bind_addr under resp in a file; --config is
        GRIDCACHE_CONFIG. Durations need a unit, such as 200ms, 5s, 10m or 1h. Sizes may have one,
        such as 512MB or 2Gi; in flags with -mb in their name, all units are powers of 1,024.
        Values may contain ${NAME} or ${NAME:-default}; write $${ for a literal ${.

        """

    private static func helpEntry(_ heading: String, _ text: String) -> String {
        "  \(heading)\n" + wrapped(text, width: 88).map { "      \($0)\n" }.joined()
    }

    /// The documentation, what is permitted, and the default.
    func explanation(_ defaults: SidecarConfiguration) -> String {
        let standard = derivedDefault ?? text(of: defaults)
        let ending = standard.isEmpty ? "" : " Default: \(standard)."
        return "\(documentation) Allowed: \(expectation).\(ending)"
    }
}

/// Breaks `text` between words into lines of at most `width` characters; a longer word has its own line.
func wrapped(_ text: String, width: Int) -> [String] {
    var lines: [String] = []
    for word in text.split(separator: " ") {
        if let last = lines.last, last.count + 1 + word.count <= width {
            lines[lines.count - 1] = "\(last) \(word)"
        } else {
            lines.append(String(word))
        }
    }
    return lines
}
