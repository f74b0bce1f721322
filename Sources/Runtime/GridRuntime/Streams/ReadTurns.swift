private import GridCollections
private import GridDeterminism

/// Decides which clients of a loop are read from while the node's ``BufferBudget`` is exhausted.
///
/// A client with little buffered data is always read from. A client with more is paused while its requests execute. If it needs more input
/// to complete a request, it waits for a *turn*, in which it may send the rest of that request.
///
/// Only some buffers drain without their clients' help. While the loop has few bytes in such buffers, it grants turns even beyond the
/// budget, so that clients that send or read slowly cannot block the others.
///
/// Confined to the thread of its loop.
package final class ReadTurns {
    /// How many bytes a connection has buffered, and what it is waiting for.
    package struct Usage {
        package enum Activity {
            /// The connection's requests are being executed.
            case working
            case needsInput
            /// The connection is blocked, or is waiting for its client to read replies.
            case waiting
        }

        let activity: Activity
        let heldByteCount: Int
        /// About how many bytes of the request that has begun are still to come.
        let missingByteCount: Int
        let commandCount: UInt64
        let receivedByteCount: Int

        package init(
            activity: Activity, heldByteCount: Int, missingByteCount: Int, commandCount: UInt64,
            receivedByteCount: Int
        ) {
            (self.activity, self.commandCount) = (activity, commandCount)
            (self.heldByteCount, self.missingByteCount) = (heldByteCount, missingByteCount)
            self.receivedByteCount = receivedByteCount
        }
    }

    /// The state of one connection.
    package final class Claim {
        fileprivate enum State: Equatable {
            case idle
            case queued
            /// The turn lasts until the next command begins.
            case turn(commandCount: UInt64)
        }

        /// Called when the connection has got its turn.
        package var onTurn: (() -> Void)?

        fileprivate var state = State.idle
        fileprivate var usage: Usage?
        fileprivate var share = BufferBudget.Share()
        fileprivate var workingByteCount = 0
        /// How many bytes the connection had received at the last review of its turn.
        fileprivate var reviewedByteCount: Int?
        fileprivate var isSlow = false

        package init() {}

        /// Whether the connection has nothing charged to the budget.
        package var isClear: Bool { usage == nil }

        fileprivate var isQueued: Bool { state == .queued }

        /// The read size during the connection's turn, which keeps it from reading far into the next request; `nil` outside a turn.
        package var readByteLimit: Int? {
            guard case .turn = state, let usage else { return nil }
            return max(usage.missingByteCount, usage.heldByteCount / 8) + ClientRation.frugalByteCount
        }
    }

    /// While `workingByteCount` is below this, turns are granted even if the budget is exhausted.
    private static let minimumWorkingByteCount = 1 << 20
    /// The minimum number of bytes that a turn reserves.
    private static let turnByteCount = 32 << 10
    /// A client that sends less than `turnByteCount` in this interval of its turn counts as slow.
    private static let reviewInterval = Duration.milliseconds(25)

    private let loop: EventLoop
    private let budget: BufferBudget
    private var queue = Queue<Claim>()
    /// The connections that have a turn and are not slow.
    private var sending: [Claim] = []
    private var workingByteCount = 0
    private var isServingDue = false
    private var timer: LoopTimer?

    package init(on loop: EventLoop, within budget: BufferBudget) {
        self.loop = loop
        self.budget = budget
    }

    /// Counts what a connection holds now; returns whether it may be read from.
    package func admits(_ claim: Claim, _ usage: Usage) -> Bool {
        let isHeavy = usage.heldByteCount >= BufferBudget.smallByteCount
        if usage.activity != .needsInput || !isHeavy
            || claim.state != .queued && claim.state != .turn(commandCount: usage.commandCount)
        {
            claim.state = .idle
        }
        count(isHeavy ? usage : nil, for: claim)
        guard isHeavy, claim.state == .idle else { return !claim.isQueued }
        guard budget.isExhausted || usage.activity == .needsInput && !queue.isEmpty else { return true }
        if usage.activity == .needsInput { awaitTurn(claim, usage) }
        return false
    }

    /// Queues a connection that has no turn and needs input, however much of the budget is left.
    package func awaitTurn(_ claim: Claim, _ usage: Usage) {
        claim.state = .queued
        count(usage, for: claim)
        queue.append(claim)
        serveSoon()
    }

    /// Releases the charge and the turn of a connection that has ended.
    package func remove(_ claim: Claim) {
        (claim.state, claim.onTurn) = (.idle, nil)
        count(nil, for: claim)
    }

    private func count(_ usage: Usage?, for claim: Claim) {
        var (byteCount, isWorking) = (usage?.heldByteCount ?? 0, usage?.activity == .working)
        if case .turn = claim.state {
            isWorking = !claim.isSlow
            // Nothing is reserved for the bytes that a slow client has only announced, so that it cannot starve the others.
            if isWorking { byteCount += max(usage?.missingByteCount ?? 0, Self.turnByteCount) }
        }
        let formerByteCount = exchange(&claim.workingByteCount, with: isWorking ? byteCount : 0)
        workingByteCount += claim.workingByteCount - formerByteCount
        claim.usage = usage
        claim.share.set(byteCount, in: budget)
        if claim.workingByteCount < formerByteCount, !queue.isEmpty { serveSoon() }
    }

    private func serveSoon() {
        guard !exchange(&isServingDue, with: true) else { return }
        loop.runAtIterationEnd { [self] in serve() }
    }

    private func serve() {
        while !budget.isExhausted || workingByteCount < Self.minimumWorkingByteCount,
            let claim = queue.popFirst()
        {
            guard claim.isQueued, let usage = claim.usage else { continue }
            claim.state = .turn(commandCount: usage.commandCount)
            (claim.reviewedByteCount, claim.isSlow) = (nil, false)
            if !sending.contains(where: { $0 === claim }) { sending.append(claim) }
            count(usage, for: claim)
            claim.onTurn?()
        }
        sending.removeAll { $0.readByteLimit == nil }
        isServingDue = false
        guard timer == nil, !sending.isEmpty else { return }
        timer = LoopTimer(on: loop)
        timer?.onFire = { [self] in review() }
        timer?.arm(at: loop.now + Self.reviewInterval)
    }

    private func review() {
        timer?.onFire = nil
        timer.take()?.close()
        for claim in sending where claim.readByteLimit != nil {
            let received = claim.usage?.receivedByteCount ?? 0
            guard let former = exchange(&claim.reviewedByteCount, with: received) else { continue }
            claim.isSlow = received - former < Self.turnByteCount
            count(claim.usage, for: claim)
        }
        sending.removeAll { $0.isSlow }
        serveSoon()
    }
}
