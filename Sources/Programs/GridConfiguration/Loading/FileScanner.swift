import GridDocument

/// Reads the settings of a YAML or JSON file.
struct FileScanner {
    private(set) var layer = SettingLayer()
    private let fileName: String

    /// The maps that hold settings of their own.
    private static let mapNames: [String] = Setting.all.reduce(into: []) { names, setting in
        if let name = setting.mapName, !names.contains(name) { names.append(name) }
    }

    /// The keys of the maps in the map called `mapName`, or at the top level.
    private static func keysOfMaps(in mapName: String?) -> [String] {
        mapNames.map(Setting.split).filter { $0.mapName == mapName }.map(\.key)
    }

    /// Reads all of `bytes`; `fileName` is used in messages.
    init(_ bytes: [UInt8], fileName: String, parse: DocumentParser) {
        self.fileName = fileName
        if case let directives = RedisDirective.all(in: bytes), !directives.isEmpty {
            report(
                nil, nil,
                "this looks like a redis.conf; write the settings in YAML, such as 'storage.max_memory_mb: 1024'"
            )
            for (line, directive) in directives {
                report(DocumentPosition(line: line, column: 1), directive.name, "use \(directive.equivalent)")
            }
            return
        }
        let sink = DocumentProblemSink()
        let document = parse(bytes, fileName, sink)
        for problem in sink.problems {
            report(problem.position, problem.path.isEmpty ? nil : problem.path, problem.message)
        }
        if let document { scan(document, in: nil) }
        if bytes.allSatisfy(" \t\r\n".utf8.contains) {
            let origin = SettingOrigin.file(name: fileName, position: nil)
            layer.warnings.append(ConfigurationProblem(origin, "the file is empty, so it sets nothing"))
        }
    }

    /// Reads the settings in `document`, a part of the file of that name.
    init(_ document: DocumentNode, fileName: String) {
        self.fileName = fileName
        scan(document, in: nil)
    }

    /// Reads the map called `mapName`, or the whole file.
    private mutating func scan(_ node: DocumentNode, in mapName: String?) {
        if mapName != nil, node.isEmpty || node.isNull { return }
        guard case .map(let fields) = node.content else {
            let keys = Self.keys(in: mapName).prefix(3).joined(separator: ", ")
            report(
                node.position, mapName,
                "expected a map of settings such as \(keys), found \(node.spellingWithCause)")
            return
        }
        for field in fields {
            let path = mapName.map { "\($0).\(field.key)" } ?? field.key
            // A key may be a dotted path, as the reference spells settings.
            if Self.mapNames.contains(path) {
                scan(field.value, in: path)
            } else if let index = Setting.index(of: Setting.path(formerlyNamed: path) ?? path) {
                assign(field, to: index)
            } else if let known = GridKVField.all.first(where: { $0.path == path }) {
                if field.value.isNull { continue }
                let origin = SettingOrigin.file(name: fileName, position: field.value.position)
                layer.gridKVAssignments.append(
                    GridKVAssignment(field: known, input: field.value, origin: origin))
            } else {
                reportUnknown(field, path, in: mapName)
            }
        }
    }

    private mutating func assign(_ field: DocumentField, to index: Int) {
        let setting = Setting.all[index]
        if let first = layer.assignments.first(where: { $0.index == index }) {
            report(
                field.keyPosition, setting.path,
                "duplicate setting, first set on line \(first.input.position.line)")
            return
        }
        // `Null` and `NULL` are valid names, so they mean YAML's null only for a list or a setting that does not accept them as a value.
        let isOtherNull = ["Null", "NULL"].contains { field.value.content == .scalar($0, isQuoted: false) }
        if field.value.isNull || isOtherNull && (setting.form == .list || !setting.accepts(field.value)) {
            return
        }
        let origin = SettingOrigin.file(name: fileName, position: field.value.position)
        layer.assignments.append(SettingAssignment(index: index, input: field.value, origin: origin))
    }

    /// Reports an unknown key, with a hint at the setting or the place that was probably meant.
    private mutating func reportUnknown(_ field: DocumentField, _ path: String, in mapName: String?) {
        let shown = path.clippedForMessage
        if let elsewhere = Setting.all.first(where: { $0.path == field.key || $0.key == field.key }) {
            let place = elsewhere.mapName.map { "in the map \($0)" } ?? "at the top level"
            report(field.keyPosition, shown, "this setting belongs \(place), as \(elsewhere.key)")
            return
        }
        if mapName != "network", mapName != "http", let directive = RedisDirective(named: field.key) {
            return report(field.keyPosition, shown, "this is a setting of Redis; use \(directive.equivalent)")
        }
        if let meant = Setting.paraphrased(as: path),
            meant.mapName != mapName || !path.contains("_") && !path.contains("-")
        {
            return report(field.keyPosition, shown, "unknown setting; did you mean \(meant.path)?")
        }
        report(field.keyPosition, shown, unknownName(field.key, of: "setting", among: Self.keys(in: mapName)))
    }

    private static func keys(in mapName: String?) -> [String] {
        Setting.all.filter { $0.mapName == mapName }.map(\.key) + keysOfMaps(in: mapName)
    }

    private mutating func report(_ position: DocumentPosition?, _ path: String?, _ message: String) {
        layer.problems.append(
            ConfigurationProblem(.file(name: fileName, position: position), path: path, message))
    }
}
