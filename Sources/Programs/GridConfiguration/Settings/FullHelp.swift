/// What `--help-all` prints.
package enum FullHelp {
    package static var text: String {
        let general = [
            entry("\(FlagScanner.fileFlag) FILE", "Read settings from a YAML or JSON file."),
            entry(FlagScanner.helpFlag, "Print the most important settings."),
            entry(FlagScanner.fullHelpFlag, "Print all settings and commands."),
            entry(FlagScanner.versionFlag, "Print the version."),
        ]
        var parts = [introduction, "General\n" + general.joined()]
        let defaults = SidecarConfiguration()
        for section in Setting.documentedSections {
            let entries = section.settings.map { setting in
                entry("\(setting.flag) \(setting.placeholder)", setting.explanation(defaults))
            }
            parts.append("\(section.title)\n" + entries.joined())
        }
        return parts.joined(separator: "\n")
    }

    private static let introduction = """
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

        For the file of gridcached.service, check and config show use that unit's variables, and check
        also its user and its sandbox. Without any setting, check takes that file.

        Flags override environment variables, which override the file. --resp-bind-addr is the
        variable GRIDCACHE_RESP_BIND_ADDR and the key bind_addr under resp in a file; --config is
        GRIDCACHE_CONFIG. Durations need a unit, such as 200ms, 5s, 10m or 1h. Sizes may have one,
        such as 512MB or 2Gi; in flags with -mb in their name, all units are powers of 1,024.
        Values may contain ${NAME} or ${NAME:-default}; write $${ for a literal ${.

        """

    private static func entry(_ heading: String, _ text: String) -> String {
        "  \(heading)\n" + wrapped(text, width: 88).map { "      \($0)\n" }.joined()
    }
}
