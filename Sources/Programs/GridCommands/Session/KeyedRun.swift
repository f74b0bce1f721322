import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore

/// Carries a ``KeyedCommand`` out as far as this node can by itself, on the bytes of its request, and leaves the rest to a ``Pipeline``.
struct KeyedRun: ~Copyable {
    let place: CommandPlace
    private let command: KeyedCommand
    private let request: RESPRequest
    private let executor: Executor
    private let now: WallTime

    private var replica: Replica { executor.replica }

    /// Recognises the request that the parser holds; `nil` when it has to go on its own, as has every request that gets an error.
    @inline(__always)
    init?(
        _ parser: borrowing RESPParser, in table: borrowing CommandTable, of client: borrowing ClientState,
        by replica: Replica
    ) {
        guard client.mayRunAhead(parser, at: replica),
            let (specification, place) = table.keyedCommand(of: parser.request),
            client.mayBeServedHere(parser, as: specification, in: table)
        else { return nil }
        let request =
            client.keySpace == .zero ? parser.request : table.localized(parser.request, client.keySpace)
        // The error comes up again, and is written then.
        guard let command = try? specification.keyedHandler?(request, client) else { return nil }
        guard command.hasValidKeys(in: request) else { return nil }
        self.place = place
        self.command = command
        self.request = request
        executor = Executor(replica)
        now = client.now
    }

    /// Whether this node owns every key.
    private var isOfOwnedKeys: Bool {
        guard !replica.slots.isAlone else { return true }
        for number in 0..<command.keyCount(in: request)
        where !replica.owns(KeySlot(of: request.span(at: command.index(ofKey: number)))) {
            return false
        }
        return true
    }

    /// Writes the reply, if it is one that needs no copy of anything; returns `false`, having done nothing, otherwise.
    func replyAtOnce(to client: inout ClientState, waking woken: inout [Outbox]) -> Bool {
        let key = request.span(at: 1)
        switch command.reply {
        case .single(let reply):
            let fingerprint = replica.fingerprint(of: key)
            if let rule = command.rule {
                guard replica.owns(fingerprint.slot) else { return false }
                let concern = client.concern(isRead: rule.isRead)
                let answer = withOperand(ofKeyAt: 1) {
                    executor.answer(
                        rule, operand: $0, forKey: key, fingerprint, concern, at: now, waking: &woken)
                }
                guard let answer else { return false }
                client.write(reply, answer)
                return true
            }
            guard client.readsOneCopy else { return false }
            let visit = replica.visitLocalEntry(forKey: key, fingerprint, part: reply.part, at: now) {
                reply.write($0, of: $1, to: &client.reply)
            }
            if case .missing = visit { reply.write(.missing, to: &client.reply) }
            return visit.isAnswer
        case .combined(let reply):
            return reply == .values && client.readsOneCopy && isOfOwnedKeys
                && writeValues(to: &client)
        }
    }

    /// Adds the command to a pipeline; returns `false`, having done nothing, when there is no room.
    func join(
        _ pipeline: inout Pipeline, from parser: borrowing RESPParser, since start: Instant?,
        for client: borrowing ClientState, waking woken: inout [Outbox]
    ) -> Bool {
        guard pipeline.hasRoom(forStepCount: command.keyCount(in: request)) else { return false }
        let (buffer, range) = parser.spelling
        let (spelling, action) = (buffer.span.extracting(range), command.action(for: client))
        pipeline.beginCommand(spelling: spelling)
        _ = forEachKey { index, fingerprint in
            withOperand(ofKeyAt: index) {
                pipeline.add(
                    KeyRequest(action, fingerprint), key: request.span(at: index), operand: $0,
                    spelling: spelling,
                    by: executor, at: now, waking: &woken)
            }
            return true
        }
        pipeline.endCommand(replying: command.reply, of: place, since: start, spelling: spelling, at: now)
        return true
    }

    private func writeValues(to client: inout ClientState) -> Bool {
        let (maximum, now) = (client.configuration.maximumReplyByteCount, now)
        client.reply.hold()
        client.reply.beginArray(count: request.count - 1)
        let isComplete = forEachKey { index, fingerprint in
            let visit = replica.visitLocalValue(
                forKey: request.span(at: index), fingerprint, hasPassed: { $0 <= now }
            ) {
                client.reply.writeBulk($0)
            }
            if case .missing = visit { client.reply.writeNull() }
            return visit.isAnswer && client.reply.heldByteCount <= maximum
        }
        if isComplete { client.reply.release() } else { client.reply.forgetHeld() }
        return isComplete
    }

    @inline(__always)
    private func withOperand<Result>(ofKeyAt index: Int, _ body: (Span<UInt8>) -> Result) -> Result {
        if let operation = command.operation { return body(operation.span) }
        return body(request.buffer.span.extracting(command.operand(ofKeyAt: index, in: request)))
    }

    /// Calls `body` for the keys in their order until it returns `false`; their look-ups wait for memory together.
    private func forEachKey(_ body: (_ index: Int, KeyFingerprint) -> Bool) -> Bool {
        let count = command.keyCount(in: request)
        guard count > 1 else { return body(1, replica.fingerprint(of: request.span(at: 1))) }
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        for first in stride(from: 0, to: count, by: fingerprints.count) {
            let groupCount = min(count - first, fingerprints.count)
            for offset in 0..<groupCount {
                fingerprints[offset] = replica.fingerprint(
                    of: request.span(at: command.index(ofKey: first + offset)))
            }
            if groupCount > 1 { replica.prefetch(fingerprints.span.extracting(first: groupCount)) }
            for offset in 0..<groupCount
            where !body(command.index(ofKey: first + offset), fingerprints[offset]) {
                return false
            }
        }
        return true
    }
}

extension ClientState {
    /// Whether the request that the parser holds may be under way together with others.
    @inline(__always)
    func mayRunAhead(_ parser: borrowing RESPParser, at replica: Replica) -> Bool {
        actsDirectly && facilities.supervision.isIdle && parser.request.refusal == nil
            && replica.servesUsers
    }

    /// Whether that request is neither refused nor redirected.
    @inline(__always)
    func mayBeServedHere(
        _ parser: borrowing RESPParser, as specification: CommandSpecification,
        in table: borrowing CommandTable
    ) -> Bool {
        if isRestricted, (try? authorize(parser.request, as: specification)) == nil { return false }
        return !followsRedirections || !parser.isDrained
            || table.redirectedSlot(of: parser.request, self) == nil
    }
}
