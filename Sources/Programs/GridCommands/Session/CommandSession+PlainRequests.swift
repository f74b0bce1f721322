package import GridDeterminism
package import GridNode
import GridReplication
import GridStore

/// The fast path for a ``PlainRequest``, which is executed in place in the received bytes.
///
/// These requests are most of a cache's traffic, so they bypass the parser and the command table. Pipelined ones are read ahead in
/// groups, and their look-ups are prefetched together so that the CPU cache misses overlap.
extension CommandSession {
    /// How long a plain request may be; zero for a client whose requests are never plain.
    @inline(__always)
    var plainByteCount: Int { client.actsPlainly ? parser.limits.plainRequestByteCount : 0 }

    /// Answers the plain requests with which `bytes` begin, and keeps the rest as ``receive(_:)`` does.
    ///
    /// Afterwards the caller must wake ``wokenOutboxes``.
    ///
    /// - Returns: whether all are answered; otherwise go on with ``next(at:using:)``.
    package mutating func receive(_ bytes: Span<UInt8>, at now: WallTime, using replica: Replica) -> Bool {
        assert(directByteCount == 0 || pipeline.isEmpty, "a request would overtake the pipeline")
        let end = answerPlainRequests(in: bytes, from: 0, upTo: directByteCount, by: replica, at: now)
        guard end < bytes.count else { return true }
        hasTriedPlainRequest = directByteCount > 0
        receive(bytes.extracting(droppingFirst: end))
        return false
    }

    /// Answers the plain requests that the parser would find next; returns whether there were any.
    mutating func answerBufferedRequests(by replica: Replica, at now: WallTime) -> Bool {
        guard !exchange(&hasTriedPlainRequest, with: false), parser.isBetweenRequests else { return false }
        // A second reference to the buffer lets the session be mutated while the bytes are borrowed.
        let (buffer, start) = (parser.request.buffer, parser.position)
        let end = answerPlainRequests(
            in: buffer.span, from: start, upTo: plainByteCount, by: replica, at: now)
        if end > start { parser.skip(to: end) }
        return end > start
    }

    /// Answers plain requests from `start` on; returns the offset of the first request that it has not answered.
    @inline(__always)
    private mutating func answerPlainRequests(
        in bytes: Span<UInt8>, from start: Int, upTo maximumByteCount: Int, by replica: Replica,
        at now: WallTime
    ) -> Int {
        var first = PlainRequest()
        guard first.read(bytes, at: start), first.end &- start <= maximumByteCount,
            client.facilities.supervision.isIdle
        else { return start }
        guard first.end == bytes.count, first.command == .get || client.hasRoomForReply else {
            return answerInGroups(bytes, from: start, by: replica, at: now)
        }
        return answerAlone(first, in: bytes, from: start, by: replica, at: now) ? first.end : start
    }

    @inline(always)
    private mutating func answerAlone(
        _ request: PlainRequest, in bytes: Span<UInt8>, from offset: Int, by replica: Replica,
        at now: WallTime
    ) -> Bool {
        let place = table.place(of: request.command)
        let start = tally.startOfPlainCall(of: place, at: now)
        let fingerprint = replica.fingerprint(of: request.key(in: bytes))
        guard answer(request, in: bytes, fingerprint, by: replica, at: now) else { return false }
        commandCount += 1
        tally.count(
            1, of: place, endingWith: offset..<request.end, in: bytes, since: start, for: &client, at: now)
        return true
    }

    @inline(never)
    private mutating func answerInGroups(
        _ bytes: Span<UInt8>, from start: Int, by replica: Replica, at now: WallTime
    ) -> Int {
        var requests = InlineArray<16, PlainRequest> { _ in PlainRequest() }
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        let maximumByteCount = parser.limits.plainRequestByteCount
        var position = start
        while true {
            var (count, end) = (0, position)
            while count < requests.count, requests[count].read(bytes, at: end),
                requests[count].end &- end <= maximumByteCount
            {
                let key = requests[count].key(in: bytes)
                guard let fingerprint = replica.fingerprint(ofOwned: key)
                else { break }
                fingerprints[count] = fingerprint
                end = requests[count].end
                count += 1
            }
            if count > 1 { replica.prefetch(fingerprints.span.extracting(first: count)) }
            let answeredCount = answer(
                requests.span.extracting(first: count), in: bytes, from: position, fingerprints.span,
                by: replica, at: now)
            if answeredCount > 0 { position = requests[answeredCount - 1].end }
            guard answeredCount == requests.count, position < bytes.count else { return position }
        }
    }

    /// Answers requests in order until one needs the general path; returns how many it answered.
    private mutating func answer(
        _ requests: Span<PlainRequest>, in bytes: Span<UInt8>, from offset: Int,
        _ fingerprints: Span<KeyFingerprint>,
        by replica: Replica, at now: WallTime
    ) -> Int {
        var index = 0
        // Consecutive requests with the same command are counted together. Writes have short replies, so they share one room check.
        while index < requests.count, client.hasRoomForReply {
            let (first, command) = (index, requests[index].command)
            let place = table.place(of: command)
            let start = tally.startOfPlainCall(of: place, at: now)
            // Safe because the index stays below `requests.count`, and there is a fingerprint for each request.
            while index < requests.count, unsafe requests[unchecked: index].command == command,
                answer(
                    unsafe requests[unchecked: index], in: bytes, unsafe fingerprints[unchecked: index],
                    by: replica, at: now)
            {
                index &+= 1
            }
            if index > first {
                commandCount += UInt64(index - first)
                tally.count(
                    index - first, of: place,
                    endingWith: (index > 1 ? requests[index - 2].end : offset)..<requests[index - 1].end,
                    in: bytes, since: start, for: &client,
                    at: now)
            }
            if index < requests.count, requests[index].command == command { break }
        }
        return index
    }

    /// Answers one request; returns `false`, having done nothing, if it needs the general path or is a read without room for its reply.
    @inline(__always)
    private mutating func answer(
        _ request: PlainRequest, in bytes: Span<UInt8>, _ fingerprint: KeyFingerprint, by replica: Replica,
        at now: WallTime
    ) -> Bool {
        let key = request.key(in: bytes)
        if request.command == .get {
            guard client.hasRoomForReply, case .one = client.configuration.readLevel else { return false }
            let visit = replica.visitLocalValue(forKey: key, fingerprint, hasPassed: { $0 <= now }) {
                client.reply.writeBulk($0)
            }
            if case .missing = visit { client.reply.writeNull() }
            if case .elsewhere = visit { return false }
            return true
        }
        let expiry =
            request.lifetimeInMilliseconds > 0
            ? WallTime(milliseconds: now.milliseconds + request.lifetimeInMilliseconds)
            : client.configuration.defaultTimeToLive.map { now + $0 }
        do throws(OperationFailure) {
            // Safe because the request was parsed from these bytes, so its value lies within them.
            let version = try Executor.store(
                unsafe bytes.extracting(unchecked: request.value), forKey: key, fingerprint, expiry: expiry,
                client.writeConcern, in: replica, at: now,
                waking: &wokenOutboxes)
            guard version != nil else { return false }
            client.reply.writeOkay()
        } catch {
            refuse(request.command, error)
        }
        return true
    }

    @inline(never)
    private mutating func refuse(_ command: PlainRequest.Command, _ failure: OperationFailure) {
        client.latestCommand = table.place(of: command)
        client.write(CommandError(failure, isUpdate: true))
        tally.countErrors(of: &client, isRejected: false)
    }
}

extension ClientState {
    @inline(__always)
    fileprivate var hasRoomForReply: Bool { reply.byteCount < outputHighWaterByteCount }
}

extension CommandTally {
    /// Counts plain requests of a client; a large value ends a group, so the request in the range `last` is the slow one if any is.
    @inline(__always)
    fileprivate func count(
        _ count: Int, of place: CommandPlace, endingWith last: @autoclosure () -> Range<Int>,
        in bytes: Span<UInt8>, since start: Instant?,
        for client: inout ClientState, at now: WallTime
    ) {
        (client.now, client.latestCommand) = (now, place)
        if countUntimedCalls(count, of: place, since: start, replyByteCount: client.reply.byteCount) {
            return
        }
        countTimedCalls(
            count, of: place, since: start, spelling: bytes.extracting(last()), of: &client)
    }
}
