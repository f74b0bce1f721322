import GridDeterminism

/// Limits what a data plane has in flight to what its slowest peer answers well within the timeouts.
///
/// While the limit is reached, it grows as long as all recent answers are *prompt*, taking at most 30% of the timeout. A *late*
/// answer, above 40%, halves it. A request without an answer stops counting after at most 80% of the timeout, and its timeout
/// halves the limit only if no other answer has been prompt meanwhile. So a silent peer does not hold up the requests for others.
///
/// Source: Jacobson, "Congestion Avoidance and Control" (SIGCOMM 1988), with delay as the signal as in Brakmo and Peterson, "TCP Vegas"
/// (1995).
struct RequestWindow {
    enum Outcome {
        case answered
        /// The peer had no time or no room for it.
        case postponed
        case timedOut
    }

    /// The total cost of the unanswered requests that began in one review interval.
    private struct Generation {
        var beganAt = Instant.zero
        var cost = 0
    }

    /// The slowest of the recent answers; all times are in nanoseconds.
    private struct Delay {
        let timeout: UInt64
        private(set) var longest: UInt64 = 0
        private var expiresAt: UInt64 = 0
        /// The part of the delay that a smaller limit does not remove, such as that of a slow network.
        var base: UInt64 = 0 { didSet { tenth = (timeout - base) / 10 } }
        private var tenth: UInt64

        init(timeout: UInt64) { (self.timeout, tenth) = (timeout, timeout / 10) }

        /// Whether `time` exceeds the base delay by more than `tenths` tenths of the rest of the timeout.
        func exceeds(_ time: UInt64, tenths: UInt64) -> Bool { time > base &+ tenth &* tenths }

        mutating func note(_ time: UInt64, at now: UInt64) {
            guard time >= longest || now > expiresAt else { return }
            (longest, expiresAt) = (time, now &+ time)
            if time < base { base = time }
        }
    }

    private(set) var limit: Int

    private let bounds: ClosedRange<Int>
    private let reviewInterval: Duration
    private var delay: Delay
    /// Growth that is too small to add to the limit yet, in quarters of a unit.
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
        (reviewInterval, delay) = (timeout / 10 * 4, Delay(timeout: timeout.wholeNanoseconds))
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

    mutating func end(cost: Int, beganAt: Instant, _ outcome: Outcome, at now: Instant) {
        if beganAt >= current.beganAt {
            current.cost -= cost
        } else if beganAt >= previous.beganAt {
            previous.cost -= cost
        }
        let time = now.nanoseconds &- beganAt.nanoseconds
        if outcome != .timedOut { delay.note(time, at: now.nanoseconds) }
        guard !delay.exceeds(time, tenths: 3) else {
            if delay.exceeds(time, tenths: 4) {
                shrink(after: outcome, cost: cost, beganAt: beganAt, at: now)
            }
            return
        }
        promptAt = now
        guard beganAt <= reachedAt, outcome == .answered, !delay.exceeds(delay.longest, tenths: 3) else {
            return
        }
        // Growth shows in the answers only a round trip later, so it slows down as they get slower.
        // The fast answers of other peers then do not count, or the limit would outgrow the slow one before that shows.
        let weight = delay.exceeds(time, tenths: 1) ? 1 : delay.exceeds(delay.longest, tenths: 1) ? 0 : 4
        let quarterCount = remainder + (cost + 1) / 2 * weight
        (limit, remainder) = (min(limit + quarterCount / 4, bounds.upperBound), quarterCount % 4)
    }

    @inline(never)
    private mutating func shrink(after outcome: Outcome, cost: Int, beganAt: Instant, at now: Instant) {
        // Requests that began before the last halving say nothing about the present limit.
        if beganAt >= shrunkAt, outcome != .timedOut || promptAt < beganAt {
            if limit == bounds.lowerBound, outcome == .answered {
                delay.base = min(now.nanoseconds - beganAt.nanoseconds, delay.timeout / 10 * 8)
            }
            // If the late request no longer counts, neither do those that began with it, so assume that the window was full.
            let usage = beganAt < previous.beganAt ? limit : min(current.cost + previous.cost + cost, limit)
            (limit, shrunkAt) = (usage / 2, now)
        }
        // Each postponed request lowers the limit by its cost, which leaves no more than the peers have actually served.
        limit = max(outcome == .postponed ? limit - cost : limit, bounds.lowerBound)
    }

    private mutating func review(at now: Instant) {
        previous = now < reviewAt + reviewInterval ? current : Generation(beganAt: now)
        (current, reviewAt) = (Generation(beganAt: now), now + reviewInterval)
    }
}
