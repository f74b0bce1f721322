import GridDocument

/// A line of the simulator's own format: `0.25s 0 write user:17 512B 30s`, which is time, client, operation, key, size and TTL.
///
/// Size and TTL may be left out, or be `-`. A `#` begins a comment, unless it is within a key that is no number.
struct SimulatorLine {
    private let line: ArraySlice<UInt8>
    private var rest: ArraySlice<UInt8>
    /// The column of the word that was read last.
    private var column = 1

    static func resembles(_ line: ArraySlice<UInt8>) -> Bool {
        var words = SimulatorLine(line)
        return (try? words.next("", .duration(), quickly: duration)) != nil
            && words.take()?.wholeNumber != nil
            && words.take()?.first?.isDigit == false
    }

    static func request(in line: ArraySlice<UInt8>) throws(LineProblem) -> TraceRequest {
        var words = SimulatorLine(line)
        let times = Duration.zero...CommandReading.longestTimeToLive
        let time = try words.next("a time", .duration(in: times), quickly: duration)
        let client = try words.next("a client", .integer(in: 0...Int.max), quickly: \.wholeNumber)
        let operation: TraceRequest.Operation = try words.next(
            "an operation", .choice(["read": .read, "write": .write, "delete": .delete])
        ) { word in [.read, .write, .delete].first { $0.rawValue.utf8.elementsEqual(word) } }
        guard let key = words.take(isKey: true) else { throw words.missing("a key") }
        var request = TraceRequest(operation, of: key)
        (request.nanoseconds, request.client) = (Int64(time.attoseconds / 1_000_000_000), UInt64(client))
        request.valueByteCount = try words.optional(.byteCount(in: 1...Int(Int32.max))) { word in
            word.last == UInt8(ascii: "B") && word.count < 10
                ? word.dropLast().wholeNumber.flatMap { $0 > 0 ? $0 : nil } : nil
        }
        request.timeToLive = try words.optional(.duration(in: .milliseconds(1)...times.upperBound)) {
            duration($0).flatMap { $0 >= .milliseconds(1) ? $0 : nil }
        }
        guard let word = words.take() else { return request }
        throw LineProblem("expected the end of the line, found \(word.quoted)", column: words.column)
    }

    private init(_ line: ArraySlice<UInt8>) { (self.line, rest) = (line, line) }

    /// The usual spellings of a duration, which long traces cannot afford to parse as text.
    private static func duration(_ word: ArraySlice<UInt8>) -> Duration? {
        guard word.last == UInt8(ascii: "s"), !word.contains(UInt8(ascii: ",")) else { return nil }
        let isMilliseconds = word.dropLast().last == UInt8(ascii: "m")
        guard let number = DecimalText(word.dropLast(isMilliseconds ? 2 : 1)), number.whole < 100_000_000
        else { return nil }
        return number.times(isMilliseconds ? 1_000_000 : 1_000_000_000).map(Duration.nanoseconds)
    }

    private func missing(_ noun: String) -> LineProblem {
        LineProblem("expected \(noun), found the end of the line", column: column)
    }

    private mutating func next<Value>(
        _ noun: String, _ kind: @autoclosure () -> ScalarKind<Value>, quickly: (ArraySlice<UInt8>) -> Value?
    ) throws(LineProblem) -> Value {
        guard let word = take() else { throw missing(noun) }
        if let value = quickly(word) { return value }
        return try parse(word, as: kind())
    }

    private mutating func optional<Value>(
        _ kind: @autoclosure () -> ScalarKind<Value>, quickly: (ArraySlice<UInt8>) -> Value?
    )
        throws(LineProblem) -> Value?
    {
        guard let word = take(), word != [UInt8(ascii: "-")] else { return nil }
        if let value = quickly(word) { return value }
        return try parse(word, as: kind())
    }

    private func parse<Value>(_ word: ArraySlice<UInt8>, as kind: ScalarKind<Value>) throws(LineProblem)
        -> Value
    {
        try kind.parse(word.text).mapError { LineProblem($0.message, column: column) }.get()
    }

    private mutating func take(isKey: Bool = false) -> ArraySlice<UInt8>? {
        rest = rest.drop(while: \.isBlank)
        column = rest.startIndex - line.startIndex + 1
        var word = rest.prefix { !$0.isBlank }
        rest = rest[word.endIndex...]
        if let mark = word.firstIndex(of: UInt8(ascii: "#")), !isKey || word[..<mark].allSatisfy(\.isDigit) {
            (word, rest) = (word[..<mark], line[line.endIndex...])
        }
        return word.isEmpty ? nil : word
    }
}
