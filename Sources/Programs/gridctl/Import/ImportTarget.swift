import GridCommandLine
import GridDeterminism
import GridRuntime

/// Sends keys to one node as pipelined `RESTORE` commands; the node passes each on to its primary.
///
/// One batch is in flight while the next is gathered, so at most two batches are in memory.
struct ImportTarget {
    struct Key {
        let name: [UInt8]
        let database: UInt64
        /// In milliseconds since 1970.
        let expiry: UInt64?
        let payload: [UInt8]
        /// The key's tags, as `TAG.DUMP` returns them.
        let tags: [UInt8]?
        /// Whether an earlier attempt timed out, and so may have stored the key.
        var hasTimedOut = false

        func example(_ detail: String? = nil) -> ImportSummary.Example {
            .init(name: name, database: database, detail: detail)
        }
    }

    private static let maximumBatchKeyCount = 512
    private static let maximumBatchByteCount = 1 << 20

    private let connection: RedisConnection
    private let options: [[UInt8]]
    private let keysPerSecond: Int?
    private let isGridCache: Bool
    /// How many keys the node had evicted before the import; `nil` if it does not report that.
    private var earlierEvictionCount: Int?
    /// How far the target's clock is ahead of this one.
    private var clockOffsetInMilliseconds: Int64 = 0
    private var gathered: (keys: [Key], byteCount: Int) = ([], 0)
    private var sent: [Key] = []
    private var selected: (database: UInt64, exists: Bool) = (0, true)
    private var nextBatchAt = Instant.zero

    init(_ endpoint: RedisEndpoint, replaces: Bool, keysPerSecond: Int?) throws(CommandProblem) {
        connection = try RedisConnection(
            to: endpoint, as: "target",
            hints: (
                "set --target to a node's resp.bind_addr, and --tls or --ca-file if it has resp.tls",
                "check --user and --password-file"
            ))
        options = (replaces ? ["ABSTTL", "REPLACE"] : ["ABSTTL"]).map { Array($0.utf8) }
        self.keysPerSecond = keysPerSecond
        isGridCache = try connection.isGridCache()
        earlierEvictionCount = try evictionCount()
        // If the user may not call `TIME`, this machine's clock is used.
        let time = try connection.call("TIME").items.compactMap { $0.text.flatMap { UInt32($0) } }
        guard time.count == 2 else { return }
        clockOffsetInMilliseconds = Int64(time[0]) * 1_000 + Int64(time[1] / 1_000) - Int64(now)
    }

    /// The target's time, in milliseconds since 1970.
    var now: UInt64 { UInt64(clamping: Int64(SystemClock().wall.milliseconds) + clockOffsetInMilliseconds) }

    mutating func add(_ key: Key, to summary: inout ImportSummary) throws(CommandProblem) {
        if key.database != selected.database { try select(key.database, &summary) }
        guard selected.exists else { return summary.note(.noDatabase, key.example()) }
        gathered.keys.append(key)
        gathered.byteCount += key.name.count + key.payload.count
        let keyCount = min(Self.maximumBatchKeyCount, (keysPerSecond ?? .max) / 20)
        guard gathered.keys.count >= keyCount || gathered.byteCount >= Self.maximumBatchByteCount else {
            return
        }
        try sendGathered(&summary)
    }

    /// Waits until every key has its outcome and has been sent to its replicas, and notes whether the node ran out of room.
    ///
    /// If the import has failed, it only delivers the pending keys.
    mutating func finish(_ summary: inout ImportSummary) throws(CommandProblem) {
        try drain(&summary)
        guard summary.failure == nil else { return }
        // 7 is the largest `replica_count` minus the primary. A node replies once the members have answered, even with fewer replicas.
        if isGridCache { _ = try connection.call("WAIT", "7", "0") }
        if let earlierEvictionCount, let count = try evictionCount(), count > earlierEvictionCount {
            summary.note(.evicted, count: count - earlierEvictionCount)
        }
    }

    private func evictionCount() throws(CommandProblem) -> Int? {
        try connection.facts(of: "stats")?["evicted_keys"].flatMap { UInt64($0) }.map { Int(clamping: $0) }
    }

    private mutating func drain(_ summary: inout ImportSummary) throws(CommandProblem) {
        try sendGathered(&summary)
        try settle(exchange(&sent, with: []), &summary)
    }

    /// Not pipelined: the keys behind a `SELECT` that fails would land in another database.
    private mutating func select(_ database: UInt64, _ summary: inout ImportSummary) throws(CommandProblem) {
        try drain(&summary)
        let reply = try connection.call("SELECT", String(database))
        guard [nil, "ERR"].contains(reply.errorCode) else { throw connection.refusal(of: "SELECT", reply) }
        selected = (database, reply.errorCode == nil)
    }

    private mutating func sendGathered(_ summary: inout ImportSummary) throws(CommandProblem) {
        let keys = exchange(&gathered, with: ([], 0)).keys
        try settle(exchange(&sent, with: []), &summary)
        if let keysPerSecond, !keys.isEmpty {
            let now = SystemClock().monotonic
            Backoff.sleep(nextBatchAt.elapsed(since: now))
            nextBatchAt = max(now, nextBatchAt) + .seconds(keys.count) / keysPerSecond
        }
        try send(keys)
        sent = keys
    }

    private func send(_ keys: [Key]) throws(CommandProblem) {
        let (name, tagOption) = (Array("RESTORE".utf8), Array("TAGS".utf8))
        for key in keys {
            let expiry = Array(String(Int64(clamping: key.expiry ?? 0)).utf8)
            let tags = key.tags.map { [tagOption, $0] } ?? []
            connection.enqueue([name, key.name, expiry, key.payload] + options + tags)
        }
        try connection.flush()
    }

    /// Reads the replies to a batch, and retries the keys that got a temporary error.
    private func settle(_ batch: [Key], _ summary: inout ImportSummary) throws(CommandProblem) {
        var (keys, backoff) = (batch, Backoff())
        while true {
            var open: [(key: Key, reply: RedisReply)] = []
            for var key in keys {
                let reply = try connection.reply()
                if reply.errorCode == "TIMEOUT" { key.hasTimedOut = true }
                if !Self.count(reply, to: key, in: &summary) { open.append((key, reply)) }
            }
            guard let first = open.first else { return }
            let lasting = open.first { !$0.reply.isTemporaryError }
            guard lasting == nil, try backoff.pause() else { throw problem(with: lasting ?? first) }
            keys = open.map(\.key)
            try send(keys)
        }
    }

    /// Returns `false`, and counts nothing, for an error that is not about this key.
    private static func count(_ reply: RedisReply, to key: Key, in summary: inout ImportSummary) -> Bool {
        guard case .error(let text) = reply else {
            guard case .string = reply else { return false }
            summary.importedCount += 1
            return true
        }
        switch reply.errorCode {
        case "BUSYKEY":
            summary.note(
                .exists,
                key.example(key.hasTimedOut ? "perhaps from an attempt of this import that timed out" : nil))
        case "ERR" where text.contains("exceed") || text.contains("at most"):
            summary.note(.tooLarge, key.example("above the target's storage.max_value_mb"))
        case "ERR" where text.contains("Bad data format"), "NOPERM" where text.contains("key"):
            summary.note(.refused, key.example("target: " + reply.quotation))
        default: return false
        }
        return true
    }

    private func problem(with refused: (key: Key, reply: RedisReply)) -> CommandProblem {
        let (key, reply) = refused
        let hint =
            if reply.errorCode == "OOM" {
                "; raise storage.max_memory_mb"
            } else if reply.quotation.contains("unknown command") {
                "; upgrade the node"
            } else if key.tags != nil, reply.quotation.contains("syntax") {
                "; it cannot restore tags, so upgrade the node or pass --without-tags"
            } else {
                ""
            }
        return CommandProblem(message: connection.refusal(of: "RESTORE", reply).message + hint)
    }
}
