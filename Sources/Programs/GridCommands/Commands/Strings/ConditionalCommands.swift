import GridReplication

/// Commands on strings that depend on what their keys hold.
enum ConditionalCommands {
    static let specifications: [CommandSpecification] = [
        .init("delex", arity: -2, [.writes, .isFast], .string, keys: .one, deleteIf),
        .init("delifeq", arity: 3, [.writes, .isFast], .string, keys: .one, deleteIfEqual),
        .init("digest", arity: 2, [.readsOnly, .isFast], .string, keys: .one, tellDigest),
        .init(
            "msetex", arity: -4, [.writes, .needsMemory, .hasMovingKeys], .string, keys: .countedPairs,
            setMany),
    ]

    /// `DELEX key [IFEQ value | IFNE value | IFDEQ digest | IFDNE digest]`.
    private static func deleteIf(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let key = request.bytes(at: 1)
        guard request.count > 2 else { return deletion(of: key, client) }
        guard request.count == 4 else { throw .wrongArgumentCount(of: "delex") }
        let wrongType = CommandError("ERR Key should be of string type if conditions are specified")
        return delete(key, if: ValueCondition(request, at: 2), wrongType: wrongType)
    }

    private static func deleteIfEqual(_ request: RESPRequest, _ client: inout ClientState)
        throws(CommandError)
        -> CommandOutcome
    {
        let condition = ValueCondition(equalTo: request.bytes(at: 2))
        return delete(request.bytes(at: 1), if: condition, wrongType: .wrongType)
    }

    /// As in Redis, a condition that cannot be read is an error only if the key exists.
    private static func delete(
        _ key: [UInt8], if condition: ValueCondition?, wrongType: CommandError
    ) -> CommandOutcome {
        OptimisticTransaction.ofOneCommand([key]) { client in
            .proceed([client.read(key)]) { answers, client throws(CommandError) in
                if let entry = answers[0].entry {
                    guard entry.kind == nil else { throw wrongType }
                    guard let condition else {
                        throw CommandError("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
                    }
                    if try condition.holds(for: entry.value) { return deletion(of: key, client) }
                }
                client.reply.writeInteger(0)
                return .replied
            }
        }
    }

    private static func deletion(of key: [UInt8], _ client: ClientState) -> CommandOutcome {
        .perform(
            client.change(EntryUpdate(key: key, condition: .ifPresent, value: .delete)), then: .isApplied)
    }

    private static func tellDigest(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .proceed([client.read(request.bytes(at: 1))]) { answers, client throws(CommandError) in
            if let entry = answers[0].entry {
                guard entry.kind == nil else { throw .wrongType }
                client.reply.writeBulk(ValueCondition.digest(of: entry.value))
            } else {
                client.reply.writeNull()
            }
            return .replied
        }
    }

    /// `MSETEX count key value … [NX | XX] [expiry]`: like `MSET`, and with a condition it stores all or none.
    private static func setMany(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard let count = request.integer(at: 1), (1...Int64(Int32.max)).contains(count) else {
            throw CommandError("ERR invalid numkeys value or out of range")
        }
        let end = 2 + 2 * Int(count)
        guard end <= request.count else { throw .syntax }
        let options = try StringOptions(request, in: end..<request.count, for: .set, at: client.now)
        guard !options.returnsPrevious, options.valueConditionIndex == nil else { throw .syntax }
        let (pairs, rule) = (
            CommandTable.latestPairs(of: request, in: 2..<end),
            UpdateRule(.store, expiry: options.expiry ?? client.defaultExpiry)
        )
        let writes = pairs.map { client.change(EntryUpdate(key: $0.key, rule, operand: $0.value)) }
        let storing = CommandOutcome.performAll(writes, then: .one)
        guard options.condition != .always else { return storing }
        return OptimisticTransaction.ofOneCommand(pairs.map(\.key), wholeKeyCount: 0) { client in
            .proceed(pairs.map { client.read($0.key) }) { answers, client in
                if answers.allSatisfy({ ($0.entry == nil) == (options.condition == .ifAbsent) }) {
                    return storing
                }
                client.reply.writeInteger(0)
                return .replied
            }
        }
    }
}
