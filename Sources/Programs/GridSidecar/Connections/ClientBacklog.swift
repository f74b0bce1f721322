import GridDeterminism
import GridIdentity
import GridRuntime

/// Applies the ``BacklogPolicy`` to one connection, and returns the memory of a large backlog to the system.
///
/// Confined to the thread of the stream's loop.
final class ClientBacklog {
    /// A client's further requests run only while its unread output is below this.
    private static let lowWaterByteCount = 256 << 10
    /// The low-water mark while the node's buffer budget is exhausted.
    private static let frugalLowWaterByteCount = 16 << 10
    /// How much output is added at a time for a client that does not read; other clients are served in between.
    private static let stepByteCount = 1 << 20
    /// After a backlog of this size the heap is trimmed.
    private static let trimmedByteCount = 8 << 20
    /// How often the policy is evaluated while a client's requests wait.
    private static let period = Duration.milliseconds(250)

    /// Called when ``judge(waitingByteCount:)`` is due.
    var onDue: (() -> Void)?

    private let stream: TCPStream
    private let account: ClientAccount
    private let counters: ServerCounters
    private let onEvent: @Sendable (ServerEvent) -> Void
    private var policy: BacklogPolicy
    private var timer: LoopTimer?
    /// Requests wait while the unread output exceeds this.
    private var allowedByteCount = ClientBacklog.lowWaterByteCount
    private var isRunningAhead = false
    private var peakByteCount = 0
    /// How many bytes of requests had been carried out when the replies backed up.
    private var stalledSinceByteCount: Int?
    /// How many bytes the client had read at the last call of `judge`.
    private var judgedByteCount: Int?
    /// Whether the client read nothing between the last two calls of `judge`.
    private(set) var isStalled = false

    init(
        of stream: TCPStream, _ account: ClientAccount, limitInBytes: Int, counters: ServerCounters,
        onEvent: @escaping @Sendable (ServerEvent) -> Void
    ) {
        self.stream = stream
        self.account = account
        self.counters = counters
        self.onEvent = onEvent
        policy = BacklogPolicy(limitInBytes: limitInBytes)
        stream.lowWaterMark = Self.lowWaterByteCount
        stream.onSent = { [account] in account.noteOutput(queuedByteCount: $0) }
    }

    /// Switches between the reduced and the normal low-water mark; call it only while no requests are held back.
    func setFrugal(_ isFrugal: Bool) {
        allowedByteCount +=
            (isFrugal ? Self.frugalLowWaterByteCount : Self.lowWaterByteCount) - stream.lowWaterMark
        stream.lowWaterMark = isFrugal ? Self.frugalLowWaterByteCount : Self.lowWaterByteCount
    }

    /// Whether the client's unread output exceeds the low-water mark.
    var hasUnreadReplies: Bool { stream.queuedByteCount > stream.lowWaterMark }

    /// Whether the unread output, with `waitingByteCount` bytes of requests, is above the limit.
    func exceedsLimit(waitingByteCount: Int) -> Bool { measure(waitingByteCount) > policy.limitInBytes }

    /// Returns whether a pushed message may be queued; if not, it reports the overflow and the caller must close the connection.
    ///
    /// Back-pressure cannot slow down publishers, so there is no grace period.
    func admitsMessage(heldByteCount: Int) -> Bool {
        guard exceedsLimit(waitingByteCount: heldByteCount) else { return true }
        reportOverflow()
        return false
    }

    /// Returns whether requests have to wait for the client to read; if so, it schedules ``onDue``.
    func holdsRequestsBack() -> Bool {
        account.noteOutput(queuedByteCount: stream.queuedByteCount)
        guard stream.queuedByteCount > allowedByteCount else { return false }
        schedule(after: isRunningAhead ? .zero : Self.period)
        return true
    }

    /// Evaluates the policy; it schedules ``onDue`` again for `wait`, and reports the overflow for `close`.
    func judge(waitingByteCount: Int, receivedByteCount: Int) -> BacklogPolicy.Verdict {
        let start = stalledSinceByteCount ?? receivedByteCount - waitingByteCount
        stalledSinceByteCount = start
        // Replies that are shorter than their requests save memory, and a client that only writes may never read them.
        let isAffordable =
            stream.loop.ration.budget.map {
                !$0.isHalfUsed || stream.queuedByteCount < receivedByteCount - start && !$0.clients.isCrowded
            } ?? true
        let verdict = policy.judge(
            sentByteCount: stream.dequeuedByteCount, backlogByteCount: measure(waitingByteCount),
            isAffordable: isAffordable, at: stream.loop.now)
        isRunningAhead = verdict == .runAhead
        isStalled = exchange(&judgedByteCount, with: stream.dequeuedByteCount) == stream.dequeuedByteCount
        switch verdict {
        case .wait: schedule(after: Self.period)
        case .runAhead:
            allowedByteCount = stream.queuedByteCount + Self.stepByteCount
            account.noteOutputAhead()
        case .close: reportOverflow()
        }
        return verdict
    }

    /// The client has caught up with its replies.
    func drained() {
        allowedByteCount = stream.lowWaterMark
        (isRunningAhead, isStalled, stalledSinceByteCount) = (false, false, nil)
        timer?.disarm()
    }

    /// Trims the heap if a large backlog has been worked off.
    func trimIfWorkedOff(waitingByteCount: Int) {
        if measure(waitingByteCount) <= Self.lowWaterByteCount { trim() }
    }

    /// Stops judging; ``onDue`` is released.
    func stop() {
        onDue = nil
        timer?.close()
        timer = nil
    }

    /// Stops counting the output; call it when the stream has closed.
    func close() {
        account.close()
        trim()
    }

    /// Reports that the client is disconnected because the backlog of all clients has exceeded `limitInBytes`.
    func reportEviction(limitInBytes: Int) {
        counters.countBacklogOverflow()
        onEvent(.evicted(remoteAddress: stream.remoteAddress?.description ?? "?", limitInBytes: limitInBytes))
    }

    private func trim() {
        if peakByteCount >= Self.trimmedByteCount { stream.loop.trimHeap() }
        peakByteCount = 0
    }

    private func reportOverflow() {
        counters.countBacklogOverflow()
        let address = stream.remoteAddress?.description ?? "?"
        onEvent(.backlogOverflow(remoteAddress: address, limitInBytes: policy.limitInBytes))
    }

    private func measure(_ waitingByteCount: Int) -> Int {
        let byteCount = stream.queuedByteCount + waitingByteCount
        peakByteCount = max(peakByteCount, byteCount)
        return byteCount
    }

    private func schedule(after delay: Duration) {
        guard let onDue else { return }
        let timer = timer ?? LoopTimer(on: stream.loop)
        timer.onFire = onDue
        timer.arm(at: stream.loop.now + delay)
        self.timer = timer
    }
}
