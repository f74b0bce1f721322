import GridCommandLine
import GridDocument
import GridIdentity
import GridRuntime
import GridYAML

/// Prints the changes of a key or prefix as they happen, one line each.
struct WatchCommand {
    static let options = [
        CommandOption("--key", "KEY", "Watch this key instead of a prefix."),
        CommandOption("--values", "", "Also print the stored values."),
        CommandOption("--from", "TOKEN", "Resume after the event with this token."),
        CommandOption("--count", "COUNT", "Number of events (default: until interrupted)."),
    ]

    private let node: NodeCommand
    private let path: String
    private let eventCount: Int

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        node = try NodeCommand(arguments)
        eventCount = try arguments.count("--count", in: 1...Int.max, standard: .max)
        guard arguments["--key"] == nil || arguments.operand.isEmpty else {
            throw .misuse("give either PREFIX or --key")
        }
        let parameters = [
            arguments["--key"].map { ("key", $0) } ?? ("prefix", arguments.operand),
            arguments.contains("--values") ? ("values", "true") : nil,
            arguments["--from"].map { ("from", $0) },
        ]
        let query = parameters.compactMap { $0 }.map { "\($0)=\(PercentCoding.segment($1.utf8))" }
        path = "/v1/changes?" + query.joined(separator: "&")
    }

    func run() throws(CommandProblem) -> CommandResult {
        var (count, token, failure) = (0, "", String?.none)
        let marker = Array("data: ".utf8)
        do throws(CommandProblem) {
            try node.client.follow(path) { line in
                guard line.starts(with: marker) else { return true }
                let data = Array(line.dropFirst(marker.count))
                guard let event = try? DocumentReader.read(data, fileName: path),
                    event["kind"].text != "failure"
                else {
                    failure = String(decoding: data, as: UTF8.self)
                    return false
                }
                token = event["token"].text
                guard event["kind"].text != "ready" else {
                    StandardStream.error.write("watching from \(token)\n")
                    return true
                }
                StandardStream.output.write(
                    (node.wantsJSON ? String(decoding: data, as: UTF8.self) : Self.line(of: event)) + "\n")
                count += 1
                return count < eventCount
            }
        } catch {
            guard !token.isEmpty else { throw error }
            failure = error.message
        }
        if let failure { throw CommandProblem(message: "\(failure); resume with --from \(token)") }
        return CommandResult(text: "")
    }

    /// The token, the kind, and key and value in quotes.
    static func line(of event: DocumentNode) -> String {
        guard case .map(let fields) = event.content else { return "" }
        let texts = fields.filter { $0.key.hasPrefix("key") || $0.key.hasPrefix("value") }
        return ([event["token"].text, event["kind"].text] + texts.map { JSONText.quoted($0.value.text) })
            .joined(separator: " ")
    }
}
