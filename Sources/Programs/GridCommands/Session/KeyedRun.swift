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
    private let judge: LocalJudge
    private let now: WallTime

    private var replica: Replica { judge.replica }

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
        judge = LocalJudge(replica)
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
            guard command.rule == nil else {
                guard let answer = change(keyAt: 1, fingerprint, for: client, waking: &woken) else {
                    return false
                }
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
    ///
    /// A key gets its answer at once where this node has one and nothing earlier is in the way.
    func join(
        _ pipeline: inout Pipeline, from parser: borrowing RESPParser, since start: Instant?,
        for client: borrowing ClientState, waking woken: inout [Outbox]
    ) -> Bool {
        let stepCount = command.keyCount(in: request)
        guard pipeline.hasRoom(forStepCount: stepCount) else { return false }
        addSteps(to: &pipeline, for: client, waking: &woken)
        let (buffer, bytes) = parser.spelling
        pipeline.add(
            Pipeline.Command(
                byteCount: bytes.count, reply: command.reply, place: place, beganAt: now, start: start,
                stepCount: stepCount),
            as: buffer.span.extracting(bytes))
        return true
    }

    private func addSteps(
        to pipeline: inout Pipeline, for client: borrowing ClientState, waking woken: inout [Outbox]
    ) {
        let (isUpdate, part) = (command.rule?.isRead == false, command.part)
        _ = forEachKey { index, fingerprint in
            let isBlocked = pipeline.blocks(fingerprint.hash, isUpdate: isUpdate)
            var answer: CacheAnswer?
            if !isBlocked {
                answer =
                    command.rule != nil
                    ? change(keyAt: index, fingerprint, for: client, waking: &woken)
                    : read(keyAt: index, fingerprint, part, for: client)
            }
            if let answer {
                pipeline.add(answer)
            } else {
                pipeline.add(
                    command.cacheRequest(forKeyAt: index, in: request, of: client), hash: fingerprint.hash,
                    isUpdate: isUpdate,
                    part: part, isBlocked: isBlocked)
            }
            return true
        }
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

    private func read(
        keyAt index: Int, _ fingerprint: KeyFingerprint, _ part: ValuePart, for client: borrowing ClientState
    ) -> CacheAnswer? {
        guard client.readsOneCopy else { return nil }
        var answer = CacheAnswer.missing
        let visit = replica.visitLocalEntry(forKey: request.span(at: index), fingerprint, part: part, at: now)
        {
            answer = .found(FoundEntry($0, of: $1))
        }
        return visit.isAnswer ? answer : nil
    }

    private func change(
        keyAt index: Int, _ fingerprint: KeyFingerprint, for client: borrowing ClientState,
        waking woken: inout [Outbox]
    ) -> CacheAnswer? {
        guard let rule = command.rule, replica.owns(fingerprint.slot) else { return nil }
        if let operand = command.operation {
            return judge.answer(
                rule, operand: operand.span, forKey: request.span(at: index), fingerprint,
                client.concern(isRead: rule.isRead),
                at: now, waking: &woken)
        }
        return judge.answer(
            rule, operand: request.buffer.span.extracting(command.operand(ofKeyAt: index, in: request)),
            forKey: request.span(at: index), fingerprint, client.configuration.writeConcern, at: now,
            waking: &woken)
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
