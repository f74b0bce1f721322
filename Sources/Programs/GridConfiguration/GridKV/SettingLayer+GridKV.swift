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
        if mayBeGridKV { layer.dropZeros() }
        for assignment in gridKVAssignments { layer.translate(assignment) }
        if mayBeGridKV { for index in layer.assignments.indices { layer.readNanoseconds(at: index) } }
        for index in layer.assignments.indices { layer.substituteWord(at: index) }
        return layer
    }

    private func sets(_ path: String) -> Bool {
        assignments.contains { Setting.all[$0.index].path == path }
    }

    /// Drops the zeros that select a default in GridKV, warning of all but empty strings, since 0 may have meant "none" or "no limit".
    private mutating func dropZeros() {
        for assignment in assignments
        where assignment.isZeroOfGridKV && assignment.input.text?.isEmpty == false {
            let setting = Setting.all[assignment.index]
            let message = "0 is not valid here; using the default, as GridKV does"
            warnings.append(ConfigurationProblem(assignment.origin, path: setting.path, message))
        }
        assignments.removeAll(where: \.isZeroOfGridKV)
    }

    /// Go writes a duration as a number of nanoseconds; less than a millisecond is more likely a missing unit.
    private mutating func readNanoseconds(at index: Int) {
        let (assignment, setting) = (assignments[index], Setting.all[assignments[index].index])
        guard let count = assignment.input.text.flatMap({ Int64($0) }), count >= 1_000_000 else { return }
        let duration = ScalarSpelling.duration(.nanoseconds(count))
        let input = DocumentNode(.scalar(duration, isQuoted: false), at: assignment.input.position)
        guard !setting.accepts(assignment.input), setting.accepts(input) else { return }
        assignments[index].input = input
        let other = DocumentNode(.scalar("\(count)ms", isQuoted: false), at: input.position)
        // If the file has a GridKV-only field, the number is certainly nanoseconds. Otherwise it may be milliseconds.
        guard gridKVAssignments.isEmpty, setting.accepts(other) else {
            let message = "read as nanoseconds, as Go writes them: \(duration)"
            return warnings.append(ConfigurationProblem(assignment.origin, path: setting.path, message))
        }
        problems.append(
            ConfigurationProblem(
                assignment.origin, path: setting.path,
                "\(count) is ambiguous; write \(ScalarSpelling.duration(.milliseconds(count))) if it counts milliseconds, "
                    + "or \(duration) if it counts nanoseconds, as in GridKV"))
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
    fileprivate var text: String? { if case .scalar(let text, isQuoted: _) = content { text } else { nil } }

    /// Whether this is what Go writes for a number or a duration that is not set: `0`, `""` or `"0s"`.
    fileprivate var isZero: Bool {
        guard let text, !isEmpty, template == nil else { return false }
        return text.isEmpty || ScalarParser.duration(text) == .success(.zero)
    }
}
