import GridIdentity
private import GridReplication

// Commands that change several keys depending on their contents, atomically.
extension CommandTable {
    /// `COPY source destination [DB number] [REPLACE]`.
    static func copy(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        var replaces = false
        var keySpace = client.keySpace
        var index = 3
        while index < request.count {
            if request.isKeyword("REPLACE", at: index) {
                replaces = true
            } else if request.isKeyword("DB", at: index), index + 1 < request.count {
                index += 1
                keySpace = try request.keySpace(at: index, for: client)
            } else {
                throw .syntax
            }
            index += 1
        }
        let source = request.bytes(at: 1)
        let named = request.bytes(at: 2)
        let target = keySpace.name(of: client.keySpace.key(named: named) ?? named)
        guard source != target else {
            throw CommandError("ERR source and destination objects are the same")
        }
        let condition: EntryUpdate.Condition = replaces ? .always : .ifAbsent
        return OptimisticTransaction.ofOneCommand([source, target], wholeKeyCount: 1) { client in
            .proceed([.orderedRead(key: source)]) { answers, client in
                guard let entry = answers[0].entry else {
                    client.reply.writeInteger(0)
                    return .replied
                }
                return .perform(
                    client.change(EntryUpdate(key: target, condition: condition, storing: entry)),
                    then: .isApplied)
            }
        }
    }

    /// `MOVE key number`: moves the key to another database, unless it already exists there.
    static func move(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let keySpace = try request.keySpace(at: 2, for: client)
        guard keySpace != client.keySpace else {
            throw CommandError("ERR source and destination objects are the same")
        }
        let source = request.bytes(at: 1)
        let target = keySpace.name(of: client.keySpace.key(named: source) ?? source)
        return OptimisticTransaction.ofOneCommand([source, target], wholeKeyCount: 1) { _ in
            .proceed([.orderedRead(key: source)]) { answers, client in
                guard answers[0].entry != nil else {
                    client.reply.writeInteger(0)
                    return .replied
                }
                return rename(source, to: target, client, .ifAbsent) { $0.writeInteger(1) }
            }
        }
    }

    static func rename(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let (source, target) = (request.bytes(at: 1), request.bytes(at: 2))
        return OptimisticTransaction.ofOneCommand([source, target], wholeKeyCount: 1) { client in
            rename(source, to: target, client, .always) { $0.writeOkay() }
        }
    }

    static func renameIfAbsent(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let (source, target) = (request.bytes(at: 1), request.bytes(at: 2))
        return OptimisticTransaction.ofOneCommand([source, target], wholeKeyCount: 1) { client in
            rename(source, to: target, client, .ifAbsent) { $0.writeInteger(1) }
        }
    }

    /// Stores the value under its new name, then deletes the old key.
    private static func rename(
        _ source: [UInt8], to target: [UInt8], _ client: ClientState, _ condition: EntryUpdate.Condition,
        _ writeSuccess: @escaping @Sendable (inout RESPWriter) -> Void
    ) -> CommandOutcome {
        .proceed([.orderedRead(key: source)]) { answers, client throws(CommandError) in
            guard let entry = answers[0].entry else { throw .noSuchKey }
            guard source != target else {
                if condition == .always { writeSuccess(&client.reply) } else { client.reply.writeInteger(0) }
                return .replied
            }
            return .proceed([client.change(EntryUpdate(key: target, condition: condition, storing: entry))]) {
                answers, client in
                guard answers[0].update.isApplied else {
                    client.reply.writeInteger(0)
                    return .replied
                }
                let deletion = EntryUpdate(key: source, condition: .ifVersion(entry.version), value: .delete)
                return .proceed([client.change(deletion)]) { _, client in
                    writeSuccess(&client.reply)
                    return .replied
                }
            }
        }
    }

    /// `MSETNX key value …`: stores all or none.
    static func setManyIfAbsent(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        let pairs = try latestPairs(of: request)
        let expiry = client.defaultExpiry
        let updates = pairs.map { pair in
            EntryUpdate(key: pair.key, condition: .ifAbsent, value: .store(pair.value), expiry: expiry)
        }
        let requirements = pairs.map { SlotTransaction.Requirement(key: $0.key, version: nil) }
        let request = client.decide(
            SlotTransaction(requiring: requirements, steps: updates.map { .update($0) }))
        guard !client.canDecideTogether(pairs.map(\.key)) else {
            return .proceed([request]) { answers, client throws(CommandError) in
                let results = answers[0].steps
                if let error = CommandError(failuresOf: results ?? [], isUpdate: true) { throw error }
                client.reply.writeInteger(results == nil ? 0 : 1)
                return .replied
            }
        }
        return .runOptimistically(
            OptimisticTransaction(of: pairs.map(\.key), wholeKeyCount: 0) {
                workspace, client throws(CommandError) in
                client.reply.writeInteger(try workspace.require(request).steps == nil ? 0 : 1)
            })
    }
}

extension RESPRequest {
    /// Reads the number of a key space that a key goes to.
    fileprivate func keySpace(at index: Int, for client: borrowing ClientState) throws(CommandError)
        -> KeySpace
    {
        guard let number = integer(at: index) else { throw .notAnInteger }
        guard let keySpace = KeySpace(number: number) else {
            throw CommandError("ERR DB index is out of range")
        }
        guard keySpace == .zero || !client.configuration.isCluster else {
            throw CommandError("ERR only database 0 is available in cluster mode")
        }
        return keySpace
    }
}
