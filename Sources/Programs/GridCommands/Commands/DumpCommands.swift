import GridCollections
import GridDeterminism
import GridRDB
import GridReplication
import GridStore

/// `DUMP` and `RESTORE`, with the payload of Redis.
struct DumpCommands {
    static let specifications: [CommandSpecification] =
        [.init("dump", arity: 2, .readsOnly, .keyspace, keys: .one, dump)]
        // A node of Redis Cluster sends the second for `MIGRATE`.
        + ["restore", "restore-asking"].map {
            .init(
                $0, arity: -4, [.writes, .needsMemory], [.keyspace, .dangerous], keys: .one, keyed: restore,
                refuseRestore)
        }

    /// How often `DUMP` reads a key that others keep giving another type.
    private static let maximumReadCount = 4

    // MARK: DUMP

    private static func dump(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        dump(request.bytes(at: 1), for: client, readCount: 1)
    }

    private static func dump(_ key: [UInt8], for client: ClientState, readCount: Int) -> CommandOutcome {
        .proceed([client.read(key)]) { answers, client in
            guard let kind = answers[0].entry?.kind else {
                return reply(with: answers[0].entry.map { .string($0.value) }, to: &client)
            }
            return .proceed([client.operate(.listing(of: kind), on: key)]) {
                answers, client throws(CommandError) in
                if answers[0].update.collection?.status == .wrongKind, readCount < maximumReadCount {
                    return dump(key, for: client, readCount: readCount + 1)
                }
                let items = try answers[0].collection.copiedItems
                return reply(with: items.isEmpty ? nil : RedisValue(kind, listed: items), to: &client)
            }
        }
    }

    private static func reply(with value: RedisValue?, to client: inout ClientState) -> CommandOutcome {
        if let value { client.reply.writeBulk(DumpPayload(value).bytes) } else { client.reply.writeNull() }
        return .replied
    }

    // MARK: RESTORE

    /// `RESTORE key ttl payload [REPLACE] [ABSTTL] [IDLETIME seconds | FREQ frequency]`; `nil` for a bad TTL or payload.
    private static func restore(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand?
    {
        let options = try RestoreOptions(request)
        return try? restoration(request, options, client)
    }

    /// Redis looks at the key before it looks at the TTL and the payload.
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
            return .change(
                UpdateRule(.store, condition: condition, expiry: expiry), to: bytes, then: .restored)
        }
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

extension CommandError {
    static var busyKey: CommandError { CommandError("BUSYKEY Target key name already exists.") }

    static var badPayload: CommandError { CommandError("ERR Bad data format") }
}
