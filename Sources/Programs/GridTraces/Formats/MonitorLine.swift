/// A line that Redis's `MONITOR` prints: `1339518083.107412 [0 127.0.0.1:60866] "get" "x"`.
struct MonitorLine {
    private let nanoseconds: Int64
    private let database: Int
    private let client: UInt64
    private let command: CommandReading

    /// Whether a line begins like a line of `MONITOR` output.
    static func resembles(_ line: ArraySlice<UInt8>) -> Bool {
        let words = line.drop { $0 == UInt8(ascii: "+") }.prefix(64).split(
            maxSplits: 1, whereSeparator: \.isBlank)
        return words.count == 2 && words[0].contains(UInt8(ascii: ".")) && DecimalText(words[0]) != nil
            && words[1].trimmed.first.map("[(\"".utf8.contains) == true
    }

    /// Whether it is one of the lines that clients print around the commands.
    static func isChatter(_ line: ArraySlice<UInt8>) -> Bool {
        line.count < 100
            && (["OK", "+OK", "^C", "Error: Server closed the connection"].contains(line.text)
                || line.starts(with: "Warning: Using a password".utf8)
                || line.lowercasedText.hasSuffix("> monitor"))
    }

    init(_ line: ArraySlice<UInt8>) throws(LineProblem) {
        let stamp = line.drop { $0 == UInt8(ascii: "+") }.prefix { !$0.isBlank }
        guard let nanoseconds = DecimalText(stamp)?.times(1_000_000_000) else {
            throw LineProblem("expected a time such as 1339518083.107412, found \(stamp.quoted)")
        }
        let origin = line[stamp.endIndex...].prefix { $0 != UInt8(ascii: "\"") }
        let database = origin.drop { !$0.isDigit }.prefix(while: \.isDigit)
        var (arguments, position) = ([CommandReading.Argument](), origin.endIndex)
        repeat {
            arguments.append(try Self.argument(in: line, at: &position))
            while position < line.endIndex, line[position].isBlank { position += 1 }
        } while position < line.endIndex
        self.nanoseconds = nanoseconds
        self.database = database.wholeNumber ?? 0
        client = origin[database.endIndex...].stableHash
        command = CommandReading(arguments, at: .nanoseconds(nanoseconds))
    }

    var commandName: String { command.name }

    var requests: [TraceRequest] {
        command.redisRequests.map { request in
            var request = request
            (request.nanoseconds, request.client) = (nanoseconds, client)
            if database != 0 {
                request.keyByteCount = request.key.count + 2
                request.key = ArraySlice("db\(database) ".utf8) + request.key
            }
            return request
        }
    }

    private static func argument(in line: ArraySlice<UInt8>, at position: inout Int) throws(LineProblem)
        -> ArraySlice<UInt8>
    {
        let (quote, backslash, column) = (
            UInt8(ascii: "\""), UInt8(ascii: "\\"), position - line.startIndex + 1
        )
        guard position < line.endIndex, line[position] == quote else {
            throw LineProblem("expected an argument in quotation marks, as MONITOR prints it", column: column)
        }
        let plain = line[(position + 1)...].prefix { $0 != quote && $0 != backslash }
        var bytes: [UInt8] = []
        position = plain.endIndex
        while position < line.endIndex, line[position] != quote {
            let isEscape = line[position] == backslash && position + 1 < line.endIndex
            let (byte, length) = isEscape ? unescaped(line[(position + 1)...]) : (line[position], 0)
            bytes.append(byte)
            position += 1 + length
        }
        guard position < line.endIndex else {
            throw LineProblem("the quotation mark is not closed", column: column)
        }
        position += 1
        return bytes.isEmpty ? plain : plain + bytes
    }

    /// The byte that a backslash and the beginning of `rest` stand for.
    private static func unescaped(_ rest: ArraySlice<UInt8>) -> (byte: UInt8, length: Int) {
        let letter = rest[rest.startIndex]
        if letter == UInt8(ascii: "x"), rest.count > 2,
            let byte = UInt8(rest.dropFirst().prefix(2).text, radix: 16)
        {
            return (byte, 3)
        }
        return (zip("nrtab".utf8, [10, 13, 9, 7, 8]).first { $0.0 == letter }?.1 ?? letter, 1)
    }
}
