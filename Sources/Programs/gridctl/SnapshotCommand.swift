import GridCommandLine
import GridDeterminism
import GridDocument
import GridFolder
import GridIdentity
import GridRuntime
import GridS3
import GridSnapshot

/// Looks at the snapshots in a folder or a bucket, without a node.
struct SnapshotCommand {
    static let operand = CommandOperand(placeholder: "URL", completion: .folder)
    static let accessOptions = [
        CommandOption("--endpoint", "URL", "The S3 server (default: AWS_ENDPOINT_URL, or Amazon S3)."),
        CommandOption("--region", "NAME", "The S3 region (default: AWS_REGION, or us-east-1)."),
        CommandOption(
            "--path-style", "BOOLEAN", "Name the bucket in the path (default: true with an endpoint).",
            completedBy: .words(["true", "false"])),
        CommandOption(
            "--credentials-file", "FILE", "S3 credentials (default: the AWS environment variables).",
            completedBy: .file),
        CommandOption(
            "--ca-file", "FILE",
            "CA certificates of the S3 server (default: AWS_CA_BUNDLE, or the system's).",
            completedBy: .file),
    ]
    static let idOption = CommandOption("--id", "ID", "The snapshot (default: the latest).")

    private let shelf: SnapshotShelf
    private let arguments: CommandArguments

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        self.arguments = arguments
        let text = arguments.operand
        switch text.contains("://") ? SnapshotURL(text) : .folder(text) {
        case nil: throw .misuse("URL must be a folder, \(SnapshotURL.expectation)")
        case .folder(let path): shelf = SnapshotShelf(FolderStore(path: path))
        case .bucket(let bucket, let prefix):
            var access = BucketAccess()
            (access.endpoint, access.region) = (arguments["--endpoint"] ?? "", arguments["--region"] ?? "")
            (access.usesPathStyle, access.credentialsFile) = (
                arguments["--path-style"].flatMap(Bool.init), arguments["--credentials-file"] ?? ""
            )
            access.authoritiesFile = arguments["--ca-file"] ?? ""
            guard (access.usesPathStyle == nil) == (arguments["--path-style"] == nil) else {
                throw .misuse("--path-style takes true or false")
            }
            shelf = SnapshotShelf(
                try Self.attempt { () throws(SnapshotError) in
                    try S3Store(bucket: bucket, prefix: prefix, access)
                })
        }
    }

    func list() throws(CommandProblem) -> CommandResult {
        let (ids, clean) = try Self.attempt { () throws(SnapshotError) in
            (try shelf.ids(), try shelf.cleanIDs())
        }
        var (table, documents) = (
            TextTable("ID", "Time", "State", "Members", "Entries", "Bytes"), [DocumentValue]()
        )
        for id in ids {
            do throws(SnapshotError) {
                let manifest = try shelf.manifest(id)
                let state = Self.state(of: manifest, clean)
                table.append(
                    "\(id)", id.time.timestamp, state, "\(manifest.memberCount)", "\(manifest.entryCount)",
                    "\(manifest.byteCount)")
                documents.append(.map(Self.fields(of: manifest, state: state)))
            } catch {
                guard error.kind != .unavailable else { throw CommandProblem(message: error.description) }
                let state = error.kind == .newerFormat ? "newer-format" : "damaged"
                table.append("\(id)", id.time.timestamp, state, "-", "-", "-")
                documents.append(
                    .map([
                        .init("id", .text("\(id)")), .init("state", .text(state)),
                        .init("problem", .text(error.description)),
                    ]))
            }
        }
        if try arguments.wantsJSON { return CommandResult(text: DocumentValue.list(documents).jsonLine) }
        return CommandResult(text: ids.isEmpty ? "there is no snapshot in \(shelf.store)" : table.text())
    }

    func inspect() throws(CommandProblem) -> CommandResult {
        let manifest = try chosen()
        let clean = try Self.attempt { () throws(SnapshotError) in try shelf.cleanIDs() }
        let parts = manifest.parts
        let fields =
            Self.fields(of: manifest, state: Self.state(of: manifest, clean)) + [
                .init("cluster", .text(manifest.clusterName)),
                .init("tag_fences", .number(manifest.tagFences.count)),
            ]
        guard try !arguments.wantsJSON else {
            let listed = parts.map {
                DocumentValue.map([
                    .init("name", .text($0.name)), .init("entries", .number($0.entryCount)),
                    .init("bytes", .number($0.byteCount)),
                ])
            }
            return CommandResult(text: DocumentValue.map(fields + [.init("parts", .list(listed))]).jsonLine)
        }
        var table = TextTable("Part", "Entries", "Bytes")
        for part in parts { table.append(part.name, "\(part.entryCount)", "\(part.byteCount)") }
        return CommandResult(
            text: fields.map { "\($0.key): \($0.value.jsonLine)\n" }.joined() + "\n" + table.text())
    }

    /// Reads every part; it is no success when one is damaged.
    func verify() throws(CommandProblem) -> CommandResult {
        let manifest = try chosen()
        let problems = try visit(manifest) { _, _, _ in }
        let verdict =
            problems.isEmpty
            ? "is sound: \(manifest.entryCount) entries in" : "is damaged: \(problems.count) of"
        return CommandResult(
            text: (problems + ["snapshot \(manifest.id) \(verdict) \(manifest.parts.count) parts"]).joined(
                separator: "\n"), isSuccess: problems.isEmpty)
    }

    /// Prints what a restore would load now, one JSON object a line.
    func export() throws(CommandProblem) -> CommandResult {
        let manifest = try chosen()
        let lines = ExportedLines(of: manifest, at: arguments.now)
        var output = ""
        let problems = try visit(manifest) { key, metadata, stored in
            output += lines.line(forKey: key, metadata, stored) ?? ""
            if output.utf8.count >= 64 << 10 { StandardStream.output.write(exchange(&output, with: "")) }
        }
        StandardStream.output.write(output)
        guard problems.isEmpty else {
            throw CommandProblem(message: "entries are missing: " + problems.joined(separator: "; "))
        }
        return CommandResult(text: "")
    }

    private func chosen() throws(CommandProblem) -> SnapshotManifest {
        let named = arguments["--id"].map { SnapshotID($0) }
        guard named != .some(nil) else {
            throw .misuse("--id takes the 16 hexadecimal digits that 'gridctl snapshot list' shows")
        }
        return try Self.attempt { () throws(SnapshotError) in
            let latest = named == nil ? try shelf.ids().first : nil
            guard let id = named ?? latest else {
                throw SnapshotError(.refused, "there is no snapshot in \(shelf.store)")
            }
            return try shelf.manifest(id)
        }
    }

    /// Returns what is wrong, a sentence for each part.
    private func visit(_ manifest: SnapshotManifest, _ body: EntryBlock.Visitor) throws(CommandProblem)
        -> [String]
    {
        var problems: [String] = []
        for part in manifest.parts {
            do {
                if let problem = try shelf.visit(part, body) { problems.append(problem.description) }
            } catch {
                throw CommandProblem(message: error.description)
            }
        }
        return problems
    }

    private static func state(of manifest: SnapshotManifest, _ clean: [SnapshotID]) -> String {
        !manifest.isFinal ? "online" : clean.contains(manifest.id) ? "clean" : "outdated"
    }

    private static func fields(of manifest: SnapshotManifest, state: String) -> [DocumentValue.Field] {
        [
            .init("id", .text("\(manifest.id)")), .init("time", .text(manifest.id.time.timestamp)),
            .init("state", .text(state)),
            .init("members", .number(manifest.memberCount)), .init("entries", .number(manifest.entryCount)),
            .init("bytes", .number(manifest.byteCount)),
        ]
    }

    private static func attempt<Output>(_ body: () throws(SnapshotError) -> Output) throws(CommandProblem)
        -> Output
    {
        do { return try body() } catch { throw CommandProblem(message: error.description) }
    }
}
