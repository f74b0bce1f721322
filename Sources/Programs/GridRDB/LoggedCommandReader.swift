/// Reads the commands of an append-only file one by one.
///
/// Each is an array of bulk strings in the Redis protocol. A line that begins with `#` between them is an annotation.
package struct LoggedCommandReader {
    package struct Command: Hashable, Sendable {
        /// Where it begins in the file.
        package let offset: Int
        /// With the name; never empty.
        package var arguments: [[UInt8]] = []
        /// Whether an argument was too long to be read, and is empty here.
        package var isOversized = false
        /// About how much memory the arguments take.
        package var byteCount = 0
    }

    /// The size limit of one command, which is the default `client-query-buffer-limit` of Redis.
    package static let maximumByteCount = 1 << 30
    private static let argumentOverheadByteCount = 48
    private static let maximumLineByteCount = 1_024

    private var input: RDBInput

    /// Reads a file that has commands from its start; the arguments are those of ``RDBFileReader``.
    package init(byteCount: Int?, nextChunk: @escaping () -> [UInt8]) {
        input = RDBInput(byteCount: byteCount, nextChunk: nextChunk)
    }

    /// Goes on where a dump has ended.
    package init(after dump: RDBFileReader) { input = dump.input }

    /// Whether commands may begin with this byte.
    package static func canBegin(with byte: UInt8?) -> Bool {
        byte == UInt8(ascii: "*") || byte == UInt8(ascii: "#")
    }

    /// The next command; `nil` at the end.
    ///
    /// - Throws: a problem with the cause `truncated`, at the start of the command, if the file ends within it.
    package mutating func next(maximumArgumentByteCount: Int) throws(RDBProblem) -> Command? {
        while let first = input.peek() {
            let start = input.offset
            do throws(RDBProblem) {
                guard first == UInt8(ascii: "#") else { return try command(maximumArgumentByteCount) }
                _ = try line()
            } catch {
                throw error.cause == .truncated ? RDBProblem(.truncated, at: start) : error
            }
        }
        return nil
    }

    private mutating func command(_ maximumArgumentByteCount: Int) throws(RDBProblem) -> Command {
        var command = Command(offset: input.offset)
        let damage = RDBProblem(.damaged("command"), at: command.offset)
        guard let count = try number(after: "*"), count > 0 else { throw damage }
        for _ in 0..<count {
            guard let byteCount = try number(after: "$") else { throw damage }
            let isKept = byteCount <= maximumArgumentByteCount
            command.byteCount += Self.argumentOverheadByteCount + (isKept ? byteCount : 0)
            guard command.byteCount <= Self.maximumByteCount else { throw damage }
            if !isKept { try input.skip(byteCount) }
            command.arguments.append(isKept ? try input.bytes(byteCount) : [])
            command.isOversized = command.isOversized || !isKept
            guard try input.bigEndian(byteCount: 2) == 0x0D0A else { throw damage }
        }
        return command
    }

    /// `nil` unless the next line is the marker and a number.
    private mutating func number(after marker: Unicode.Scalar) throws(RDBProblem) -> Int? {
        guard try input.byte() == UInt8(ascii: marker) else { return nil }
        return UInt32(String(decoding: try line(), as: UTF8.self)).map { Int($0) }
    }

    private mutating func line() throws(RDBProblem) -> [UInt8] {
        var line: [UInt8] = []
        while case let byte = try input.byte(), byte != UInt8(ascii: "\n") {
            guard line.count < Self.maximumLineByteCount else {
                throw RDBProblem(.damaged("command"), at: input.offset)
            }
            line.append(byte)
        }
        if line.last == UInt8(ascii: "\r") { line.removeLast() }
        return line
    }
}
