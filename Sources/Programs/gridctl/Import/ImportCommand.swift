import GridCommandLine
import GridDeterminism
import GridDocument
import GridHTTPClient
import GridRDB
import GridRuntime
import GridStore

/// Copies the keys of a running Redis, Valkey or GridCache, or of the files of Redis, into a cluster.
struct ImportCommand {
    static let options =
        BenchCommand.targetOptions + [
            CommandOption("--tls", "", "Connect to the target with TLS; implied by the next three options."),
            file("--ca-file", "CA certificates for the target (default: those of the system)."),
            file("--certificate-file", "Client certificate for the target."),
            file("--key-file", "Private key of --certificate-file."),
            file("--source-password-file", "File whose first line is the password of the source."),
            file(
                "--source-ca-file", "CA certificates for a rediss:// source (default: those of the system)."),
            file("--source-certificate-file", "Client certificate for a rediss:// source."),
            file("--source-key-file", "Private key of --source-certificate-file."),
            CommandOption("--prefix", "TEXT", "Import only the keys that start with TEXT."),
            CommandOption("--rate", "COUNT", "Import at most COUNT keys per second (default: no limit)."),
            CommandOption("--replace", "", "Overwrite keys that the target already has."),
            CommandOption("--strict", "", "Exit with 1 if anything wanted is skipped or evicted."),
            CommandOption("--without-tags", "", "Import the keys of a GridCache source without their tags."),
            CommandOption(
                "--max-value-size", "SIZE", "Skip larger values without loading them (default: 64MiB)."),
        ]

    private enum Source {
        case file(String)
        case server(RedisEndpoint)
    }

    private let source: Source
    private let target: RedisEndpoint
    private let prefix: [UInt8]
    private let keysPerSecond: Int?
    private let replaces: Bool
    private let copiesTags: Bool
    private let isStrict: Bool
    private let limits: RDBLimits
    private let wantsJSON: Bool

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        wantsJSON = try arguments.wantsJSON
        (prefix, replaces) = (Array((arguments["--prefix"] ?? "").utf8), arguments.contains("--replace"))
        (copiesTags, isStrict) = (!arguments.contains("--without-tags"), arguments.contains("--strict"))
        keysPerSecond =
            arguments.contains("--rate")
            ? try arguments.count("--rate", in: 1...100_000_000, standard: 1) : nil
        limits = RDBLimits(
            maximumByteCount: try ScalarKind.byteCount(in: 1...StoreConfiguration.maximumValueByteCountLimit)
                .parse(arguments["--max-value-size"] ?? "64MiB")
                .mapError { CommandProblem.misuse("--max-value-size: \($0)") }.get(),
            maximumElementCount: CollectionKind.maximumElementCount)
        target = try Self.target(arguments)
        source = try Self.source(arguments)
        if case .server(let endpoint) = source, endpoint.coincides(with: target) {
            throw .misuse(
                "the source and the target are both \(target.address); set --target to a GridCache node")
        }
    }

    func run() throws(CommandProblem) -> CommandResult {
        let start = SystemClock().monotonic
        var progress = ImportProgress()
        let copy: (inout Importer) throws(CommandProblem) -> Void
        switch source {
        case .file(let path):
            let file = try FileSource(path)
            // Test the connection first, so that a wrong target fails before the slow check of a large file.
            _ = try connect()
            defer { progress.end() }
            do throws(CommandProblem) { copy = try file.prepare(within: limits, showing: &progress) } catch {
                throw CommandProblem(message: error.message + "; nothing was imported")
            }
        case .server(let endpoint): copy = try LiveSource(endpoint, copiesTags: copiesTags).copy
        }
        var importer = Importer(to: try connect(), prefix: prefix, limits: limits, progress: progress)
        var problem: CommandProblem?
        do throws(CommandProblem) { try copy(&importer) } catch { problem = error }
        importer.finish(after: problem)
        let (summary, duration) = (importer.summary, SystemClock().monotonic.elapsed(since: start))
        if let failure = summary.failure { StandardStream.error.write("gridctl: \(failure)\n") }
        return CommandResult(
            text: wantsJSON ? summary.json(after: duration) : summary.text(after: duration),
            isSuccess: isStrict ? summary.isLossless : summary.hasEveryKey)
    }

    private func connect() throws(CommandProblem) -> ImportTarget {
        try ImportTarget(target, replaces: replaces, keysPerSecond: keysPerSecond)
    }

    // MARK: Options

    private static func file(_ name: String, _ documentation: String) -> CommandOption {
        CommandOption(name, "FILE", documentation, completedBy: .file)
    }

    private static func target(_ arguments: CommandArguments) throws(CommandProblem) -> RedisEndpoint {
        let text = arguments["--target"] ?? "127.0.0.1:6379"
        guard
            var target = try? RedisEndpoint(
                url: text.contains("://") ? text : "redis://" + text, of: "--target"),
            target.database == nil
        else { throw .misuse("--target takes an address such as 10.0.0.1:6379") }
        if let user = arguments["--user"] { target.user = Array(user.utf8) }
        if let path = arguments["--password-file"] {
            target.password = Array(try NodeCommand.readFirstLine(path).utf8)
        }
        let files = try encryption(arguments, prefix: "--")
        if files != nil || arguments.contains("--tls") {
            target.encryption = files ?? .init(authorities: nil, certificate: nil, key: nil)
        }
        return target
    }

    private static func source(_ arguments: CommandArguments) throws(CommandProblem) -> Source {
        let files = try encryption(arguments, prefix: "--source-")
        var source =
            arguments.operand.contains("://") ? try RedisEndpoint(url: arguments.operand, of: "SOURCE") : nil
        guard files == nil || source?.encryption != nil else {
            throw .misuse("certificates for the source need a rediss:// URL")
        }
        if let files { source?.encryption = files }
        if let path = arguments["--source-password-file"] {
            guard var server = source else { throw .misuse("--source-password-file needs a redis:// URL") }
            // With the password in a file, a lone word before the @ is the user.
            (server.user, server.password) = (
                server.user ?? server.password, Array(try NodeCommand.readFirstLine(path).utf8)
            )
            source = server
        }
        return source.map { .server($0) } ?? .file(arguments.operand)
    }

    /// `nil` when none of the files is named.
    private static func encryption(_ arguments: CommandArguments, prefix: String) throws(CommandProblem)
        -> ServerConnection.Encryption?
    {
        let paths = ["ca-file", "certificate-file", "key-file"].map { arguments[prefix + $0] }
        guard paths[1] != nil || paths[2] == nil else {
            throw .misuse("\(prefix)key-file needs \(prefix)certificate-file")
        }
        guard paths.contains(where: { $0 != nil }) else { return nil }
        return .init(authorities: paths[0], certificate: paths[1], key: paths[2])
    }
}
