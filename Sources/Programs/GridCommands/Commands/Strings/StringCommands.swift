import GridReplication

// Commands that read and store values.
extension CommandTable {
    static func get(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .read(then: .value)
    }

    static func getMany(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .each(nil, then: .values)
    }

    static func countValueBytes(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .read(then: .valueByteCount)
    }

    /// `SET key value [NX | XX | condition] [GET] [EX seconds | PX milliseconds | EXAT time | PXAT time | KEEPTTL]`.
    static func set(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand?
    {
        let options = try StringOptions(request, from: 3, for: .set, at: client.now)
        guard options.valueConditionIndex == nil else { return nil }
        return .change(options.rule(for: client), operandAt: 2, then: options.reply)
    }

    /// `SET` with a ``ValueCondition``, which has to read first.
    static func setIfValueMatches(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        let options = try StringOptions(request, from: 3, for: .set, at: client.now)
        let update = EntryUpdate(
            key: request.bytes(at: 1), options.rule(for: client), operand: request.bytes(at: 2))
        let condition = options.valueConditionIndex.flatMap { ValueCondition(request, at: $0) }
        let reply = options.reply
        return OptimisticTransaction.ofOneCommand([update.key]) { client in
            .proceed([client.read(update.key)]) { answers, client throws(CommandError) in
                guard answers[0].entry?.kind == nil else { throw .wrongType }
                if try condition?.holds(for: answers[0].entry?.value) != false {
                    return .perform(client.change(update), then: reply)
                }
                if options.returnsPrevious {
                    client.write(.value, answers[0])
                } else {
                    client.reply.writeNull()
                }
                return .replied
            }
        }
    }

    static func setWithSeconds(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        try setExpiring(request, client, unit: .seconds)
    }

    static func setWithMilliseconds(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        try setExpiring(request, client, unit: .milliseconds)
    }

    private static func setExpiring(
        _ request: RESPRequest, _ client: borrowing ClientState, unit: TimeUnit
    ) throws(CommandError) -> KeyedCommand {
        let expiry = try request.positiveExpiry(at: 2, unit: unit, after: client.now)
        return .change(UpdateRule(.store, expiry: .at(expiry)), operandAt: 3, then: .okay)
    }

    static func setIfAbsent(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .change(
            UpdateRule(.store, condition: .ifAbsent, expiry: client.defaultExpiry), operandAt: 2,
            then: .isApplied)
    }

    /// `MSET key value …`; see ``JointCommand``.
    static func setMany(_ request: RESPRequest, _ client: borrowing ClientState) throws(CommandError)
        -> KeyedCommand
    {
        guard request.count % 2 == 1 else { throw .wrongArgumentCount(of: "mset") }
        return .each(UpdateRule(.store, expiry: client.defaultExpiry), then: .okay)
    }

    /// The keys and values of `MSETNX`, each key with the last value that is given to it.
    static func latestPairs(
        of request: RESPRequest
    ) throws(CommandError) -> [(key: [UInt8], value: [UInt8])] {
        guard request.count % 2 == 1 else {
            throw .wrongArgumentCount(of: request.text(at: 0).lowercased())
        }
        return latestPairs(of: request, in: 1..<request.count)
    }

    /// The same for these arguments.
    static func latestPairs(of request: RESPRequest, in indices: Range<Int>) -> [(
        key: [UInt8], value: [UInt8]
    )] {
        var named: Set<[UInt8]> = []
        var pairs: [(key: [UInt8], value: [UInt8])] = []
        for index in stride(from: indices.upperBound - 2, through: indices.lowerBound, by: -2) {
            let key = request.bytes(at: index)
            if named.insert(key).inserted { pairs.append((key, request.bytes(at: index + 1))) }
        }
        return pairs.reversed()
    }

    static func getAndSet(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .change(
            UpdateRule(.store, expiry: client.defaultExpiry, reportsPrevious: true), operandAt: 2,
            then: .previousValue)
    }

    static func getAndDelete(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .change(UpdateRule(.delete, condition: .ifPresent, reportsPrevious: true), then: .previousValue)
    }

    /// `GETEX key [EX seconds | PX milliseconds | EXAT time | PXAT time | PERSIST]`.
    static func getAndExpire(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) -> KeyedCommand? {
        // For bad options, the fallback handler `refuseExpiry` reports the error.
        guard let options = try? StringOptions(request, from: 2, for: .getAndExpire, at: client.now) else {
            return nil
        }
        guard let expiry = options.expiry else { return .read(then: .value) }
        let condition: EntryUpdate.Condition = expiry == .never ? .ifExpiry(.present) : .ifPresent
        return .change(
            UpdateRule(.keep, condition: condition, expiry: expiry, reportsPrevious: true),
            then: .previousValue)
    }

    /// `GETEX` with a bad option; Redis looks at the key before it reads the time.
    static func refuseExpiry(_ request: RESPRequest, _ client: inout ClientState) throws(CommandError)
        -> CommandOutcome
    {
        var refusal = CommandError.syntax
        do throws(CommandError) {
            _ = try StringOptions(request, from: 2, for: .getAndExpire, at: client.now)
        } catch {
            refusal = error
        }
        guard refusal != .syntax else { throw refusal }
        return .proceed([client.read(request.bytes(at: 1))]) {
            [refusal] answers, client throws(CommandError) in
            if let entry = answers[0].entry { throw entry.kind == nil ? refusal : .wrongType }
            client.reply.writeNull()
            return .replied
        }
    }
}

extension StringOptions {
    /// What `SET` does with these options.
    fileprivate func rule(for client: borrowing ClientState) -> UpdateRule {
        let standard = client.defaultExpiry
        return UpdateRule(
            .store, condition: condition, expiry: expiry ?? standard, reportsPrevious: returnsPrevious)
    }

    var reply: PendingReply {
        if returnsPrevious { .previousValue } else if case .always = condition { .okay } else { .okayOrNull }
    }
}
