import GridDeterminism

/// Limits what a data plane has in flight to one destination to what that answers well within the timeouts.
///
/// While the limit is reached, it grows as long as all recent answers are prompt, and a late answer halves it; see `Pace`. A request
/// without an answer stops counting after at most 80% of the timeout, and its timeout halves the limit only if no other answer has
/// been prompt meanwhile. So the requests for a silent member go on to the owners that replace it.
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

    /// How long an answer has taken beyond the base delay, as a share of the rest of the timeout.
    private enum Pace: Comparable {
        /// Up to 10%.
        case fast
        /// Up to 30%.
        case prompt
        /// Up to 40%; the limit neither grows nor shrinks.
        case slow
        case late
    }

    /// The slowest of the recent answers; all times are in nanoseconds.
    private struct Delay {
        let timeout: UInt64
        private var longest: UInt64 = 0
        private var expiresAt: UInt64 = 0
        /// The part of the delay that a smaller limit does not remove, such as that of a slow network.
        var base: UInt64 = 0 { didSet { tenth = (timeout - base) / 10 } }
        private var tenth: UInt64

        init(timeout: UInt64) { (self.timeout, tenth) = (timeout, timeout / 10) }

        var slowestPace: Pace { pace(of: longest) }

        @inline(__always)
        func pace(of time: UInt64) -> Pace {
            if time <= base &+ tenth { return .fast }
            if time <= base &+ tenth &* 3 { return .prompt }
            return time <= base &+ tenth &* 4 ? .slow : .late
        }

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

    /// Unanswered work counts for one or two `reviewInterval`s, by default 40% of the timeout each.
    init(limit: Int, within bounds: ClosedRange<Int>, timeout: Duration, reviewInterval: Duration? = nil) {
        precondition(bounds.contains(limit), "a limit of \(limit) is outside of \(bounds)")
        self.limit = limit
        self.bounds = bounds
        self.reviewInterval = reviewInterval ?? timeout / 10 * 4
        delay = Delay(timeout: timeout.wholeNanoseconds)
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

    @inline(__always)
    mutating func end(cost: Int, beganAt: Instant, _ outcome: Outcome, at now: Instant) {
        end(cost: cost, beganAt: beganAt, outcome, delay: now.nanoseconds &- beganAt.nanoseconds, at: now)
    }

    /// Ends work of several round trips, the slowest of which took `time` nanoseconds.
    mutating func end(cost: Int, beganAt: Instant, _ outcome: Outcome, delay time: UInt64, at now: Instant) {
        if beganAt >= current.beganAt {
            current.cost -= cost
        } else if beganAt >= previous.beganAt {
            previous.cost -= cost
        }
        if outcome != .timedOut { delay.note(time, at: now.nanoseconds) }
        let pace = delay.pace(of: time)
        if pace == .late { shrink(after: outcome, cost: cost, beganAt: beganAt, time: time, at: now) }
        guard pace <= .prompt else { return }
        promptAt = now
        let wasLimitReached = beganAt <= reachedAt
        if wasLimitReached, outcome == .answered { grow(after: pace, cost: cost) }
    }

    /// Growth shows in the answers only a round trip later, so it slows down as they get slower.
    private mutating func grow(after pace: Pace, cost: Int) {
        let weight =
            switch (pace, delay.slowestPace) {
            case (.fast, .fast): 4
            case (.prompt, .fast), (.prompt, .prompt): 1
            // A fast answer among slower ones, such as that of a hedge, says nothing about the queue that those wait in.
            case (.fast, .prompt): 0
            case (.slow, _), (.late, _), (_, .slow), (_, .late): 0
            }
        let quarterCount = remainder + (cost + 1) / 2 * weight
        (limit, remainder) = (min(limit + quarterCount / 4, bounds.upperBound), quarterCount % 4)
    }

    @inline(never)
    private mutating func shrink(
        after outcome: Outcome, cost: Int, beganAt: Instant, time: UInt64, at now: Instant
    ) {
        let beganUnderPresentLimit = beganAt >= shrunkAt
        let isLoneTimeout = outcome == .timedOut && promptAt >= beganAt
        if beganUnderPresentLimit, !isLoneTimeout {
            let isSlowAtAnyLoad = limit == bounds.lowerBound && outcome == .answered
            if isSlowAtAnyLoad {
                delay.base = min(time, delay.timeout / 10 * 8)
            }
            // If the late request no longer counts, neither do those that began with it, so assume that the window was full.
            let isCounted = beganAt >= previous.beganAt
            let usage = isCounted ? min(current.cost + previous.cost + cost, limit) : limit
            (limit, shrunkAt) = (usage / 2, now)
        }
        // Each postponed request lowers the limit by its cost, which leaves no more than the peer has actually served.
        limit = max(outcome == .postponed ? limit - cost : limit, bounds.lowerBound)
    }

    private mutating func review(at now: Instant) {
        previous = now < reviewAt + reviewInterval ? current : Generation(beganAt: now)
        (current, reviewAt) = (Generation(beganAt: now), now + reviewInterval)
    }
}
