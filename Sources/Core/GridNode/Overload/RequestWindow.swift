import GridDeterminism

/// How much a data plane may have under way: as much as is answered well within the timeouts.
///
/// While the limit is reached, it grows with each prompt answer, and halves when an answer is late.
/// A request that gets no answer stops counting after a while. Its timeout is late only if no other answer has been prompt meanwhile,
/// so a silent peer does not hold up the requests for the others.
///
/// Source: Jacobson, "Congestion Avoidance and Control" (SIGCOMM 1988), with delay as the signal.
struct RequestWindow {
    /// The requests that began since some time.
    private struct Generation {
        var beganAt = Instant.zero
        var cost = 0
    }

    private(set) var limit: Int

    private let bounds: ClosedRange<Int>
    /// An answer that takes longer is late, and one that takes less than `promptTime` is prompt.
    private let lateTime: Duration
    private let promptTime: Duration
    /// After a prompt answer that takes longer, the limit grows by a quarter as much.
    private let fastTime: Duration
    /// How many quarters the limit has yet to grow by.
    private var remainder = 0
    private var current = Generation()
    private var previous = Generation()
    /// When ``hasRoom(at:)`` next stops counting old requests.
    private(set) var reviewAt = Instant.zero
    private var shrunkAt = Instant.zero
    /// When a request last found no room.
    private var reachedAt = Instant.zero
    /// When an answer last was prompt.
    private var promptAt = Instant.zero

    init(limit: Int, within bounds: ClosedRange<Int>, timeout: Duration) {
        precondition(bounds.contains(limit), "a limit of \(limit) is outside of \(bounds)")
        self.limit = limit
        self.bounds = bounds
        (lateTime, promptTime, fastTime) = (timeout / 10 * 4, timeout / 10 * 3, timeout / 10)
    }

    /// Whether another request may begin, whatever it costs.
    @inline(__always)
    mutating func hasRoom(at now: Instant) -> Bool {
        if now >= reviewAt { review(at: now) }
        guard current.cost + previous.cost >= limit else { return true }
        reachedAt = now
        return false
    }

    /// - Precondition: ``hasRoom(at:)`` has just been asked.
    mutating func begin(cost: Int) { current.cost += cost }

    mutating func end(cost: Int, beganAt: Instant, hasTimedOut: Bool, at now: Instant) {
        if beganAt >= current.beganAt {
            current.cost -= cost
        } else if beganAt >= previous.beganAt {
            previous.cost -= cost
        }
        guard beganAt <= reachedAt else { return }
        if now < beganAt + promptTime {
            // Growth shows in the answers only a round trip later, so it slows down as they get slower.
            let quarterCount = remainder + (cost + 1) / 2 * (now < beganAt + fastTime ? 4 : 1)
            (limit, remainder) = (min(limit + quarterCount / 4, bounds.upperBound), quarterCount % 4)
            promptAt = now
        } else if beganAt >= shrunkAt, now > beganAt + lateTime, !hasTimedOut || promptAt < beganAt {
            // Requests that began before the last halving say nothing about the present limit.
            (limit, shrunkAt) = (max(limit / 2, bounds.lowerBound), now)
        }
    }

    private mutating func review(at now: Instant) {
        previous = now < reviewAt + lateTime ? current : Generation(beganAt: now)
        (current, reviewAt) = (Generation(beganAt: now), now + lateTime)
    }
}
