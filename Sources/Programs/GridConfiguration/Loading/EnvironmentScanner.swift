private import GridDocument

/// Reads the environment variables whose names begin with `GRIDCACHE_`.
///
/// Images, scripts and Kubernetes use the prefix too, so an unknown name is only a warning, unless it is close to a setting's.
/// Messages never include the values of unknown variables.
struct EnvironmentScanner {
    static let prefix = "GRIDCACHE_"
    static let fileVariable = "GRIDCACHE_CONFIG"
    /// Lets the systemd unit supply a secret without overriding the one that the file names.
    static let defaultSecretVariable = "GRIDCACHE_DEFAULT_SECRET_FILE"

    private(set) var layer = SettingLayer()
    /// The file that `GRIDCACHE_CONFIG` names.
    private(set) var filePath: String?
    /// The file that `GRIDCACHE_DEFAULT_SECRET_FILE` names.
    private(set) var defaultSecretPath: String?
    private var serviceLinks: [String] = []

    /// Reads the variables of `environment`, in the order of their names; of two with one name, the first counts.
    init(_ environment: [(String, String)]) {
        var previous: String?
        let own = environment.enumerated().filter { $0.element.0.hasPrefix(Self.prefix) }
            .sorted { ($0.element.0, $0.offset) < ($1.element.0, $1.offset) }
        for (_, (name, text)) in own where name != previous {
            previous = name
            scan(name, text)
        }
        warnOfServiceLinks()
    }

    private mutating func scan(_ name: String, _ text: String) {
        let origin = SettingOrigin.environment(variable: name.clippedForMessage)
        if name == Self.fileVariable {
            filePath = text
        } else if name == Self.defaultSecretVariable {
            defaultSecretPath = text
        } else if let index = Setting.all.firstIndex(where: { $0.environmentVariable == name }) {
            layer.assignments.append(
                SettingAssignment(index: index, input: DocumentNode(argument: text), origin: origin))
        } else if let path = Setting.path(formerlyNamed: name, spelling: Setting.environmentVariable) {
            layer.problems.append(
                ConfigurationProblem(
                    origin, "this variable is now called \(Setting.environmentVariable(for: path))"))
        } else if Self.isServiceLink(name, text) {
            serviceLinks.append(name.clippedForMessage)
        } else if let meant = Self.variable(closeTo: name) {
            layer.problems.append(ConfigurationProblem(origin, "unknown variable; did you mean \(meant)?"))
        } else if let directive = RedisDirective(named: name.dropFirst(Self.prefix.count)) {
            layer.warnings.append(
                ConfigurationProblem(origin, "ignored: a setting of Redis; use \(directive.equivalent)"))
        } else {
            layer.warnings.append(
                ConfigurationProblem(origin, "ignored: not a setting; see gridcached --help"))
        }
    }

    /// Adds a single warning for all Kubernetes service links, because each service sets seven or more variables.
    private mutating func warnOfServiceLinks() {
        guard let first = serviceLinks.first else { return }
        let others = serviceLinks.count > 1 ? ", with \(serviceLinks.count - 1) more" : ""
        let message =
            "ignored\(others): a Kubernetes service link, not a setting; enableServiceLinks: false removes them"
        layer.warnings.append(ConfigurationProblem(.environment(variable: first), message))
    }

    /// The variable that `name` misspells, or names without its leading words.
    private static func variable(closeTo name: String) -> String? {
        let known = ([fileVariable] + Setting.all.map(\.environmentVariable)).map {
            String($0.dropFirst(prefix.count))
        }
        let name = name.dropFirst(prefix.count).uppercased()
        // Two edits would turn HOME and MODE into ZONE.
        let meant =
            nearestName(to: name, among: known, maximumEditCount: max(1, name.count / 3))
            ?? known.first { name.contains("_") && $0.hasSuffix("_" + name) }
        return meant.map { prefix + $0 } ?? Setting.paraphrased(as: name)?.environmentVariable
    }

    /// Whether Kubernetes sets a variable of this form in every pod, for a service called `gridcache…`.
    ///
    /// These are `…_SERVICE_HOST`, `…_SERVICE_PORT`, `…_SERVICE_PORT_<name>`, `…_PORT` with a URL as its value, and
    /// `…_PORT_<number>_<protocol>` with or without `_PROTO`, `_PORT` or `_ADDR`.
    ///
    /// Source: Kubernetes documentation, "Service", section Environment variables.
    private static func isServiceLink(_ name: String, _ text: String) -> Bool {
        let words = name.split(separator: "_", omittingEmptySubsequences: false)
        if words.suffix(2) == ["SERVICE", "HOST"] { return true }
        return words.indices.dropFirst().contains { index in
            guard words[index] == "PORT" else { return false }
            let following = words[(index + 1)...]
            let hasNumber = following.count > 1 && following.first.flatMap { UInt16($0) } != nil
            return words[index - 1] == "SERVICE" || hasNumber || following.isEmpty && text.contains("://")
        }
    }
}
