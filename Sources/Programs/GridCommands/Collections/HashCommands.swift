import GridCollections
import GridStore

/// The commands of hashes.
struct HashCommands {
    static let specifications: [CommandSpecification] = [
        .keyed("hdel", -3, [.writes, .isFast], .hash, .each(.remove, of: .hash, then: .number)),
        .keyed(
            "hexists", 3, [.readsOnly, .isFast], .hash, .each(.get, of: .hash, .countsOnly, then: .number)),
        .keyed("hget", 3, [.readsOnly, .isFast], .hash, .each(.get, of: .hash, then: .first)),
        .keyed("hgetall", 2, .readsOnly, .hash, .each(.list, of: .hash, .withValues, then: .map)),
        .init("hincrby", arity: 4, .addsQuickly, .hash, keys: .one, keyed: increment),
        .init("hincrbyfloat", arity: 4, .addsQuickly, .hash, keys: .one, keyed: incrementByDecimal),
        .keyed("hkeys", 2, .readsOnly, .hash, .each(.list, of: .hash, then: .values)),
        .keyed("hlen", 2, [.readsOnly, .isFast], .hash, .each(.count, of: .hash, then: .number)),
        .keyed("hmget", -3, [.readsOnly, .isFast], .hash, .each(.get, of: .hash, then: .values)),
        .keyed("hmset", -4, .addsQuickly, .hash, .each(.put, of: .hash, items: .pairs, then: .okay)),
        .init("hrandfield", arity: -2, .readsOnly, .hash, keys: .one, draw),
        LateRefusal.scan("hscan", .hash, of: .hash),
        .keyed("hset", -4, .addsQuickly, .hash, .each(.put, of: .hash, items: .pairs, then: .number)),
        .keyed("hsetnx", 4, .addsQuickly, .hash, .each(.put, of: .hash, .ifAbsent, then: .number)),
        .keyed(
            "hstrlen", 3, [.readsOnly, .isFast], .hash,
            .each(.get, of: .hash, [.countsOnly, .withValues], then: .number)),
        .keyed(
            "hvals", 2, .readsOnly, .hash,
            .each(.list, of: .hash, [.withValues, .withoutMembers], then: .values)),
    ]

    private static func increment(_ request: RESPRequest, _ client: borrowing ClientState)
        throws(CommandError) -> KeyedCommand
    {
        _ = try request.number(at: 3)
        return .operate(CollectionOperation(.add, of: .hash, items: request), client, then: .number)
    }

    private static func incrementByDecimal(_ request: RESPRequest, _ client: borrowing ClientState)
        throws(CommandError) -> KeyedCommand
    {
        guard DecimalNumber(request.span(at: 3)) != nil else {
            throw request.decimal(at: 3)?.isInfinite == true
                ? CommandError("ERR value is NaN or Infinity") : .notADecimal
        }
        return .operate(
            CollectionOperation(.add, of: .hash, .isDecimal, items: request), client, then: .first)
    }

    private static func draw(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        try .draw(request, of: .hash, &client)
    }
}
