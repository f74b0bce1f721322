import GridStore

/// The commands of sets.
struct SetCommands {
    static let specifications: [CommandSpecification] = [
        .keyed("sadd", -3, .addsQuickly, .set, .each(.put, of: .set, then: .number)),
        .keyed("scard", 2, [.readsOnly, .isFast], .set, .each(.count, of: .set, then: .number)),
        .init("sdiff", arity: -2, .readsOnly, .set, keys: .all, combine(.difference)),
        .init("sdiffstore", arity: -3, [.writes, .needsMemory], .set, keys: .all, store(.difference)),
        .init("sinter", arity: -2, .readsOnly, .set, keys: .all, combine(.intersection)),
        .init(
            "sintercard", arity: -3, [.readsOnly, .hasMovingKeys], .set, keys: .counted(at: 1), countCommon),
        .init("sinterstore", arity: -3, [.writes, .needsMemory], .set, keys: .all, store(.intersection)),
        .keyed(
            "sismember", 3, [.readsOnly, .isFast], .set, .each(.get, of: .set, .countsOnly, then: .number)),
        .keyed("smembers", 2, .readsOnly, .set, .each(.list, of: .set, then: .members)),
        .keyed("smismember", -3, [.readsOnly, .isFast], .set, .each(.get, of: .set, then: .flags)),
        .init("smove", arity: 4, [.writes, .isFast], .set, keys: .two, move),
        .init("spop", arity: -2, [.writes, .isFast], .set, keys: .one, pop),
        .init("srandmember", arity: -2, .readsOnly, .set, keys: .one, draw),
        .keyed("srem", -3, [.writes, .isFast], .set, .each(.remove, of: .set, then: .number)),
        LateRefusal.scan("sscan", .set, of: .set),
        .init("sunion", arity: -2, .readsOnly, .set, keys: .all, combine(.union)),
        .init("sunionstore", arity: -3, [.writes, .needsMemory], .set, keys: .all, store(.union)),
    ]

    private static func combine(_ rule: SetAlgebra.Rule) -> CommandHandler {
        { request, client in
            SetAlgebra(rule, of: .set, keys: request.bytes(from: 1)).reply(as: .members, to: client)
        }
    }

    private static func store(_ rule: SetAlgebra.Rule) -> CommandHandler {
        { request, _ in
            SetAlgebra(rule, of: .set, keys: request.bytes(from: 2)).store(in: request.bytes(at: 1))
        }
    }

    /// `SINTERCARD count key … [LIMIT limit]`.
    private static func countCommon(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let count = try request.number(at: 1, atLeast: 1, else: "numkeys should be greater than 0")
        guard count <= request.count - 2 else {
            throw CommandError("ERR Number of keys can't be greater than number of args")
        }
        var algebra = SetAlgebra(.intersection, of: .set, keys: (2..<2 + Int(count)).map(request.bytes(at:)))
        try algebra.readLimit(request, from: 2 + Int(count))
        return algebra.reply(as: .number, to: client)
    }

    private static func move(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let (source, target, member) = (request.bytes(at: 1), request.bytes(at: 2), request.bytes(at: 3))
        return .runOptimistically(
            OptimisticTransaction(of: [source, target]) { workspace, client throws(CommandError) in
                func operate(_ code: CollectionOperation.Code, on key: [UInt8]) throws(CommandError)
                    -> CollectionResult
                {
                    let options: CollectionOperation.Options = code == .get ? .countsOnly : .ifAbsent
                    return try workspace.operate(
                        CollectionOperation(code, of: .set, options).appending(member), on: key, for: client)
                }
                let found = try operate(.get, on: source)
                if found.hadElements, source != target {
                    // In the order of Redis's events; an error undoes both.
                    if found.number > 0 { _ = try operate(.remove, on: source) }
                    _ = try operate(found.number > 0 ? .put : .get, on: target)
                }
                client.reply.writeInteger(found.number)
            })
    }

    private static func pop(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        guard request.count <= 3 else { throw .syntax }
        let count = request.count == 3 ? try request.popCount(at: 2) : 1
        let operation = CollectionOperation(
            .draw, of: .set, .removes, first: count, second: client.nextSeed())
        return KeyedCommand.operate(operation, client, then: request.count == 3 ? .members : .first).outcome(
            of: request, for: client)
    }

    private static func draw(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        try .draw(request, of: .set, &client)
    }
}
