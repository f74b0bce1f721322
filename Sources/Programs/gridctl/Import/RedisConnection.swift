import GridCommandLine
import GridHTTPClient

/// A blocking client of the Redis protocol that sends many commands at once, and reads their replies one by one.
final class RedisConnection {
    private static let maximumLineByteCount = 65_536
    private static let maximumDepth = 8
    /// The limit on the items of all arrays in one reply; a page of `SCAN` and a map of slots have far fewer.
    private static let maximumItemCount = 1 << 20

    /// Such as `the source 10.0.0.1:6379`.
    let name: String
    /// The limit on the total size of the strings in one reply; strings beyond it are skipped.
    var maximumReplyByteCount = 64 << 20
    /// How many replies have said that the server is loading its keys.
    private(set) var loadingReplyCount = 0
    private let connection: ServerConnection
    private var output: [UInt8] = []
    private var input: [UInt8] = []
    private var position = 0

    /// Connects and logs in; `hints` say which options to check.
    init(to endpoint: RedisEndpoint, as role: String, hints: (address: String, login: String))
        throws(CommandProblem)
    {
        name = "the \(role) \(endpoint.address)"
        do throws(ServerConnection.Failure) {
            connection = try Self.connect(to: endpoint)
        } catch {
            throw CommandProblem(message: "cannot connect to \(name): \(error.details); \(hints.address)")
        }
        let logsIn = endpoint.user != nil || endpoint.password != nil
        let login = [Array("AUTH".utf8), endpoint.user, endpoint.password ?? []].compactMap { $0 }
        enqueue(logsIn ? login : [Array("PING".utf8)])
        let greeting: RedisReply
        do throws(CommandProblem) {
            try flush()
            greeting = try reply()
        } catch {
            throw CommandProblem(message: "\(error.message); \(hints.address)")
        }
        guard let code = greeting.errorCode, logsIn || ["NOAUTH", "DENIED"].contains(code) else { return }
        // Do not print an `ERR` reply: a server that does not know `AUTH` echoes its arguments, including the password.
        let reason = code == "ERR" ? "the password is wrong or not needed" : greeting.quotation
        throw CommandProblem(message: "cannot log in to \(name): \(reason); \(hints.login)")
    }

    private static func connect(to endpoint: RedisEndpoint) throws(ServerConnection.Failure)
        -> ServerConnection
    {
        do throws(ServerConnection.Failure) {
            return try ServerConnection(to: endpoint.address, encryption: endpoint.encryption)
        } catch {
            // Managed clusters list their nodes by IP address, and give them all one certificate with the cluster's name.
            guard let encryption = endpoint.encryption, let alias = endpoint.clusterAddress else {
                throw error
            }
            return try ServerConnection(to: endpoint.address, knownAs: alias, encryption: encryption)
        }
    }

    // MARK: Sending

    func enqueue(_ command: [[UInt8]]) {
        append(UInt8(ascii: "*"), command.count)
        for argument in command {
            append(UInt8(ascii: "$"), argument.count)
            output += argument
            endLine()
        }
    }

    private func append(_ marker: UInt8, _ count: Int) {
        output.append(marker)
        output += String(count).utf8
        endLine()
    }

    private func endLine() {
        output.append(UInt8(ascii: "\r"))
        output.append(UInt8(ascii: "\n"))
    }

    func flush() throws(CommandProblem) {
        defer { output.removeAll(keepingCapacity: true) }
        do throws(ServerConnection.Failure) { try connection.send(output) } catch { throw loss(error) }
    }

    /// Sends one command, again after each temporary error, and returns its reply.
    ///
    /// - Precondition: no other reply is outstanding.
    func call(_ words: String...) throws(CommandProblem) -> RedisReply {
        try call(words.map { Array($0.utf8) })
    }

    func call(_ command: [[UInt8]]) throws(CommandProblem) -> RedisReply {
        var backoff = Backoff()
        while true {
            enqueue(command)
            try flush()
            let reply = try reply()
            guard reply.isTemporaryError else { return reply }
            guard try backoff.pause() else {
                throw refusal(of: String(decoding: command[0], as: UTF8.self), reply)
            }
        }
    }

    /// The fields of a section of `INFO`; `nil` if the server hides the section or the user may not ask.
    func facts(of section: String) throws(CommandProblem) -> [Substring: Substring]? {
        let lines = try call("INFO", section).text?.split(whereSeparator: \.isNewline) ?? []
        let fields = lines.map { $0.split(separator: ":", maxSplits: 1) }.filter { $0.count == 2 }
        guard !fields.isEmpty || lines.contains(where: { $0.lowercased() == "# \(section)" }) else {
            return nil
        }
        return Dictionary(fields.map { ($0[0], $0[1]) }) { first, _ in first }
    }

    /// Whether the server is a node of GridCache.
    func isGridCache() throws(CommandProblem) -> Bool {
        if let facts = try facts(of: "server") { return facts["gridcache_version"] != nil }
        // A server checks that a command exists before it checks the arguments and the user's permissions.
        let reply = try call("TAG.SET")
        return reply.errorCode == "NOPERM" || reply.quotation.contains("wrong number of arguments")
    }

    // MARK: Receiving

    func reply() throws(CommandProblem) -> RedisReply {
        var room = (byteCount: maximumReplyByteCount, itemCount: Self.maximumItemCount)
        let reply = try reply(depth: 0, &room)
        if reply.errorCode == "LOADING" { loadingReplyCount += 1 }
        return reply
    }

    /// The problem of a command that did not get the reply it needs.
    func refusal(of command: String, _ reply: RedisReply) -> CommandProblem {
        let remedy =
            reply.isTemporaryError
            ? " for about a minute; import again when it has recovered"
            : reply.errorCode == "NOPERM" ? "; allow the user this command" : ""
        return CommandProblem(message: "\(name) answered \(command) with \(reply.quotation)\(remedy)")
    }

    private func reply(depth: Int, _ room: inout (byteCount: Int, itemCount: Int)) throws(CommandProblem)
        -> RedisReply
    {
        let marker = try byte()
        switch marker {
        case UInt8(ascii: "+"), UInt8(ascii: "-"):
            let line = try line()
            room.byteCount -= line.count
            guard room.byteCount > -Self.maximumLineByteCount else { throw violation }
            return marker == UInt8(ascii: "+") ? .string(line) : .error(String(decoding: line, as: UTF8.self))
        case UInt8(ascii: ":"): return .integer(try number())
        case UInt8(ascii: "$"):
            guard case let count = Int(try number()), count >= 0 else { return .null }
            let isKept = count <= room.byteCount
            let bytes = try take(count, keeps: isKept)
            guard try line().isEmpty else { throw violation }
            room.byteCount -= bytes.count
            return isKept ? .string(bytes) : .oversized
        case UInt8(ascii: "*"):
            guard case let count = Int(try number()), count >= 0 else { return .null }
            guard count <= room.itemCount, depth < Self.maximumDepth else { throw violation }
            room.itemCount -= count
            var items: [RedisReply] = []
            for _ in 0..<count { items.append(try reply(depth: depth + 1, &room)) }
            return .array(items)
        default: throw violation
        }
    }

    private func number() throws(CommandProblem) -> Int64 {
        guard let number = Int64(String(decoding: try line(), as: UTF8.self)) else { throw violation }
        return number
    }

    private func line() throws(CommandProblem) -> [UInt8] {
        var line: [UInt8] = []
        while case let byte = try byte(), byte != UInt8(ascii: "\r") {
            guard line.count < Self.maximumLineByteCount else { throw violation }
            line.append(byte)
        }
        guard try byte() == UInt8(ascii: "\n") else { throw violation }
        return line
    }

    private func byte() throws(CommandProblem) -> UInt8 {
        if position == input.count { try receive() }
        position += 1
        return input[position - 1]
    }

    private func take(_ count: Int, keeps: Bool) throws(CommandProblem) -> [UInt8] {
        var (taken, rest) = ([UInt8](), count)
        while rest > 0 {
            if position == input.count { try receive() }
            let step = min(rest, input.count - position)
            if keeps { taken += input[position..<position + step] }
            (position, rest) = (position + step, rest - step)
        }
        return taken
    }

    private func receive() throws(CommandProblem) {
        do throws(ServerConnection.Failure) { input = try connection.receive() } catch { throw loss(error) }
        position = 0
    }

    private func loss(_ failure: ServerConnection.Failure) -> CommandProblem {
        CommandProblem(message: "lost \(name): \(failure.details); import again when it is reachable")
    }

    private var violation: CommandProblem {
        CommandProblem(message: "\(name) does not speak the Redis protocol")
    }
}
