private import GridCollections
private import GridDeterminism
private import GridReplication
private import GridStore
private import GridVersioning

// Commands that report how a value is stored.
extension CommandTable {
    /// What an entry takes beside its key and value, about, its place in the index included.
    private static let entryOverheadByteCount = 44
    /// Up to how many bytes Redis keeps a value together with its header.
    private static let embeddedByteCount = 44

    /// Up to how many bytes a collection is kept in one piece, about.
    private static let listByteCount = 1_100

    /// `OBJECT ENCODING key`: what Redis would say of such a value.
    static func tellEncoding(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        describe(request, client) { entry, reply in
            if let kind = entry.kind {
                let isSmall = !entry.value.isEmpty || entry.wholeByteCount.map { $0 <= listByteCount } == true
                return reply.writeBulk(
                    isSmall
                        ? "listpack"
                        : kind == .list ? "quicklist" : kind == .sortedSet ? "skiplist" : "hashtable")
            }
            let isInteger = Int64(decimal: entry.value.span) != nil
            reply.writeBulk(isInteger ? "int" : entry.value.count <= embeddedByteCount ? "embstr" : "raw")
        }
    }

    static func countReferences(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        describe(request, client) { _, reply in reply.writeInteger(1) }
    }

    /// `OBJECT IDLETIME key`: the seconds since the last write, because reads, which any owner answers, record no access time.
    static func tellIdleTime(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        describe(request, client) { [now = client.now] entry, reply in
            reply.writeInteger(now.elapsed(since: entry.version.timestamp.wall).components.seconds)
        }
    }

    /// `OBJECT FREQ key`, with which `redis-cli --hotkeys` ranks the keys.
    static func tellFrequency(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let key = request.bytes(at: 2)
        return .proceed([client.read(key)], reading: .nothing) { answers, client in
            guard answers[0].entry == nil else { return .administer(.tellFrequency(key)) }
            client.reply.writeNull()
            return .replied
        }
    }

    /// `MEMORY USAGE key [SAMPLES count]`: nothing is sampled.
    static func measureEntry(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        if request.count > 3 {
            guard request.count == 5, request.isKeyword("SAMPLES", at: 3) else { throw .syntax }
            guard let count = request.integer(at: 4) else { throw .notAnInteger }
            guard count >= 0 else { throw .syntax }
        }
        let key = request.bytes(at: 2)
        let overhead = Int64(entryOverheadByteCount + key.count)
        return .proceed([client.read(key)], reading: .nothing) { answers, client in
            guard let entry = answers[0].entry else {
                client.reply.writeNull()
                return .replied
            }
            guard let kind = entry.kind else {
                client.reply.writeInteger(overhead + Int64(entry.wholeByteCount ?? entry.value.count))
                return .replied
            }
            return .proceed([client.operate(CollectionOperation(.count, of: kind, .withValues), on: key)]) {
                answers, client throws(CommandError) in
                client.reply.writeInteger(overhead + (try answers[0].collection.number))
                return .replied
            }
        }
    }

    /// Reads the key after the subcommand, and lets `write` reply; replies with null if the key does not exist.
    private static func describe(
        _ request: RESPRequest, _ client: ClientState,
        _ write: @escaping @Sendable (FoundEntry, inout RESPWriter) -> Void
    ) -> CommandOutcome {
        let part = ValuePart(start: 0, end: Int64(embeddedByteCount))
        return .proceed([client.read(request.bytes(at: 2))], reading: part) { answers, client in
            if let entry = answers[0].entry { write(entry, &client.reply) } else { client.reply.writeNull() }
            return .replied
        }
    }
}
