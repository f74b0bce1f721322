import GridStore

/// The commands of lists.
struct ListCommands {
    private static let blocking: CommandFlags = [.writes, .notInScripts, .blocks]

    static let specifications: [CommandSpecification] = [
        .init(
            "blmove", arity: 6, [blocking, .needsMemory], .list, keys: .two,
            move(namesSides: true, blocks: true)),
        .init(
            "blmpop", arity: -5, [.writes, .blocks, .hasMovingKeys], .list, keys: .counted(at: 2),
            Popping.several(of: .list, blocks: true)),
        .init(
            "blpop", arity: -3, blocking, .list, keys: .allButLast,
            Popping.blocking(of: .list, fromEnd: false)),
        .init(
            "brpop", arity: -3, blocking, .list, keys: .allButLast, Popping.blocking(of: .list, fromEnd: true)
        ),
        .init(
            "brpoplpush", arity: 4, [blocking, .needsMemory], .list, keys: .two,
            move(namesSides: false, blocks: true)),
        LateRefusal.specification(
            "lindex", arity: 3, .readsOnly, .list, of: .list, keyed: range(.range, then: .first)
        ) { $0.writeNull() },
        .init("linsert", arity: 5, [.writes, .needsMemory], .list, keys: .one, keyed: insert),
        .keyed("llen", 2, [.readsOnly, .isFast], .list, .each(.count, of: .list, then: .number)),
        .init(
            "lmove", arity: 5, [.writes, .needsMemory], .list, keys: .two,
            move(namesSides: true, blocks: false)),
        .init(
            "lmpop", arity: -4, [.writes, .hasMovingKeys], .list, keys: .counted(at: 1),
            Popping.several(of: .list, blocks: false)),
        .keyed(
            "lpop", -2, [.writes, .isFast], .list,
            .each(.range, of: .list, .removes, items: .none, then: .first), otherwise: pop(fromEnd: false)),
        .init("lpos", arity: -3, .readsOnly, .list, keys: .one, keyed: locate),
        .keyed("lpush", -3, .addsQuickly, .list, .each(.push, of: .list, .reversed, then: .number)),
        .keyed(
            "lpushx", -3, .addsQuickly, .list,
            .each(.push, of: .list, [.reversed, .ifPresent], then: .number)),
        .init("lrange", arity: 4, .readsOnly, .list, keys: .one, keyed: range(.range, then: .values)),
        .init("lrem", arity: 4, .writes, .list, keys: .one, keyed: numbered(.removeEqual, then: .number)),
        LateRefusal.specification(
            "lset", arity: 4, [.writes, .needsMemory], .list, of: .list,
            keyed: numbered(.assign, then: .okayIfPresent)
        ) { $0.writeError(CommandError.noSuchKey.message) },
        .init("ltrim", arity: 4, .writes, .list, keys: .one, keyed: range(.trim, then: .okay)),
        .keyed(
            "rpop", -2, [.writes, .isFast], .list,
            .each(.range, of: .list, [.removes, .reversed], items: .none, then: .first),
            otherwise: pop(fromEnd: true)),
        .init(
            "rpoplpush", arity: 3, [.writes, .needsMemory], .list, keys: .two,
            move(namesSides: false, blocks: false)),
        .keyed("rpush", -3, .addsQuickly, .list, .each(.push, of: .list, then: .number)),
        .keyed("rpushx", -3, .addsQuickly, .list, .each(.push, of: .list, .ifPresent, then: .number)),
    ]

    /// `key start stop`, or `key index`.
    private static func range(_ code: CollectionOperation.Code, then reply: CollectionReply) -> KeyedHandler {
        { request, client throws(CommandError) in
            let (first, last) = (try request.number(at: 2), try request.number(at: request.count - 1))
            return .operate(
                CollectionOperation(code, of: .list, first: first, second: last), client, then: reply)
        }
    }

    /// `key number element`.
    private static func numbered(_ code: CollectionOperation.Code, then reply: CollectionReply)
        -> KeyedHandler
    {
        { request, client throws(CommandError) in
            .operate(
                CollectionOperation(
                    code, of: .list, first: try request.number(at: 2), items: request, from: 3), client,
                then: reply)
        }
    }

    private static func insert(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        let isBefore = request.isKeyword("BEFORE", at: 2)
        guard isBefore || request.isKeyword("AFTER", at: 2) else { throw .syntax }
        return .operate(
            CollectionOperation(.insertBeside, of: .list, isBefore ? .reversed : [], items: request, from: 3),
            client, then: .number)
    }

    private static func pop(fromEnd: Bool) -> KeyedHandler {
        { request, client throws(CommandError) in
            guard request.count <= 3 else { throw .wrongArgumentCount(of: request.text(at: 0).lowercased()) }
            let count = request.count == 3 ? try request.popCount(at: 2) : 1
            return .operate(
                .pop(count, of: .list, fromEnd: fromEnd), client,
                then: request.count == 3 ? .valuesIfPresent : .first)
        }
    }

    /// `LPOS key element [RANK rank] [COUNT count] [MAXLEN length]`.
    private static func locate(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        var (rank, count, reach) = (Int64(1), Int64?.none, Int64(0))
        for index in stride(from: 3, to: request.count, by: 2) {
            guard index + 1 < request.count else { throw .syntax }
            if request.isKeyword("RANK", at: index) {
                rank = try request.number(at: index + 1)
                guard rank != .min else { throw CommandError("ERR value is out of range") }
                guard rank != 0 else {
                    throw CommandError(
                        "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative "
                            + "to start from the end of the list")
                }
            } else if request.isKeyword("COUNT", at: index) {
                count = try request.number(at: index + 1, atLeast: 0, else: "COUNT can't be negative")
            } else if request.isKeyword("MAXLEN", at: index) {
                reach = try request.number(at: index + 1, atLeast: 0, else: "MAXLEN can't be negative")
            } else {
                throw .syntax
            }
        }
        let operation = CollectionOperation(.locate, of: .list, first: rank, second: count ?? 1)
        return .operate(
            operation.appending(request.bytes(at: 2), Array(String(reach).utf8)), client,
            then: count == nil ? .firstIndex : .indices)
    }

    /// `source target [LEFT | RIGHT LEFT | RIGHT] [timeout]`.
    private static func move(namesSides: Bool, blocks: Bool) -> CommandHandler {
        { request, client throws(CommandError) in
            let fromEnd = namesSides ? try Popping.isEnd(request, at: 3, of: .list) : true
            let toEnd = namesSides ? try Popping.isEnd(request, at: 4, of: .list) : false
            let move = ListMove(
                source: request.bytes(at: 1), target: request.bytes(at: 2), fromEnd: fromEnd, toEnd: toEnd)
            guard blocks else { return .runOptimistically(move.optimisticTransaction(orElse: nil)) }
            return move.attempt(
                until: try Blocking.end(request, at: request.count - 1, after: client.now), isFirst: true)
        }
    }
}
