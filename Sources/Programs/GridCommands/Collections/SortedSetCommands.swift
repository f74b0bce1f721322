import GridStore

/// The commands of sorted sets.
struct SortedSetCommands {
    private static let ofSeveral: CommandFlags = [.readsOnly, .hasMovingKeys]
    private static let storing: CommandFlags = [.writes, .needsMemory, .hasMovingKeys]

    static let specifications: [CommandSpecification] = [
        .init(
            "bzmpop", arity: -5, [.writes, .blocks, .hasMovingKeys], .sortedSet, keys: .counted(at: 2),
            Popping.several(of: .sortedSet, blocks: true)),
        .init(
            "bzpopmax", arity: -3, [.writes, .notInScripts, .blocks, .isFast], .sortedSet, keys: .allButLast,
            Popping.blocking(of: .sortedSet, fromEnd: true)),
        .init(
            "bzpopmin", arity: -3, [.writes, .notInScripts, .blocks, .isFast], .sortedSet, keys: .allButLast,
            Popping.blocking(of: .sortedSet, fromEnd: false)),
        .keyed(
            "zadd", -4, .addsQuickly, .sortedSet, .each(.put, of: .sortedSet, items: .scored, then: .number),
            otherwise: add),
        .keyed("zcard", 2, [.readsOnly, .isFast], .sortedSet, .each(.count, of: .sortedSet, then: .number)),
        .init("zcount", arity: 4, [.readsOnly, .isFast], .sortedSet, keys: .one, keyed: count(.score)),
        .init("zdiff", arity: -3, ofSeveral, .sortedSet, keys: .counted(at: 1), combine(.difference)),
        .init(
            "zdiffstore", arity: -4, storing, .sortedSet, keys: .targetAndCounted,
            combine(.difference, stores: true)),
        .init("zincrby", arity: 4, .addsQuickly, .sortedSet, keys: .one, keyed: increment),
        .init("zinter", arity: -3, ofSeveral, .sortedSet, keys: .counted(at: 1), combine(.intersection)),
        .init("zintercard", arity: -3, ofSeveral, .sortedSet, keys: .counted(at: 1), countCommon),
        .init(
            "zinterstore", arity: -4, storing, .sortedSet, keys: .targetAndCounted,
            combine(.intersection, stores: true)),
        .init("zlexcount", arity: 4, [.readsOnly, .isFast], .sortedSet, keys: .one, keyed: count(.member)),
        .init(
            "zmpop", arity: -4, [.writes, .hasMovingKeys], .sortedSet, keys: .counted(at: 1),
            Popping.several(of: .sortedSet, blocks: false)),
        .keyed("zmscore", -3, [.readsOnly, .isFast], .sortedSet, .each(.get, of: .sortedSet, then: .scores)),
        .init("zpopmax", arity: -2, [.writes, .isFast], .sortedSet, keys: .one, keyed: pop(fromEnd: true)),
        .init("zpopmin", arity: -2, [.writes, .isFast], .sortedSet, keys: .one, keyed: pop(fromEnd: false)),
        .init("zrandmember", arity: -2, .readsOnly, .sortedSet, keys: .one, draw),
        .init("zrange", arity: -4, .readsOnly, .sortedSet, keys: .one, keyed: range(by: nil)),
        .init("zrangebylex", arity: -4, .readsOnly, .sortedSet, keys: .one, keyed: range(by: .member)),
        .init("zrangebyscore", arity: -4, .readsOnly, .sortedSet, keys: .one, keyed: range(by: .score)),
        .init("zrangestore", arity: -5, [.writes, .needsMemory], .sortedSet, keys: .two, storeRange),
        .init("zrank", arity: -3, [.readsOnly, .isFast], .sortedSet, keys: .one, keyed: rank([])),
        .keyed("zrem", -3, [.writes, .isFast], .sortedSet, .each(.remove, of: .sortedSet, then: .number)),
        .init("zremrangebylex", arity: 4, .writes, .sortedSet, keys: .one, keyed: count(.member, .removes)),
        .init("zremrangebyrank", arity: 4, .writes, .sortedSet, keys: .one, keyed: count(.rank, .removes)),
        .init("zremrangebyscore", arity: 4, .writes, .sortedSet, keys: .one, keyed: count(.score, .removes)),
        .init(
            "zrevrange", arity: -4, .readsOnly, .sortedSet, keys: .one,
            keyed: range(by: .rank, isReversed: true)),
        .init(
            "zrevrangebylex", arity: -4, .readsOnly, .sortedSet, keys: .one,
            keyed: range(by: .member, isReversed: true)),
        .init(
            "zrevrangebyscore", arity: -4, .readsOnly, .sortedSet, keys: .one,
            keyed: range(by: .score, isReversed: true)),
        .init("zrevrank", arity: -3, [.readsOnly, .isFast], .sortedSet, keys: .one, keyed: rank(.reversed)),
        LateRefusal.scan("zscan", .sortedSet, of: .sortedSet),
        .keyed(
            "zscore", 3, [.readsOnly, .isFast], .sortedSet, .each(.get, of: .sortedSet, then: .firstScore)),
        .init("zunion", arity: -3, ofSeveral, .sortedSet, keys: .counted(at: 1), combine(.union)),
        .init(
            "zunionstore", arity: -4, storing, .sortedSet, keys: .targetAndCounted,
            combine(.union, stores: true)),
    ]

    /// `ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member …`.
    private static func add(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        var (options, increments, index) = (CollectionOperation.Options(), false, 2)
        while index < request.count, request.range(at: index).count <= 4 {
            if let option = option(request, at: index) {
                options.insert(option)
            } else if request.isKeyword("INCR", at: index) {
                increments = true
            } else {
                break
            }
            index += 1
        }
        guard index < request.count, (request.count - index).isMultiple(of: 2) else { throw .syntax }
        guard !options.isSuperset(of: [.ifAbsent, .ifPresent]) else {
            throw CommandError("ERR XX and NX options at the same time are not compatible")
        }
        guard options.intersection([.ifAbsent, .ifGreater, .ifLess]).rawValue.nonzeroBitCount <= 1 else {
            throw CommandError("ERR GT, LT, and/or NX options at the same time are not compatible")
        }
        guard !increments || request.count - index == 2 else {
            throw CommandError("ERR INCR option supports a single increment-element pair")
        }
        var operation = CollectionOperation(
            increments ? .add : .put, of: .sortedSet, options, reserving: request.byteCount)
        for position in stride(from: index, to: request.count, by: 2) {
            operation.append(request.span(at: position + 1))
            operation.append(try request.score(at: position))
        }
        return .operate(operation, client, then: increments ? .firstScore : .number)
    }

    private static func option(_ request: borrowing RESPRequest, at index: Int) -> CollectionOperation
        .Options?
    {
        if request.isKeyword("NX", at: index) { return .ifAbsent }
        if request.isKeyword("XX", at: index) { return .ifPresent }
        if request.isKeyword("GT", at: index) { return .ifGreater }
        if request.isKeyword("LT", at: index) { return .ifLess }
        return request.isKeyword("CH", at: index) ? .countsChanged : nil
    }

    private static func increment(_ request: RESPRequest, _ client: borrowing ClientState)
        throws(CommandError) -> KeyedCommand
    {
        var operation = CollectionOperation(.add, of: .sortedSet, items: request, from: 3)
        operation.append(try request.score(at: 2))
        return .operate(operation, client, then: .firstScore)
    }

    /// Counts the members between two bounds, and perhaps removes them.
    private static func count(_ measure: RangeRequest.Measure, _ options: CollectionOperation.Options = [])
        -> KeyedHandler
    {
        { request, client throws(CommandError) in
            let range = RangeRequest(by: measure, options.union(.countsOnly))
            return .operate(try range.operation(request, boundsAt: 2), client, then: .number)
        }
    }

    private static func range(by measure: RangeRequest.Measure?, isReversed: Bool = false) -> KeyedHandler {
        { request, client throws(CommandError) in
            let range = try RangeRequest(request, from: 4, by: measure, isReversed: isReversed)
            return .operate(
                try range.operation(request, boundsAt: 2), client,
                then: range.tellsScores ? .scoredPairs : .values)
        }
    }

    private static func storeRange(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let operation = try RangeRequest(request, from: 5, by: nil, stores: true).operation(
            request, boundsAt: 3)
        let (target, source) = (request.bytes(at: 1), request.bytes(at: 2))
        return .runOptimistically(
            OptimisticTransaction(of: [source, target]) { workspace, client throws(CommandError) in
                var filling = CollectionOperation(.put, of: .sortedSet)
                try workspace.operate(operation, on: source, for: client).forEachItem {
                    if let item = $0 { filling.append(item) }
                }
                try workspace.replace(target, by: filling, for: &client)
            })
    }

    private static func rank(_ options: CollectionOperation.Options) -> KeyedHandler {
        { request, client throws(CommandError) in
            guard request.count <= 4 else { throw .wrongArgumentCount(of: request.text(at: 0).lowercased()) }
            guard request.count == 3 || request.isKeyword("WITHSCORE", at: 3) else { throw .syntax }
            let operation = CollectionOperation(.rank, of: .sortedSet, options, items: request)
            return .operate(operation, client, then: request.count == 3 ? .rank : .rankWithScore)
        }
    }

    private static func pop(fromEnd: Bool) -> KeyedHandler {
        { request, client throws(CommandError) in
            guard request.count <= 3 else { throw .syntax }
            let count = request.count == 3 ? try request.popCount(at: 2) : 1
            return .operate(
                .pop(count, of: .sortedSet, fromEnd: fromEnd), client,
                then: request.count == 3 ? .scoredPairs : .scoredPair)
        }
    }

    private static func draw(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        try .draw(request, of: .sortedSet, &client)
    }

    // MARK: Several keys

    /// `[target] count key … [WEIGHTS weight …] [AGGREGATE SUM | MIN | MAX] [WITHSCORES]`.
    private static func combine(_ rule: SetAlgebra.Rule, stores: Bool = false) -> CommandHandler {
        { request, client throws(CommandError) in
            let start = stores ? 2 : 1
            var algebra = try Self.algebra(rule, request, countAt: start)
            do throws(CommandError) {
                let reply = try readOptions(
                    request, from: start + 1 + algebra.weights.count, of: rule, stores: stores, into: &algebra
                )
                return stores ? algebra.store(in: request.bytes(at: 1)) : algebra.reply(as: reply, to: client)
            } catch {
                return algebra.refuse(with: error, client)
            }
        }
    }

    private static func readOptions(
        _ request: RESPRequest, from start: Int, of rule: SetAlgebra.Rule, stores: Bool,
        into algebra: inout SetAlgebra
    ) throws(CommandError) -> CollectionReply {
        var index = start
        var reply = CollectionReply.values
        while index < request.count {
            let keyCount = algebra.weights.count
            if rule != .difference, request.isKeyword("WEIGHTS", at: index),
                index + keyCount < request.count
            {
                algebra.weights = (index + 1...index + keyCount).compactMap { request.decimal(at: $0) }
                guard algebra.weights.count == keyCount else {
                    throw CommandError("ERR weight value is not a float")
                }
                index += keyCount
            } else if rule != .difference, request.isKeyword("AGGREGATE", at: index),
                index + 1 < request.count
            {
                index += 1
                algebra.aggregate = try aggregate(request, at: index)
            } else if !stores, request.isKeyword("WITHSCORES", at: index) {
                reply = .scoredPairs
            } else {
                throw .syntax
            }
            index += 1
        }
        return reply
    }

    private static func aggregate(_ request: RESPRequest, at index: Int) throws(CommandError)
        -> SetAlgebra.Aggregate
    {
        if request.isKeyword("MIN", at: index) { return .minimum }
        if request.isKeyword("MAX", at: index) { return .maximum }
        guard request.isKeyword("SUM", at: index) else { throw .syntax }
        return .sum
    }

    private static func countCommon(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        var algebra = try Self.algebra(.intersection, request, countAt: 1)
        do throws(CommandError) { try algebra.readLimit(request, from: 2 + algebra.weights.count) } catch {
            return algebra.refuse(with: error, client)
        }
        return algebra.reply(as: .number, to: client)
    }

    /// Reads the keys.
    private static func algebra(_ rule: SetAlgebra.Rule, _ request: RESPRequest, countAt index: Int)
        throws(CommandError) -> SetAlgebra
    {
        let count = try request.number(at: index)
        guard count > 0 else {
            throw CommandError(
                "ERR at least 1 input key is needed for '\(request.text(at: 0).lowercased())' command")
        }
        guard count < request.count - index else { throw .syntax }
        let end = index + 1 + Int(count)
        return SetAlgebra(rule, of: .sortedSet, keys: (index + 1..<end).map(request.bytes(at:)))
    }
}
