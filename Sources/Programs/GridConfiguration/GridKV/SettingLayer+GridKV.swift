private import GridDocument

extension SettingLayer {
    /// Whether the layer may be a GridKV file: it has a field that only GridKV has, or both that GridKV requires.
    var mayBeGridKV: Bool {
        !gridKVAssignments.isEmpty || GridKVField.requiredPaths.allSatisfy(sets)
    }

    /// The layer of a file, with GridKV's fields and values turned into settings or warnings.
    ///
    /// Only what would otherwise be refused changes. Variables must be expanded already.
    var translatedFromGridKV: SettingLayer {
        var layer = self
        if mayBeGridKV { layer.assignments.removeAll(where: \.isZeroOfGridKV) }
        for assignment in gridKVAssignments { layer.translate(assignment) }
        for index in layer.assignments.indices { layer.substituteWord(at: index) }
        return layer
    }

    private func sets(_ path: String) -> Bool {
        assignments.contains { Setting.all[$0.index].path == path }
    }

    private mutating func translate(_ assignment: GridKVAssignment) {
        func warn(_ message: String) {
            warnings.append(ConfigurationProblem(assignment.origin, path: assignment.field.path, message))
        }
        switch assignment.field.fate {
        case .ignored(let reason):
            warn("GridKV field with no effect: \(reason)")
        case .renamed(let path):
            guard !sets(path) else { return warn("GridKV field with no effect: \(path) is set") }
            if !assignment.input.isZero { set(path, as: assignment) }
        case .disablesAuthentication:
            switch ScalarKind.boolean.parse(assignment.input) {
            case .failure(let problem):
                problems.append(
                    ConfigurationProblem(assignment.origin, path: assignment.field.path, problem.message))
            case .success(false):
                warn("GridKV field with no effect: network.secret_file or network.tls enables authentication")
            case .success(true):
                guard !sets("insecure") else { return warn("GridKV field with no effect: insecure is set") }
                set("insecure", as: assignment)
                warn(
                    "read as insecure: true, which also allows unauthenticated Redis and HTTP listeners beyond loopback"
                )
            }
        }
    }

    private mutating func set(_ path: String, as assignment: GridKVAssignment) {
        guard let index = Setting.index(of: path) else { preconditionFailure("there is no setting \(path)") }
        assignments.append(
            SettingAssignment(index: index, input: assignment.input, origin: assignment.origin))
    }

    private mutating func substituteWord(at index: Int) {
        let assignment = assignments[index]
        guard case .scalar(let text, isQuoted: _) = assignment.input.content,
            let row = GridKVField.substitutes.first(where: {
                $0.path == Setting.all[assignment.index].path && $0.word == text.lowercased()
            })
        else { return }
        assignments[index].input = DocumentNode(
            .scalar(row.substitute, isQuoted: false), at: assignment.input.position)
        warnings.append(
            ConfigurationProblem(
                assignment.origin, path: row.path,
                "GridKV's '\(row.word)' does not exist here; using '\(row.substitute)'"))
    }
}

extension SettingAssignment {
    /// Whether the value selects the default in GridKV, and is invalid here.
    fileprivate var isZeroOfGridKV: Bool {
        let setting = Setting.all[index]
        return GridKVField.sharedPaths.contains(setting.path)
            && !GridKVField.requiredPaths.contains(setting.path)
            && input.isZero && !setting.accepts(input)
    }
}

extension DocumentNode {
    /// Whether this is what Go writes for a number or a duration that is not set: `0`, `""` or `"0s"`.
    fileprivate var isZero: Bool {
        guard case .scalar(let text, isQuoted: _) = content, !isEmpty, template == nil else { return false }
        return text.isEmpty || ScalarParser.duration(text) == .success(.zero)
    }
}
