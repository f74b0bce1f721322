import GridDeterminism
import GridIdentity
import GridRuntime

/// Applies the ``BacklogPolicy`` to one connection, and returns the memory of a large backlog to the system.
///
/// Confined to the thread of the stream's loop.
final class ClientBacklog {
    /// Below so much unread output a client's further requests are carried out.
    private static let lowWaterByteCount = 256 << 10
    /// The same while the node is short of buffers.
    private static let frugalLowWaterByteCount = 16 << 10
    /// How much output is added at a time for a client that does not read; other clients are served in between.
    private static let stepByteCount = 1 << 20
    /// After a backlog of this size the heap is trimmed.
    private static let trimmedByteCount = 8 << 20
    /// How often a client is judged while its requests wait.
    private static let period = Duration.milliseconds(250)

    /// Called when ``judge(waitingByteCount:)`` is due.
    var onDue: (() -> Void)?

    private let stream: TCPStream
    private let counters: ServerCounters
    private let onEvent: @Sendable (ServerEvent) -> Void
    private var policy: BacklogPolicy
    private var timer: LoopTimer?
    /// Above so much unread output requests wait.
    private var allowedByteCount = ClientBacklog.lowWaterByteCount
    private var isRunningAhead = false
    private var peakByteCount = 0
    private var share = BufferBudget.Share()
    /// How many bytes of requests had been carried out when the replies backed up.
    private var stalledSinceByteCount: Int?
    /// How much the client had read at the last judgement.
    private var judgedByteCount: Int?
    /// Whether it had read nothing then since the judgement before.
    private(set) var isStalled = false

    init(
        of stream: TCPStream, limitInBytes: Int, counters: ServerCounters,
        onEvent: @escaping @Sendable (ServerEvent) -> Void
    ) {
        self.stream = stream
        self.counters = counters
        self.onEvent = onEvent
        policy = BacklogPolicy(limitInBytes: limitInBytes)
        stream.lowWaterMark = Self.lowWaterByteCount
        stream.onSent = { [unowned self] in count($0) }
    }

    /// Lets the client have less unread output, or as much as usual; call it only while no requests are held back.
    func setFrugal(_ isFrugal: Bool) {
        allowedByteCount +=
            (isFrugal ? Self.frugalLowWaterByteCount : Self.lowWaterByteCount) - stream.lowWaterMark
        stream.lowWaterMark = isFrugal ? Self.frugalLowWaterByteCount : Self.lowWaterByteCount
    }

    /// Whether the client has replies to read before more can be expected of it.
    var hasUnreadReplies: Bool { stream.queuedByteCount > stream.lowWaterMark }

    /// Whether the unread output, with `waitingByteCount` bytes of requests, is above the limit.
    func exceedsLimit(waitingByteCount: Int) -> Bool { measure(waitingByteCount) > policy.limitInBytes }

    /// Returns whether a pushed message may be queued; if not, that is reported and the client is to be closed.
    ///
    /// Back-pressure cannot slow down those who publish, so there is no grace period.
    func admitsMessage() -> Bool {
        guard exceedsLimit(waitingByteCount: 0) else { return true }
        reportOverflow()
        return false
    }

    /// Returns whether requests have to wait for the client to read; if so, ``onDue`` follows.
    func holdsRequestsBack() -> Bool {
        count(stream.queuedByteCount)
        guard stream.queuedByteCount > allowedByteCount else { return false }
        schedule(after: isRunningAhead ? .zero : Self.period)
        return true
    }

    /// Judges the client; after `wait`, ``onDue`` follows again, and `close` has been reported.
    func judge(waitingByteCount: Int, receivedByteCount: Int) -> BacklogPolicy.Verdict {
        let start = stalledSinceByteCount ?? receivedByteCount - waitingByteCount
        stalledSinceByteCount = start
        // Replies that are shorter than their requests save memory, and a client that only writes may never read them.
        let isAffordable =
            stream.loop.ration.budget?.isHalfUsed != true
            || stream.queuedByteCount < receivedByteCount - start
        let verdict = policy.judge(
            sentByteCount: stream.dequeuedByteCount, backlogByteCount: measure(waitingByteCount),
            isAffordable: isAffordable, at: stream.loop.now)
        isRunningAhead = verdict == .runAhead
        isStalled = exchange(&judgedByteCount, with: stream.dequeuedByteCount) == stream.dequeuedByteCount
        switch verdict {
        case .wait: schedule(after: Self.period)
        case .runAhead: allowedByteCount = stream.queuedByteCount + Self.stepByteCount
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
        (onDue, stream.onSent) = (nil, nil)
        count(0)
        timer?.close()
        timer = nil
    }

    /// Trims the heap if the backlog has been large; call it when the buffers are released.
    func trim() {
        if peakByteCount >= Self.trimmedByteCount { stream.loop.trimHeap() }
        peakByteCount = 0
    }

    private func count(_ unreadByteCount: Int) {
        share.set(stream.onSent == nil ? 0 : unreadByteCount, in: stream.loop.ration.budget)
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
