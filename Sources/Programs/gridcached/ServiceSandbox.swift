import GridConfiguration
import GridFolder

/// The parts of the file system that systemd hides from a service, or makes read-only.
///
/// Source: systemd.exec(5), "Sandboxing".
struct ServiceSandbox: Equatable {
    private enum Obstacle {
        case hidden(by: String)
        case privateTemporary
        case readOnly
    }

    /// The properties of the unit that are read.
    static let properties = [
        "ProtectHome", "ProtectSystem", "PrivateTmp", "InaccessiblePaths", "ReadWritePaths", "BindPaths",
        "BindReadOnlyPaths", "StateDirectory", "RuntimeDirectory",
    ]

    private let homeFolders: [String]
    private let temporaryFolders: [String]
    private let inaccessibleFolders: [String]
    /// The folders that are mounted into the sandbox, even where it hides others.
    private let boundFolders: [String]
    private let writableFolders: [String]

    /// `words` returns the values of a property.
    init(_ words: (String) -> [String]) {
        // A path may have the prefixes - and +, and a mount is SOURCE:TARGET:OPTIONS.
        func paths(_ name: String) -> [String] {
            words(name).compactMap {
                $0.drop { $0 != "/" }.split(separator: ":").prefix(2).last.map(String.init)
            }
        }
        let hidesHome = [["yes"], ["tmpfs"]].contains(words("ProtectHome"))
        homeFolders = hidesHome ? ["/home", "/root", "/run/user"] : []
        temporaryFolders = words("PrivateTmp") == ["yes"] ? ["/tmp", "/var/tmp"] : []
        inaccessibleFolders = paths("InaccessiblePaths")
        boundFolders = paths("BindPaths") + paths("BindReadOnlyPaths")
        let ownFolders =
            words("StateDirectory").map { "/var/lib/\($0)" } + words("RuntimeDirectory").map { "/run/\($0)" }
        writableFolders =
            words("ProtectSystem") == ["strict"]
            ? ["/dev"] + ownFolders + paths("ReadWritePaths") + paths("BindPaths") : ["/"]
    }

    /// Checks that the service can use the files and folders that the settings name.
    ///
    /// - Returns: a warning for each of them that is unusable, but does not keep the node from starting.
    /// - Throws: a problem for each that does.
    func check(_ configuration: SidecarConfiguration) throws(ConfigurationProblems) -> [ConfigurationProblem]
    {
        var (problems, warnings) = ([ConfigurationProblem](), [ConfigurationProblem]())
        for named in configuration.paths {
            let isWritten = named.use == .socket || named.use == .snapshotFolder(isWritten: true)
            guard let obstacle = obstacle(to: named.path, isWritten: isWritten) else { continue }
            let (explanation, isFatal) = Self.consequence(of: obstacle, for: named.use)
            let problem = ConfigurationProblem(
                configuration.origin(of: named.setting), path: named.setting,
                "'\(configuration.shownText(of: named.setting))' \(explanation)")
            if isFatal { problems.append(problem) } else { warnings.append(problem) }
        }
        guard problems.isEmpty else { throw ConfigurationProblems(problems: problems) }
        return warnings
    }

    private func obstacle(to path: String, isWritten: Bool) -> Obstacle? {
        let resolved = path.resolvingLinks
        // Both a link and its target must be visible.
        let steps = [path, resolved].filter {
            $0.hasPrefix("/") && !boundFolders.contains(where: $0.isWithin)
        }
        func isAny(within folders: [String]) -> Bool {
            steps.contains { folders.contains(where: $0.isWithin) }
        }
        if isAny(within: homeFolders) { return .hidden(by: "ProtectHome=") }
        if isAny(within: inaccessibleFolders) { return .hidden(by: "InaccessiblePaths=") }
        if isAny(within: temporaryFolders) { return .privateTemporary }
        return isWritten && !writableFolders.contains { resolved.isWithin($0.resolvingLinks) }
            ? .readOnly : nil
    }

    private static func consequence(of obstacle: Obstacle, for use: ConfiguredPath.Use) -> (
        String, isFatal: Bool
    ) {
        let (remedy, isNeeded) =
            switch use {
            case .file: ("move the file to /etc/gridcached", true)
            case .socket: ("use a path in /run/gridcached", true)
            case .snapshotFolder: ("use a folder such as /var/lib/gridcached", false)
            }
        return switch obstacle {
        case .hidden(let property): ("is hidden from the service by \(property); \(remedy)", isNeeded)
        case .readOnly:
            ("is read-only for the service; name its folder in ReadWritePaths=, or \(remedy)", isNeeded)
        case .privateTemporary:
            (
                "is in a folder that PrivateTmp= replaces with an empty one at each start; \(remedy)",
                use == .file
            )
        }
    }
}
