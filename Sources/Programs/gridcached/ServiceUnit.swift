/// How systemd runs a node: the properties of its unit with all drop-ins, as `systemctl show` prints them.
struct ServiceUnit: Equatable {
    /// The properties that are read.
    static let properties =
        [
            "ExecStart", "User", "Group", "SupplementaryGroups", "WorkingDirectory", "Environment",
            "EnvironmentFiles", "MemoryMax", "MemoryHigh",
        ]
        + ServiceSandbox.properties

    /// The arguments of `gridcached`.
    let arguments: [String]
    /// Empty for root.
    let user: String
    /// Empty for the user's own group.
    let group: String
    let supplementaryGroups: [String]
    let workingDirectory: String
    /// As `NAME=VALUE`; of two with one name, the last counts.
    let variables: [String]
    /// The files with further variables, which override ``variables``.
    let environmentFiles: [String]
    let memoryByteCount: Int?
    let sandbox: ServiceSandbox

    /// `nil` unless the unit runs `gridcached` with arguments that need no expansion.
    init?(_ text: String) {
        let lines = text.split(separator: "\n")
        func values(_ name: String) -> [Substring] {
            lines.filter { $0.hasPrefix(name + "=") }.map { $0.dropFirst(name.count + 1) }
        }
        func words(_ name: String) -> [String] { values(name).flatMap(Self.words) }

        // { path=/usr/bin/gridcached ; argv[]=/usr/bin/gridcached --config FILE ; ignore_errors=no ; … }
        let command = (values("ExecStart").first ?? "").split(separator: " ").drop {
            !$0.hasPrefix("argv[]=")
        }
        .prefix { $0 != ";" }.drop { !$0.hasSuffix("/gridcached") }
        guard !command.isEmpty, !command.contains(where: { $0.contains("$") }) else { return nil }
        arguments = command.dropFirst().map(String.init)
        (user, group) = (words("User").first ?? "", words("Group").first ?? "")
        supplementaryGroups = words("SupplementaryGroups")
        workingDirectory = values("WorkingDirectory").first { $0.hasPrefix("/") }.map(String.init) ?? "/"
        variables = words("Environment")
        environmentFiles = values("EnvironmentFiles").compactMap {
            $0.split(separator: " (ignore_errors=").first.map(String.init)
        }
        memoryByteCount = (words("MemoryMax") + words("MemoryHigh")).compactMap { Int($0) }.min()
        sandbox = ServiceSandbox(words)
    }

    /// The variables of an `EnvironmentFile=`, as `NAME=VALUE`; a value must end on its line.
    static func variables(inFile text: String) -> [String] {
        text.split(whereSeparator: \.isNewline).compactMap { line in
            guard let equals = line.firstIndex(of: "="), let name = words(line[..<equals]).first,
                !name.hasPrefix("#"), !name.hasPrefix(";")
            else { return nil }
            return name + "=" + words(line[equals...].dropFirst()).joined(separator: " ")
        }
    }

    /// Splits at spaces that are neither quoted nor escaped, and removes the quotes and the backslashes.
    private static func words(_ text: Substring) -> [String] {
        var (words, word, quote, rest) = ([String](), "", Character?.none, text)
        while let character = rest.popFirst() {
            if character == "\\", quote != "'" {
                word += rest.popFirst().map(String.init) ?? ""
            } else if character == quote || quote == nil && "\"'".contains(character) {
                quote = quote == nil ? character : nil
            } else if character.isWhitespace, quote == nil {
                words.append(exchange(&word, with: ""))
            } else {
                word.append(character)
            }
        }
        return (words + [word]).filter { !$0.isEmpty }
    }
}
