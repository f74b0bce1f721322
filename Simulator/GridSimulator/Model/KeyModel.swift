import GridDeterminism

/// The sequential model of one key: collects the requests that overlap, and judges them once all have ended.
///
/// A change outside the ordering promise (under a fault, of write concern `local`, or without a reply) makes the state
/// unknown. The model then judges nothing until it is given the state again.
struct KeyModel {
    /// How long a change may take to reach every node.
    private let lag: Duration
    private var timeline: KeyTimeline?
    /// Requests that have ended while others are under way.
    private var batch: [KeyEvent] = []
    /// When the model was last given the state; requests from before are not judged.
    private(set) var resumedAt: KeyEvent.Point?
    /// Whether an unordered change has ended since the model last knew the state; former owners are not sent those.
    private(set) var hasUnorderedChange = false
    private var judgedPendingCount = 0
    private var pendingChangeCount = 0
    /// Until when a change that no owner is known to hold may still arrive.
    private var unsureUntil = Instant.zero
    /// Until when reads may meet states from before the model resumed.
    private var readsLagUntil = Instant.zero

    init(lag: Duration) {
        self.lag = lag
    }

    var isKnown: Bool { timeline != nil }

    /// Whether the state is unknown, and no change is on its way that could alter what the owners hold.
    func canResume(at now: Instant) -> Bool { !isKnown && pendingChangeCount == 0 && unsureUntil <= now }

    mutating func resume(from state: KeyState) {
        precondition(!isKnown, "the model of a key resumes while it runs")
        timeline = KeyTimeline(state)
        resumedAt = state.end
        hasUnorderedChange = false
    }

    /// Makes the state unknown.
    mutating func suspend(at now: Instant) {
        guard isKnown else { return }
        (timeline, resumedAt, batch, judgedPendingCount) = (nil, nil, [], 0)
        readsLagUntil = now + lag
    }

    mutating func begin(isChange: Bool) {
        if isChange { pendingChangeCount += 1 }
        if isKnown { judgedPendingCount += 1 }
    }

    /// A change has ended that may take effect at any place in the sequence, or never.
    mutating func endUnordered(at now: Instant) {
        pendingChangeCount -= 1
        suspend(at: now)
        unsureUntil = now + lag
        hasUnorderedChange = true
    }

    /// A request has ended; `event` is `nil` when it changed nothing and told nothing.
    mutating func end(
        _ event: KeyEvent?, begunAt begin: KeyEvent.Point, isChange: Bool, at now: Instant
    ) -> [Verdict] {
        if isChange { pendingChangeCount -= 1 }
        guard let resumedAt, resumedAt < begin else {
            if isChange { readsLagUntil = now + lag }
            return []
        }
        if let event { batch.append(event) }
        judgedPendingCount -= 1
        return judgedPendingCount == 0 ? judgeBatch(at: now) : []
    }

    private mutating func judgeBatch(at now: Instant) -> [Verdict] {
        guard var timeline = timeline.take() else { return [] }
        var verdicts: [Verdict] = []
        for event in batch { if case .flush = event.action { timeline.addFlush(event) } }
        let isSound = ChangeJudge(batch).judge(&timeline, into: &verdicts)
        for event in batch where isSound && event.begin.time >= readsLagUntil {
            ReadJudge(event, in: timeline, lag: lag).judge(into: &verdicts)
        }
        timeline.forget(before: timeline.states.lastIndex { $0.end.time + lag <= now } ?? 0)
        batch.removeAll(keepingCapacity: true)
        self.timeline = timeline
        if !isSound { suspend(at: now) }
        return verdicts
    }
}
