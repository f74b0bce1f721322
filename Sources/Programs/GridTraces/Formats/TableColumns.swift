/// Which column of a table has what.
struct TableColumns {
    enum Role: CaseIterable {
        case key, time, operation, valueSize, timeToLive, keySize, client, slot, skippedReads, repetitions

        /// Headings without case and punctuation, the surest first.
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

        /// What a heading may end in: in nanoseconds or bytes.
        fileprivate var units: [(suffixes: String, size: Int64)] {
            switch self {
            case .time, .timeToLive:
                [
                    ("s sec secs seconds utc", 1_000_000_000), ("ms msec millis milliseconds", 1_000_000),
                    ("us µs usec micros microseconds", 1_000), ("ns nanos nanoseconds", 1),
                    ("min minutes", 60_000_000_000), ("h hours", 3_600_000_000_000),
                ]
            case .valueSize, .keySize:
                [("b bytes", 1), ("kb", 1_000), ("kib", 1 << 10), ("mb", 1_000_000), ("mib", 1 << 20)]
            case .key, .operation, .client, .slot, .skippedReads, .repetitions: []
            }
        }
    }

    struct Column {
        let index: Int
        /// What the heading says, if anything.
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
    private var columns: [(role: Role, column: Column)] = []

    init(headings: [ArraySlice<UInt8>]) {
        self.headings = headings
        let names = headings.map { $0.prefix(64).lowercasedText.filter { $0.isLetter || $0.isNumber } }
        for role in Role.allCases {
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

    subscript(role: Role) -> Column? { columns.first { $0.role == role }?.column }

    /// The headings that mean nothing here.
    var ignored: [ArraySlice<UInt8>] {
        headings.indices.filter { index in !columns.contains { $0.column.index == index } }.map {
            headings[$0]
        }
        .filter { !$0.isEmpty }
    }

    /// Whether the headings are those of a table of requests, and not by chance one of its rows.
    var isHeader: Bool {
        guard let key = self[.key] else { return false }
        guard headings.count > 1 else { return headings[key.index].lowercasedText.contains("key") }
        return !headings.contains { DecimalText($0) != nil }
    }
}
