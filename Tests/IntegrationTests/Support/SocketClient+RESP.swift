import GridTestSupport
import Testing

/// The Redis protocol, version 2: a reader of the replies that shares no code with the server.
extension SocketClient {
    /// A reply.
    enum Reply: Hashable {
        case status(String)
        case error(String)
        case integer(Int)
        case bulk(String?)
        case array([Reply])
    }

    /// Sends a command and waits for its reply.
    func call(_ arguments: String...) throws -> Reply {
        try send(Self.encode(arguments))
        return try receive()
    }

    /// Sends commands at once and waits for all replies.
    func pipeline(_ commands: [[String]]) throws -> [Reply] {
        try send(commands.flatMap(Self.encode))
        return try commands.map { _ in try receive() }
    }

    static func encode(_ arguments: [String]) -> [UInt8] {
        var text = "*\(arguments.count)\r\n"
        for argument in arguments { text += "$\(argument.utf8.count)\r\n\(argument)\r\n" }
        return Array(text.utf8)
    }

    /// Waits for the next reply.
    func receive() throws -> Reply {
        let line = try receiveLine()
        let content = String(line.dropFirst())
        switch line.first {
        case "+": return .status(content)
        case "-": return .error(content)
        case ":": return .integer(try #require(Int(content)))
        case "$":
            let count = try #require(Int(content))
            guard count >= 0 else { return .bulk(nil) }
            return .bulk(String(decoding: try receive(byteCount: count + 2).dropLast(2), as: UTF8.self))
        case "*":
            let count = try #require(Int(content))
            return count < 0 ? .bulk(nil) : .array(try (0..<count).map { _ in try receive() })
        default:
            throw Failure("reading the line '\(line)'", code: 0)
        }
    }
}
