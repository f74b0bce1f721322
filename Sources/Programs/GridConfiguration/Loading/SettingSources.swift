/// Where a command line and an environment take their settings from, without reading a file.
package struct SettingSources: Hashable, Sendable {
    /// The configuration file that they name.
    package let filePath: String?
    /// Whether they do nothing but name that file, if any.
    package let isFileOnly: Bool

    /// `arguments` do not include the name of the program.
    package init(arguments: [String], environment: [(String, String)]) {
        let (flags, variables) = (FlagScanner(arguments), EnvironmentScanner(environment))
        filePath = flags.filePath ?? variables.filePath
        isFileOnly =
            [flags.layer, variables.layer].allSatisfy { $0.assignments.isEmpty && $0.problems.isEmpty }
            && variables.defaultSecretPath == nil
            && !(flags.asksForHelp || flags.asksForFullHelp || flags.asksForVersion)
    }
}
