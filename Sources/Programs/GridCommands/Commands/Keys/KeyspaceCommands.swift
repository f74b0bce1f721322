private import GridCollections
import GridIdentity
private import GridNode
private import GridReplication
private import GridStore

// Commands about all keys of the cluster.
extension CommandTable {
    /// How many keys `SCAN` looks at when the client does not say.
    private static let standardScanCount = 10
    /// The minimum page size in a script, which runs again for each page; it is small enough for Lua's `unpack`.
    private static let scriptedScanCount = 1_000
    /// How many keys one `SCAN` looks at, whatever the client says.
    private static let maximumScanCount = 100_000
    /// How many keys are looked at together when all are counted.
    private static let pageCount = 10_000
    /// How many keys `RANDOMKEY` draws to find one in the selected database, before it searches for one.
    private static let maximumDrawCount = 32

    /// `DBSIZE`: adds up the members' own counts for database 0, and counts any other database by listing its keys.
    static func countEntries(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        guard client.keySpace != .zero else {
            return .clusterQuery(client.scoped(.count)) { findings, client in
                if findings.isUnsupported { return countKeys(from: nil, counted: KeyCount(), client) }
                client.reply.writeInteger(Int64(findings.keyCount))
                return .replied
            }
        }
        return countKeys(from: nil, counted: KeyCount(), client)
    }

    private static func countKeys(
        from cursor: KeyCursor?, counted: KeyCount, _ client: ClientState
    ) -> CommandOutcome {
        let page = ClusterQuery.list(
            from: cursor, limit: pageCount, matching: KeyPattern(in: client.keySpace).namePattern)
        return .clusterQuery(client.scoped(page)) { findings, client in
            let count = counted.adding(findings.keys)
            if let next = findings.next { return countKeys(from: next, counted: count, client) }
            client.reply.writeInteger(Int64(count.total))
            return .replied
        }
    }

    static func drawKey(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        // A script would run again for each draw.
        client.isScripted ? KeySearch.begin(&client) : drawKey(remainingCount: maximumDrawCount, &client)
    }

    private static func drawKey(remainingCount: Int, _ client: inout ClientState) -> CommandOutcome {
        .clusterQuery(.draw(client.random.next())) { findings, client in
            // A transaction also draws nothing if it has deleted the key that the members name.
            guard let name = findings.keys.first else {
                return KeySearch.confirmEmptiness(of: client.keySpace)
            }
            if let key = client.keySpace.key(named: name) {
                client.reply.writeBulk(key)
                return .replied
            }
            guard remainingCount > 1 else { return KeySearch.begin(&client) }
            return drawKey(remainingCount: remainingCount - 1, &client)
        }
    }

    /// `KEYS pattern`: the thread serves others between the pages.
    static func listAllKeys(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let pattern = KeyPattern(request.bytes(at: 1), in: client.keySpace)
        return listKeys(from: nil, matching: pattern, into: KeyCollector(matching: pattern), client)
    }

    private static func listKeys(
        from cursor: KeyCursor?, matching pattern: KeyPattern, into collector: KeyCollector,
        _ client: ClientState
    ) -> CommandOutcome {
        // A script runs again for each page.
        let limit = client.isScripted ? maximumScanCount : pageCount
        return .clusterQuery(client.scoped(.list(from: cursor, limit: limit, matching: pattern.namePattern)))
        {
            findings, client throws(CommandError) in
            let maximum = client.configuration.maximumReplyByteCount
            guard collector.add(findings) <= maximum else {
                throw CommandError(
                    "ERR the keys exceed the reply limit of \(maximum) bytes; use SCAN instead")
            }
            if let next = findings.next {
                return listKeys(from: next, matching: pattern, into: collector, client)
            }
            collector.write(to: &client.reply)
            return .replied
        }
    }

    /// `SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]`.
    static func scan(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let number = UInt64(request.text(at: 1))
        let cursor = number.flatMap { KeyCursor(rawValue: $0) }
        guard cursor != nil || number == 0 else { throw .invalidCursor }
        var count = standardScanCount
        var pattern = KeyPattern(in: client.keySpace)
        var type: String?
        var index = 2
        while index < request.count {
            guard index + 1 < request.count else { throw .syntax }
            if request.isKeyword("COUNT", at: index) {
                guard let number = request.integer(at: index + 1) else { throw .notAnInteger }
                guard number > 0 else { throw .syntax }
                count = Int(min(number, Int64(maximumScanCount)))
            } else if request.isKeyword("MATCH", at: index) {
                pattern = KeyPattern(request.bytes(at: index + 1), in: client.keySpace)
            } else if request.isKeyword("TYPE", at: index) {
                type = request.text(at: index + 1).lowercased()
            } else {
                throw .syntax
            }
            index += 2
        }
        if client.isScripted { count = max(count, scriptedScanCount) }
        return .clusterQuery(client.scoped(.list(from: cursor, limit: count, matching: pattern.namePattern)))
        {
            [type, pattern] findings, client in
            if let type, !findings.keys.isEmpty {
                return writePage(findings, matching: pattern, ofType: type, client)
            }
            client.writePage(findings, matching: pattern)
            return .replied
        }
    }

    /// Writes the page's keys of `type`; it finds each type by asking for a list length, whose wrong-type answer names the real type.
    private static func writePage(
        _ findings: ClusterQueryResults, matching pattern: KeyPattern, ofType type: String,
        _ client: ClientState
    ) -> CommandOutcome {
        .proceed(findings.keys.map { client.operate(CollectionOperation(.count, of: .list), on: $0) }) {
            answers, client in
            var page = findings
            page.keys = zip(findings.keys, answers).filter { _, answer in
                guard let result = answer.update.collection, result.status == .wrongKind || result.hadElements
                else { return false }
                return (result.hadElements ? .list : CollectionKind(rawValue: UInt8(clamping: result.number)))
                    .typeName == type
            }.map(\.0)
            client.writePage(page, matching: pattern)
            return .replied
        }
    }

    /// `FLUSHDB`: deletes the keys of the selected key space, also those that other nodes own.
    static func flushKeySpace(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try requireFlushOptions(request)
        return flushCluster(client.keySpace)
    }

    /// `FLUSHALL`: a single node frees its memory at once; with several members, the session flushes the cluster.
    static func flush(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try requireFlushOptions(request)
        return .administer(.removeAllEntries)
    }

    /// Flushes one database, or all.
    static func flushCluster(_ space: KeySpace?) -> CommandOutcome {
        .clusterQuery(.flush(space)) { _, client in
            client.writeOkay()
            return .replied
        }
    }

    private static func requireFlushOptions(_ request: RESPRequest) throws(CommandError) {
        guard
            request.count == 1
                || request.count == 2
                    && (request.isKeyword("ASYNC", at: 1) || request.isKeyword("SYNC", at: 1))
        else {
            throw .syntax
        }
    }
}

/// Counts the distinct keys of a listing, in which several owners may report the same key.
private struct KeyCount: Sendable {
    /// The hashes of the keys of each page.
    private var pages: [[Int]] = []

    var total: Int { Set(pages.joined()).count }

    func adding(_ keys: [[UInt8]]) -> KeyCount { KeyCount(pages: pages + [keys.map(\.hashValue)]) }
}
