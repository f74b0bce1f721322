private import GridCollections
private import GridRDB

/// Finds the requests in the byte stream of a client, however the stream is cut into pieces.
///
/// A request is an array of bulk strings, or one line of text (inline). Arguments are not copied: they stay in the
/// receive buffer. The parser remembers how far it came, so a request that arrives byte by byte is still read
/// once, and memory follows the bytes that arrived, never a length that a client merely claims. A request that is too
/// long to be kept is read to its end without being kept.
///
/// Source: the Redis serialization protocol specification, section "Sending commands to a Redis server".
package struct RESPParser: Sendable {
    /// What the next unread byte belongs to.
    private enum State {
        case betweenRequests
        /// Within a request: `remaining` arguments are to come, and the next has `byteCount` bytes if its length has been read.
        case inArguments(remaining: Int, byteCount: Int?)
        /// Within a refused request: `remaining` arguments are to be skipped, and `byteCount` bytes of the next are still to come.
        case discarding(remaining: Int, byteCount: Int?)
        case complete
        case failed(RESPProtocolError)
    }

    private let dialect: ClientDialect

    /// The limits, which may change between requests.
    package internal(set) var limits: RESPLimits

    /// The request that ``nextRequest()`` found.
    ///
    /// It is valid until the next call of ``nextRequest()`` or ``receive(_:)``.
    package internal(set) var request = RESPRequest()

    /// The framer that takes over if the client speaks the memcached binary protocol.
    private(set) var binary = BinaryFramer()

    private var state: State = .betweenRequests
    /// Whether ``nextRequest()`` will return the current request again.
    private(set) var holdsRequest = false
    /// The first unread byte of the buffer.
    var position = 0
    /// Up to where the buffer was searched for the end of an inline request.
    private var searchedPosition = 0
    /// How many bytes the arguments have that were read and not kept, in the current request.
    private var discardedByteCount = 0

    package init(limits: RESPLimits = RESPLimits(), dialect: ClientDialect = .redis) {
        self.dialect = dialect == .sentinel ? .redis : dialect
        self.limits = limits
    }

    /// How many received bytes are still kept.
    package var bufferedByteCount: Int { request.buffer.count - request.start }

    /// Whether a part of a request has arrived, and not the rest.
    var isWithinRequest: Bool {
        switch state {
        case .betweenRequests: bufferedByteCount > 0 || binary.isDiscarding
        case .inArguments, .discarding: true
        case .complete, .failed: false
        }
    }

    /// About how many bytes of the request that is being received are still to come.
    ///
    /// Up to four further arguments are assumed to be short options; more are assumed to be as long as the earlier ones on average.
    var missingByteCount: Int {
        guard case .inArguments(let remaining, let byteCount) = state else { return 0 }
        let end = position + (byteCount ?? 0) + 2
        let further = remaining > 5 ? (end - request.start) / (request.count + 1) * (remaining - 1) : 0
        return max(0, end - request.buffer.count) + further
    }

    /// Adds bytes in the order in which they were received.
    package mutating func receive(_ bytes: Span<UInt8>) {
        if !holdsRequest { releaseRequest() }
        // Compact even while a request is held, or the buffer of a client whose pipeline is always full would never shrink.
        discardReleased()
        request.buffer.append(copying: bytes)
    }

    /// Allocates the rest of a request of which a megabyte has arrived, because growing would hold its bytes twice.
    ///
    /// The pages are not resident before the bytes arrive.
    mutating func reserveRequest() {
        let count = request.buffer.count
        guard count >= 1 << 20, count + missingByteCount > request.buffer.capacity,
            request.buffer.capacity < limits.maximumRequestByteCount
        else { return }
        // The spare room takes what is read beyond the end of the request.
        let wanted = min(count + missingByteCount, limits.maximumRequestByteCount) + 1 << 19
        request.buffer.reserveCapacity(max(wanted, 2 * count))
    }

    /// Gives back the room that a long request has left in the buffer.
    mutating func releaseMemory(above byteCount: Int) {
        guard request.buffer.capacity > byteCount else { return }
        discardReleased()
        // An array that has just grown has a little more than twice its count.
        guard request.buffer.capacity > 3 * (request.buffer.count + missingByteCount) else { return }
        let buffer = request.buffer
        request.buffer = [UInt8](copying: buffer.span)
    }

    /// Makes ``nextRequest()`` return the current request again; the request stays valid until then.
    mutating func holdRequest() { holdsRequest = true }

    /// Moves on to the next request; returns whether one has arrived completely.
    ///
    /// - Throws: ``RESPProtocolError`` when the stream is damaged. It stays so: every later call throws too.
    package mutating func nextRequest() throws(RESPProtocolError) -> Bool {
        guard !holdsRequest else {
            holdsRequest = false
            return true
        }
        releaseRequest()
        do throws(RESPProtocolError) {
            while try advance() {
                if case .complete = state { return true }
            }
        } catch {
            state = .failed(error)
            throw error
        }
        discardReleased()
        return false
    }

    /// Prepares for ``readAhead(at:after:)``; returns whether the next byte begins a request of the Redis protocol.
    mutating func beginReadingAhead() -> Bool {
        guard isBetweenRequests, dialect == .redis, position < request.buffer.count else { return false }
        releaseRequest()
        return true
    }

    /// Parses the request at `end` and advances `end` past it; returns the indices of its ranges in ``request``, starting at `first`.
    ///
    /// Returns `nil` unless the request is complete and well within all limits. Call ``skip(to:)`` after the last call.
    @inline(__always)
    mutating func readAhead(at end: inout Int, after first: Int) -> Range<Int>? {
        // Safe because the closure does not change the buffer.
        unsafe request.buffer.withUnsafeBufferPointer { buffer in
            let (bytes, start) = (unsafe buffer.span, end)
            guard let count = bytes.readArgumentCount(at: &end), count <= limits.maximumArgumentCount
            else { return nil }
            while request.ranges.count < first &+ count {
                request.ranges.append(.init(offset: 0, byteCount: 0))
            }
            var ranges = request.ranges.mutableSpan
            var argument = 0..<0
            for index in first..<first &+ count {
                guard bytes.readArgument(at: &end, into: &argument) else { return nil }
                ranges[index] = RESPRequest.ArgumentRange(
                    shortOffset: argument.lowerBound &- start, byteCount: argument.count)
            }
            return end &- start <= limits.plainRequestByteCount ? first..<first &+ count : nil
        }
    }

    /// Whether the next byte begins a request.
    var isBetweenRequests: Bool {
        switch state {
        case .betweenRequests, .complete: !holdsRequest
        case .inArguments, .discarding, .failed: false
        }
    }

    /// Whether everything that was received has been read, to the end of a request.
    var isDrained: Bool { position == request.buffer.count && isBetweenRequests }

    /// The current request as bytes that can be parsed again; an inline request is re-encoded, because it was decoded in place.
    var spelling: (buffer: [UInt8], range: Range<Int>) {
        guard request.buffer[request.start] != UInt8(ascii: "*") else {
            return (request.buffer, request.start..<position)
        }
        var writer = RESPWriter()
        writer.beginArray(count: request.count)
        for index in 0..<request.count { writer.writeBulk(request.span(at: index)) }
        return (writer.bytes, 0..<writer.byteCount)
    }

    /// Skips the whole requests up to offset `end`, which the caller has already handled.
    mutating func skip(to end: Int) {
        (position, state) = (end, .complete)
        request.select(0..<0, from: end)
    }

    /// Takes one step; returns `false` when the bytes for it have not arrived.
    private mutating func advance() throws(RESPProtocolError) -> Bool {
        switch state {
        case .betweenRequests:
            guard position < request.buffer.count else { return false }
            guard request.buffer[position] == UInt8(ascii: "*"), dialect == .redis else {
                guard dialect == .memcached, binary.takes(request.buffer[position]) else {
                    return try readInlineRequest()
                }
                guard binary.read(&request, at: &position, within: limits) else { return false }
                state = .complete
                return true
            }
            return try readArgumentCount()
        case .inArguments(let remaining, let byteCount):
            return try readArguments(remaining: remaining, byteCount: byteCount)
        case .discarding(let remaining, let byteCount):
            return try discardArguments(remaining: remaining, byteCount: byteCount)
        case .complete:
            preconditionFailure("a complete request is released before the next one is read")
        case .failed(let error):
            throw error
        }
    }

    private mutating func readArgumentCount() throws(RESPProtocolError) -> Bool {
        let number = NumberLine.read(in: request.buffer.span, from: position + 1)
        guard let (count, end) = try number.value(orThrow: .invalidMultibulkLength) else { return false }
        guard count <= limits.maximumArgumentCount else {
            throw limits == .beforeAuthentication ? .unauthenticatedMultibulkLength : .invalidMultibulkLength
        }
        position = end
        if count > 0 {
            state = .inArguments(remaining: count, byteCount: nil)
        } else {
            // An empty request asks for nothing and is not answered.
            request.start = position
        }
        return true
    }

    /// Reads arguments until the last one of the request, or until bytes are missing; the loop of the hot path.
    private mutating func readArguments(remaining: Int, byteCount: Int?) throws(RESPProtocolError) -> Bool {
        var remaining = remaining
        var knownByteCount = byteCount
        while remaining > 0 {
            let byteCount: Int
            if let knownByteCount {
                byteCount = knownByteCount
            } else if let length = try readArgumentLength() {
                if let refusal = refusal(ofByteCount: length) {
                    refuse(refusal, remaining: remaining, byteCount: length)
                    return true
                }
                byteCount = length
            } else {
                state = .inArguments(remaining: remaining, byteCount: nil)
                return false
            }
            let end = position + byteCount
            guard end + 2 <= request.buffer.count else {
                state = .inArguments(remaining: remaining, byteCount: byteCount)
                return false
            }
            guard request.buffer[end] == UInt8(ascii: "\r"), request.buffer[end + 1] == UInt8(ascii: "\n")
            else {
                throw .invalidBulkLength
            }
            request.append(argument: position..<end)
            position = end + 2
            remaining -= 1
            knownByteCount = nil
        }
        state = .complete
        return true
    }

    /// Reads the line before an argument; `nil` when it has not arrived completely.
    private mutating func readArgumentLength() throws(RESPProtocolError) -> Int? {
        guard position < request.buffer.count else { return nil }
        let marker = request.buffer[position]
        guard marker == UInt8(ascii: "$") else { throw .expectedBulk(got: marker) }
        let number = NumberLine.read(in: request.buffer.span, from: position + 1)
        guard let (byteCount, end) = try number.value(orThrow: .invalidBulkLength) else { return nil }
        guard byteCount >= 0 else { throw .invalidBulkLength }
        guard byteCount <= limits.maximumBulkByteCount else {
            throw limits == .beforeAuthentication ? .unauthenticatedBulkLength : .invalidBulkLength
        }
        position = end
        return byteCount
    }

    /// Why an argument of this length, which begins at the read position, is not kept; `nil` when it is.
    private func refusal(ofByteCount byteCount: Int) -> RESPRefusal? {
        if byteCount > limits.maximumKeptBulkByteCount, !isPayloadOfLongestValue(byteCount: byteCount) {
            return .bulkTooLong(byteCount: byteCount, maximum: limits.maximumKeptBulkByteCount)
        }
        if position - request.start + byteCount + 2 > limits.maximumRequestByteCount {
            return .requestTooLong(maximum: limits.maximumRequestByteCount)
        }
        return nil
    }

    /// Whether the next argument is the payload of a `RESTORE`, which is a little longer than its value.
    @inline(never)
    private func isPayloadOfLongestValue(byteCount: Int) -> Bool {
        dialect == .redis && request.count == 3
            && byteCount - DumpPayload.stringOverheadByteCount <= limits.maximumKeptBulkByteCount
            && (request.isKeyword("RESTORE", at: 0) || request.isKeyword("RESTORE-ASKING", at: 0))
    }

    /// Drops the arguments read so far, and begins to discard the rest of the request, starting with an argument of `byteCount` bytes.
    private mutating func refuse(_ refusal: RESPRefusal, remaining: Int, byteCount: Int) {
        request.refusal = refusal
        request.removeArguments()
        discardedByteCount = byteCount
        state = .discarding(remaining: remaining, byteCount: byteCount)
    }

    /// Reads arguments without keeping them until the last one of the request, or until bytes are missing.
    private mutating func discardArguments(remaining: Int, byteCount: Int?) throws(RESPProtocolError) -> Bool
    {
        var remaining = remaining
        var missingByteCount = byteCount
        defer { request.start = position }
        while remaining > 0 {
            if missingByteCount == nil, let length = try readArgumentLength() {
                missingByteCount = length
                discardedByteCount += length
            }
            guard let knownByteCount = missingByteCount else {
                state = .discarding(remaining: remaining, byteCount: nil)
                return false
            }
            guard discardedByteCount <= limits.maximumDiscardedByteCount else {
                throw .requestTooBig(maximumByteCount: limits.maximumDiscardedByteCount)
            }
            let skipped = min(knownByteCount, request.buffer.count - position)
            position += skipped
            guard skipped == knownByteCount, position + 2 <= request.buffer.count else {
                state = .discarding(remaining: remaining, byteCount: knownByteCount - skipped)
                return false
            }
            guard request.buffer[position] == UInt8(ascii: "\r"),
                request.buffer[position + 1] == UInt8(ascii: "\n")
            else {
                throw .invalidBulkLength
            }
            position += 2
            remaining -= 1
            missingByteCount = nil
        }
        state = .complete
        return true
    }

    private mutating func readInlineRequest() throws(RESPProtocolError) -> Bool {
        var end = max(position, searchedPosition)
        while end < request.buffer.count, request.buffer[end] != UInt8(ascii: "\n") { end += 1 }
        searchedPosition = end
        let maximumByteCount = limits.maximumInlineByteCount
        guard end - position <= maximumByteCount || mayBeLong(lineEndingAt: end) else {
            throw .inlineRequestTooBig(maximumByteCount: maximumByteCount)
        }
        guard end < request.buffer.count else { return false }
        if dialect == .memcached { return try readMemcachedRequest(endingAt: end) }
        try splitInlineRequest(endingAt: end)
        position = end + 1
        if request.count > 0 {
            state = .complete
        } else {
            request.start = position
        }
        return true
    }

    /// Whether the line at the read position is a memcached `get` or `gets`, which may exceed the inline limit to name many keys.
    private func mayBeLong(lineEndingAt end: Int) -> Bool {
        let line = request.buffer[position..<end]
        return dialect == .memcached && end - position <= limits.maximumKeptBulkByteCount
            && (line.starts(with: "get ".utf8) || line.starts(with: "gets ".utf8))
    }

    private mutating func readMemcachedRequest(endingAt end: Int) throws(RESPProtocolError) -> Bool {
        try splitMemcachedLine(endingAt: end)
        position = end + 1
        if let byteCount = memcachedDataByteCount {
            if refusal(ofByteCount: byteCount) != nil {
                refuse(.itemTooLong(line: request.bytes(from: 0)), remaining: 1, byteCount: byteCount)
            } else {
                state = .inArguments(remaining: 1, byteCount: byteCount)
            }
        } else {
            // A blank line is answered like an unknown command.
            if request.count == 0 { request.append(argument: end..<end) }
            state = .complete
        }
        return true
    }

    /// Forgets the request that was found.
    private mutating func releaseRequest() {
        guard case .complete = state else { return }
        state = .betweenRequests
        request.start = position
        request.removeArguments()
        request.refusal = nil
    }

    /// Removes the bytes before the current request from the buffer, if they are at least half of it.
    ///
    /// That threshold ensures that each byte is moved at most once on average.
    private mutating func discardReleased() {
        let released = request.start
        guard released > 0 else { return }
        if released == request.buffer.count {
            request.buffer.removeAll(keepingCapacity: request.buffer.capacity <= 64 << 10)
        } else if released >= request.buffer.count / 2 {
            request.buffer.removeSubrange(0..<released)
        } else {
            return
        }
        request.start = 0
        position -= released
        searchedPosition = max(0, searchedPosition - released)
    }
}
