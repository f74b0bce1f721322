import GridCommandLine
import GridRDB

/// The logged commands on keys of any type and on databases, and those on types that GridCache does not have.
enum KeyReplay {
    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "del", "unlink", "getdel": for index in 1..<call.count { try call.entry(index).remove() }
        case "expire", "pexpire", "expireat", "pexpireat":
            let (entry, expiry) = (try call.entry(1), try call.expiry(2, in: unit(of: call.name)))
            let conditions = call.rest(from: 3).map(LoggedCall.word)
            // If the value is omitted or unknown, its TTL may be unknown too, so skip the conditions.
            if entry.exists,
                !entry.isTaken || conditions.allSatisfy({ permits($0, entry.expiry, becoming: expiry) })
            {
                entry.expiry = expiry
            }
        case "persist": try call.entry(1).expiry = nil
        case "rename", "renamenx": try move(call, to: try call.entry(2), replaces: call.name == "rename")
        case "move":
            try move(
                call, to: try call.keys.entry(try call[1], in: try call.databaseNumber(2)), replaces: false)
        case "copy": try copy(call)
        case "restore", "restore-asking": try restore(call)
        case "sort": try sort(call)
        case "flushall": call.keys.flush(nil)
        case "flushdb": call.keys.flush(call.database)
        case "swapdb": call.keys.swap(try call.databaseNumber(1), try call.databaseNumber(2))
        case "xadd", "xdel", "xdelex", "xtrim", "xsetid", "xack", "xackdel", "xnack", "xclaim", "xautoclaim",
            "xcfgset",
            "xidmprecord":
            try call.entry(1).state = .omitted(.unsupported("stream"))
        case "xgroup": try call.entry(2).state = .omitted(.unsupported("stream"))
        case "arset", "armset", "arinsert", "arring", "arseek", "ardel", "ardelrange":
            try call.entry(1).state = .omitted(.unsupported("array"))
        case "vadd", "vrem", "vsetattr": try call.entry(1).state = .omitted(.unsupported("module vectorset"))
        default: return false
        }
        return true
    }

    /// The `SET` option with the same time unit as a command, such as `pxat` for `pexpireat`.
    static func unit(of command: some StringProtocol) -> String {
        (command.hasPrefix("p") ? "px" : "ex") + (command.hasSuffix("at") ? "at" : "")
    }

    /// Whether `nx`, `xx`, `gt` or `lt` allows a new expiry; any other word does.
    static func permits(_ condition: String, _ old: UInt64?, becoming new: UInt64) -> Bool {
        switch condition {
        case "nx": old == nil
        case "xx": old != nil
        case "gt": new > old ?? .max
        case "lt": new < old ?? .max
        default: true
        }
    }

    private static func move(_ call: LoggedCall, to target: ReplayedEntry, replaces: Bool)
        throws(CommandProblem)
    {
        let source = try call.entry(1)
        guard source.exists, source !== target, replaces || !target.isTaken else { return }
        (target.state, target.expiry) = (source.state, source.expiry)
        source.remove()
    }

    private static func copy(_ call: LoggedCall) throws(CommandProblem) {
        let options = call.rest(from: 3).map(LoggedCall.word)
        var database = call.database
        if let index = options.firstIndex(of: "db") { database = try call.databaseNumber(index + 4) }
        let (source, target) = (try call.entry(1), try call.keys.entry(try call[2], in: database))
        if source.exists, options.contains("replace") || !target.isTaken { target.record = source.record }
    }

    private static func restore(_ call: LoggedCall) throws(CommandProblem) {
        let (entry, options, bytes) = (
            try call.entry(1), call.rest(from: 4).map(LoggedCall.word), try call[3]
        )
        guard options.contains("replace") || !entry.isTaken else { return }
        let expiry =
            try call.integer(2) == 0
            ? nil : try call.expiry(2, in: options.contains("absttl") ? "pxat" : "px")
        var payload = DumpPayload(bytes: bytes)
        // Redis logs `HIMPORT` as a payload with zeros for a checksum.
        if case let footer = Array(bytes.suffix(10)), footer.count == 10, footer[2...].allSatisfy({ $0 == 0 })
        {
            payload = DumpPayload(
                sealing: Array(bytes.dropLast(10)), version: UInt16(footer[1]) << 8 | UInt16(footer[0]))
        }
        do throws(RDBProblem) {
            let content = try payload.content(within: call.keys.limits, acceptsLaterVersions: true)
            entry.record = ReplayedRecord(outcome: .known(content), expiry: expiry)
        } catch {
            entry.record = ReplayedRecord(outcome: .unknown("RESTORE: \(error)"), expiry: expiry)
        }
    }

    /// `SORT` is logged only with `STORE`; a result that depends on patterns is not computed.
    private static func sort(_ call: LoggedCall) throws(CommandProblem) {
        var (index, flags, target, limit) = (2, Set<String>(), Int?.none, (offset: 0, count: -1))
        while index < call.count {
            let option = try call.word(index)
            flags.insert(option)
            if option == "store" { target = index + 1 }
            if option == "limit" { limit = (try call.integer(index + 1), try call.integer(index + 2)) }
            index += option == "limit" ? 3 : ["store", "by", "get"].contains(option) ? 2 : 1
        }
        guard let target else { return }
        guard flags.isDisjoint(with: ["by", "get"]), let items = elements(of: try call.entry(1)) else {
            return try call.store(nil, at: target)
        }
        var scored: [RedisValue.ScoredMember] = []
        for item in items {
            // Redis reads a number up to the first zero byte, and nothing as 0.
            let digits = flags.contains("alpha") ? [] : item.prefix { $0 != 0 }
            guard let score = digits.isEmpty ? 0 : Double(String(decoding: digits, as: UTF8.self)),
                !score.isNaN
            else {
                return try call.store(nil, at: target)
            }
            scored.append(.init(member: item, score: score))
        }
        scored.sort(by: ReplayedSortedSet.precedes)
        if flags.contains("desc") { scored.reverse() }
        let kept = scored.dropFirst(max(0, limit.offset)).prefix(limit.count < 0 ? scored.count : limit.count)
        try call.store(ReplayedList(kept.map(\.member)), at: target)
    }

    private static func elements(of entry: ReplayedEntry) -> [[UInt8]]? {
        switch entry.record?.outcome {
        case nil: []
        case .known(.value(.list(let items))), .known(.value(.set(let items))): items
        case .known(.value(.sortedSet(let members))): members.map(\.member)
        case .known, .unknown: nil
        }
    }
}
