import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore

/// Executes ``KeyedCommand``s in place in the received bytes if this node can, and leaves the others to a ``Pipeline``.
///
/// A request is parsed and hashed once. Short ones are read sixteen at a time, and their look-ups are prefetched together.
struct KeyedRun: ~Copyable {
    /// A request that was read ahead.
    private struct Found {
        var (row, ranges, end) = (0, 0..<0, 0)
        var fingerprint = KeyFingerprint.placeholder
    }

    private let executor: Executor
    private let tally: CommandTally
    private let now: WallTime
    /// The operand of the current collection command; a ``PlainOperation`` reuses its memory.
    private var operation = CollectionOperation()
    private var hasRunScript = false

    private var replica: Replica { executor.replica }

    /// Returns `nil` while the client's commands must run one at a time.
    @inline(__always)
    init?(
        for client: borrowing ClientState, at replica: Replica, countingIn tally: CommandTally,
        at now: WallTime, despiteTracking: Bool = false
    ) {
        guard despiteTracking ? client.actsDirectlyButForTracking : client.actsDirectly,
            client.facilities.supervision.isIdle, replica.servesUsers
        else {
            return nil
        }
        (executor, self.tally, self.now) = (Executor(replica), tally, now)
    }

    /// Takes the parser's next requests until one must run alone; returns how many it took.
    @inline(never)
    mutating func takeShortRequests(
        of parser: inout RESPParser, for client: inout ClientState, into pipeline: inout Pipeline,
        within slice: inout TimeSlice, waking woken: inout [Outbox]
    ) -> Int {
        guard pipeline.hasRoom(forStepCount: 1), parser.beginReadingAhead()
        else { return 0 }
        var found = InlineArray<16, Found>(repeating: Found())
        let foundCount = readAhead(&parser, into: &found)
        var (count, position) = (0, parser.position)
        while count < foundCount, client.reply.byteCount < client.outputHighWaterByteCount {
            let next = found[count]
            parser.request.select(next.ranges, from: position)
            guard
                take(
                    parser.request, inRow: next.row, next.fingerprint,
                    spelling: parser.request.buffer.span.extracting(position..<next.end),
                    isLast: next.end == parser.request.buffer.count, for: &client, into: &pipeline,
                    waking: &woken)
            else { break }
            (count, position) = (count + 1, next.end)
            // A script can take milliseconds.
            if _slowPath(hasRunScript), count < foundCount, slice.review(since: now) { break }
        }
        parser.skip(to: position)
        return count
    }

    /// Takes the request that the parser holds; returns `false`, having done nothing, if it must run alone.
    @inline(never)
    mutating func takeRequest(
        of parser: borrowing RESPParser, for client: inout ClientState, into pipeline: inout Pipeline,
        waking woken: inout [Outbox]
    ) -> Bool {
        guard parser.request.refusal == nil, let (row, firstKey) = tally.table.keyedRow(of: parser.request)
        else {
            return false
        }
        let (buffer, range) = parser.spelling
        if range.count >= ClientState.largeByteCount { tally.measureNextCall(of: CommandPlace(row: row)) }
        return take(
            parser.request, inRow: row,
            replica.fingerprint(of: parser.request.span(at: firstKey)),
            spelling: buffer.span.extracting(range), isLast: parser.isDrained, for: &client, into: &pipeline,
            waking: &woken)
    }

    private func readAhead(_ parser: inout RESPParser, into found: inout InlineArray<16, Found>) -> Int {
        var owned = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        var (count, ownedCount, rangeCount, start, end) = (0, 0, 0, parser.position, parser.position)
        while count < found.count, let ranges = parser.readAhead(at: &end, after: rangeCount) {
            parser.request.select(ranges, from: start)
            guard let (row, firstKey) = tally.table.keyedRow(of: parser.request) else { break }
            let fingerprint = replica.fingerprint(of: parser.request.span(at: firstKey))
            found[count] = Found(row: row, ranges: ranges, end: end, fingerprint: fingerprint)
            if replica.owns(fingerprint.slot),
                ownedCount == 0 || owned[ownedCount - 1].hash != fingerprint.hash
            {
                owned[ownedCount] = fingerprint
                ownedCount += 1
            }
            (count, rangeCount, start) = (count + 1, ranges.upperBound, end)
        }
        if ownedCount > 1 { replica.prefetch(owned.span.extracting(first: ownedCount)) }
        return count
    }

    /// Takes a request, or returns `false` if it must run alone, as for an error; `fingerprint` is of the first key as the client sent it.
    @inline(__always)
    private mutating func take(
        _ request: borrowing RESPRequest, inRow row: Int, _ fingerprint: KeyFingerprint,
        spelling: Span<UInt8>,
        isLast: Bool, for client: inout ClientState, into pipeline: inout Pipeline,
        waking woken: inout [Outbox]
    ) -> Bool {
        if client.isRestricted, (try? client.authorize(request, as: tally.table.commands[row])) == nil {
            return false
        }
        if client.followsRedirections, isLast, tally.table.redirectedSlot(of: request, client) != nil {
            return false
        }
        client.now = now
        guard !tally.table.keyedForms[row].isScript else {
            hasRunScript = true
            return runScript(
                request, CommandPlace(row: row), fingerprint, spelling, &client, &pipeline, &woken)
        }
        guard client.keySpace != .zero else {
            return run(request, inRow: row, fingerprint, spelling, &client, &pipeline, &woken)
        }
        let localized = tally.table.localized(request, client.keySpace)
        return run(
            localized, inRow: row, replica.fingerprint(of: localized.span(at: 1)), spelling, &client,
            &pipeline, &woken)
    }

    private mutating func run(
        _ request: borrowing RESPRequest, inRow row: Int, _ fingerprint: KeyFingerprint,
        _ spelling: Span<UInt8>,
        _ client: inout ClientState, _ pipeline: inout Pipeline, _ woken: inout [Outbox]
    ) -> Bool {
        let place = CommandPlace(row: row)
        if let plain = tally.table.keyedForms[row].plainOperation, plain.spell(request, into: &operation) {
            let command = KeyedCommand.operate(isRead: plain.isRead, client, then: plain.reply)
            return run(command, request, place, fingerprint, spelling, &client, &pipeline, &woken)
        }
        // The general path meets the same error again, and writes it.
        guard let command = try? tally.table.commands[row].keyedHandler?(request, client) else {
            return false
        }
        if let own = command.operation { operation = own }
        return run(command, request, place, fingerprint, spelling, &client, &pipeline, &woken)
    }

    @inline(__always)
    private func run(
        _ command: borrowing KeyedCommand, _ request: borrowing RESPRequest, _ place: CommandPlace,
        _ fingerprint: KeyFingerprint, _ spelling: Span<UInt8>, _ client: inout ClientState,
        _ pipeline: inout Pipeline,
        _ woken: inout [Outbox]
    ) -> Bool {
        guard command.hasStoredNames(in: request, of: client.keySpace) else { return false }
        let start = tally.startOfPlainCall(of: place, at: now)
        if pipeline.isEmpty, replyAtOnce(to: command, request, fingerprint, &client, &woken) {
            if !tally.countUntimedCalls(1, of: place, since: start, replyByteCount: client.reply.byteCount) {
                tally.countTimedCalls(1, of: place, since: start, spelling: spelling, of: &client)
            }
            client.latestCommand = place
            if client.reply.hasErrors { tally.countErrors(of: &client, isRejected: false) }
            return true
        }
        let keyCount = command.keyCount(in: request)
        guard pipeline.hasRoom(forStepCount: keyCount), pipeline.admits(fingerprint, keyCount: keyCount),
            keyCount == 1 || !isJoint(command, request, client)
        else {
            return false
        }
        let action = command.action(for: client)
        pipeline.beginCommand(spelling: spelling)
        _ = forEachKey(of: command, request, fingerprint) { index, fingerprint in
            withOperand(of: command, request, keyAt: index) {
                let precedence = Precedence(of: command, operand: $0)
                pipeline.add(
                    KeyRequest(action, fingerprint), isSignal: precedence.isSignal,
                    isRemoval: precedence == .removal,
                    key: request.span(at: index), operand: $0, spelling: spelling, by: executor, at: now,
                    waking: &woken)
                if precedence == .lockAttempt { pipeline.confine(to: fingerprint) }
            }
            return true
        }
        pipeline.endCommand(
            replying: .keyed(command.reply), of: place, since: start, spelling: spelling, at: now)
        client.latestCommand = place
        return true
    }

    /// Whether a command of several keys is a ``JointCommand``, which runs alone.
    @inline(never)
    private func isJoint(
        _ command: borrowing KeyedCommand, _ request: borrowing RESPRequest, _ client: borrowing ClientState
    ) -> Bool {
        guard command.rule == nil else { return client.changesJointly(at: replica) }
        guard client.readsOneCopy else { return false }
        // A count is also read at one instant over several primaries.
        let isCount = if case .combined(.foundCount) = command.reply { true } else { false }
        return ReadWindow.place(ofKeyCount: isCount ? 1 : request.count - 1, at: replica) {
            KeySlot(of: request.span(at: $0 + 1))
        } != nil
    }

    /// Takes a script with one key, which goes to its primary like any other request for one key.
    @inline(never)
    private func runScript(
        _ request: borrowing RESPRequest, _ place: CommandPlace, _ named: KeyFingerprint,
        _ spelling: Span<UInt8>,
        _ client: inout ClientState, _ pipeline: inout Pipeline, _ woken: inout [Outbox]
    ) -> Bool {
        // The general path meets the same error again, and writes it.
        guard pipeline.hasRoomForScript, request.range(at: 2).count == 1,
            request.span(at: 2)[0] == UInt8(ascii: "1"),
            let asked = try? ScriptRequest(request, of: client),
            Replica.isValid(keyByteCount: asked.keys[0].count),
            let concern = asked.concern(on: asked.keys, for: client)
        else { return false }
        let (key, call) = (asked.keys[0], asked.call)
        let keyRequest = KeyRequest(
            .script(isReadOnly: asked.isReadOnly, concern),
            key.count == request.range(at: 3).count ? named : replica.fingerprint(of: key.span))
        guard pipeline.admits(keyRequest.fingerprint) else { return false }
        let start = tally.startOfPlainCall(of: place, at: now)
        client.latestCommand = place
        if pipeline.isEmpty,
            let answer = executor.answer(
                keyRequest, key: key.span, operand: call.span, at: now, waking: &woken)
        {
            if let result = try? ScriptResult(answer, isReadOnly: asked.isReadOnly), !result.hasMessages,
                (try? result.write(to: &client.reply)) != nil
            {
                tally.countTimedCalls(1, of: place, since: start, spelling: spelling, of: &client)
                if client.reply.hasErrors { tally.countErrors(of: &client, isRejected: false) }
                return true
            }
            pipeline.beginCommand(spelling: spelling)
            pipeline.add(keyRequest, answered: answer)
        } else {
            pipeline.beginCommand(spelling: spelling)
            pipeline.add(
                keyRequest, isSignal: true, key: key.span, operand: call.span, spelling: spelling,
                by: executor, at: now,
                waking: &woken)
        }
        pipeline.endCommand(replying: .script, of: place, since: start, spelling: spelling, at: now)
        pipeline.confine(to: keyRequest.fingerprint)
        return true
    }

    /// Executes the command locally and replies without copying; returns `false`, having done nothing, if that is not possible.
    @inline(__always)
    private func replyAtOnce(
        to command: borrowing KeyedCommand, _ request: borrowing RESPRequest, _ fingerprint: KeyFingerprint,
        _ client: inout ClientState, _ woken: inout [Outbox]
    ) -> Bool {
        guard replica.owns(fingerprint.slot) else { return false }
        guard case .single(let reply) = command.reply else {
            guard command.rule == nil else { return changeAll(by: command, request, &client, &woken) }
            return client.readsOneCopy && readAll(by: command, request, fingerprint, &client)
        }
        let key = request.span(at: 1)
        if let rule = command.rule {
            return withOperand(of: command, request, keyAt: 1) { operand in
                var decision = executor.decision(rule, at: now)
                do throws(OperationFailure) {
                    let concern = client.concern(isRead: rule.isRead)
                    guard
                        try executor.execute(
                            &decision, operand: operand, forKey: key, fingerprint, concern, waking: &woken)
                    else { return false }
                    reply.write(decision.result, to: &client.reply)
                } catch {
                    client.write(reply, .failed(error))
                }
                return true
            }
        }
        guard client.readsOneCopy else { return false }
        let visit = replica.visitLocalEntry(forKey: key, fingerprint, part: reply.part, at: now) {
            reply.write($0, of: $1, to: &client.reply)
        }
        if case .missing = visit { reply.write(.missing, to: &client.reply) }
        return visit.isAnswer
    }

    /// Changes several keys in one transaction, if this node is the primary of all.
    @inline(never)
    private func changeAll(
        by command: borrowing KeyedCommand, _ request: borrowing RESPRequest, _ client: inout ClientState,
        _ woken: inout [Outbox]
    ) -> Bool {
        let count = command.keyCount(in: request)
        guard let rule = command.rule, case .combined(let reply) = command.reply,
            (2...SlotJoining.maximumKeyCount).contains(count), client.changesJointly(at: replica)
        else { return false }
        var steps: [SlotTransaction.Step] = []
        steps.reserveCapacity(count)
        for number in 0..<count {
            let index = command.index(ofKey: number)
            let (key, operand) = (request.bytes(at: index), rule.stores ? request.bytes(at: index + 1) : [])
            guard replica.owns(KeySlot(of: key.span)),
                (try? replica.check(valueByteCount: operand.count, forKey: key)) != nil
            else { return false }
            steps.append(.update(EntryUpdate(key: key, rule, operand: operand)))
        }
        switch executor.answer(client.decide(SlotTransaction(steps: steps)), at: now, waking: &woken) {
        case .decided(let answers?): client.write(reply, answers)
        case .failed(let failure): client.write(CommandError(failure, isUpdate: true))
        case .decided(nil), .found, .missing, .updated, nil: return false
        }
        return true
    }

    /// Reads several keys from this node's store, unless one of them changes meanwhile.
    private func readAll(
        by command: borrowing KeyedCommand, _ request: borrowing RESPRequest, _ first: KeyFingerprint,
        _ client: inout ClientState
    ) -> Bool {
        for index in 2..<request.count
        where !replica.slots.isAlone && !replica.owns(KeySlot(of: request.span(at: index))) {
            return false
        }
        let (maximum, now) = (client.configuration.maximumReplyByteCount, now)
        let window = ReadWindow(at: replica)
        if window.hasLocks {
            for index in 1..<request.count where window.isLocked(request.span(at: index)) { return false }
        }
        var isComplete: Bool
        client.reply.hold()
        if case .combined(.values) = command.reply {
            client.reply.beginArray(count: request.count - 1)
            isComplete = forEachKey(of: command, request, first) { index, fingerprint in
                let visit = replica.visitLocalValue(
                    forKey: request.span(at: index), fingerprint, hasPassed: { $0 <= now }
                ) {
                    client.reply.writeBulk($0)
                }
                if case .missing = visit { client.reply.writeNull() }
                return visit.isAnswer && client.reply.heldByteCount <= maximum
            }
        } else {
            var count: Int64 = 0
            isComplete = forEachKey(of: command, request, first) { index, fingerprint in
                replica.visitLocalEntry(forKey: request.span(at: index), fingerprint, part: .nothing, at: now)
                {
                    _, _ in count += 1
                }.isAnswer
            }
            client.reply.writeInteger(count)
        }
        if request.count > 2, !window.isQuiet {
            for index in 1..<request.count where isComplete {
                isComplete = window.isUnchanged(request.span(at: index))
            }
        }
        if isComplete { client.reply.release() } else { client.reply.forgetHeld() }
        return isComplete
    }

    @inline(__always)
    private func withOperand<Result>(
        of command: borrowing KeyedCommand, _ request: borrowing RESPRequest, keyAt index: Int,
        _ body: (Span<UInt8>) -> Result
    ) -> Result {
        if command.rule?.operates == true { return body(operation.span) }
        if let value = command.value { return body(value.span) }
        return body(request.buffer.span.extracting(command.operand(ofKeyAt: index, in: request)))
    }

    /// Calls `body` for each key in order until it returns `false`; prefetches the look-ups in groups.
    @inline(__always)
    private func forEachKey(
        of command: borrowing KeyedCommand, _ request: borrowing RESPRequest, _ first: KeyFingerprint,
        _ body: (_ index: Int, KeyFingerprint) -> Bool
    ) -> Bool {
        let count = command.keyCount(in: request)
        guard count > 1 else { return body(1, first) }
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: first)
        var start = 0
        while start < count {
            let groupCount = min(fingerprints.count, count - start)
            for offset in (start == 0 ? 1 : 0)..<groupCount {
                fingerprints[offset] = replica.fingerprint(
                    of: request.span(at: command.index(ofKey: start + offset)))
            }
            replica.prefetch(fingerprints.span.extracting(first: groupCount))
            for offset in 0..<groupCount
            where !body(command.index(ofKey: start + offset), fingerprints[offset]) {
                return false
            }
            start += groupCount
        }
        return true
    }
}

extension Pipeline {
    /// Answers or adds the request that the parser holds; returns `false`, having done nothing, if it must run alone.
    @inline(__always)
    mutating func take(
        from parser: borrowing RESPParser, for client: inout ClientState, at replica: Replica,
        _ tally: CommandTally, _ now: WallTime, waking woken: inout [Outbox]
    ) -> Bool {
        guard client.configuration.dialect != .memcached else {
            return MemcachedRun(replica: replica, tally: tally, now: now)
                .takeRequest(of: parser, for: &client, into: &self, waking: &woken)
        }
        let key = client.tracking.ignoresWrites ? soleWrittenKey(in: parser, of: client, tally.table) : nil
        guard
            var run = KeyedRun(
                for: client, at: replica, countingIn: tally, at: now, despiteTracking: key != nil),
            run.takeRequest(of: parser, for: &client, into: &self, waking: &woken)
        else { return false }
        // The commands of a tracking client take effect in order across keys.
        if let key, !isEmpty { confine(to: replica.fingerprint(of: key.span)) }
        return true
    }

    /// The stored name of the key, if the parser holds a write of one key that is pipelined with other commands.
    @inline(never)
    private func soleWrittenKey(
        in parser: borrowing RESPParser, of client: borrowing ClientState, _ table: CommandTable
    ) -> [UInt8]? {
        guard !isEmpty || !parser.isDrained, parser.request.refusal == nil,
            let (row, firstKey) = table.keyedRow(of: parser.request), !table.keyedForms[row].isScript,
            table.commands[row].flags.contains(.writes),
            table.commands[row].keys.indices(in: parser.request).count == 1
        else { return nil }
        return client.keySpace.name(of: parser.request.bytes(at: firstKey))
    }
}
