private import GridReplication

// Commands that read and store values.
extension CommandTable {
    static func get(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .perform(client.read(request.bytes(at: 1)), then: .value)
    }

    static func getMany(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .performAll((1..<request.count).map { client.read(request.bytes(at: $0)) }, then: .values)
    }

    static func countValueBytes(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        .perform(client.read(request.bytes(at: 1)), then: .valueByteCount)
    }

    /// `SET key value [NX | XX | IFEQ value] [GET] [EX seconds | PX milliseconds | EXAT time | PXAT time | KEEPTTL]`.
    static func set(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let options = try StringOptions(request, from: 3, for: .set, at: client.now)
        let update = EntryUpdate(
            key: request.bytes(at: 1), condition: options.condition, value: .store(request.bytes(at: 2)),
            expiry: options.expiry ?? client.defaultExpiry, reportsPrevious: options.returnsPrevious)
        let condition: PendingReply = options.condition == .always ? .okay : .okayOrNull
        let reply = options.returnsPrevious ? .previousValue : condition
        guard let expected = options.expectedValue else {
            return .perform(client.change(update), then: reply)
        }
        return try Rehearsal.ofOneCommand([update.key], &client) { client in
            .proceed([.orderedRead(key: update.key)]) { answers, client in
                if answers[0].entry?.value == expected { return .perform(client.change(update), then: reply) }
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
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try setExpiring(request, client, unit: .seconds)
    }

    static func setWithMilliseconds(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try setExpiring(request, client, unit: .milliseconds)
    }

    private static func setExpiring(
        _ request: RESPRequest, _ client: ClientState, unit: TimeUnit
    ) throws(CommandError) -> CommandOutcome {
        let expiry = try request.positiveExpiry(at: 2, unit: unit, after: client.now)
        let update = EntryUpdate(
            key: request.bytes(at: 1), value: .store(request.bytes(at: 3)), expiry: .at(expiry))
        return .perform(client.change(update), then: .okay)
    }

    static func setIfAbsent(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let update = EntryUpdate(
            key: request.bytes(at: 1), condition: .ifAbsent, value: .store(request.bytes(at: 2)),
            expiry: client.defaultExpiry)
        return .perform(client.change(update), then: .isApplied)
    }

    /// `MSET key value …`: the keys are written side by side, not as one.
    ///
    /// When a key is named twice only its last value is written, because the order of writes side by side is open.
    static func setMany(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let expiry = client.defaultExpiry
        let requests = try latestPairs(of: request).map { pair in
            client.change(EntryUpdate(key: pair.key, value: .store(pair.value), expiry: expiry))
        }
        return .performAll(requests, then: .okay)
    }

    /// The keys and values of `MSET` and `MSETNX`, each key with the last value that is given to it.
    static func latestPairs(
        of request: RESPRequest
    ) throws(CommandError) -> [(key: [UInt8], value: [UInt8])] {
        guard request.count % 2 == 1 else {
            throw .wrongArgumentCount(of: request.text(at: 0).lowercased())
        }
        var named: Set<[UInt8]> = []
        var pairs: [(key: [UInt8], value: [UInt8])] = []
        for index in stride(from: request.count - 2, through: 1, by: -2) {
            let key = request.bytes(at: index)
            if named.insert(key).inserted { pairs.append((key, request.bytes(at: index + 1))) }
        }
        return pairs.reversed()
    }

    static func getAndSet(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let update = EntryUpdate(
            key: request.bytes(at: 1), value: .store(request.bytes(at: 2)), expiry: client.defaultExpiry,
            reportsPrevious: true)
        return .perform(client.change(update), then: .previousValue)
    }

    static func getAndDelete(_ request: RESPRequest, _ client: inout ClientState) -> CommandOutcome {
        let update = EntryUpdate(
            key: request.bytes(at: 1), condition: .ifPresent, value: .delete, reportsPrevious: true)
        return .perform(client.change(update), then: .previousValue)
    }

    /// `GETEX key [EX seconds | PX milliseconds | EXAT time | PXAT time | PERSIST]`.
    ///
    /// A time that is not a number is an error here even without an entry, where Redis tells null.
    static func getAndExpire(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let options = try StringOptions(request, from: 2, for: .getAndExpire, at: client.now)
        let key = request.bytes(at: 1)
        guard let expiry = options.expiry else { return .perform(client.read(key), then: .value) }
        let condition: EntryUpdate.Condition = expiry == .never ? .ifExpiry(.present) : .ifPresent
        let update = EntryUpdate(
            key: key, condition: condition, value: .keep, expiry: expiry, reportsPrevious: true)
        return .perform(client.change(update), then: .previousValue)
    }
}
