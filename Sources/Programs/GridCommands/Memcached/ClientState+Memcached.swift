import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore

/// The memcached version reported to clients.
///
/// Clients enable features by it, and libmemcached refuses a major version of 0.
let advertisedMemcachedVersion = "1.6.18"

/// Replies and helpers for clients of the memcached protocols.
extension ClientState {
    /// Writes one line, unless the client wants no reply.
    mutating func writeLine(_ text: String) {
        if !isSilent { reply.append(Array(text.utf8) + [0x0D, 0x0A]) }
    }

    /// Writes a line and a block of data.
    mutating func writeBlock(_ line: [UInt8], _ data: [UInt8]) {
        reply.append(line + [0x0D, 0x0A] + data + [0x0D, 0x0A])
    }

    mutating func writeToMemcachedClient(_ error: CommandError) {
        reply.noteError(error.message)
        guard let binaryFrame else { return writeLine(error.memcachedLine) }
        binaryFrame.write(error, to: &reply)
    }

    /// Writes the statistics, or why the server has not done what was asked.
    mutating func writeToMemcachedClient(_ answer: AdministrativeAnswer) {
        if case .failed(let failure) = answer { return write(CommandError(failure, isUpdate: true)) }
        if case .refused(let reason) = answer { return write(CommandError(reason)) }
        guard case .settings(let statistics) = answer else { return writeOkay() }
        let figures = statistics.flatMap { figure in
            figure.name == "version"
                ? [("version", advertisedMemcachedVersion), ("gridcache_version", figure.value)]
                : [(figure.name, figure.value)]
        }
        guard let binaryFrame else {
            for (name, value) in figures { writeLine("STAT \(name) \(value)") }
            return writeLine("END")
        }
        for (name, value) in figures + [("", "")] {
            binaryFrame.write(.success, key: Array(name.utf8), value: Array(value.utf8), to: &reply)
        }
    }

    /// Refuses an item of the text protocol that is too long; `line` is the command without the data.
    mutating func refuseItem(_ line: RESPRequest) throws(CommandError) -> CommandOutcome {
        let isMeta = line.isKeyword("MS", at: 0)
        isSilent = !isMeta && line.isKeyword("NOREPLY", at: line.count - 1)
        guard isMeta || line.isKeyword("SET", at: 0) else { throw .itemTooLong }
        let key =
            isMeta ? try MetaRequest(line, flagsFrom: 3, to: line.count, known: nil).key : line.bytes(at: 1)
        try MemcachedPermission("set", keys: [key]).require(of: self)
        return ItemStorage.refuse(replacing: keySpace.name(of: key), self)
    }

    /// Converts an `exptime`: 0 means the default TTL, up to 30 days is relative, and more is seconds since 1970.
    func expiry(afterSeconds seconds: Int64) -> EntryUpdate.ExpiryChange {
        guard seconds != 0 else { return defaultExpiry }
        guard seconds > 0 else { return .requested(now, at: now) }
        guard seconds > 30 * 86_400 else { return .at(now + .seconds(seconds)) }
        return .requested(WallTime(milliseconds: UInt64(min(seconds, 1 << 40)) * 1_000), at: now)
    }

    /// Flushes the database at the time that `seconds` names as an `exptime` does; at once for 0.
    func flush(afterSeconds seconds: Int64) -> CommandOutcome {
        let time = seconds > 0 ? expiry(afterSeconds: seconds).applied(to: nil) : nil
        return .administer(
            .flushItems(in: keySpace, after: min((time ?? now).elapsed(since: now), .seconds(Int32.max))))
    }

    /// Whether the value stays within the limit with a mark in its label.
    func hasRoomForMark(on entry: FoundEntry) -> Bool {
        var label = entry.parsedLabel ?? EntryLabel(tags: [])
        label.mark = .item(ItemMark())
        return label.bytes.count + entry.value.count <= configuration.limits.maximumKeptBulkByteCount
    }
}
