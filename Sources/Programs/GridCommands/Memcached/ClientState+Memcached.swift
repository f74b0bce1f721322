import GridDeterminism
import GridReplication

/// What clients of the memcached protocol are told.
extension ClientState {
    /// Writes one line, unless the client wants no reply.
    mutating func writeLine(_ text: String) {
        if !isSilent { reply.append(Array(text.utf8) + [0x0D, 0x0A]) }
    }

    /// Writes a line and a block of data.
    mutating func writeBlock(_ line: [UInt8], _ data: [UInt8]) {
        reply.append(line + [0x0D, 0x0A] + data + [0x0D, 0x0A])
    }

    /// Refuses an item that is too long; `line` is the command without the data.
    ///
    /// What was to be replaced by it is out of date and deleted.
    mutating func refuseItem(_ line: RESPRequest) throws(CommandError) -> CommandOutcome {
        let isMeta = line.isKeyword("MS", at: 0)
        isSilent = !isMeta && line.isKeyword("NOREPLY", at: line.count - 1)
        guard isMeta || line.isKeyword("SET", at: 0), !isRestricted else { throw .itemTooLong }
        let key =
            isMeta ? try MetaRequest(line, flagsFrom: 3, to: line.count, known: nil).key : line.bytes(at: 1)
        let deletion = EntryUpdate(key: key, condition: .ifPresent, value: .delete)
        return .proceed([change(deletion)]) { _, _ throws(CommandError) in throw .itemTooLong }
    }

    /// What `exptime` means: 0 for the standard, up to 30 days from now on, otherwise seconds since 1970.
    func expiry(afterSeconds seconds: Int64) -> EntryUpdate.ExpiryChange {
        guard seconds != 0 else { return defaultExpiry }
        guard seconds > 0 else { return .at(now) }
        guard seconds > 30 * 86_400 else { return .at(now + .seconds(seconds)) }
        return .at(WallTime(milliseconds: UInt64(min(seconds, 1 << 40)) * 1_000))
    }
}

/// Changes that depend on the item that is there.
struct MemcachedEdit: Sendable {
    /// How often others may change the item in between.
    private static let maximumAttemptCount = 100

    /// What is to be done with an item.
    enum Decision: Sendable {
        /// Nothing: the reply is written.
        case none
        /// This change, unless others were faster; then the reply.
        case change(
            EntryUpdate.ValueChange, expiry: EntryUpdate.ExpiryChange,
            reply: @Sendable (UpdateResult, inout ClientState) -> Void)
    }

    let key: [UInt8]
    /// Decides with the live entry, if there is one; asked again when others were faster.
    let decide: @Sendable (FoundEntry?, inout ClientState) throws(CommandError) -> Decision

    /// Has the first owner look at the item, and change it if it is still the same.
    func begin(_ client: ClientState, attempt: Int = 1) -> CommandOutcome {
        let look = SlotTransaction(steps: [.read(key: key)])
        return .proceed([client.decide(look)]) { answers, client throws(CommandError) in
            let steps = answers[0].steps ?? []
            if let error = CommandError(failuresOf: steps, isUpdate: false) { throw error }
            let entry = steps.first?.entry
            guard case .change(let value, let expiry, let reply) = try decide(entry, &client) else {
                return .replied
            }
            let condition = entry.map { EntryUpdate.Condition.ifVersion($0.version) } ?? .ifAbsent
            let update = EntryUpdate(key: key, condition: condition, value: value, expiry: expiry)
            return .proceed([client.change(update)]) { answers, client throws(CommandError) in
                let result = answers[0].update
                if result.isApplied {
                    reply(result, &client)
                    return .replied
                }
                guard attempt < Self.maximumAttemptCount else {
                    throw CommandError("SERVER_ERROR too much contention on this item; try again later")
                }
                return begin(client, attempt: attempt + 1)
            }
        }
    }
}

extension CommandError {
    static var itemTooLong: CommandError { CommandError("SERVER_ERROR object too large for cache") }

    /// The error as clients of memcached know it, whoever has found the reason.
    var memcachedLine: String {
        let text = String(decoding: message, as: UTF8.self)
        if text.hasPrefix("CLIENT_ERROR ") || text.hasPrefix("SERVER_ERROR ") { return text }
        if text.hasPrefix("ERR unknown command") || text.hasPrefix("ERR wrong number") { return "ERROR" }
        if text.hasPrefix("ERR string exceeds") { return CommandError.itemTooLong.memcachedLine }
        if text.hasPrefix("ERR Protocol error") { return "CLIENT_ERROR bad data chunk" }
        return "SERVER_ERROR " + text.trimmingPrefix("ERR ")
    }
}
