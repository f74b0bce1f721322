private import GridCollections
private import GridDeterminism

/// Decides which clients of a loop are read from while the node's ``BufferBudget`` is exhausted.
///
/// A client that holds little is always read from. One that holds more is not while its requests are being carried out. If it needs
/// more input instead, it waits for a turn, in which it may send the rest of one request.
///
/// Only some buffers are freed without the help of their clients. Turns are therefore also given beyond the budget while the loop has
/// little in those, so clients that send or read slowly cannot hold up the others.
///
/// Confined to the thread of its loop.
package final class ReadTurns {
    /// What a connection holds, and what it waits for.
    package struct Usage {
        package enum Activity {
            /// Its requests are being carried out.
            case working
            case needsInput
            /// It is blocked, or its client has to read.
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
            /// It lasts until the next command begins.
            case turn(commandCount: UInt64)
        }

        /// Called when the connection has got its turn.
        package var onTurn: (() -> Void)?

        fileprivate var state = State.idle
        fileprivate var usage: Usage?
        fileprivate var share = BufferBudget.Share()
        fileprivate var workingByteCount = 0
        /// How much it had received at the last review of its turn.
        fileprivate var reviewedByteCount: Int?
        fileprivate var isSlow = false

        package init() {}

        /// Whether nothing is counted for it.
        package var isClear: Bool { usage == nil }

        fileprivate var isQueued: Bool { state == .queued }

        /// How much is read at a time during its turn, so that little of the next request comes along; `nil` outside of one.
        package var readByteLimit: Int? {
            guard case .turn = state, let usage else { return nil }
            return max(usage.missingByteCount, usage.heldByteCount / 8) + ClientRation.frugalByteCount
        }
    }

    /// While a loop works on fewer bytes, it gives a turn whatever the budget says.
    private static let minimumWorkingByteCount = 1 << 20
    /// What a turn reserves at least.
    private static let turnByteCount = 32 << 10
    /// A client that sends less than that between two reviews of its turn is slow.
    private static let reviewInterval = Duration.milliseconds(25)

    private let loop: EventLoop
    private let budget: BufferBudget
    private var queue = Queue<Claim>()
    /// Those that have a turn and are not slow.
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

    /// The connection has ended.
    package func remove(_ claim: Claim) {
        (claim.state, claim.onTurn) = (.idle, nil)
        count(nil, for: claim)
    }

    private func count(_ usage: Usage?, for claim: Claim) {
        var (byteCount, isWorking) = (usage?.heldByteCount ?? 0, usage?.activity == .working)
        if case .turn = claim.state {
            isWorking = !claim.isSlow
            // A length that a slow client merely claims takes nothing from the others.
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
