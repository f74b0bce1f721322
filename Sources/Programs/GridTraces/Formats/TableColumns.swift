/// The user's mapping of columns, such as `key=lbn,time_ms=ts`: each pair is a standard heading and the file's heading for it.
package struct ColumnNames: Sendable {
    fileprivate(set) var pairs: [(role: TableColumns.Role, unit: Int64?, heading: String)] = []

    package init() {}

    /// Parses the mapping; `nil` if a pair is malformed, starts with an unknown heading, or repeats a role or a heading.
    package init?(_ text: String) {
        for pair in text.split(separator: ",") {
            let sides = pair.split(separator: "=", maxSplits: 1)
            guard sides.count == 2,
                let (role, column) = TableColumns(headings: [ArraySlice(sides[0].utf8)]).columns.first,
                case let heading = TableColumns.name(of: ArraySlice(sides[1].utf8)),
                !pairs.contains(where: { $0.role == role || $0.heading == heading })
            else { return nil }
            pairs.append((role, column.unit, heading))
        }
    }
}

/// Which column of a table has what.
///
/// A heading may end in a unit, as in `time_ms`. The dates of spreadsheets, which count days since 1900, are read as days only
/// under a heading such as `time_days`; without a unit they count as seconds.
struct TableColumns {
    enum Role: CaseIterable {
        case key, time, operation, valueSize, timeToLive, keySize, client, slot, skippedReads, repetitions

        /// The headings that select this role, without case and punctuation, in order of preference.
        fileprivate var names: [Substring] {
            let names =
                switch self {
                case .key:
                    "key cachekey anonymizedkey keyname rediskey keys keyid objid objectid object item itemid url uri path id"
                case .time: "time timestamp ts optime requesttime clocktime datetime epoch unixtime t date"
                case .operation: "operation op command cmd opcode verb method action requesttype type"
                case .valueSize:
                    "valuesize size objsize objectsize itemsize valuelength valuelen vsize valuebytes bytes length"
                case .timeToLive: "ttl timetolive expiry expire expires expiration exptime maxage"
                case .keySize: "keysize keylength keylen ksize keybytes"
                case .client: "client clientid"
                case .slot: "slot"
                case .skippedReads: "skippedreads"
                case .repetitions: "opcount"
                }
            return names.split(separator: " ")
        }

        /// The unit suffixes that a heading may end in, each with its size in nanoseconds or bytes.
        fileprivate var units: [(suffixes: String, size: Int64)] {
            switch self {
            case .time, .timeToLive:
                [
                    ("s sec secs seconds utc", 1_000_000_000), ("ms msec millis milliseconds", 1_000_000),
                    ("us µs usec micros microseconds", 1_000), ("ns nanos nanoseconds", 1),
                    ("min minutes", 60_000_000_000), ("h hours", 3_600_000_000_000),
                    ("days", 86_400_000_000_000),
                ]
            case .valueSize, .keySize:
                [("b bytes", 1), ("kb", 1_000), ("kib", 1 << 10), ("mb", 1_000_000), ("mib", 1 << 20)]
            case .key, .operation, .client, .slot, .skippedReads, .repetitions: []
            }
        }
    }

    struct Column {
        let index: Int
        /// The unit that the heading names, in nanoseconds or bytes; `nil` if it names none.
        var unit: Int64?
    }

    /// Source: the README of github.com/twitter/cache-trace.
    static var twitter: TableColumns {
        TableColumns(
            headings: ["time", "key", "key size", "value size", "client", "operation", "ttl"].map {
                ArraySlice($0.utf8)
            })
    }

    let headings: [ArraySlice<UInt8>]
    fileprivate var columns: [(role: Role, column: Column)] = []
    private let isGiven: Bool
    private var lacksGivenName = false

    init(headings: [ArraySlice<UInt8>], given: ColumnNames = ColumnNames()) {
        (self.headings, isGiven) = (headings, !given.pairs.isEmpty)
        let names = headings.map(Self.name)
        for (role, unit, heading) in given.pairs {
            guard let index = names.firstIndex(of: heading) else {
                lacksGivenName = true
                continue
            }
            columns.append((role, Column(index: index, unit: unit)))
        }
        for role in Role.allCases where self[role] == nil {
            var endings: [(text: String, unit: Int64?)] = [("", nil)]
            for (suffixes, size) in role.units {
                endings += suffixes.split(separator: " ").flatMap { [(String($0), size), ("in" + $0, size)] }
            }
            search: for name in role.names {
                for (ending, unit) in endings {
                    guard let index = names.firstIndex(of: name + ending),
                        !columns.contains(where: { $0.column.index == index })
                    else { continue }
                    columns.append((role, Column(index: index, unit: unit)))
                    break search
                }
            }
        }
    }

    fileprivate static func name(of heading: ArraySlice<UInt8>) -> String {
        heading.prefix(64).lowercasedText.filter { $0.isLetter || $0.isNumber }
    }

    subscript(role: Role) -> Column? { columns.first { $0.role == role }?.column }

    /// The headings that match no role.
    var ignored: [ArraySlice<UInt8>] {
        headings.indices.filter { index in !columns.contains { $0.column.index == index } }.map {
            headings[$0]
        }
        .filter { !$0.isEmpty }
    }

    /// Whether the headings are those of a table of requests, and not by chance one of its rows.
    var isHeader: Bool {
        guard let key = self[.key], !lacksGivenName else { return false }
        guard headings.count > 1 else { return isGiven || headings[key.index].lowercasedText.contains("key") }
        return !headings.contains { DecimalText($0) != nil }
    }
}
