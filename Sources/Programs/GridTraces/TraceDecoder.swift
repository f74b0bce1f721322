package import GridDocument

/// Reads the requests of a trace that arrives in pieces; its format is recognised by the first lines.
///
///     var decoder = TraceDecoder(fileName: "traffic.csv")
///     try decoder.read(bytes, isLast: true) { request in … }
package struct TraceDecoder {
    /// The prefixes of the comments in which a recording states its share of the keys, and notes what it omits.
    package static let (sampleMark, noteMark) = ("# sample: ", "# note: ")
    /// The columns of a recording.
    package static let recordingHeader = "time_ms,operation,key,key_size,value_size,ttl_ms,slot,skipped_reads"
    private static let recognitionLineCount = 32
    /// A time that goes back further is no jitter between threads or machines.
    private static let maximumDisorderInSeconds: Int64 = 300
    private static let maximumNamedCommandCount = 64

    private let fileName: String
    private let wantedFormat: TraceFormat?
    private let columnNames: ColumnNames
    private let dateOrder: DateOrder?
    private var firstAmbiguousLine: Int?
    private var splitter = LineSplitter()
    private var firstLines: [(bytes: ArraySlice<UInt8>, number: Int)] = []
    private var layout: TraceLayout?
    private var latestNanoseconds = Int64.min
    private var (earlyCount, commentCount) = (0, 0)
    private var firstEarlyLine: Int?
    private var skippedCommands: [String: Int] = [:]
    private var remarks: [String] = []
    package private(set) var requestCount = 0
    /// Which share of the keys the trace has, in parts per million.
    package private(set) var samplePartsPerMillion = 1_000_000

    /// Without `format`, the content decides.
    package init(
        fileName: String, format: TraceFormat? = nil, columns: ColumnNames = ColumnNames(),
        dateOrder: DateOrder? = nil
    ) {
        (self.fileName, columnNames, self.dateOrder) = (fileName, columns, dateOrder)
        wantedFormat = format
    }

    /// `nil` until enough has been read.
    package var format: TraceFormat? { layout?.format }

    /// Gives `receive` the requests that are complete with `bytes`; their times never go back.
    ///
    /// - Throws: the first line that is not understood.
    package mutating func read(_ bytes: [UInt8], isLast: Bool, into receive: (TraceRequest) -> Void)
        throws(DocumentProblem)
    {
        do throws(LineProblem) {
            try splitter.append(bytes, isLast: isLast)
        } catch {
            throw problem(error, line: splitter.lineNumber + 1)
        }
        while let line = splitter.next() {
            if layout != nil {
                try read(line, number: splitter.lineNumber, into: receive)
            } else if !line.allSatisfy({ TableReader.delimiters.contains($0) }) {
                firstLines.append((line, splitter.lineNumber))
                let rowCount = firstLines.count { $0.bytes.first != UInt8(ascii: "#") }
                if rowCount == Self.recognitionLineCount || firstLines.count == 1_000 {
                    try recognise(into: receive)
                }
            }
        }
        guard isLast else { return }
        if layout == nil, !firstLines.isEmpty { try recognise(into: receive) }
        if hasAmbiguousDates, let firstAmbiguousLine {
            throw problem(
                LineProblem("the dates may have the day or the month first; \(LocalDates.remedy)"),
                line: firstAmbiguousLine)
        }
        if let firstEarlyLine, 3 * earlyCount > 2 * requestCount {
            throw problem(
                LineProblem("most requests are out of time order; sort the trace, oldest first"),
                line: firstEarlyLine)
        }
    }

    /// Notes for the user on what was skipped or assumed, one sentence each.
    package var notes: [String] {
        var notes = remarks
        if case .table(let reader, _) = layout {
            if reader.mayHaveSerialDates {
                notes.append("The times may be a spreadsheet's dates; if so, name their column 'time_days'.")
            }
            if reader.hasRoundedTimes {
                notes.append(
                    "Times with an exponent may have lost digits; export that column as whole numbers.")
            }
            if !reader.columns.ignored.isEmpty {
                notes.append(
                    "Ignored columns: \(reader.columns.ignored.prefix(8).map(\.quoted).joined(separator: ", "))."
                )
            }
            if reader.columns[.operation] == nil {
                notes.append("No column is named 'operation', so every row is a read.")
            }
            if reader.placeholderCount > 0 {
                notes.append("Fields such as 'n/a' or 'null', taken as empty: \(reader.placeholderCount).")
            }
            if reader.totalCount > 0 { notes.append("Rows with totals, ignored: \(reader.totalCount).") }
            let units: [Int64?: String] = [1: "ns", 1_000: "µs", 1_000_000: "ms", 1_000_000_000: "seconds"]
            if reader.columns[.time]?.unit == nil, let unit = units[reader.timeUnit] {
                notes.append("Times are taken as \(unit); a heading such as 'time_ms' sets the unit.")
            }
        }
        if let firstEarlyLine {
            notes.append(
                "Requests out of time order, taken in the order of the file: \(earlyCount), from line \(firstEarlyLine) on."
            )
        }
        if commentCount > 0 {
            notes.append(
                "Lines that begin with '#', taken as comments: \(commentCount)"
                    + (format == .keys ? "; --format keys takes them as keys." : ".")
            )
        }
        let skipped = skippedCommands.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
        if !skipped.isEmpty {
            let named = skipped.prefix(5).map {
                "\(ArraySlice($0.key.uppercased().utf8).printable(upTo: 20)) \($0.value)"
            }
            notes.append(
                "Commands that are not replayed: \(named.joined(separator: ", "))\(skipped.count > 5 ? ", …" : ".")"
            )
        }
        return notes
    }

    private var hasAmbiguousDates: Bool {
        if case .table(let reader, _) = layout { reader.dates.isAmbiguous } else { false }
    }

    private func problem(_ problem: LineProblem, line: Int) -> DocumentProblem {
        DocumentProblem(
            file: fileName, position: DocumentPosition(line: line, column: problem.column), path: "",
            message: problem.message)
    }

    private mutating func recognise(into receive: (TraceRequest) -> Void) throws(DocumentProblem) {
        let lines = exchange(&firstLines, with: [])
        do throws(LineProblem) {
            layout = try TraceLayout(of: lines.map(\.bytes.trimmed), as: wantedFormat, given: columnNames)
        } catch {
            throw problem(error, line: lines[0].number)
        }
        var skippedCount = 0
        if case .table(let reader, let index) = layout {
            reader.dates = LocalDates(order: dateOrder)
            skippedCount = index + 1
            for line in lines[..<index] where line.bytes.first == UInt8(ascii: "#") {
                readComment(line.bytes)
            }
            if lines[..<index].contains(where: { $0.bytes.first != UInt8(ascii: "#") }) {
                remarks.append("The lines above the header in line \(lines[index].number) are ignored.")
            }
        }
        for line in lines[skippedCount...] { try read(line.bytes, number: line.number, into: receive) }
    }

    private mutating func readComment(_ line: ArraySlice<UInt8>) {
        if line.starts(with: Self.sampleMark.utf8), requestCount == 0 {
            let share = line.dropFirst(Self.sampleMark.utf8.count).prefix {
                !TableReader.delimiters.contains($0)
            }
            samplePartsPerMillion =
                (try? ScalarParser.fraction(share.text, inPartsPerMillion: 1...1_000_000).get()) ?? 1_000_000
        } else if line.starts(with: Self.noteMark.utf8), remarks.count < 10 {
            remarks.append(
                "The recording \(line.dropFirst(Self.noteMark.utf8.count).printable(upTo: 200)).")
        }
    }

    private mutating func read(_ line: ArraySlice<UInt8>, number: Int, into receive: (TraceRequest) -> Void)
        throws(DocumentProblem)
    {
        let content = line.trimmed
        guard !content.isEmpty else { return }
        if content.first == UInt8(ascii: "#"), wantedFormat != .keys, isComment(content) {
            if format != .gridsim, !content.starts(with: Self.noteMark.utf8) { commentCount += 1 }
            return readComment(content)
        }
        do throws(LineProblem) {
            try readRequests(in: line, content, into: receive)
            if earlyCount > 0, firstEarlyLine == nil { firstEarlyLine = number }
            if firstAmbiguousLine == nil, hasAmbiguousDates { firstAmbiguousLine = number }
        } catch {
            guard splitter.isUnterminated, number == splitter.lineNumber, requestCount > 0, format != .gridsim
            else {
                throw problem(error, line: number)
            }
            remarks.append("The trace is cut in line \(number), which is ignored: \(error.message).")
        }
    }

    /// Whether a line that starts with `#` is a comment; if the key is the first column, a valid row is data instead.
    private func isComment(_ line: ArraySlice<UInt8>) -> Bool {
        guard case .table(let reader, _) = layout, reader.columns[.key]?.index == 0 else { return true }
        return line.dropFirst().first?.isBlank ?? true || (try? reader.read(line) { _ in }) == nil
    }

    private mutating func readRequests(
        in line: ArraySlice<UInt8>, _ content: ArraySlice<UInt8>, into receive: (TraceRequest) -> Void
    ) throws(LineProblem) {
        var (latest, earlyCount, count) = (latestNanoseconds, earlyCount, requestCount)
        var disorderInSeconds: Int64 = 0
        defer { (latestNanoseconds, self.earlyCount, requestCount) = (latest, earlyCount, count) }
        func deliver(_ request: TraceRequest) {
            count += 1
            guard let time = request.nanoseconds, time < latest else {
                latest = request.nanoseconds ?? latest
                return receive(request)
            }
            var request = request
            disorderInSeconds = latest / 1_000_000_000 - time / 1_000_000_000
            (request.nanoseconds, earlyCount) = (latest, earlyCount + 1)
            receive(request)
        }
        switch layout {
        case .keys, nil:
            deliver(TraceRequest(.read, of: content))
        case .simulator:
            let request = try SimulatorLine.request(in: line)
            guard request.nanoseconds ?? 0 >= latest else {
                throw LineProblem("requests must be in time order")
            }
            deliver(request)
        case .monitor:
            guard content.first?.isDigit == true || !MonitorLine.isChatter(content) else { return }
            let command = try MonitorLine(content)
            let requests = command.requests
            requests.forEach(deliver)
            if requests.isEmpty,
                skippedCommands.count < Self.maximumNamedCommandCount
                    || skippedCommands[command.commandName] != nil
            {
                skippedCommands[String(command.commandName.prefix(32)), default: 0] += 1
            }
        case .twitter(let reader), .table(let reader, _):
            try reader.read(line, into: deliver)
        }
        guard disorderInSeconds <= Self.maximumDisorderInSeconds else {
            throw LineProblem(
                "the time goes back by \(disorderInSeconds) s; sort the trace, oldest first, or remove the stray line"
            )
        }
    }
}
