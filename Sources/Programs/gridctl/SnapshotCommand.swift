import GridCommandLine
import GridDeterminism
import GridDocument
import GridFolder
import GridIdentity
import GridReplication
import GridRuntime
import GridS3
import GridSnapshotFormat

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
    static let choiceOptions = [
        CommandOption("--id", "ID", "The snapshot (default: the one that a restore would choose)."),
        CommandOption("--cluster", "NAME", "The cluster, if the place has snapshots of several."),
    ]
    static let requiredIDOption = CommandOption(
        "--id", "ID", "The snapshot, as 'gridctl snapshot list' shows it.")
    static let skipOption = CommandOption(
        "--skip-damaged", "", "Leave out damaged and missing parts instead of refusing the snapshot.")

    private let shelf: SnapshotShelf
    private let arguments: CommandArguments

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        self.arguments = arguments
        let text = arguments.operand
        switch text.contains("://") ? SnapshotURL(text) : .folder(text) {
        case nil: throw .misuse("URL must be a folder, \(SnapshotURL.expectation)")
        case .folder(let path): shelf = SnapshotShelf(FolderStore(path: path, keepsOwner: true))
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
        let listing = try listing()
        return CommandResult(text: try arguments.wantsJSON ? listing.document.jsonLine : listing.text)
    }

    func inspect() throws(CommandProblem) -> CommandResult {
        let listing = try listing()
        let (snapshot, problems) = try chosen(in: listing)
        Self.warn(of: problems)
        let parts = snapshot.layers.flatMap(\.parts)
        let fields =
            listing.fields(of: snapshot) + [
                .init("tag_fences", .number(snapshot.manifest.tagFences.count))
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

    /// Reads every part, and fails if a restore would skip anything.
    func verify() throws(CommandProblem) -> CommandResult {
        let (snapshot, skipped) = try chosen()
        let (problems, parts) = (try visit(snapshot) { _, _, _ in }, snapshot.layers.flatMap(\.parts))
        let verdict =
            !problems.isEmpty
            ? "is damaged: \(problems.count) of"
            : snapshot.isImpaired
                ? "cannot be restored whole, although nothing is wrong with its"
                : "is sound: \(parts.reduce(0) { $0 + $1.entryCount }) entries in"
        return CommandResult(
            text: (skipped + problems + ["snapshot \(snapshot.id) \(verdict) \(parts.count) parts"]).joined(
                separator: "\n"), isSuccess: (skipped + problems).isEmpty)
    }

    /// Prints what a restore would load now, one JSON object a line.
    func export() throws(CommandProblem) -> CommandResult {
        let (snapshot, skipped) = try chosen()
        Self.warn(of: skipped)
        let lines = ExportedLines(of: snapshot.manifest, at: arguments.now)
        var (output, printed) = ("", Set<UInt64>())
        var writeProblem: String?
        func flush() {
            writeProblem = writeProblem ?? StandardStream.output.problem(writing: output)
            output = ""
        }
        let problems = try visit(snapshot) { key, metadata, stored in
            if !snapshot.ancestry.layers.isEmpty {
                var hash = StableHash()
                hash.combine(key)
                guard printed.insert(hash.value).inserted else { return }
            }
            output += lines.line(forKey: key, metadata, stored) ?? ""
            if output.utf8.count >= 64 << 10 { flush() }
        }
        flush()
        if let writeProblem {
            throw CommandProblem(
                message: "the export is incomplete: cannot write to standard output: \(writeProblem); "
                    + "make room there and export again")
        }
        guard problems.isEmpty else {
            throw CommandProblem(message: "entries are missing: " + problems.joined(separator: "; "))
        }
        return CommandResult(text: "")
    }

    func restore() throws(CommandProblem) -> CommandResult {
        let id = try requiredID()
        return try Self.attempt { () throws(SnapshotError) in
            let manifest = try shelf.manifest(id)
            let (copy, skipped) = try shelf.promote(
                manifest, skipsDamaged: arguments.contains(Self.skipOption.name), at: arguments.now)
            Self.warn(of: skipped.map { "left out: \($0)" })
            return CommandResult(
                text:
                    "snapshot \(id) is saved again as \(copy), which cluster \(manifest.clusterName) restores at its next start"
            )
        }
    }

    func remove() throws(CommandProblem) -> CommandResult {
        let id = try requiredID()
        return try Self.attempt { () throws(SnapshotError) in
            var retention = try Retention(of: "", on: shelf)
            guard try shelf.ids().contains(id) else {
                throw SnapshotError(.refused, "there is no snapshot \(id) in \(shelf.store)")
            }
            try retention.remove(id)
            return CommandResult(text: "snapshot \(id) is removed")
        }
    }

    private func listing() throws(CommandProblem) -> SnapshotListing {
        try Self.attempt { () throws(SnapshotError) in try SnapshotListing(shelf) }
    }

    private func requiredID() throws(CommandProblem) -> SnapshotID {
        guard let id = arguments["--id"].flatMap({ SnapshotID($0) }) else {
            throw .misuse("--id takes the 16 hexadecimal digits that 'gridctl snapshot list' shows")
        }
        return id
    }

    /// The named snapshot or the one that a restore would choose, and what a restore would skip on its way there.
    private func chosen(in listing: SnapshotListing? = nil) throws(CommandProblem) -> (
        Snapshot, skipped: [String]
    ) {
        let named = arguments["--id"] == nil ? nil : try requiredID()
        let cluster = named == nil ? try cluster(in: listing) : ""
        var skipped: [String] = []
        let snapshot = try Self.attempt { () throws(SnapshotError) in
            let found: SnapshotManifest? =
                if let named {
                    try shelf.manifest(named)
                } else {
                    try shelf.latest {
                        $0 == cluster
                    } skip: { id, error in
                        if cluster.isEmpty || id.mayBelong(to: cluster) { skipped.append(error.description) }
                    }
                }
            guard let found else {
                let absence =
                    "there is no snapshot\(cluster.isEmpty ? "" : " of cluster \(cluster)") in \(shelf.store)"
                throw SnapshotError(.refused, skipped.first ?? absence)
            }
            // An earlier snapshot is shown as 'gridctl snapshot restore' would bring it back.
            let isLatest = named == nil ? true : try shelf.latest { $0 == found.clusterName }?.id == found.id
            return try isLatest
                ? shelf.restorable(found) { skipped.append($0.description) }
                : shelf.snapshot(of: found) { skipped.append($0.description) }
        }
        return (snapshot, skipped)
    }

    /// The cluster that `--cluster` names, or else the only one with snapshots; empty when there is no intact snapshot.
    private func cluster(in listing: SnapshotListing?) throws(CommandProblem) -> String {
        if let name = arguments["--cluster"] { return name }
        let clusters = if let listing { listing.clusters } else { try self.listing().clusters }
        guard clusters.count < 2 else {
            throw .misuse(
                "there are snapshots of several clusters (\(clusters.joined(separator: ", "))); use --cluster or --id"
            )
        }
        return clusters.first ?? ""
    }

    /// Passes `body` the entries that no later layer supersedes; returns a message for each damaged part.
    private func visit(_ snapshot: Snapshot, _ body: EntryBlock.Visitor) throws(CommandProblem) -> [String] {
        var problems: [String] = []
        for layer in snapshot.layers {
            for part in layer.parts {
                do {
                    let problem = try shelf.visit(part) {
                        if !layer.changed.mayContain($0) { body($0, $1, $2) }
                    }
                    if let problem { problems.append(problem.description) }
                } catch {
                    throw CommandProblem(message: error.description)
                }
            }
        }
        return problems
    }

    private static func warn(of problems: [String]) {
        for problem in problems { StandardStream.error.write("warning: \(problem)\n") }
    }

    private static func attempt<Output>(_ body: () throws(SnapshotError) -> Output) throws(CommandProblem)
        -> Output
    {
        do { return try body() } catch { throw CommandProblem(message: error.description) }
    }
}
