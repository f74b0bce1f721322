private import GridReplication

// The commands of memcached with two letters. In quiet mode (`q`) neither a success without a value nor a miss of `mg` is told.
extension CommandTable {
    /// `mg key flag …`.
    static func metaGet(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "bcfkOqstuvT")
        guard let seconds: Int64 = try meta.number("T") else {
            return .proceed([client.read(meta.key)]) { answers, client in
                client.write(answers[0].entry, meta)
                return .replied
            }
        }
        let expiry = client.expiry(afterSeconds: seconds)
        let update = EntryUpdate(
            key: meta.key, condition: .ifPresent, value: .keep, expiry: expiry, reportsPrevious: true)
        return .proceed([client.change(update)]) { answers, client in
            let result = answers[0].update
            var entry = result.version == nil ? nil : result.previous
            if let version = result.version { entry?.version = version }
            if case .at(let time) = expiry { entry?.expiry = time } else { entry?.expiry = nil }
            client.write(entry, meta)
            return .replied
        }
    }

    /// `ms key length flag …`, and the data.
    static func metaSet(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard request.integer(at: 2) ?? -1 >= 0 else { throw CommandError("CLIENT_ERROR bad data chunk") }
        let meta = try MetaRequest(request, flagsFrom: 3, to: request.count - 1, known: "bcCFkMNOqsT")
        let item = MemcachedItem(flags: try meta.number("F") ?? 0, data: request.bytes(at: request.count - 1))
        let expiry = client.expiry(afterSeconds: try meta.number("T") ?? 0)
        let unique: UInt64? = try meta.number("C")
        let mode = (meta.text("M") ?? "S").uppercased()
        guard ["S", "SET", "A", "APPEND", "P", "PREPEND", "E", "ADD", "R", "REPLACE"].contains(mode) else {
            throw CommandError("CLIENT_ERROR invalid mode for ms M token")
        }
        let isExtension = ["A", "APPEND", "P", "PREPEND"].contains(mode)
        let firstExpiry = try meta.number("N").map { client.expiry(afterSeconds: $0) }
        return MemcachedEdit(key: meta.key) { entry, client in
            let isWanted =
                switch mode {
                case "S", "SET": true
                case "E", "ADD": entry == nil
                default: entry != nil || isExtension && firstExpiry != nil
                }
            if let unique, let entry, entry.casUnique != unique {
                client.write("EX", meta)
                return .none
            }
            guard isWanted, unique == nil || entry != nil else {
                client.write(unique == nil ? "NS" : "NF", meta)
                return .none
            }
            var stored = item
            if isExtension, let held = entry?.item {
                stored = held
                stored.data = mode.hasPrefix("A") ? held.data + item.data : item.data + held.data
            }
            let value = stored.value
            let extendedExpiry = entry == nil ? firstExpiry ?? expiry : .keep
            return .change(.store(value), expiry: isExtension ? extendedExpiry : expiry) { result, client in
                client.write("HD", meta, result.entry(value), isUsual: true)
            }
        }.begin(client)
    }

    /// `md key flag …`.
    static func metaDelete(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "bCkOq")
        guard let unique: UInt64 = try meta.number("C") else {
            let deletion = EntryUpdate(key: meta.key, condition: .ifPresent, value: .delete)
            return .proceed([client.change(deletion)]) { answers, client in
                let isApplied = answers[0].update.isApplied
                client.write(isApplied ? "HD" : "NF", meta, isUsual: isApplied)
                return .replied
            }
        }
        return MemcachedEdit(key: meta.key) { entry, client in
            guard let entry, entry.casUnique == unique else {
                client.write(entry == nil ? "NF" : "EX", meta)
                return .none
            }
            return .change(.delete, expiry: .never) { _, client in client.write("HD", meta, isUsual: true) }
        }.begin(client)
    }

    /// `ma key flag …`: adds to a number, or takes from it.
    static func metaArithmetic(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "bcCDJkMNOqtTv")
        let amount: UInt64 = try meta.number("D") ?? 1
        let first: UInt64 = try meta.number("J") ?? 0
        let unique: UInt64? = try meta.number("C")
        let firstExpiry = try meta.number("N").map { client.expiry(afterSeconds: $0) }
        let expiry = try meta.number("T").map { client.expiry(afterSeconds: $0) }
        let mode = (meta.text("M") ?? "I").uppercased()
        guard ["I", "INCR", "+", "D", "DECR", "-"].contains(mode) else {
            throw CommandError("CLIENT_ERROR invalid mode for ma M token")
        }
        let isIncrement = ["I", "INCR", "+"].contains(mode)
        return MemcachedEdit(key: meta.key) { entry, client throws(CommandError) in
            guard entry != nil || firstExpiry != nil else {
                client.write("NF", meta)
                return .none
            }
            if let unique, let entry, entry.casUnique != unique {
                client.write("EX", meta)
                return .none
            }
            let item =
                try entry?.item.adding(amount, isIncrement: isIncrement)
                ?? MemcachedItem(flags: 0, data: Array("\(first)".utf8))
            let change = entry == nil ? firstExpiry : expiry
            return .change(.store(item.value), expiry: change ?? .keep) { result, client in
                var changed = result.entry(item.value)
                changed?.expiry = entry?.expiry
                if case .at(let time) = change { changed?.expiry = time }
                if meta.has("v") {
                    client.write(changed, meta)
                } else {
                    client.write("HD", meta, changed, isUsual: true)
                }
            }
        }.begin(client)
    }

    /// `me key`: what is known about an item.
    static func metaDebug(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let meta = try MetaRequest(request, flagsFrom: 2, to: request.count, known: "b")
        return .proceed([client.read(meta.key)]) { answers, client in
            guard let entry = answers[0].entry else {
                client.writeLine("EN")
                return .replied
            }
            client.writeLine(
                "ME \(request.text(at: 1)) exp=\(entry.secondsToLive(at: client.now)) cas=\(entry.casUnique) "
                    + "size=\(entry.value.count)")
            return .replied
        }
    }

    static func metaNothing(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        client.writeLine("MN")
        return .replied
    }
}

extension UpdateResult {
    /// The entry that the change has made.
    fileprivate func entry(_ value: [UInt8]) -> FoundEntry? {
        version.map { FoundEntry(value: value, version: $0, expiry: nil) }
    }
}

extension ClientState {
    /// Writes a code and what the client wants to be told, unless it is usual and the client is quiet.
    fileprivate mutating func write(
        _ code: String, _ meta: MetaRequest, _ entry: FoundEntry? = nil, isUsual: Bool = false
    ) {
        guard !isUsual || !meta.has("q") else { return }
        writeLine(code + meta.answers(about: entry, at: now))
    }

    /// Writes what was found, with its value if the client wants that.
    fileprivate mutating func write(_ entry: FoundEntry?, _ meta: MetaRequest) {
        guard let entry else {
            return write("EN", meta, isUsual: true)
        }
        let answers = meta.answers(about: entry, at: now)
        guard meta.has("v") else { return writeLine("HD" + answers) }
        let data = entry.item.data
        writeBlock(Array("VA \(data.count)\(answers)".utf8), data)
    }
}
