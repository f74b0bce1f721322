/// The kinds of traces; the raw value is the name on a command line.
///
/// All are text in UTF-8, or in UTF-16 with a byte order mark, with any line ending. A malformed line is an error, but a
/// truncated last line and times that go back by up to 5 minutes are tolerated and reported.
package enum TraceFormat: String, Hashable, Sendable, CaseIterable {
    case monitor, twitter, csv, gridsim, keys

    /// The format's name in messages.
    package var title: String {
        switch self {
        case .monitor: "Redis MONITOR output"
        case .twitter: "Twitter cache trace"
        case .csv: "CSV with a header"
        case .gridsim: "gridsim trace"
        case .keys: "one key per line"
        }
    }
}

/// How the lines of a trace are read, as its first ones show.
enum TraceLayout {
    case monitor, simulator, keys
    case twitter(TableReader)
    /// With the position of the header among the first lines.
    case table(TableReader, headerIndex: Int)

    /// Looks at the first lines that are not empty.
    ///
    /// One line of a format suffices, so that a broken first line is reported and does not change the format.
    init(of lines: [ArraySlice<UInt8>], as wanted: TraceFormat?, given: ColumnNames) throws(LineProblem) {
        let wanted = given.pairs.isEmpty ? wanted : .csv
        guard !lines.contains(where: { $0.contains(0) }) else {
            throw LineProblem("the file is not text in UTF-8, or in UTF-16 with a byte order mark")
        }
        let rows = lines.filter { $0.first != UInt8(ascii: "#") }
        func isPossible(_ format: TraceFormat) -> Bool { wanted ?? format == format }
        let header = lines.indices.lazy.compactMap { index in
            Self.header(at: index, of: lines, given: given).map { ($0, index) }
        }
        if wanted == .monitor
            || wanted == nil && (rows.contains(where: MonitorLine.resembles) || rows.map(\.text) == ["OK"])
        {
            self = .monitor
        } else if wanted == .gridsim
            || wanted == nil && rows.contains(where: SimulatorLine.resembles) && !Self.hasHeader(rows)
        {
            self = .simulator
        } else if isPossible(.csv), let (reader, index) = header.first {
            self = .table(reader, headerIndex: index)
        } else if isPossible(.twitter), let reader = rows.lazy.compactMap(TableReader.twitter).first {
            self = .twitter(reader)
        } else if wanted == .keys || wanted == nil && !Self.haveFields(rows) {
            self = .keys
        } else if wanted == .twitter {
            throw LineProblem("expected time, key, key size, value size, client, operation and TTL")
        } else if !given.pairs.isEmpty {
            throw LineProblem(
                "the header needs a key column and the headings \(given.pairs.map { ArraySlice($0.heading.utf8).quoted }.joined(separator: ", ")); it is \(lines[0].quoted)"
            )
        } else {
            throw LineProblem(
                "the lines have several fields, but no header names a column 'key'; add a header such as "
                    + "'time,operation,key,size,ttl', name the column with --columns key=HEADING, or give --format keys if each line is a key"
            )
        }
    }

    var format: TraceFormat {
        switch self {
        case .monitor: .monitor
        case .simulator: .gridsim
        case .keys: .keys
        case .twitter: .twitter
        case .table: .csv
        }
    }

    private static func hasHeader(_ rows: [ArraySlice<UInt8>]) -> Bool { header(at: 0, of: rows) != nil }

    /// A lone heading counts only in the first line, because further down it is a key.
    private static func header(
        at index: Int, of lines: [ArraySlice<UInt8>], given: ColumnNames = ColumnNames()
    ) -> TableReader? {
        guard let reader = TableReader(header: lines[index], given: given) else { return nil }
        let isComment = lines[index].first == UInt8(ascii: "#")
        guard reader.columns.headings.count == 1 else {
            return isComment && !haveFields(Array(lines[(index + 1)...])) ? nil : reader
        }
        return !isComment && lines[..<index].allSatisfy { $0.first == UInt8(ascii: "#") } ? reader : nil
    }

    private static func haveFields(_ rows: [ArraySlice<UInt8>]) -> Bool {
        2
            * rows.count {
                $0.contains { TableReader.delimiters.contains($0) && $0 != UInt8(ascii: "|") }
                    || $0.first == UInt8(ascii: "{")
            }
            > rows.count
    }
}
