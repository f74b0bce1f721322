import GridCommandLine
import GridDocument
import GridIdentity

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// The commands that query or control a running node through its HTTP port.
struct NodeCommand: Equatable {
    enum Question: Equatable {
        case status
        case members
        case ring
        case statistics
        case hotKeys
        case snapshots
        /// The owners of a key in the database that a Redis client selects by the number `keySpace`.
        case explain(key: String, keySpace: Int)

        /// The HTTP path that answers the question.
        var path: String {
            switch self {
            case .status: "/v1/cluster?sync=true"
            case .members: "/v1/cluster"
            case .ring: "/v1/ring"
            case .snapshots: "/v1/snapshot"
            case .statistics, .hotKeys: "/v1/stats"
            case .explain(let key, let keySpace):
                "/v1/owners/\(PercentCoding.segment(key.utf8))?database=\(keySpace)"
            }
        }
    }

    static let standardAddress = "http://127.0.0.1:7980"
    /// The timeout for a node to save, hand off its slots and exit, which is longer than its settings can allow.
    private static let leaveTimeout = Duration.seconds(3 * 86_400)

    let client: NodeClient
    /// Whether to print what the node answers rather than a table.
    let wantsJSON: Bool
    private let hasColours: Bool

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        let address = arguments["--address"] ?? Self.standardAddress
        let token = try arguments["--token-file"].map(Self.readFirstLine)
        client = NodeClient(address: Self.url(of: address), token: token)
        hasColours = arguments.hasColours
        wantsJSON = try arguments.wantsJSON
    }

    /// The base URL for an address: with a scheme, and without the trailing slash that browsers add.
    static func url(of address: String) -> String {
        var url = address.contains("://") ? address : "http://\(address)"
        while url.hasSuffix("/") { url.removeLast() }
        return url
    }

    // MARK: Questions

    /// Queries the node, and returns its answer as text or JSON.
    func ask(_ question: Question) throws(CommandProblem) -> CommandResult {
        if wantsJSON { return CommandResult(text: try json(question.path)) }
        let answer = try client.document(
            question == .ring || question == .status ? "/v1/cluster" : question.path)
        let text =
            switch question {
            case .status:
                NodeReport.status(of: answer, try client.document("/v1/load"), hasColours: hasColours)
            case .members: NodeReport.members(of: answer).text(hasColours: hasColours)
            case .ring: NodeReport.ring(of: answer)
            case .statistics: NodeReport.statistics(of: answer)
            case .hotKeys: NodeReport.hotKeys(of: answer)
            case .snapshots: NodeReport.snapshots(of: answer)
            case .explain(let key, _): NodeReport.explanation(of: key, answer, hasColours: hasColours)
            }
        return CommandResult(text: text)
    }

    /// Runs `gridctl doctor`, which fails if it finds any problem.
    func diagnose() throws(CommandProblem) -> CommandResult {
        let diagnosis = Diagnosis(
            cluster: try client.document("/v1/cluster"), load: try client.document("/v1/load"))
        return CommandResult(
            text: wantsJSON ? String(diagnosis.document.jsonText.dropLast()) : diagnosis.text,
            isSuccess: diagnosis.findings.isEmpty)
    }

    /// The node's response at `path`, unparsed and without its final newline.
    private func json(_ path: String) throws(CommandProblem) -> String {
        String(decoding: try client.ask(path).dropLast(), as: UTF8.self)
    }

    /// Runs `gridctl safe-to-stop`, which fails if the node cannot be stopped safely.
    func checkSafety() throws(CommandProblem) -> CommandResult {
        let report = try client.document("/v1/safe-to-stop")
        let isSafe = report["is_safe"].text == "true"
        return CommandResult(
            text: wantsJSON ? try json("/v1/safe-to-stop") : NodeReport.safety(of: report), isSuccess: isSafe)
    }

    // MARK: Changes

    /// Marks the node as not ready, and waits up to `--wait` seconds for its Redis clients to disconnect.
    ///
    /// With `--wait`, the command fails if clients remain.
    func drain(_ arguments: CommandArguments) throws(CommandProblem) -> CommandResult {
        let waitInSeconds = try arguments.count("--wait", in: 0...86_400, standard: 0)
        var clientCount = try client.document("/v1/drain", by: "PUT")["clients"].count
        for _ in 0..<waitInSeconds where clientCount > 0 {
            sleep(1)
            clientCount = try client.document("/v1/drain")["clients"].count
        }
        return CommandResult(
            text: "the node is drained and reports not ready; \(clientCount) Redis clients are connected",
            isSuccess: waitInSeconds == 0 || clientCount == 0)
    }

    func resume() throws(CommandProblem) -> CommandResult {
        try client.ask("/v1/drain", by: "DELETE")
        return CommandResult(text: "the node is no longer drained")
    }

    func saveSnapshot() throws(CommandProblem) -> CommandResult {
        var slowClient = client
        slowClient.timeout = .seconds(86_400)
        guard !wantsJSON else {
            return CommandResult(
                text: String(
                    decoding: try slowClient.ask("/v1/snapshot", by: "PUT").dropLast(), as: UTF8.self))
        }
        let saved = try slowClient.document("/v1/snapshot", by: "PUT")
        return CommandResult(
            text:
                "saved snapshot \(saved["id"].text): \(saved["entries"].text) entries, \(saved["bytes"].text) bytes"
        )
    }

    /// Makes the node leave the cluster, and waits until its process has ended.
    func leave(isRestart: Bool) throws(CommandProblem) -> CommandResult {
        let startTime = try client.startTime()
        try client.ask(isRestart ? "/v1/leave?restart=true" : "/v1/leave", by: "PUT")
        let deadline = ContinuousClock.now + Self.leaveTimeout
        while ContinuousClock.now < deadline {
            if client.hasEnded(processOf: startTime) {
                return CommandResult(text: "the node has left the cluster and exited")
            }
            sleep(1)
        }
        throw CommandProblem(message: "the node is still running after \(Self.leaveTimeout)")
    }

    /// Makes the cluster forget a dead member permanently.
    func forget(_ name: String) throws(CommandProblem) -> CommandResult {
        try client.ask("/v1/members/\(PercentCoding.segment(name.utf8))", by: "DELETE")
        return CommandResult(text: "the member is forgotten; if it returns, it discards its entries")
    }

    /// Invalidates one of the `tags` or `namespaces`.
    func invalidate(_ name: String, among kind: String) throws(CommandProblem) -> CommandResult {
        try client.ask("/v1/\(kind)/\(PercentCoding.segment(name.utf8))", by: "DELETE")
        return CommandResult(text: "")
    }

    /// Prints the log level if `level` is empty, and sets it otherwise.
    func logLevel(_ level: String) throws(CommandProblem) -> CommandResult {
        guard !level.isEmpty else { return CommandResult(text: try json("/v1/log-level")) }
        try client.ask("/v1/log-level", by: "PUT", body: level)
        return CommandResult(text: "")
    }

    /// The first line of a file with a secret.
    static func readFirstLine(_ path: String) throws(CommandProblem) -> String {
        // Safe because `fopen` does not keep the pointer, and the stream is closed only on return.
        guard let file = unsafe fopen(path, "r") else { throw CommandProblem(message: "cannot read \(path)") }
        defer { unsafe fclose(file) }
        var bytes: [UInt8] = []
        while bytes.count < 4_096, case let byte = unsafe getc(file), byte != EOF, byte != 10 {
            bytes.append(UInt8(truncatingIfNeeded: byte))
        }
        if bytes.last == 13 { bytes.removeLast() }
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { bytes.removeFirst(3) }
        return String(decoding: bytes, as: UTF8.self)
    }
}
