import GridCommandLine
import GridRDB

/// One Redis or Valkey server, or one primary of a cluster, whose keys are read with `SCAN`, `DUMP` and `PTTL`.
///
/// These work on managed services, too, and make the server fork no snapshot.
struct SourceServer {
    private static let scanCount = 1_000
    private static let maximumBatchKeyCount = 256
    /// A server holds all replies to a pipeline in its memory, so a batch aims at this size.
    private static let batchByteCount = 4 << 20

    let connection: RedisConnection
    private var batchKeyCount = 4

    init(_ endpoint: RedisEndpoint) throws(CommandProblem) {
        connection = try RedisConnection(
            to: endpoint, as: "source",
            hints: (
                "check the URL; TLS needs rediss:// and perhaps --source-ca-file",
                "check USER:PASSWORD in the URL, or --source-password-file"
            ))
    }

    /// The databases that have keys, and how many.
    func databases() throws(CommandProblem) -> [(number: UInt64, keyCount: Int)] {
        guard let text = try connection.call("INFO", "keyspace").text else { return try probedDatabases() }
        // Such as `db0:keys=12,expires=0,avg_ttl=0`.
        return text.split(whereSeparator: \.isNewline).filter { $0.hasPrefix("db") }.compactMap { line in
            let numbers = line.split { !$0.isNumber }.compactMap { UInt32($0) }
            return numbers.count < 2 ? nil : (UInt64(numbers[0]), Int(numbers[1]))
        }
    }

    /// For a user who may not call `INFO`.
    private func probedDatabases() throws(CommandProblem) -> [(number: UInt64, keyCount: Int)] {
        var found: [(number: UInt64, keyCount: Int)] = []
        for number in 0..<UInt64(1_024) {
            guard try connection.call("SELECT", String(number)).errorCode == nil || number == 0 else { break }
            guard case .integer(let count) = try connection.call("DBSIZE") else {
                found.append((number, 0))
                continue
            }
            if count > 0 { found.append((number, Int(UInt32(clamping: count)))) }
        }
        return found
    }

    /// - Precondition: the databases are copied in ascending order, on a new connection.
    mutating func copy(database: UInt64, to importer: inout Importer) throws(CommandProblem) {
        if database != 0, case let reply = try connection.call("SELECT", String(database)),
            reply.errorCode != nil
        {
            throw connection.refusal(of: "SELECT \(database)", reply)
        }
        var cursor = "0"
        repeat {
            connection.maximumReplyByteCount = 256 << 20
            let page = try connection.call("SCAN", cursor, "COUNT", String(Self.scanCount))
            guard page.items.count == 2, let next = page.items[0].text else {
                throw connection.refusal(of: "SCAN", page)
            }
            var keys: ArraySlice<[UInt8]> = []
            for item in page.items[1].items {
                let key: [UInt8] = if case .string(let bytes) = item { bytes } else { [] }
                if try importer.wants(key, in: database) { keys.append(key) }
            }
            while !keys.isEmpty {
                let batch = keys.prefix(batchKeyCount)
                keys.removeFirst(batch.count)
                try copy(batch, in: database, to: &importer)
            }
            cursor = next
        } while cursor != "0"
    }

    private mutating func copy(_ keys: ArraySlice<[UInt8]>, in database: UInt64, to importer: inout Importer)
        throws(CommandProblem)
    {
        let commands = ["DUMP", "PTTL"].map { Array($0.utf8) }
        for key in keys { for command in commands { connection.enqueue([command, key]) } }
        // Taken before the server looks, so that no TTL grows.
        let askedAt = importer.now
        try connection.flush()
        connection.maximumReplyByteCount = importer.limits.maximumEncodedByteCount
        var byteCount = 1
        for key in keys {
            let (dump, timeToLive) = (try connection.reply(), try connection.reply())
            if case .string(let bytes) = dump { byteCount += bytes.count }
            if case .oversized = dump { byteCount += connection.maximumReplyByteCount }
            let example = ImportSummary.Example(name: key, database: database)
            guard let content = try content(of: example, dump, timeToLive, &importer),
                case .integer(let milliseconds) = timeToLive
            else { continue }
            let expiry = milliseconds == -1 ? nil : askedAt + UInt64(clamping: milliseconds)
            try importer.take(key, in: database, expiry: expiry, content)
        }
        let fitting = Self.batchByteCount * keys.count / byteCount
        batchKeyCount = max(1, min(fitting, 2 * batchKeyCount, Self.maximumBatchKeyCount))
    }

    /// `nil` for a key that is skipped.
    private func content(
        of key: ImportSummary.Example, _ dump: RedisReply, _ timeToLive: RedisReply,
        _ importer: inout Importer
    ) throws(CommandProblem) -> RDBContent? {
        var refused = key
        switch (dump, timeToLive) {
        case (.null, .integer), (.string, .integer(-2)):
            try importer.skip(.expired)
            return nil
        case (.oversized, .integer): return .oversized
        case (.string(let bytes), .integer):
            do throws(RDBProblem) {
                return try DumpPayload(bytes: bytes).content(
                    within: importer.limits, acceptsLaterVersions: true)
            } catch {
                if case .unknownType(let type) = error.cause { return .unsupported("RDB type \(type)") }
                refused.detail = "source: \(error)"
            }
        default:
            let (command, reply) = dump.errorCode == nil ? ("PTTL", timeToLive) : ("DUMP", dump)
            let isOfKey =
                ["MOVED", "ASK"].contains(reply.errorCode)
                || reply.errorCode == "NOPERM" && reply.quotation.contains("key")
            guard isOfKey else { throw connection.refusal(of: command, reply) }
            refused.detail = "source: " + reply.quotation
        }
        try importer.skip(.refused, refused)
        return nil
    }
}
