import GridCommandLine

/// A blocking connection for any Redis commands, which only tallies their RESP2 replies.
final class CommandConnection {
    /// Commands that are sent at once.
    struct Pipeline {
        let bytes: [UInt8]
        let commandCount: Int

        init(_ commands: some Collection<[String]>) {
            bytes = commands.reduce(into: []) { $0 += RequestForm.command($1) }
            commandCount = commands.count
        }
    }

    /// What replies had in them, the elements of arrays included.
    struct Tally {
        var errors: [String] = []
        var integerSum = 0
    }

    private static let timeoutInSeconds = 30

    private let socket: ClientSocket
    private var buffer = [UInt8](repeating: 0, count: 64 << 10)
    private var unread = 0..<0

    init(port: UInt16) throws(CommandProblem) {
        socket = try ClientSocket(port: port, timeoutInSeconds: Self.timeoutInSeconds)
    }

    /// Sends a pipeline, and adds its replies to `tally`.
    func exchange(_ pipeline: Pipeline, into tally: inout Tally) throws(CommandProblem) {
        try socket.send(pipeline.bytes)
        var (missingCount, line) = (pipeline.commandCount, [UInt8]())
        while missingCount > 0 {
            missingCount -= 1
            let kind = try nextByte()
            line.removeAll(keepingCapacity: true)
            while case let byte = try nextByte(), byte != UInt8(ascii: "\n") { line.append(byte) }
            let text = String(decoding: line.dropLast(), as: UTF8.self)
            switch (Unicode.Scalar(kind), Int(text)) {
            case ("+", _), ("$", -1), ("*", -1): break
            case ("-", _): tally.errors.append(text)
            case (":", let number?): tally.integerSum += number
            case ("*", let count?) where count >= 0: missingCount += count
            case ("$", let count?) where count >= 0: for _ in 0..<count + 2 { _ = try nextByte() }
            default: throw CommandProblem(message: "the server replied '\(Unicode.Scalar(kind))\(text)'")
            }
        }
    }

    /// Runs commands that are not measured, and throws an error reply; returns the sum of the integer replies.
    @discardableResult
    func require(_ commands: [[String]], depth: Int = 1_000) throws(CommandProblem) -> Int {
        var tally = Tally()
        for first in stride(from: 0, to: commands.count, by: depth) {
            try exchange(Pipeline(commands[first...].prefix(depth)), into: &tally)
            if let error = tally.errors.first {
                throw CommandProblem(message: "the server replied '\(error)'")
            }
        }
        return tally.integerSum
    }

    private func nextByte() throws(CommandProblem) -> UInt8 {
        if unread.isEmpty { unread = try 0..<socket.receive(into: &buffer) }
        return buffer[unread.removeFirst()]
    }
}
