import GridDocument

/// Reads the rows of a table of requests: CSV with a header, or Twitter's columns without one.
final class TableReader {
    static let delimiters = Array(",;\t| ".utf8)
    private static let maximumRepetitionCount = 1_000_000
    private static let operationNames: [String: TraceRequest.Operation] = [
        "gets": .read, "getlease": .read, "get_lease": .read, "mg": .read, "r": .read, "hit": .read,
        "miss": .read,
        "lookup": .read, "put": .write, "set_lease": .write, "ms": .write, "w": .write, "store": .write,
        "insert": .write, "update": .write, "cas": .replace, "prepend": .edit, "md": .delete,
        "remove": .delete,
        "d": .delete, "touch": .expire,
    ]

    let columns: TableColumns
    private let delimiter: UInt8
    /// Whether a key may have delimiters in it, without quotation marks.
    private let isTwitter: Bool
    private var fields: [ArraySlice<UInt8>] = []
    private var knownOperations: [(name: ArraySlice<UInt8>, operation: TraceRequest.Operation)] = []
    /// The unit of times in nanoseconds: the heading's, or else the one that makes the first time a date of this century, or else seconds.
    private(set) var timeUnit: Int64?
    /// How many sizes and TTLs were words such as `n/a`, and how many rows were totals.
    private(set) var (placeholderCount, totalCount) = (0, 0)
    var dates = LocalDates()
    /// Whether a time had an exponent, to which spreadsheets round long numbers.
    private(set) var hasRoundedTimes = false
    /// The whole parts of the first and the latest time, if those are numbers.
    private var wholeTimes: (first: Int64, latest: Int64)?

    /// `nil` unless the line is a header.
    convenience init?(header line: ArraySlice<UInt8>, given: ColumnNames) {
        let line = line.drop { $0 == UInt8(ascii: "#") }.trimmed
        let candidates = Self.delimiters.compactMap { delimiter -> (UInt8, TableColumns)? in
            var fields: [ArraySlice<UInt8>] = []
            guard line.count < 4_096, (try? Self.split(line, at: delimiter, into: &fields)) != nil,
                fields.count > 1 || delimiter == UInt8(ascii: ",")
            else { return nil }
            let columns = TableColumns(headings: fields, given: given)
            // Accept a space-separated header only if all its words are known, since a sentence may contain the word "key".
            return columns.isHeader && (delimiter != UInt8(ascii: " ") || columns.ignored.isEmpty)
                ? (delimiter, columns) : nil
        }
        guard let (delimiter, columns) = candidates.first else { return nil }
        self.init(columns, delimiter: delimiter, isTwitter: false)
    }

    /// `nil` unless the line is a row of Twitter's.
    static func twitter(row line: ArraySlice<UInt8>) -> TableReader? {
        delimiters.dropLast().filter(line.contains).map {
            TableReader(.twitter, delimiter: $0, isTwitter: true)
        }.first { reader in
            (try? reader.read(line) { _ in }) != nil && reader.fields.count == 7
                && [0, 2, 3, 6].allSatisfy { DecimalText(reader.fields[$0]) != nil }
        }
    }

    private init(_ columns: TableColumns, delimiter: UInt8, isTwitter: Bool) {
        (self.columns, self.delimiter, self.isTwitter) = (columns, delimiter, isTwitter)
        timeUnit = columns[.time]?.unit
    }

    /// Whether times without a unit may as well be a spreadsheet's dates: days since 1900, within a month of this century.
    var mayHaveSerialDates: Bool {
        guard columns[.time]?.unit == nil, let (first, latest) = wholeTimes else { return false }
        return (36_526...73_050).contains(first) && latest - first <= 31
    }

    /// Gives `receive` the request of a row, as often as the row says; an empty row, a repeated header and a total have none.
    func read(_ line: ArraySlice<UInt8>, into receive: (TraceRequest) -> Void) throws(LineProblem) {
        try Self.split(line, at: delimiter, into: &fields)
        do throws(LineProblem) {
            try readFields(into: receive)
        } catch {
            let label = fields.first { !$0.isEmpty }?.prefix(16).lowercasedText.filter(\.isLetter)
            guard !isTwitter, ["total", "totals", "subtotal", "grandtotal", "sum"].contains(label) else {
                throw error
            }
            totalCount += 1
        }
    }

    private func readFields(into receive: (TraceRequest) -> Void) throws(LineProblem) {
        let count = columns.headings.count
        while fields.count > count, fields.last?.isEmpty == true { fields.removeLast() }
        guard fields != columns.headings, fields.contains(where: { !$0.isEmpty }) else { return }
        if fields.count > count, isTwitter || count == 1 {
            let key = isTwitter ? 1...fields.count - 6 : 0...fields.count - 1
            fields.replaceSubrange(key, with: [ArraySlice(fields[key].joined(separator: [delimiter]))])
        }
        guard fields.count <= count, !isTwitter || fields.count == count else {
            throw LineProblem(
                "expected \(count) fields, found \(fields.count)"
                    + (isTwitter ? "" : "; put a field that contains the delimiter in quotation marks"))
        }
        guard let key = field(.key) else { throw LineProblem("the key is missing") }
        var request = TraceRequest(try operation(), of: key)
        request.nanoseconds = try time()
        request.client = field(.client)?.stableHash ?? 0
        request.valueByteCount = try byteCount(.valueSize)
        request.keyByteCount = try byteCount(.keySize)
        request.slot = try number(.slot, upTo: 16_383)
        request.skippedReadCount = try number(.skippedReads, upTo: Int(Int32.max)) ?? 0
        request.timeToLive = try timeToLive(at: request.nanoseconds)
        for _ in 0..<(try number(.repetitions, upTo: Self.maximumRepetitionCount) ?? 1) { receive(request) }
    }

    // MARK: Fields

    /// The row's field for a role; `nil` if it is absent or empty.
    private func field(_ role: TableColumns.Role) -> ArraySlice<UInt8>? {
        guard let index = columns[role]?.index, index < fields.count, !fields[index].isEmpty else {
            return nil
        }
        return fields[index]
    }

    /// Like `field(_:)`, but also `nil` for a placeholder such as `-` or `n/a`.
    private func optionalField(_ role: TableColumns.Role) -> ArraySlice<UInt8>? {
        guard let field = field(role) else { return nil }
        let isNothing =
            field.first?.isDigit == false
            && ["-", "-1", "na", "n/a", "nan", "null", "none", "\\n"].contains(field.lowercasedText)
        if isNothing, field.first != UInt8(ascii: "-") { placeholderCount += 1 }
        return isNothing ? nil : field
    }

    private func problem(_ role: TableColumns.Role, expected: String) -> LineProblem {
        let heading = columns[role].map { columns.headings[$0.index].quoted } ?? ""
        return LineProblem(
            "column \(heading): expected \(expected), found \(field(role)?.quoted ?? "nothing")")
    }

    private func operation() throws(LineProblem) -> TraceRequest.Operation {
        guard columns[.operation] != nil else { return .read }
        let word = field(.operation) ?? []
        if let known = knownOperations.first(where: { $0.name == word }) { return known.operation }
        let name = word.lowercasedText
        guard
            let operation = TraceRequest.Operation(rawValue: name) ?? Self.operationNames[name]
                ?? CommandReading.operation(named: name)
        else {
            throw problem(
                .operation, expected: "get, set, delete or another command of Redis or memcached on a key")
        }
        if knownOperations.count < 32 { knownOperations.append((ArraySlice(Array(word)), operation)) }
        return operation
    }

    private func time() throws(LineProblem) -> Int64? {
        guard columns[.time] != nil else { return nil }
        let word = field(.time) ?? []
        if let number = DecimalText(word), number.ambiguousSeparator != delimiter {
            let magnitudes: [(least: Int64, unit: Int64)] = [
                (100_000_000_000_000_000, 1), (100_000_000_000_000, 1_000), (100_000_000_000, 1_000_000),
            ]
            let unit = timeUnit ?? magnitudes.first { number.whole >= $0.least }?.unit ?? 1_000_000_000
            (timeUnit, wholeTimes) = (unit, (wholeTimes?.first ?? number.whole, number.whole))
            if number.hasExponent, number.whole >= 100_000_000 { hasRoundedTimes = true }
            if let nanoseconds = number.times(unit) { return nanoseconds }
        }
        if let nanoseconds = CalendarText(word)?.nanoseconds { return nanoseconds }
        if let nanoseconds = try dates.nanoseconds(of: word) { return nanoseconds }
        guard let nanoseconds = duration(word).map({ Int64($0.attoseconds / 1_000_000_000) })
        else {
            throw problem(.time, expected: "a number such as 1.5, or a time such as 2026-01-31T12:00:00Z")
        }
        return nanoseconds
    }

    private func duration(_ word: ArraySlice<UInt8>) -> Duration? {
        try? ScalarParser.duration(word.text, in: .zero...CommandReading.longestTimeToLive).get()
    }

    private func timeToLive(at now: Int64?) throws(LineProblem) -> Duration? {
        guard let word = optionalField(.timeToLive) else { return nil }
        var time: Duration?
        if let number = DecimalText(word) {
            let isPlain =
                number.ambiguousSeparator.map { $0 == UInt8(ascii: ".") && delimiter != UInt8(ascii: ";") }
                ?? true
            let unit = columns[.timeToLive]?.unit ?? 1_000_000_000
            if isPlain { time = .nanoseconds(number.times(unit) ?? .max) }
        } else {
            time = duration(word)
        }
        guard var time else {
            throw problem(.timeToLive, expected: "seconds without a thousands separator, such as 3600")
        }
        // If the trace has Unix times, a TTL beyond the current time (over thirty years) is an absolute expiry time.
        if let now = now.map(Duration.nanoseconds), now > .seconds(1_000_000_000), time > now { time -= now }
        return time == .zero ? nil : min(max(time, .milliseconds(1)), CommandReading.longestTimeToLive)
    }

    private func byteCount(_ role: TableColumns.Role) throws(LineProblem) -> Int? {
        guard let word = optionalField(role) else { return nil }
        let unit = columns[role]?.unit ?? 1
        if let number = DecimalText(word) {
            if unit > 1 || number.billionths == 0 && number.ambiguousSeparator == nil,
                let count = number.times(unit), count <= Int32.max
            {
                return Int(count)
            }
        } else if let count = try? ScalarParser.byteCount(word.text, in: 0...Int(Int32.max)).get() {
            return count
        }
        throw problem(role, expected: "a number of bytes below 2 GiB, without a thousands separator")
    }

    private func number(_ role: TableColumns.Role, upTo maximum: Int) throws(LineProblem) -> Int? {
        guard let word = optionalField(role) else { return nil }
        let scaled = DecimalText(word).flatMap { $0.hasExponent && $0.billionths == 0 ? Int($0.whole) : nil }
        guard let number = word.wholeNumber ?? scaled, number <= maximum else {
            throw problem(role, expected: "an integer from 0 to \(maximum)")
        }
        return number
    }

    /// Source: RFC 4180, except that a field does not span lines, and blanks around it are dropped.
    private static func split(
        _ line: ArraySlice<UInt8>, at delimiter: UInt8, into fields: inout [ArraySlice<UInt8>]
    )
        throws(LineProblem)
    {
        let (quote, end) = (UInt8(ascii: "\""), line.endIndex)
        fields.removeAll(keepingCapacity: true)
        var position = line.startIndex
        while position <= end {
            while position < end, line[position] == UInt8(ascii: " ") { position += 1 }
            let start = position
            var unquoted: [UInt8]?
            if position < end, line[position] == quote {
                unquoted = try quotedField(in: line, at: &position)
            }
            let tail = position
            while position < end, line[position] != delimiter { position += 1 }
            if let unquoted, line[tail..<position].allSatisfy(\.isBlank) {
                fields.append(unquoted[...].trimmed)
            } else {
                fields.append(line[start..<position].trimmed)
            }
            position += 1
        }
    }

    private static func quotedField(in line: ArraySlice<UInt8>, at position: inout Int) throws(LineProblem)
        -> [UInt8]
    {
        let (quote, column) = (UInt8(ascii: "\""), position - line.startIndex + 1)
        var bytes: [UInt8] = []
        while let close = line[(position + 1)...].firstIndex(of: quote) {
            bytes += line[position + 1..<close]
            position = close + 1
            guard position < line.endIndex, line[position] == quote else { return bytes }
            bytes.append(quote)
        }
        throw LineProblem("the quotation mark is not closed; a field cannot span lines", column: column)
    }
}
