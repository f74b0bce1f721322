import GridDeterminism

/// How many bytes of whole slots go into one batch for a peer.
///
/// Requests share connections and threads with a handoff, and wait behind its batches. A rate limit does not bound that wait on a
/// node or link that cannot keep up with the rate. So batches begin small, and shrink when their round trip exceeds the shortest one.
struct HandoffWindow: Hashable, Sendable {
    /// A batch has from one to so many equal parts of its limit.
    private static let partCount = 8
    /// The queueing delay above which batches shrink; a read of a slot that is not synced can take five round trips.
    private static let targetDelay = Duration.milliseconds(20)
    /// After so long without slots, what was measured is outdated.
    private static let idleTime = Duration.seconds(1)

    private var parts = 1
    private var shortestRoundTrip: Duration?
    private var activeUntil = Instant.zero

    func byteLimit(atMost limit: Int) -> Int { max(1, limit * parts / Self.partCount) }

    mutating func sentSlots(at now: Instant) { activeUntil = now + Self.idleTime }

    /// Any batch was confirmed.
    mutating func confirmed(after roundTrip: Duration, at now: Instant) {
        guard now < activeUntil + roundTrip else { return (parts, shortestRoundTrip) = (1, roundTrip) }
        let shortest = min(shortestRoundTrip ?? roundTrip, roundTrip)
        shortestRoundTrip = shortest
        parts = roundTrip - shortest > Self.targetDelay ? max(1, parts / 2) : min(parts + 1, Self.partCount)
    }
}
