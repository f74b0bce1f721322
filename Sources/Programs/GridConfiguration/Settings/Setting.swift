import GridDocument

/// One row of the table of settings: what the flags, the environment, the files, the help and the reference share.
///
/// The default is the value that a new ``SidecarConfiguration`` has, so it is written once.
package struct Setting: Sendable {
    /// The name in a file, from the outermost map: `storage.max_memory_mb`.
    package let path: String
    /// The setting's documentation for operators, in one sentence.
    package let documentation: String
    /// What is permitted, as it follows the word "expected": "an integer from 1 to 8".
    package let expectation: String
    /// A description of the default if it depends on other values; `nil` for a fixed default.
    package let derivedDefault: String?
    let form: SettingForm
    /// What the help writes for a value.
    let placeholder: String
    private let write: @Sendable (DocumentNode, inout SidecarConfiguration) throws(RefusedInput) -> Void
    private let read: @Sendable (SidecarConfiguration) -> String

    /// Describes the setting whose value is kept at `place`.
    init<Value>(
        _ path: String, _ place: any WritableKeyPath<SidecarConfiguration, Value> & Sendable,
        _ kind: SettingKind<Value>, derivedDefault: String? = nil, _ documentation: String
    ) {
        self.path = path
        self.documentation = documentation
        self.derivedDefault = derivedDefault
        form = kind.form
        placeholder = kind.placeholder
        expectation = kind.expectation
        write = { input, configuration throws(RefusedInput) in
            configuration[keyPath: place] = try kind.value(of: input)
        }
        read = { configuration in kind.text(of: configuration[keyPath: place]) }
    }

    /// Parses `input` and stores the value in `configuration`.
    func set(_ input: DocumentNode, in configuration: inout SidecarConfiguration) throws(RefusedInput) {
        try write(input, &configuration)
    }

    /// Whether `input` is a value of this setting.
    func accepts(_ input: DocumentNode) -> Bool {
        var configuration = SidecarConfiguration()
        return (try? set(input, in: &configuration)) != nil
    }

    /// The position in ``all`` of the setting that is called `path`.
    static func index(of path: String) -> Int? { all.firstIndex { $0.path == path } }

    /// The value in `configuration`, written as a flag would take it.
    package func text(of configuration: SidecarConfiguration) -> String { read(configuration) }

    /// The value of the setting called `path`.
    ///
    /// - Precondition: there is one of that name.
    package static func text(of path: String, in configuration: SidecarConfiguration) -> String {
        guard let setting = all.first(where: { $0.path == path }) else {
            preconditionFailure("there is no setting \(path)")
        }
        return setting.text(of: configuration)
    }
}

// MARK: Names

extension Setting {
    /// The map that the setting belongs to in a file, such as `network.tls`, or `nil` at the top level.
    var mapName: String? { Self.split(path).mapName }

    /// The key of the setting in its map.
    var key: String { Self.split(path).key }

    /// Takes the path of a setting or of a map apart.
    static func split(_ path: String) -> (mapName: String?, key: String) {
        guard let dot = path.lastIndex(of: ".") else { return (nil, path) }
        return (String(path[..<dot]), String(path[path.index(after: dot)...]))
    }

    /// The name on the command line: `--storage-max-memory-mb`.
    package var flag: String { Self.flag(for: path) }

    /// The name in the environment: `GRIDCACHE_STORAGE_MAX_MEMORY_MB`.
    package var environmentVariable: String { Self.environmentVariable(for: path) }

    static func flag(for path: String) -> String {
        "--" + path.map { $0 == "." || $0 == "_" ? "-" : String($0) }.joined()
    }

    static func environmentVariable(for path: String) -> String {
        EnvironmentScanner.prefix + path.map { $0 == "." ? "_" : $0.uppercased() }.joined()
    }

    /// The current path of a setting that was called `name`, in the way that `spelling` writes paths.
    static func path(formerlyNamed name: String, spelling: (String) -> String = { $0 }) -> String? {
        renamedPaths.first { spelling($0.former) == name }?.current
    }

    /// Stored files may use the former paths; flags and variables may not.
    private static let renamedPaths: [(former: String, current: String)] = [
        ("hot_cache_size", "near_cache_size"),
        ("hot_cache_max_mb", "near_cache_max_mb"),
        ("hot_read_cache_ttl", "near_cache_ttl"),
        ("hand_over_mb_per_sec", "handoff_mb_per_sec"),
        ("membership.founder_grace", "membership.bootstrap_timeout"),
        ("resp.key_space_ttls", "resp.database_ttls"),
        ("resp.key_space_limits", "resp.database_limits"),
    ]
}
