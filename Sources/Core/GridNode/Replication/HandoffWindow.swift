import GridDeterminism

/// How many bytes of whole slots go into one batch for a peer, and how many may be unconfirmed.
///
/// Requests share connections and threads with a handoff, and wait behind its batches. A rate limit does not bound that wait on a
/// node or link that cannot keep up with the rate. So batches begin small, and shrink when their round trip exceeds the shortest one.
/// A large entry exceeds the size of its batch, and counts as the batches that it would fill.
struct HandoffWindow: Sendable {
    /// The size of a batch changes in steps of its limit divided by this number.
    private static let partCount = 16
    /// The queueing delay above which batches shrink is the shortest round trip, within these bounds.
    ///
    /// A read of a slot that is not synced can take five round trips. On a long link, delays of a few milliseconds are jitter.
    private static let targetDelays = Duration.milliseconds(1)...Duration.milliseconds(20)
    /// After so long without slots, what was measured is outdated.
    private static let idleTime = Duration.seconds(1)

    private var parts = 1
    private var shortestRoundTrip: Duration?
    private var activeUntil = Instant.zero
    private var unconfirmed: [(batch: PeerRequest.Key, byteCount: Int)] = []

    func byteLimit(atMost limit: Int) -> Int { max(1, limit * parts / Self.partCount) }

    /// Whether more may be sent, if `limit` bytes may be unconfirmed while batches have their full size.
    ///
    /// The `extra` bytes for a long link are given up entirely while there is a queue.
    func hasRoom(within limit: Int, extra: Int = 0) -> Bool {
        unconfirmed.reduce(0) { $0 + $1.byteCount }
            < byteLimit(atMost: limit) + extra * (parts - 1) / (Self.partCount - 1)
    }

    mutating func sentSlots(byteCount: Int, in batch: PeerRequest.Key, at now: Instant) {
        activeUntil = now + Self.idleTime
        unconfirmed.append((batch, byteCount))
    }

    /// Notes that a batch, with or without slots, was answered or given up.
    mutating func ended(_ batch: PeerRequest.Key) { unconfirmed.removeAll { $0.batch == batch } }

    /// Adapts the batch size to the round trip of a confirmed batch, with or without slots.
    mutating func confirmed(after roundTrip: Duration, at now: Instant) {
        guard now < activeUntil + roundTrip else { return (parts, shortestRoundTrip) = (1, roundTrip) }
        let shortest = min(shortestRoundTrip ?? roundTrip, roundTrip)
        shortestRoundTrip = shortest
        let target = min(max(shortest, Self.targetDelays.lowerBound), Self.targetDelays.upperBound)
        parts = roundTrip - shortest > target ? max(1, parts / 2) : min(parts + 1, Self.partCount)
    }
}
