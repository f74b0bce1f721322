import GridCommandLine
import GridRDB

/// One server, or one primary of a cluster, whose keys are read with `SCAN`, `DUMP` and `PTTL`.
///
/// These commands work on managed services too, and do not make the server fork. With GridCache, `TAG.DUMP` replaces the last two.
struct SourceServer {
    /// The replies about one key.
    private struct Dump {
        let payload: RedisReply
        let timeToLive: RedisReply
        var tags: [UInt8]?
    }

    private static let scanCount = 1_000
    private static let maximumBatchKeyCount = 256
    /// A server holds all replies to a pipeline in its memory, so a batch aims at this size.
    private static let batchByteCount = 4 << 20
    /// The limit for replies other than values.
    private static let maximumListByteCount = 256 << 20
    private static let maximumProbedDatabaseCount: UInt64 = 1_024
    /// How many times the scan of a database is restarted, at most, because the server has reloaded its keys.
    private static let maximumRestartCount = 3

    private let connection: RedisConnection
    private let isReplica: Bool
    private let isGridCache: Bool
    private let readsTags: Bool
    private var batchKeyCount = 4

    static func connect(to endpoint: RedisEndpoint) throws(CommandProblem) -> RedisConnection {
        try RedisConnection(
            to: endpoint, as: "source",
            hints: (
                "check the URL; TLS needs rediss:// and perhaps --source-ca-file",
                "check USER:PASSWORD in the URL, or --source-password-file"
            ))
    }

    /// Connects, and makes sure that the server has the current keys.
    init(_ endpoint: RedisEndpoint, copiesTags: Bool) throws(CommandProblem) {
        connection = try Self.connect(to: endpoint)
        isReplica = try SourceState(connection: connection).requireLink()
        try SourceState(connection: connection).awaitLoading()
        isGridCache = try connection.isGridCache()
        readsTags = isGridCache && copiesTags
        // Keeps the import from changing the source's eviction order; the error from a server before Redis 7.2 is ignored.
        _ = try connection.call("CLIENT", "NO-TOUCH", "ON")
        guard readsTags, try connection.call("TAG.DUMP").quotation.contains("unknown command") else { return }
        throw CommandProblem(
            message:
                "\(connection.name) runs a release of GridCache that cannot export tags; upgrade its cluster "
                + "first, or pass --without-tags if no key has tags or a namespace")
    }

    // MARK: Databases

    /// The databases that may have keys, and about how many.
    func databases(only named: UInt64?) throws(CommandProblem) -> [UInt64: Int] {
        let facts = try connection.facts(of: "keyspace")
        var keyCounts: [UInt64: Int] = [0: 0]
        // Such as `db0:keys=12,expires=0,avg_ttl=0`.
        for (name, value) in facts ?? [:] where name.hasPrefix("db") {
            guard let number = UInt64(name.dropFirst(2)) else { continue }
            let count = value.split { !$0.isNumber }.first.flatMap { UInt32($0) }
            keyCounts[number] = isGridCache ? 0 : Int(count ?? 0)
        }
        if let named { return [named: keyCounts[named] ?? 0] }
        // A node of GridCache lists the databases of which it holds keys itself, but scans those of its whole cluster.
        guard facts == nil || isGridCache else { return keyCounts }
        for number in 1...Self.maximumProbedDatabaseCount {
            let reply = try connection.call("SELECT", String(number))
            guard reply.errorCode != "NOPERM" else { break }
            guard reply.errorCode == nil else { return keyCounts }
            keyCounts[number] = 0
        }
        throw CommandProblem(
            message: "cannot tell which databases \(connection.name) has; allow the user INFO and SELECT, "
                + "or name one database in the URL, such as /0")
    }

    /// - Precondition: the databases are in ascending order, and the connection is new.
    mutating func copy(_ databases: [UInt64], to importer: inout Importer) throws(CommandProblem) {
        let before = try SourceDisruptions(of: connection)
        for database in databases { try copy(database: database, to: &importer) }
        connection.maximumReplyByteCount = Self.maximumListByteCount
        try SourceDisruptions(of: connection).requireNone(since: before)
    }

    private mutating func copy(database: UInt64, to importer: inout Importer) throws(CommandProblem) {
        if database != 0, case let reply = try connection.call("SELECT", String(database)),
            reply.errorCode != nil
        {
            throw connection.refusal(of: "SELECT \(database)", reply)
        }
        for _ in 0...Self.maximumRestartCount {
            guard try scan(database, to: &importer) else { continue }
            try SourceState(connection: connection).requireLink()
            return
        }
        throw CommandProblem(
            message: "\(connection.name) keeps reloading its keys; import again when it is stable")
    }

    /// Returns `false` if the server has reloaded its keys, after which a cursor may skip some.
    private mutating func scan(_ database: UInt64, to importer: inout Importer) throws(CommandProblem) -> Bool
    {
        var cursor = "0"
        var loadingReplyCount = 0
        repeat {
            try ImportProgress.requireNoInterruption()
            connection.maximumReplyByteCount = Self.maximumListByteCount
            if isReplica { try SourceState(connection: connection).requireLink() }
            let page = try connection.call("SCAN", cursor, "COUNT", String(Self.scanCount))
            if cursor == "0" { loadingReplyCount = connection.loadingReplyCount }
            guard connection.loadingReplyCount == loadingReplyCount else { return false }
            guard page.items.count == 2, let next = page.items[0].text else {
                throw connection.refusal(of: "SCAN", page)
            }
            var keys: ArraySlice<[UInt8]> = []
            for item in page.items[1].items {
                let key = item.bytes ?? []
                if try importer.wants(key, in: database) { keys.append(key) }
            }
            while !keys.isEmpty {
                var (batch, backoff) = (Array(keys.prefix(batchKeyCount)), Backoff())
                keys.removeFirst(batch.count)
                while case let open = try copy(batch, in: database, to: &importer),
                    let reply = open.first?.reply
                {
                    guard try backoff.pause() else { throw connection.refusal(of: dumpCommand, reply) }
                    batch = open.map(\.key)
                }
            }
            cursor = next
        } while cursor != "0"
        return true
    }

    // MARK: Keys

    private var dumpCommand: String { readsTags ? "TAG.DUMP" : "DUMP" }

    /// Copies a batch of keys, and returns those that got a temporary error.
    private mutating func copy(_ keys: [[UInt8]], in database: UInt64, to importer: inout Importer)
        throws(CommandProblem) -> [(key: [UInt8], reply: RedisReply)]
    {
        let commands = (readsTags ? [dumpCommand] : [dumpCommand, "PTTL"]).map { Array($0.utf8) }
        for key in keys { for command in commands { connection.enqueue([command, key]) } }
        // Read the time before the server computes the TTLs, so that no expiry is extended.
        let askedAt = importer.now
        try connection.flush()
        connection.maximumReplyByteCount = importer.limits.maximumEncodedByteCount
        var byteCount = 1
        var open: [(key: [UInt8], reply: RedisReply)] = []
        var unknown: [ImportSummary.Example] = []
        for key in keys {
            let dump = try nextDump()
            if let reply = [dump.payload, dump.timeToLive].first(where: \.isTemporaryError) {
                open.append((key, reply))
                continue
            }
            byteCount +=
                dump.payload == .oversized ? connection.maximumReplyByteCount : dump.payload.bytes?.count ?? 0
            let example = ImportSummary.Example(name: key, database: database)
            guard let content = try content(of: example, dump, &importer, unknown: &unknown),
                case .integer(let milliseconds) = dump.timeToLive
            else { continue }
            let expiry = milliseconds == -1 ? nil : askedAt + UInt64(clamping: milliseconds)
            try importer.take(key, in: database, expiry: expiry, content, tags: dump.tags)
        }
        for key in unknown { try skip(unknown: key, &importer) }
        let fitting = Self.batchByteCount * keys.count / byteCount
        batchKeyCount = max(1, min(fitting, 2 * batchKeyCount, Self.maximumBatchKeyCount))
        return open
    }

    private func nextDump() throws(CommandProblem) -> Dump {
        let reply = try connection.reply()
        guard readsTags else { return Dump(payload: reply, timeToLive: try connection.reply()) }
        guard case let items = reply.items, items.count == 3 else {
            return Dump(payload: reply, timeToLive: .integer(-2))
        }
        return Dump(payload: items[0], timeToLive: items[1], tags: items[2].bytes)
    }

    /// `nil` for a key that is skipped, or appended to `unknown` because of its encoding.
    private func content(
        of key: ImportSummary.Example, _ dump: Dump, _ importer: inout Importer,
        unknown: inout [ImportSummary.Example]
    ) throws(CommandProblem) -> RDBContent? {
        var refused = key
        switch (dump.payload, dump.timeToLive) {
        case (.null, .integer), (.string, .integer(-2)):
            try importer.skip(.expired)
            return nil
        case (.oversized, .integer): return .oversized
        case (.string(let bytes), .integer):
            do throws(RDBProblem) {
                return try DumpPayload(bytes: bytes).content(
                    within: importer.limits, acceptsLaterVersions: true)
            } catch {
                if case .unknownType(let type) = error.cause {
                    unknown.append(.init(name: key.name, database: key.database, detail: "RDB type \(type)"))
                    return nil
                }
                refused.detail = "source: \(error)"
            }
        default:
            let (command, reply) =
                dump.timeToLive.errorCode != nil && dump.payload.errorCode == nil
                ? ("PTTL", dump.timeToLive) : (dumpCommand, dump.payload)
            let isOfKey =
                ["MOVED", "ASK"].contains(reply.errorCode)
                || reply.errorCode == "NOPERM" && reply.quotation.contains("key")
            guard isOfKey else { throw connection.refusal(of: command, reply) }
            refused.detail = "source: " + reply.quotation
        }
        try importer.skip(.refused, refused)
        return nil
    }

    /// Skips a key with an unknown encoding; if GridCache supports the key's type, that makes the import incomplete.
    private func skip(unknown key: ImportSummary.Example, _ importer: inout Importer) throws(CommandProblem) {
        let type = try connection.call([Array("TYPE".utf8), key.name]).text
        guard type.map(["string", "list", "set", "zset", "hash"].contains) ?? true else {
            return try importer.skip(type == "none" ? .expired : .unsupportedType, key)
        }
        var refused = key
        refused.detail = "source: \(key.detail ?? "") is newer than this gridctl; upgrade it"
        try importer.skip(.refused, refused)
    }
}
