import GridCommandLine
import GridDeterminism
import GridDocument
import GridRuntime
import GridTraces

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Records the requests of a cluster's clients in one file, for `gridsim plan`.
///
/// The file is CSV with every request for a sample of the keys, and only a count of the other reads. A key appears as its length,
/// its slot and a prefix of its salted SHA-256 hash; the random salt is not stored. The file stays usable however the recording
/// ends, but the command fails if a node has stopped answering.
struct RecordCommand {
    static let options = [
        CommandOption("--duration", "DURATION", "How long to record, up to 168h (default: 60s)."),
        CommandOption("--sample", "SHARE", "Share of the keys whose requests are recorded (default: 10%)."),
        CommandOption("--max-size", "SIZE", "End the recording at this file size (default: 256MiB)."),
        CommandOption(
            "--nodes", "ADDRESSES",
            "The http.bind_addr of all nodes, separated by commas (default: each member's host, with the port of --address)."
        ),
    ]

    private static let pollMicroseconds: UInt32 = 100_000
    /// A node's thread may record a request up to this long after it read the clock, so newer rows are held back for sorting.
    private static let delayInMilliseconds: UInt64 = 200
    /// Room in the file for saying why it ends.
    private static let endingByteCount = 400

    private let first: NodeClient
    private let addresses: [String]?
    private let path: String
    private let duration: Duration
    private let partsPerMillion: Int
    private let maximumByteCount: Int

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        func value<Value>(_ name: String, _ kind: ScalarKind<Value>, standard: String) throws(CommandProblem)
            -> Value
        {
            try kind.parse(arguments[name] ?? standard).mapError { CommandProblem.misuse("\(name): \($0)") }
                .get()
        }
        (first, path) = (try NodeCommand(arguments).client, arguments.operand)
        addresses = arguments["--nodes"]?.split(separator: ",").map { NodeCommand.url(of: String($0)) }
        guard addresses != [] else { throw .misuse("--nodes names no address") }
        duration = try value(
            "--duration", .duration(in: .milliseconds(100) ... .seconds(7 * 86_400)), standard: "60s")
        partsPerMillion = try value("--sample", .fraction(inPartsPerMillion: 1...1_000_000), standard: "10%")
        maximumByteCount = try value("--max-size", .byteCount(in: 4 << 10...1 << 40), standard: "256MiB")
    }

    func run() throws(CommandProblem) -> CommandResult {
        var (nodes, gap) = try begin()
        defer { for index in nodes.indices { try? nodes[index].fetch(ends: true) } }
        // Safe because `open` does not keep the pointer.
        let file =
            path == "-"
            ? dup(STDOUT_FILENO) : unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw failure(ofFile: "create") }
        defer { close(file) }
        let sample = ScalarSpelling.fraction(partsPerMillion: partsPerMillion * 100) + "%"
        if let gap { StandardStream.error.write("warning: the recording \(gap)\n") }
        let note = gap.map { TraceDecoder.noteMark + $0.prefix(200) + "\n" } ?? ""
        let header = Array(
            "\(TraceDecoder.sampleMark)\(sample) of the keys\n\(note)\(TraceDecoder.recordingHeader)\n".utf8)
        try write(header, to: file)
        var (byteCount, rowCount, isFull, isOver, problem) = (
            header.count, 0, false, false, CommandProblem?.none
        )
        let end = SystemClock().monotonic + duration
        while !isOver, !isFull, problem == nil {
            usleep(Self.pollMicroseconds)
            isOver = SystemClock().monotonic >= end
            for index in nodes.indices where problem == nil {
                do throws(CommandProblem) { try nodes[index].fetch(ends: isOver) } catch { problem = error }
            }
            let complete = nodes.map(\.completeUntil).min() ?? 0
            let bound = isOver && problem == nil ? .max : complete - min(complete, Self.delayInMilliseconds)
            var bytes: [UInt8] = []
            for row in nodes.indices.flatMap({ nodes[$0].takeRows(before: bound) }).sorted(by: {
                $0.milliseconds < $1.milliseconds
            }) {
                isFull = byteCount + bytes.count + row.bytes.count + Self.endingByteCount > maximumByteCount
                if isFull { break }
                bytes += row.bytes
                rowCount += 1
            }
            try write(bytes, to: file)
            byteCount += bytes.count
        }
        let reason =
            problem.map { String($0.message.prefix { $0 != ";" }) }
            ?? (isFull ? "the file reached --max-size" : nil)
        if let reason {
            try write(
                Array(
                    (TraceDecoder.noteMark + "ended early: " + reason).utf8.prefix(Self.endingByteCount - 1))
                    + [10], to: file)
        }
        StandardStream.error.write(
            "recorded \(rowCount) requests to \(sample) of the keys, at \(nodes.count) node\(nodes.count == 1 ? "" : "s")"
                + (reason.map { "; ended early: \($0)" } ?? "") + "\n")
        return CommandResult(text: "", isSuccess: problem == nil)
    }

    /// Starts recording at every member, or at those of `--nodes`; `gap` names the members that this leaves out.
    private func begin() throws(CommandProblem) -> (nodes: [RecordedNode], gap: String?) {
        let entry = addresses.map { NodeClient(address: $0[0], token: first.token) } ?? first
        let cluster = try entry.document("/v1/cluster")
        let members = cluster["members"].items.filter { !["dead", "left"].contains($0["state"].text) }
        let guessed = members.map {
            $0["name"].text == cluster["node"].text ? entry.address : url(onHostOf: $0["address"].text)
        }
        let salt = (0..<2).map { _ in String(SystemEntropy.seed() | 1 << 63, radix: 16) }.joined()
        var nodes: [RecordedNode] = []
        do throws(CommandProblem) {
            for address in addresses ?? guessed {
                let node = try RecordedNode(
                    NodeClient(address: address, token: first.token), salt: salt,
                    partsPerMillion: partsPerMillion)
                if !nodes.contains(where: { $0.name == node.name }) { nodes.append(node) }
            }
            let missing = members.map { $0["name"].text }.filter { name in !nodes.contains { $0.name == name }
            }
            guard !missing.isEmpty else { return (nodes, nil) }
            let names = missing.map(JSONText.quoted).joined(separator: ", ")
            guard addresses != nil else {
                throw CommandProblem(message: "cannot find the HTTP port of \(names)")
            }
            return (nodes, "lacks the clients of \(names)")
        } catch {
            for index in nodes.indices { try? nodes[index].fetch(ends: true) }
            guard addresses == nil, guessed.count > 1 else { throw error }
            throw CommandProblem(message: "\(error.message); --nodes takes the HTTP addresses of all nodes")
        }
    }

    /// The address of the first node with the host of a member's `HOST:PORT`.
    private func url(onHostOf peerAddress: String) -> String {
        let port = first.address.reversed().prefix(while: \.isNumber).reversed()
        let hasPort = first.address.dropLast(port.count).hasSuffix(":")
        return first.address.prefix { $0 != ":" } + "://"
            + peerAddress[..<(peerAddress.lastIndex(of: ":") ?? peerAddress.endIndex)]
            + (hasPort ? ":" + String(port) : "")
    }

    private func write(_ bytes: [UInt8], to file: Int32) throws(CommandProblem) {
        var rest = bytes[...]
        while !rest.isEmpty {
            // Safe because `write` does not keep the pointer.
            let count = unsafe rest.withUnsafeBytes { unsafe writeBytes(file, $0) }
            guard count > 0 else { throw failure(ofFile: "write") }
            rest = rest.dropFirst(count)
        }
    }

    private func failure(ofFile verb: String) -> CommandProblem {
        // Safe because the string that `strerror` returns is copied at once.
        CommandProblem(message: "cannot \(verb) \(path): \(unsafe String(cString: strerror(errno)))")
    }
}

private func writeBytes(_ file: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
    unsafe write(file, bytes.baseAddress, bytes.count)
}
