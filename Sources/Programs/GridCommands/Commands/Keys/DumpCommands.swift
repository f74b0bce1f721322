import GridCollections
import GridDeterminism
import GridRDB
import GridReplication
import GridStore
import GridVersioning

/// `DUMP` and `RESTORE` with the payload format of Redis, and `TAG.DUMP`, which adds the TTL and the tags.
struct DumpCommands {
    static let specifications: [CommandSpecification] =
        [
            .init("dump", arity: 2, .readsOnly, .keyspace, keys: .one, dump),
            .init("tag.dump", arity: 2, [.readsOnly, .notInScripts], .keyspace, keys: .one, dumpWithTags),
        ]
        // A node of Redis Cluster sends `RESTORE-ASKING` for `MIGRATE`.
        + ["restore", "restore-asking"].map {
            .init(
                $0, arity: -4, [.writes, .needsMemory], [.keyspace, .dangerous], keys: .one, keyed: restore,
                refuseRestore)
        }

    /// How many times `DUMP` reads a key whose type other clients keep changing.
    private static let maximumReadCount = 4

    // MARK: DUMP

    private static func dump(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        dump(client.read(request.bytes(at: 1))) { payload, _, client in client.reply.writeBulk(payload.bytes)
        }
    }

    /// `TAG.DUMP key`: the payload, the TTL as `PTTL` gives it, and the label or null.
    private static func dumpWithTags(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        // Only an ordered read returns the label.
        dump(.orderedRead(key: request.bytes(at: 1))) { payload, entry, client in
            let now = client.now.milliseconds
            client.reply.beginArray(count: 3)
            client.reply.writeBulk(payload.bytes)
            client.reply.writeInteger(entry.expiry.map { Int64(max($0.milliseconds, now) - now) } ?? -1)
            if let label = entry.parsedLabel?.portable {
                client.reply.writeBulk(label.bytes)
            } else {
                client.reply.writeNull()
            }
        }
    }

    /// Replies with null if `read` finds nothing, and otherwise leaves the reply to `write`.
    private static func dump(
        _ read: CacheRequest, readCount: Int = 1,
        _ write: @escaping @Sendable (DumpPayload, FoundEntry, inout ClientState) -> Void
    ) -> CommandOutcome {
        .proceed([read]) { answers, client in
            guard let entry = answers[0].entry else {
                client.reply.writeNull()
                return .replied
            }
            guard let kind = entry.kind else {
                write(DumpPayload(.string(entry.value)), entry, &client)
                return .replied
            }
            return .proceed([client.operate(.listing(of: kind, .withExpiries), on: read.key)]) {
                answers, client throws(CommandError) in
                if answers[0].update.collection?.status == .wrongKind, readCount < maximumReadCount {
                    return dump(read, readCount: readCount + 1, write)
                }
                let value = RedisValue(kind, listed: try answers[0].collection)
                if value.elementCount == 0 {
                    client.reply.writeNull()
                } else {
                    write(DumpPayload(value), entry, &client)
                }
                return .replied
            }
        }
    }

    // MARK: RESTORE

    /// `RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ frequency] [TAGS label]`.
    ///
    /// Returns `nil` for a bad TTL or payload.
    private static func restore(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand?
    {
        let options = try RestoreOptions(request)
        return try? restoration(request, options, client)
    }

    /// `RESTORE` with a bad TTL or payload; as in Redis, `BUSYKEY` for an existing key takes precedence over that error.
    private static func refuseRestore(_ request: RESPRequest, _ client: inout ClientState)
        throws(CommandError) -> CommandOutcome
    {
        let options = try RestoreOptions(request)
        do throws(CommandError) {
            return try restoration(request, options, client).outcome(of: request, for: client)
        } catch {
            guard !options.replaces else { throw error }
            return .proceed([client.read(request.bytes(at: 1))]) { answers, _ throws(CommandError) in
                throw answers[0].entry == nil ? error : .busyKey
            }
        }
    }

    private static func restoration(
        _ request: RESPRequest, _ options: RestoreOptions, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        let now = client.now
        let time = try options.expiry(of: request, at: now)
        let value = try value(of: DumpPayload(bytes: request.bytes(at: 3)), client.configuration.limits)
        let condition: EntryUpdate.Condition = options.replaces ? .always : .ifAbsent
        guard time ?? .maximum > now, let value = value.withoutExpiredFields(at: now.milliseconds) else {
            return .change(
                UpdateRule(.delete, condition: condition), then: options.replaces ? .okay : .restored)
        }
        let expiry = time.map { .at($0) } ?? client.defaultExpiry
        if case .string(let bytes) = value {
            var rule = UpdateRule(.store, condition: condition, expiry: expiry)
            guard let label = options.label else { return .change(rule, to: bytes, then: .restored) }
            rule.labelling = .given
            return .change(rule, to: label.bytes + bytes, then: .restored)
        }

        guard options.label == nil else { throw CommandError("ERR only strings can have tags") }
        return .change(
            UpdateRule(.operate(isRead: false), condition: condition, expiry: expiry),
            by: try value.replacement(), then: .restored)
    }

    private static func value(of payload: DumpPayload, _ requestLimits: RESPLimits) throws(CommandError)
        -> RedisValue
    {
        let limits = RDBLimits(
            maximumByteCount: requestLimits.maximumKeptBulkByteCount,
            maximumElementCount: CollectionKind.maximumElementCount)
        let content: RDBContent
        do throws(RDBProblem) {
            content = try payload.content(within: limits)
        } catch {
            switch error.cause {
            case .wrongChecksum, .unknownVersion:
                throw CommandError("ERR DUMP payload version or checksum are wrong")
            case .notRDB, .compressed, .unknownType, .truncated, .damaged: throw .badPayload
            }
        }
        switch content {
        case .value(let value):
            guard value.elementCount > 0 else { throw .badPayload }
            return value
        case .oversized:
            throw CommandError(
                "ERR the value would exceed \(limits.maximumByteCount) bytes (storage.max_value_mb) or "
                    + "\(limits.maximumElementCount) elements; nothing was done")
        case .unsupported(let type):
            throw CommandError("ERR Bad data format: the type is not supported (\(type))")
        }
    }
}

extension EntryLabel {
    /// The parts of the label that are valid in another cluster too; `nil` if there are none.
    ///
    /// Stamps and leases belong to the cluster that made them. Without a basis, the value counts as current when it is restored.
    var portable: EntryLabel? {
        var label = EntryLabel(tags: tags, staleWindow: staleWindow)
        if case .item(let item) = mark, item.isStale { label.mark = .item(ItemMark(isStale: true)) }
        return label == EntryLabel(tags: []) ? nil : label
    }
}

extension CommandError {
    static var busyKey: CommandError { CommandError("BUSYKEY Target key name already exists.") }

    static var badPayload: CommandError { CommandError("ERR Bad data format") }
}
