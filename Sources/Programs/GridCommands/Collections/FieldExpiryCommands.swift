import GridDeterminism
private import GridNode
private import GridReplication
import GridStore

/// The commands for the expiry of the fields of hashes, with the replies of Valkey 9.
enum FieldExpiryCommands {
    static let specifications: [CommandSpecification] = [
        expiring("hexpire", .seconds, isRelative: true), expiring("hexpireat", .seconds, isRelative: false),
        expiring("hpexpire", .milliseconds, isRelative: true),
        expiring("hpexpireat", .milliseconds, isRelative: false),
        telling("httl", .seconds, isRelative: true), telling("hexpiretime", .seconds, isRelative: false),
        telling("hpttl", .milliseconds, isRelative: true),
        telling("hpexpiretime", .milliseconds, isRelative: false),
        .init("hgetdel", arity: -5, [.writes, .isFast], .hash, keys: .one, keyed: getAndDelete),
        .init("hgetex", arity: -5, [.writes, .isFast], .hash, keys: .one, keyed: getAndExpire, refuseTime),
        .init("hpersist", arity: -5, [.writes, .isFast], .hash, keys: .one, keyed: persist),
        .init("hsetex", arity: -6, .addsQuickly, .hash, keys: .one, keyed: setAndExpire, refuseTime),
    ]

    static func maySetExpiry(_ command: CommandSpecification) -> Bool {
        command.flags.contains(.writes) && specifications.contains { $0 === command }
    }

    private static let wrongFieldCount = CommandError(
        "ERR numfields should be greater than 0 and match the provided number of fields")

    /// `HEXPIRE key time [NX | XX | GT | LT] FIELDS count field …` and its like.
    private static func expiring(_ name: String, _ unit: TimeUnit, isRelative: Bool) -> CommandSpecification {
        CommandSpecification(
            name, arity: -6, [.writes, .isFast], .hash, keys: .one,
            keyed: { request, client throws(CommandError) in
                let end = (3..<request.count - 1).first { request.isKeyword("FIELDS", at: $0) }
                guard let end else { throw wrongFieldCount }
                var options = try conditions(in: 3..<end, of: request)
                try checkFields(after: end, in: request)
                let time = try request.fieldExpiry(at: 2, unit: unit, after: isRelative ? client.now : nil)
                if time <= client.now.milliseconds { options.insert(.removes) }
                return try operate(
                    .expire, options, time: time, request, from: end + 2, client, then: .indices)
            })
    }

    /// `HTTL key FIELDS count field …` and its like.
    private static func telling(_ name: String, _ unit: TimeUnit, isRelative: Bool) -> CommandSpecification {
        CommandSpecification(
            name, arity: -5, [.readsOnly, .isFast], .hash, keys: .one,
            keyed: { request, client throws(CommandError) in
                guard try request.number(at: 3) == request.count - 4, request.isKeyword("FIELDS", at: 2)
                else {
                    throw .syntax
                }
                var operation = CollectionOperation(
                    .expiries, of: .hash, first: unit.rawValue,
                    second: isRelative ? Int64(client.now.milliseconds) : 0)
                for index in 4..<request.count { operation.append(request.span(at: index)) }
                return .operate(operation, client, then: .indices)
            })
    }

    private static func persist(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        try checkFields(after: 2, in: request)
        return try operate(.expire, [], time: 0, request, from: 4, client, then: .indices)
    }

    private static func getAndDelete(_ request: RESPRequest, _ client: borrowing ClientState)
        throws(CommandError)
        -> KeyedCommand
    {
        try checkFields(after: 2, in: request)
        return try operate(
            .expire, [.withValues, .removes], time: 0, request, from: 4, client, then: .values)
    }

    /// `HGETEX key [EX seconds | PX milliseconds | EXAT time | PXAT time | PERSIST] FIELDS count field …`.
    private static func getAndExpire(_ request: RESPRequest, _ client: borrowing ClientState)
        throws(CommandError)
        -> KeyedCommand?
    {
        let options = try FieldOptions(request, isForSet: false)
        try checkFields(after: options.end, in: request)
        let time: Int64?
        do { time = try options.time(in: request, at: client.now) } catch { return nil }
        guard let time else {
            return .operate(
                CollectionOperation(.get, of: .hash, items: request, from: options.end + 2), client,
                then: .values)
        }
        let isPast = time > 0 && time <= client.now.milliseconds
        return try operate(
            .expire, isPast ? [.withValues, .removes] : .withValues, time: time, request,
            from: options.end + 2, client,
            then: .values)
    }

    /// `HSETEX key [NX | XX] [FNX | FXX] [expiry | KEEPTTL] FIELDS count field value …`.
    private static func setAndExpire(_ request: RESPRequest, _ client: borrowing ClientState)
        throws(CommandError)
        -> KeyedCommand?
    {
        let options = try FieldOptions(request, isForSet: true)
        try checkFields(after: options.end, in: request, width: 2)
        // For a bad time, the fallback handler `refuseTime` reports the error.
        guard let time = try? (options.time(in: request, at: client.now) ?? 0) else { return nil }
        let isPast = time > 0 && time <= client.now.milliseconds
        return try operate(
            .putExpiring, options.conditions.union(isPast ? .removes : []), time: time, request,
            from: options.end + 2,
            client, then: .number)
    }

    /// `HSETEX` or `HGETEX` with a bad time; Valkey looks at the key first.
    private static func refuseTime(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let options = try FieldOptions(request, isForSet: request.isKeyword("HSETEX", at: 0))
        let now = client.now
        return .proceed([client.operate(CollectionOperation(.count, of: .hash), on: request.bytes(at: 1))]) {
            [request = request.copy] answers, client throws(CommandError) in
            let hasElements = try answers[0].collection.hadElements
            if !options.conditions.contains(hasElements ? .ifEmpty : .ifNotEmpty) {
                _ = try options.time(in: request, at: now)
            }
            client.reply.writeInteger(0)
            return .replied
        }
    }

    private static func operate(
        _ code: CollectionOperation.Code, _ options: CollectionOperation.Options, time: Int64,
        _ request: RESPRequest,
        from index: Int, _ client: borrowing ClientState, then reply: CollectionReply
    ) throws(CommandError) -> KeyedCommand {
        .operate(
            CollectionOperation(code, of: .hash, options, first: time, items: request, from: index), client,
            then: reply)
    }

    /// Requires `FIELDS` at `index`, then a count, and then so many fields of `width` arguments each.
    private static func checkFields(after index: Int, in request: RESPRequest, width: Int = 1)
        throws(CommandError)
    {
        guard index + 1 < request.count, request.isKeyword("FIELDS", at: index) else { throw .syntax }
        let (count, rest) = (try request.number(at: index + 1), request.count - index - 2)
        guard count > 0, rest % width == 0, count == rest / width else { throw wrongFieldCount }
    }

    private static func conditions(in indices: Range<Int>, of request: RESPRequest) throws(CommandError)
        -> CollectionOperation.Options
    {
        let known: [(StaticString, CollectionOperation.Options)] = [
            ("NX", .ifAbsent), ("XX", .ifPresent), ("GT", .ifGreater), ("LT", .ifLess),
        ]
        var options = CollectionOperation.Options()
        for index in indices {
            guard let (_, option) = known.first(where: { request.isKeyword($0.0, at: index) }) else {
                throw CommandError("ERR Unsupported option \(request.text(at: index))")
            }
            options.insert(option)
        }
        guard options == .ifAbsent || !options.contains(.ifAbsent) else {
            throw CommandError("ERR NX and XX, GT or LT options at the same time are not compatible")
        }
        guard !options.isSuperset(of: [.ifGreater, .ifLess]) else {
            throw CommandError("ERR GT and LT options at the same time are not compatible")
        }
        return options
    }
}

/// What stands between the key and `FIELDS` in `HSETEX` and `HGETEX`.
private struct FieldOptions {
    private enum Expiry {
        case keep, persist
        case at(index: Int, TimeUnit, isRelative: Bool)
    }

    private(set) var conditions = CollectionOperation.Options()
    /// Where `FIELDS` has to be.
    private(set) var end = 2
    private var expiry: Expiry?

    init(_ request: RESPRequest, isForSet: Bool) throws(CommandError) {
        let units: [(StaticString, TimeUnit, isRelative: Bool)] = [
            ("EX", .seconds, true), ("PX", .milliseconds, true), ("EXAT", .seconds, false),
            ("PXAT", .milliseconds, false),
        ]
        let flags: [(StaticString, CollectionOperation.Options, excluded: CollectionOperation.Options)] = [
            ("FNX", .ifAbsent, .ifPresent), ("FXX", .ifPresent, .ifAbsent), ("NX", .ifEmpty, .ifNotEmpty),
            ("XX", .ifNotEmpty, .ifEmpty),
        ]
        while end < request.count, !request.isKeyword("FIELDS", at: end) {
            let index = end
            end += 1
            if isForSet, let flag = flags.first(where: { request.isKeyword($0.0, at: index) }) {
                guard !conditions.contains(flag.excluded) else { throw .syntax }
                conditions.insert(flag.1)
                continue
            }
            guard expiry == nil else { throw .syntax }
            if let unit = units.first(where: { request.isKeyword($0.0, at: index) }) {
                (expiry, end) = (.at(index: end, unit.1, isRelative: unit.isRelative), end + 1)
            } else if request.isKeyword(isForSet ? "KEEPTTL" : "PERSIST", at: index) {
                expiry = isForSet ? .keep : .persist
            } else {
                throw .syntax
            }
        }
    }

    /// Returns the expiry as an operation encodes it, with −1 for `KEEPTTL` and 0 for `PERSIST`; `nil` without an expiry option.
    func time(in request: RESPRequest, at now: WallTime) throws(CommandError) -> Int64? {
        switch expiry {
        case nil: nil
        case .keep: -1
        case .persist: 0
        case .at(let index, let unit, let isRelative):
            try request.fieldExpiry(at: index, unit: unit, after: isRelative ? now : nil)
        }
    }
}

extension RESPRequest {
    /// Reads a time in milliseconds since 1970; it is positive, because zero stands for never.
    fileprivate func fieldExpiry(at index: Int, unit: TimeUnit, after start: WallTime?) throws(CommandError)
        -> Int64
    {
        let amount = try number(at: index)
        guard amount >= 0, let time = expiryMilliseconds(amount, unit: unit, after: start) else {
            throw .invalidExpiry(in: self)
        }
        return max(time, 1)
    }
}
