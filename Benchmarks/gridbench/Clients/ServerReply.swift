import GridCommandLine

/// The RESP2 reply to a command that is not measured, such as `INFO`.
enum ServerReply {
    case text(String)
    case integer(Int)
    case array([ServerReply])

    private static let maximumByteCount = 16 << 20
    private static let maximumDepth = 8
    /// A server may stand still for long while it drops slots.
    private static let timeoutInSeconds = 120

    /// Asks on a connection of its own, and throws an error reply.
    init(to command: [String], at port: UInt16) throws(CommandProblem) {
        let socket = try ClientSocket(port: port, timeoutInSeconds: Self.timeoutInSeconds)
        try socket.send(RequestForm.command(command))
        var (bytes, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 20))
        while bytes.count < Self.maximumByteCount {
            let count = try socket.receive(into: &buffer)
            bytes += buffer[..<count]
            var rest = bytes[...]
            guard let reply = try Self.take(from: &rest, depth: 0) else { continue }
            self = reply
            return
        }
        throw CommandProblem(message: "the reply to \(command[0]) is too long")
    }

    var integer: Int? { if case .integer(let number) = self { number } else { nil } }

    var text: String? { if case .text(let text) = self { text } else { nil } }

    var elements: [ServerReply] { if case .array(let elements) = self { elements } else { [] } }

    subscript(index: Int) -> ServerReply? { elements.dropFirst(index).first }

    /// The lines `name:value` of a reply to `INFO`.
    var fields: [String: String] {
        guard case .text(let text) = self else { return [:] }
        return text.split(whereSeparator: \.isNewline).reduce(into: [:]) { fields, line in
            let parts = line.split(separator: ":", maxSplits: 1)
            if parts.count == 2 { fields[String(parts[0])] = String(parts[1]) }
        }
    }

    /// Returns `nil` while the reply is incomplete.
    private static func take(from bytes: inout ArraySlice<UInt8>, depth: Int) throws(CommandProblem)
        -> ServerReply?
    {
        guard let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else { return nil }
        let line = String(decoding: bytes[..<end].dropLast(), as: UTF8.self)
        bytes = bytes[(end + 1)...]
        switch (line.first, Int(line.dropFirst())) {
        case ("+", _): return .text(String(line.dropFirst()))
        case (":", let number?): return .integer(number)
        case ("$", let count?) where (0..<maximumByteCount).contains(count):
            guard bytes.count >= count + 2 else { return nil }
            defer { bytes = bytes.dropFirst(count + 2) }
            return .text(String(decoding: bytes.prefix(count), as: UTF8.self))
        case ("*", let count?) where count >= 0 && depth < maximumDepth:
            var elements: [ServerReply] = []
            for _ in 0..<count {
                guard let element = try take(from: &bytes, depth: depth + 1) else { return nil }
                elements.append(element)
            }
            return .array(elements)
        default: throw CommandProblem(message: "the server replied '\(line)'")
        }
    }
}
