/// What the clients of a node hold in buffers, and which of them has to wait or be disconnected.
///
/// Bytes are either *in transit* or *backlog*. A large request or reply is in transit while its client keeps sending or reading, so waiting
/// frees it. Backlog does not drain by itself: unread messages, requests behind unread replies, and all that a stalled client holds.
///
/// | When | Then |
/// | --- | --- |
/// | large requests in transit exceed their limit | their clients finish them one at a time |
/// | large replies in transit and the backlog exceed the limit | reads of large values wait |
/// | the same, with the values that commands have read so far | those commands finish one at a time |
/// | the backlog exceeds 7/8 of the limit | requests behind unread replies stay in the kernel |
/// | the backlog exceeds the limit, or 7/8 of it for three seconds | the client with the most backlog is evicted |
///
/// It reads no clock: time passes with each call of ``review()``.
package struct BufferLedger<Client: Hashable & Sendable>: Sendable {
    private struct Entry: Sendable {
        var holding = BufferHolding()
        /// How many bytes the client had moved when it last made progress, and how many reviews ago that was.
        var movedByteCount = 0
        var idleReviewCount = 0
        /// The most input that it has held since it joined the line; `nil` outside the line.
        var peakByteCount: Int?
        var isFirstInLine = false
        var isAdmitted = false
        var isEvicted = false

        var isStalled: Bool { idleReviewCount >= BufferLedger.stalledReviewCount }

        /// The more of a request has arrived, the longer its room is kept, because that part would become backlog.
        var isHesitant: Bool {
            isStalled
                || idleReviewCount >= BufferLedger.hesitantReviewCount + holding.inputByteCount / (128 << 10)
        }

        /// A client that waits for the node is evicted only if it holds far more than the others.
        var rank: Int { holding.isServed ? sums.backlog / 4 : sums.backlog }

        var sums: Sums {
            guard !isEvicted else { return Sums() }
            var sums = Sums(all: holding.byteCount, backlog: holding.backlogByteCount)
            if isStalled {
                sums.backlog = holding.byteCount
                return sums
            }
            sums.answers = holding.answerByteCount
            // Room is reserved for the rest of a request, for as long as it keeps coming.
            let isComing = isAdmitted && !isHesitant
            let inputByteCount = holding.inputByteCount + (isComing ? holding.missingByteCount : 0)
            if inputByteCount >= BufferHolding.largeByteCount {
                if peakByteCount == nil || isFirstInLine {
                    sums.input = inputByteCount
                } else {
                    sums.backlog += inputByteCount
                }
            }
            if holding.outputByteCount >= BufferHolding.largeByteCount {
                sums.output = holding.outputByteCount
            }
            return sums
        }
    }

    /// Byte counts; `input`, `output` and `answers` are those in transit.
    private struct Sums: Sendable {
        var all = 0
        var backlog = 0
        var input = 0
        var output = 0
        var answers = 0

        mutating func add(_ other: Sums, times factor: Int) {
            all += factor * other.all
            backlog += factor * other.backlog
            input += factor * other.input
            output += factor * other.output
            answers += factor * other.answers
        }
    }

    package static var reviewInterval: Duration { .milliseconds(50) }
    /// A client that has moved less than this in `stalledReviewCount` reviews has stalled.
    private static var progressByteCount: Int { 32 << 10 }
    private static var stalledReviewCount: Int { 20 }
    /// After so many reviews without progress, a client that has sent little loses its place in line and its reserved room.
    private static var hesitantReviewCount: Int { 3 }
    private static var crowdedReviewCount: Int { 60 }

    package var limits: BufferLimits
    private var entries: [Client: Entry] = [:]
    /// The clients whose large requests do not fit; the first may go on.
    private var line: [Client] = []
    /// The client whose command may go on reading during a shortage.
    private var reader: Client?
    private var sums = Sums()
    private var crowdedCount = 0

    package init(_ limits: BufferLimits) { self.limits = limits }

    package var backlogByteCount: Int { sums.backlog }

    /// Whether new commands on large values have to wait.
    package var isShort: Bool { lacksRoom(beside: sums.output + sums.answers) }

    /// Whether the large reads of commands that have begun have to wait; answers do not count, since they may be waiting for those reads.
    package var isShortForBegunReads: Bool { lacksRoom(beside: sums.output) }

    /// Whether the backlog is close to the limit.
    package var isCrowded: Bool { sums.backlog > limits.byteCount - limits.byteCount / 8 }

    /// Whether ``review()`` has to be called, every ``reviewInterval``.
    package var needsReviews: Bool { sums.all > limits.requestsByteCount || !line.isEmpty }

    package func isEvicted(_ client: Client) -> Bool { entries[client]?.isEvicted ?? false }

    package mutating func record(_ holding: BufferHolding, of client: Client) {
        // The command has replied.
        if client == reader, holding.answerByteCount < entries[client]?.holding.answerByteCount ?? 0 {
            reader = nil
        }
        change(client) { entry in
            entry.holding = holding
            if holding.isServed || holding.movedByteCount - entry.movedByteCount >= Self.progressByteCount {
                (entry.movedByteCount, entry.idleReviewCount) = (holding.movedByteCount, 0)
            }
            entry.peakByteCount = entry.peakByteCount.map { max($0, holding.inputByteCount) }
        }
        // The request has been executed.
        if let peak = entries[client]?.peakByteCount, holding.inputByteCount < peak / 2 { leaveLine(client) }
    }

    package mutating func remove(_ client: Client) {
        if client == reader { reader = nil }
        leaveLine(client)
        if let entry = entries.removeValue(forKey: client) { sums.add(entry.sums, times: -1) }
    }

    /// Returns whether the client may send more of a large request; if not, it has to ask again.
    package mutating func admitsInput(of client: Client) -> Bool {
        guard let entry = entries[client] else { return true }
        // The first in line does not count, so that a slow client does not hold up the requests that fit.
        let firstByteCount = entry.isFirstInLine ? 0 : line.first.flatMap { entries[$0] }?.sums.input ?? 0
        let roomByteCount = limits.requestsByteCount - (sums.input - entry.sums.input - firstByteCount)
        let fits =
            !entry.isFirstInLine
            && entry.holding.inputByteCount + entry.holding.missingByteCount <= roomByteCount
        if fits { leaveLine(client) } else { joinLine(client) }
        let isAdmitted = fits || line.first == client && roomByteCount >= 0
        change(client) { $0.isAdmitted = isAdmitted }
        return isAdmitted
    }

    /// Returns whether a command that holds or expects large values may read more; if not, it has to ask again.
    package mutating func admitsReads(of client: Client) -> Bool {
        guard isShort else { return true }
        // A command that holds nothing yet waits for those that do.
        guard !isShortForBegunReads, entries[client]?.sums.answers ?? 0 > 0 else { return false }
        // A reader that has stalled, or was evicted, has no answers in transit.
        if reader.flatMap({ entries[$0] })?.sums.answers ?? 0 == 0 { reader = client }
        return reader == client
    }

    /// Lets one ``reviewInterval`` pass.
    package mutating func review() {
        for (client, entry) in entries where !entry.holding.isServed && !entry.isStalled {
            change(client) { $0.idleReviewCount += 1 }
        }
        if let first = line.first, entries[first]?.isHesitant == true {
            leaveLine(first)
        }
        crowdedCount = isCrowded ? crowdedCount + 1 : 0
    }

    /// Returns the next client to disconnect, if any; its bytes no longer count.
    package mutating func evict() -> Client? {
        let isOverdue = isCrowded && crowdedCount >= Self.crowdedReviewCount
        guard sums.backlog > limits.byteCount || isOverdue,
            let (client, entry) = entries.max(by: { $0.value.rank < $1.value.rank })
        else { return nil }
        // One value may be larger than the limit, and must still reach a client that reads.
        let tolerated = max(limits.byteCount, entry.holding.messageByteCount / 4 * 5)
        guard sums.backlog > tolerated || isOverdue && entry.isStalled else { return nil }
        leaveLine(client)
        change(client) { $0.isEvicted = true }
        return client
    }

    private func lacksRoom(beside byteCount: Int) -> Bool {
        byteCount > 0 && byteCount + sums.backlog > limits.byteCount
    }

    private mutating func joinLine(_ client: Client) {
        guard entries[client]?.peakByteCount == nil else { return }
        // A client that has lost its place halfway comes next, so that such parts do not pile up.
        let isHalfway = entries[client]?.holding.inputByteCount ?? 0 >= 1 << 20
        line.insert(client, at: isHalfway ? min(1, line.count) : line.count)
        change(client) { [isFirst = line.count == 1] entry in
            (entry.peakByteCount, entry.isFirstInLine) = (entry.holding.inputByteCount, isFirst)
        }
    }

    private mutating func leaveLine(_ client: Client) {
        guard entries[client]?.peakByteCount != nil else { return }
        line.removeAll { $0 == client }
        change(client) { ($0.peakByteCount, $0.isFirstInLine) = (nil, false) }
        if let first = line.first { change(first) { $0.isFirstInLine = true } }
    }

    private mutating func change(_ client: Client, _ body: (inout Entry) -> Void) {
        var entry = entries[client] ?? Entry()
        sums.add(entry.sums, times: -1)
        body(&entry)
        sums.add(entry.sums, times: 1)
        entries[client] = entry
    }
}
