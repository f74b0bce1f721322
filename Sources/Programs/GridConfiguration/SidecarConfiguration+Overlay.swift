package import GridDocument
private import GridMembership
private import GridStore

/// The result of applying a file's settings on top of a configuration.
package struct SettingOverlay: Hashable, Sendable {
    /// The resulting configuration, with its origins cleared so that equal values compare equal wherever they were set.
    package fileprivate(set) var configuration: SidecarConfiguration
    /// The paths of what was set, in the order of the file.
    package fileprivate(set) var setPaths: [String] = []
    package fileprivate(set) var problems: [DocumentProblem] = []
    /// What was ignored or adjusted.
    package fileprivate(set) var warnings: [DocumentProblem] = []
}

extension SidecarConfiguration {
    /// Applies the settings of a gridcached file on top of these, for a program such as the simulator whose members have no host.
    ///
    /// The combination of values is checked as `gridcached` does, except for host-specific checks such as addresses and
    /// authentication of listeners. Unless it is set, the number of shards is fitted to the memory.
    ///
    /// `node` is the file, or the part of it at `path`, with its variables expanded. A host-specific setting that refers to a
    /// variable is left out: the variable need not be set here, and its value must not end up in a recording.
    ///
    /// If it `isWhole`, the file is all that a node has, and so decides about its reads even where it does not name them.
    package func overlaid(with node: DocumentNode, fileName: String, path: String = "", isWhole: Bool = false)
        -> SettingOverlay
    {
        let file = FileScanner(node, fileName: fileName).layer
        var layer = file.translatedFromGridKV
        let hasVariableReplicaPort = layer.assignments.contains {
            Setting.all[$0.index].path == "resp.replica_addr" && $0.input.refersToVariable
        }
        layer.assignments.removeAll { Setting.all[$0.index].concernsMachine && $0.input.refersToVariable }
        var overlay = SettingOverlay(configuration: self)
        overlay.configuration.adoptProfile(of: layer)
        var problems = layer.problems
        for assignment in layer.assignments {
            assignment.apply(to: &overlay.configuration, &problems)
            overlay.setPaths.append(Setting.all[assignment.index].path)
        }
        if problems.isEmpty {
            overlay.configuration.fitShardCount()
            if isWhole {
                let hasReplicaPort =
                    hasVariableReplicaPort || overlay.configuration.resp.replicaAddress != nil
                overlay.configuration.chooseReads(hasReplicaPort: hasReplicaPort)
            }
            if file.mayBeGridKV { layer.warnings += overlay.configuration.fitGridKVValues() }
            var checks = CombinationChecks(overlay.configuration)
            checks.runShared()
            problems = checks.problems
        }
        overlay.configuration.origins = SidecarConfiguration().origins
        overlay.configuration.templates = SidecarConfiguration().templates
        func located(_ problem: ConfigurationProblem) -> DocumentProblem {
            let keys = [path, problem.path ?? ""].filter { !$0.isEmpty }
            return DocumentProblem(
                file: fileName, position: problem.origin.position ?? node.position,
                path: keys.joined(separator: "."), message: problem.message)
        }
        overlay.problems = problems.map(located)
        overlay.warnings = layer.warnings.inOrderOfPosition.map(located)
        return overlay
    }

    private mutating func fitShardCount() {
        guard origin(of: "storage.shard_count") == .standard else { return }
        let limit = storage.memoryLimitInBytes
        let suitable = StoreConfiguration.shardCount(
            memoryLimitInBytes: limit, maximumValueByteCount: storage.maximumValueByteCount)
        storage.shardCount = min(storage.shardCount, suitable)
        while limit / storage.shardCount > StoreConfiguration.maximumShardByteCount {
            storage.shardCount *= 2
        }
    }
}

extension SidecarConfiguration {
    /// The settings that differ from `standard`, as a gridcached file has them.
    package func document(comparedWith standard: SidecarConfiguration) -> DocumentValue {
        var fields: [DocumentValue.Field] = []
        // A value that overrides the profile is needed even if it is the standard one.
        var preset = standard
        if membership.profile != standard.membership.profile { preset.adopt(membership.profile) }
        for setting in Setting.all
        where [standard, preset].contains(where: { setting.text(of: $0) != setting.text(of: self) }) {
            fields.append(setting.value(in: self), at: setting.path.split(separator: ".")[...])
        }
        return .map(fields)
    }

    /// The settings that differ from `standard`, as sentences such as `replica_count is 2, not 3`.
    package func differences(from standard: SidecarConfiguration) -> [String] {
        Setting.all.compactMap { setting in
            let (text, former) = (setting.text(of: self), setting.text(of: standard))
            return text == former ? nil : "\(setting.path) is \(text), not \(former)"
        }
    }
}

extension [DocumentValue.Field] {
    /// Adds a value nested under `keys`, outermost first, and reuses the last field's map if it has the same key.
    fileprivate mutating func append(_ value: DocumentValue, at keys: ArraySlice<Substring>) {
        guard let first = keys.first.map(String.init) else { return }
        guard keys.count > 1 else { return append(DocumentValue.Field(first, value)) }
        var inner: [DocumentValue.Field] = []
        if let last, last.key == first, case .map(let former) = last.value {
            inner = former
            removeLast()
        }
        inner.append(value, at: keys.dropFirst())
        append(DocumentValue.Field(first, .map(inner)))
    }
}

extension DocumentNode {
    fileprivate var refersToVariable: Bool {
        template != nil || items?.contains { $0.template != nil } == true
    }
}

extension Setting {
    /// Whether the setting is about one node's identity, listeners, files or log.
    fileprivate var concernsMachine: Bool {
        let paths = [
            "local_node_id", "local_address", "cluster_name", "seed_addrs", "zone", "insecure", "io_threads",
            "min_initial_members", "network.bind_addr", "network.secret_file",
        ]
        return paths.contains(path)
            || ["network.tls.", "snapshot.", "log.", "resp.", "http.", "otlp."].contains(
                where: path.hasPrefix)
    }

    /// The value in `configuration`, as a document has it.
    fileprivate func value(in configuration: SidecarConfiguration) -> DocumentValue {
        let text = text(of: configuration)
        switch form {
        case .list: return .list(text.split(separator: ",").map { .text(String($0)) })
        case .boolean: return .literal(text)
        case .scalar: return Int(text) == nil ? .text(text) : .literal(text)
        }
    }
}
