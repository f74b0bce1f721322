import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Hands the requests of a ``RequestBatch`` to the ``Executor``, and answers them in one message.
///
/// The replies wait while ``SharedPolls`` asks about keys that this node may have evicted. The server postpones requests for
/// which it has no time or room. It declines any other that it cannot answer at once, and the sender repeats that as a
/// ``SingleRequest``. In a ``RequestChain`` it then declines all followers too.
struct RequestBatchServer: ~Copyable {
    /// A batch whose replies are complete except for those that wait for ``SharedPolls``.
    struct Unfinished: Sendable {
        fileprivate let message: PeerMessage
        fileprivate let deadline: HybridTimestamp
        fileprivate let replies: [UInt8]
    }

    /// Once the replies have this many bytes, the remaining requests are not served; one last reply still fits into a message.
    private static let maximumByteCount = 704 << 10
    /// Once the current event has lasted this long, the clock is read for every request instead of every prefetch group.
    private static let slowNanoseconds: UInt64 = 10_000_000

    private let executor: Executor
    private let postponement: RequestPostponement
    private let clock: () -> Instant
    private var replies = WireWriter()
    /// The requests that wait for ``SharedPolls``; the ID of each is the offset in `replies` where its reply belongs.
    private var polled = RequestBatch()
    private var unfinished: Unfinished?
    /// The marks of this node's partition history, read before any entry of the batch.
    private var marks: [PartitionHistory.Mark] = []
    private var hasToldMarks = false
    /// From when the rest of the batch is postponed, in nanoseconds of the monotonic clock.
    private var lateAt: UInt64 = 0
    private var isLate = false
    /// The length of the latest reply to anything but a plain read, which serves as the estimate for the next one.
    private var decidedByteCount = 0
    /// How much longer the values in `replies` become when the sender expands them.
    private var savedByteCount = 0
    /// Whether the latest request has been executed, so that a follower may be.
    private var hasExecuted = false
    private var isServingFollower = false
    private var owedCopy = OwedCopy()

    private var replica: Replica { executor.replica }

    init(replica: Replica, postponement: RequestPostponement, clock: @escaping () -> Instant) {
        executor = Executor(replica)
        (self.postponement, self.clock) = (postponement, clock)
    }

    /// Serves a batch; returns `true` if some requests wait for ``SharedPolls``, and the caller must call ``takeUnfinished()``.
    mutating func serve(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) -> Bool {
        let deadline = HybridTimestamp(packed: try reader.readUInt64())
        var count = try reader.readCount(of: "batched requests", maximum: RequestBatch.maximumCount)
        var keys = WireReader(try reader.readCountedBytes("keys", maximum: Int(UInt32.max)))
        // The deadline is compared with the hybrid clock, which follows the wall clock only when it stamps.
        _ = replica.clock.stamp(at: now.wall)
        let executionGuard =
            message.isClockAcceptable ? ExecutionGuard(deadline: deadline, now: now.instant) : nil
        var fingerprints = PrefetchGroup(repeating: .placeholder)
        replies.removeAll()
        // A malformed batch may have left requests behind.
        if !polled.items.isEmpty { polled.removeAll() }
        (marks, hasToldMarks, savedByteCount) = (replica.historyCheck.marks, false, 0)
        (hasExecuted, owedCopy) = (false, OwedCopy())
        lateAt = postponement.lateTime(of: message, at: now)
        while count > 0 {
            // The requests before may have been costly, in this message or in others that came with it.
            let isSlow = readClock() > now.instant.nanoseconds &+ Self.slowNanoseconds
            let groupCount = min(count, PrefetchGroup.count)
            var ahead = keys
            for index in 0..<groupCount {
                fingerprints[index] = replica.fingerprint(of: try ahead.readBatchedKey())
            }
            fingerprints.prefetch(first: groupCount, in: replica.store)
            for index in 0..<groupCount {
                if _slowPath(isSlow) { readClock() }
                try serve(
                    try keys.readBatchedKey(), fingerprints[index], &reader, updatingWith: executionGuard,
                    from: message.link, over: &rpc, at: now.wall)
            }
            count -= groupCount
        }
        guard polled.items.isEmpty else {
            unfinished = Unfinished(message: message, deadline: deadline, replies: replies.bytes)
            return true
        }
        reply(to: message, over: &rpc, at: now)
        return false
    }

    /// Returns the batch that was served last, and its requests that wait for ``SharedPolls``.
    mutating func takeUnfinished() -> (Unfinished, RequestBatch)? {
        unfinished.take().map { ($0, exchange(&polled, with: RequestBatch())) }
    }

    /// Serves the requests that have waited for ``SharedPolls``, and replies; those without a `recovery` are declined.
    mutating func finish(
        _ batch: Unfinished, polled: borrowing RequestBatch, over rpc: inout PeerRPC, at now: Moment,
        recovery: (_ index: Int) -> ExecutionGuard.Recovery?
    ) {
        _ = replica.clock.stamp(at: now.wall)
        lateAt = postponement.lateTime(of: batch.message, at: now)
        readClock()
        let (keys, fields, earlier) = (polled.keys, polled.fields, batch.replies)
        var (reader, copiedCount) = (WireReader(fields.span), 0)
        replies.removeAll()
        for (index, item) in polled.items.enumerated() {
            replies.writeBytes(earlier.span.extracting(copiedCount..<Int(item.id.rawValue)))
            copiedCount = Int(item.id.rawValue)
            let hasRoom = replies.count + earlier.count - copiedCount < Self.maximumByteCount
            let executionGuard = recovery(index).map {
                ExecutionGuard(deadline: batch.deadline, now: now.instant, recovery: $0)
            }
            do throws(WireError) {
                try serve(
                    keys.span.extracting(item.key), item.request.fingerprint, &reader,
                    updatingWith: hasRoom ? executionGuard : nil, from: batch.message.link, over: &rpc,
                    at: now.wall)
            } catch {
                preconditionFailure("a request that this node has encoded is unreadable: \(error)")
            }
        }
        replies.writeBytes(earlier.span.extracting(droppingFirst: copiedCount))
        reply(to: batch.message, over: &rpc, at: now)
    }

    @discardableResult
    private mutating func readClock() -> UInt64 {
        let time = clock().nanoseconds
        isLate = time >= lateAt
        return time
    }

    @inline(__always)
    private mutating func reply(to message: PeerMessage, over rpc: inout PeerRPC, at now: Moment) {
        // The message is stamped only now, so that a write which one of its replies causes gets a later stamp than what was read.
        rpc.reply(kind: DataKind.requestBatchReply, to: message.header.request, on: message.link, at: now) {
            $0.writeBytes(replies.span)
        }
        if replies.count > RequestBatch.maximumByteCount { replies = WireWriter() }
    }

    /// Sets a request aside for ``SharedPolls`` if nothing else stops it; returns whether it did.
    @inline(never)
    private mutating func awaitsPoll(
        _ request: KeyRequest, key: Span<UInt8>, operand: Span<UInt8>, wantsCopy: Bool,
        _ executionGuard: ExecutionGuard
    ) -> Bool {
        guard executionGuard.recovery == nil, executionGuard.isOrdered,
            replica.clock.latest < executionGuard.deadline,
            !polled.isFull, SharedPolls.mayDecide(request, key: key, at: replica)
        else { return false }
        let offset = OperationID(rawValue: UInt64(replies.count))
        polled.append(request, key: key, operand: operand, named: offset, wantsCopy: wantsCopy)
        return true
    }

    private mutating func serve(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ reader: inout WireReader,
        updatingWith executionGuard: ExecutionGuard?, from link: LinkID, over rpc: inout PeerRPC,
        at wall: WallTime
    ) throws(WireError) {
        var task: RequestBatch.Task = try reader.readTag("batched request")
        let start = replies.count
        if task == .follower, !isServingFollower {
            return try serveFollower(
                key, fingerprint, &reader, updatingWith: executionGuard, from: link, over: &rpc, at: wall)
        }
        var isWelcome = start < Self.maximumByteCount && !key.isEmpty && (hasExecuted || !isServingFollower)
        var (isAnswered, isNear) = (false, false)
        hasExecuted = false
        if _slowPath(task == .nearFloor) {
            let floor = try reader.readVersion()
            (task, isNear) = (try reader.readTag("batched request"), true)
            var ahead = reader
            let rule = task == .update ? try ahead.readUpdateRule() : nil
            let readiness = NearRoute.readiness(
                of: replica, for: rule, ofKey: key, in: fingerprint.slot, atLeast: floor)
            isWelcome = isWelcome && readiness == .ready
        }
        switch task {
        case .nearFloor, .follower:
            throw .invalidValue(field: "batched request", value: UInt64(task.rawValue))
        case .readAtOwner, .readAtPrimary, .orderedRead, .copyAtOwner, .copyAtPrimary:
            let part = try reader.readValuePart()
            let source: ReadSource =
                task.isOwnerRead || isNear ? .owners(.one) : task == .orderedRead ? .ordered : .primary
            // The holder is recorded before the store is read, so that it misses no change. A member without an
            // outbox gets no lease.
            if task.wantsInvalidation, isWelcome, let holder = rpc.outbox(behind: link, in: replica.ownership)
            {
                replica.willBeCopied(key, by: holder)
            }
            isAnswered =
                isWelcome && read(key, fingerprint, from: source, part, for: link, over: &rpc, at: wall)
        case .update, .updateAndCopy:
            let rule = try reader.readUpdateRule()
            let operand = try reader.readOperand(of: rule)
            if _slowPath(mayBePostponed),
                postponeDecision(
                    readingValueOf: rule.reportsPrevious ? key : Span(), on: link, of: rpc.links, at: wall)
            {
                return
            }
            if _slowPath(rule.mayLeaveGap),
                postponeGap(of: rule, operand, in: key, at: wall)
            {
                return
            }
            guard isWelcome, var executionGuard else { break }
            executionGuard.isOrdered = !(isNear && rule.isRead)
            var decision = executor.decision(rule, at: wall)
            do throws(OperationFailure) {
                isAnswered = try executor.execute(
                    &decision, operand: operand, forKey: key, fingerprint, executionGuard,
                    waking: &rpc.effects.wokenOutboxes)
            } catch {
                defer { hasExecuted = error != .sparedLock }
                return write(.failed(error))
            }
            guard isAnswered else {
                isAnswered = awaitsPoll(
                    KeyRequest(.update(rule, .one), fingerprint), key: key, operand: operand,
                    wantsCopy: task.wantsCopy, executionGuard)
                break
            }
            if rule.isRead, postponeIfLarge(.updated(decision.result), on: link, of: rpc.links) { return }
            write(
                .updated(decision.result), copying: task.wantsCopy ? decision.written : nil, decision.delta,
                ofKey: key,
                in: fingerprint.slot, isOperand: rule.stores)
        case .readOnlyScript, .script, .scriptAndCopy:
            let script = try reader.readCountedBytes("script", maximum: Int(UInt32.max))
            readClock()
            if mayBePostponed, postponeDecision(readingValueOf: key, on: link, of: rpc.links, at: wall) {
                return
            }
            guard isWelcome, let executionGuard else { break }
            do throws(OperationFailure) {
                let outcome = try executor.execute(
                    script: script, isReadOnly: task == .readOnlyScript, forKey: key, in: fingerprint.slot,
                    executionGuard,
                    at: wall, waking: &rpc.effects.wokenOutboxes)
                guard let outcome else {
                    isAnswered = awaitsPoll(
                        KeyRequest(.script(isReadOnly: task == .readOnlyScript, .one), fingerprint), key: key,
                        operand: script, wantsCopy: task.wantsCopy, executionGuard)
                    break
                }
                if outcome.writes.isEmpty, postponeIfLarge(.decided(outcome.answers), on: link, of: rpc.links)
                {
                    return
                }
                let made = task.wantsCopy ? outcome.writes.first : nil
                // Without answers, the script has yet to run at the entry node.
                defer { hasExecuted = outcome.answers != nil }
                return write(
                    .decided(outcome.answers), copying: made?.version, made?.delta, ofKey: key,
                    in: fingerprint.slot)
            } catch {
                return write(.failed(error))
            }
        }
        if !isAnswered { replies.write(RequestBatch.Reply.declined.rawValue) }
    }

    /// Serves a follower; after the last one it writes the copy that their replies have left out.
    @inline(never)
    private mutating func serveFollower(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ reader: inout WireReader,
        updatingWith executionGuard: ExecutionGuard?, from link: LinkID, over rpc: inout PeerRPC,
        at wall: WallTime
    ) throws(WireError) {
        isServingFollower = true
        defer { isServingFollower = false }
        let byteCount = reader.remainingByteCount
        try serve(key, fingerprint, &reader, updatingWith: executionGuard, from: link, over: &rpc, at: wall)
        var ahead = reader
        let next: RequestBatch.Task? =
            ahead.remainingByteCount > 0 ? try ahead.readTag("batched request") : nil
        guard next != .follower else { return owedCopy.advance(by: byteCount - reader.remainingByteCount) }
        settleCopy(ofKey: key, in: fingerprint.slot)
    }

    private mutating func settleCopy(ofKey key: Span<UInt8>, in slot: KeySlot) {
        // A message has room for only one large value.
        let room = replies.count < Self.maximumByteCount ? .max : RequestBatch.maximumByteCount
        owedCopy.settle(ofKey: key, in: slot, from: replica.store, room: room, into: &replies)
    }

    /// Returns `false`, having written no reply, when the read is declined.
    private mutating func read(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, from source: ReadSource, _ part: ValuePart,
        for link: LinkID, over rpc: inout PeerRPC, at wall: WallTime
    ) -> Bool {
        let (start, hadToldMarks, executor) = (replies.count, hasToldMarks, executor)
        var withheldByteCount = 0
        let result = executor.read(key, fingerprint, from: source, part: part, at: wall) {
            metadata, stored, wholeByteCount in
            // The entry node cannot read a follower again, so it gets nothing that it might have to reject.
            if _slowPath(isServingFollower) {
                guard metadata.isLive(at: wall) else {
                    return replies.write(RequestBatch.Reply.nothing.rawValue)
                }
                if !marks.isEmpty, executor.replica.historyCheck.isOld(metadata.version, at: wall) { return }
            }
            let byteCount = metadata.readerByteCount(storedByteCount: stored.count)
            if _slowPath(byteCount > (isLate ? 0 : RequestPostponement.smallByteCount)) {
                guard start + savedByteCount + byteCount <= Self.maximumByteCount,
                    !RequestPostponement.withholds(
                        byteCount: byteCount, isLate: isLate, on: link, of: rpc.links)
                else { return withheldByteCount = byteCount }
                savedByteCount += byteCount - stored.count
            }
            if !hasToldMarks, executor.replica.historyCheck.isOld(metadata.version, at: wall) {
                replies.write(RequestBatch.Reply.marks.rawValue)
                replies.write(marks: marks)
                hasToldMarks = true
            }
            replies.write((wholeByteCount == nil ? RequestBatch.Reply.held : .part).rawValue)
            if let wholeByteCount { replies.writeCount(wholeByteCount) }
            replies.writeStoredForm(metadata: metadata, stored: stored)
        }
        switch result {
        case .found:
            if withheldByteCount > 0 {
                return postpone(byteCount: withheldByteCount)
            }
        case .missing: replies.write(RequestBatch.Reply.nothing.rawValue)
        case .unsettled, .obstructed:
            replies.truncate(to: start)
            hasToldMarks = hadToldMarks
        }
        hasExecuted = replies.count > start
        return hasExecuted
    }

    private var mayBePostponed: Bool {
        // The getter is mutating because a nonmutating one would copy the whole server.
        @inline(__always) mutating get { isLate || decidedByteCount > RequestPostponement.smallByteCount }
    }

    /// Postpones a change, a script or an operation on a collection if it is late, or its reply is likely to find no room.
    ///
    /// `key` is empty unless the request reads the whole of its string.
    @inline(never)
    private mutating func postponeDecision(
        readingValueOf key: Span<UInt8>, on link: LinkID, of links: borrowing LinkTable, at wall: WallTime
    ) -> Bool {
        let valueByteCount =
            key.isEmpty ? 0 : AnswerEstimate(replica: replica, wall: wall).stringByteCount(ofKey: key)
        guard !RequestPostponement.withholds(byteCount: valueByteCount, on: link, of: links) else {
            return postpone(byteCount: valueByteCount)
        }
        return
            (isLate || replies.count >= Self.maximumByteCount
            || RequestPostponement.isBackedUp(link, of: links))
            && postpone(byteCount: decidedByteCount)
    }

    /// Postpones an edit that would make its string much longer than the request is.
    @inline(never)
    private mutating func postponeGap(
        of rule: UpdateRule, _ operand: Span<UInt8>, in key: Span<UInt8>, at wall: WallTime
    ) -> Bool {
        let byteCount = AnswerEstimate(replica: replica, wall: wall)
            .gapByteCount(before: rule.offset(with: operand), inKey: key)
        return byteCount > 0 && postpone(byteCount: byteCount)
    }

    /// Postpones a request that has changed nothing, and whose answer is too large; the size was not known before it ran.
    @inline(__always)
    private mutating func postponeIfLarge(
        _ answer: CacheAnswer, on link: LinkID, of links: borrowing LinkTable
    ) -> Bool {
        let byteCount = answer.valueByteCount
        guard _slowPath(RequestPostponement.withholds(byteCount: byteCount, on: link, of: links)) else {
            return false
        }
        decidedByteCount = byteCount
        return postpone(byteCount: byteCount)
    }

    /// Writes the reply `postponed`; returns `true`, as its callers do for a request that is answered.
    @inline(never)
    private mutating func postpone(byteCount: Int) -> Bool {
        replies.write(RequestBatch.Reply.postponed.rawValue)
        replies.writeCount(byteCount)
        return true
    }

    private mutating func write(_ answer: CacheAnswer) {
        write(answer, copying: nil, nil, ofKey: Span(), in: KeySlot(index: 0))
    }

    /// Writes the answer to an executed request and, if there is a `version`, a copy of the new entry.
    @inline(__always)
    private mutating func write(
        _ answer: CacheAnswer, copying version: Version?, _ delta: PriorVersion?, ofKey key: Span<UInt8>,
        in slot: KeySlot,
        isOperand: Bool = false
    ) {
        let start = replies.count
        defer { decidedByteCount = replies.count &- start }
        replies.write(RequestBatch.Reply.decided.rawValue)
        replies.write(answer)
        hasExecuted = true
        guard let version else { return replies.write(RequestBatch.Copy.none.rawValue) }
        guard isServingFollower else {
            return EntryNodeCopy.visit(
                version, delta, ofKey: key, in: slot, isOperand: isOperand, from: replica.store
            ) { replies.write($0, $1, stored: $2) }
        }
        owedCopy.add(version, since: delta, isOperand: isOperand, ofKey: key, in: replica.store)
        guard owedCopy.isDue else { return replies.write(RequestBatch.Copy.none.rawValue) }
        settleCopy(ofKey: key, in: slot)
    }
}
