import GridDeterminism
import GridIdentity
import GridReplication

/// Consecutive requests of a batch that one client has made for one key, of which the primary executes a prefix, in order.
///
/// A follower is never retried on its own, because it could then overtake a request before it. If the primary has not executed it, its
/// caller gets it back. If the batch gets no answer, the primary may have executed any prefix, and the chain is retried in two parts:
///
///     INCR  APPEND  GET    SET  INCR  GET
///     └─ transaction ─┘    └─ restart ──┘
///
/// The requests before the first blind write become one transaction, so that one check for an earlier attempt covers them all. A
/// transaction cannot have scripts as steps, so the rest of this part, from its first script on, times out. A script that begins the chain
/// is retried alone.
///
/// The blind write is then repeated. That erases the effects of the first attempt, so the caller may begin its followers again.
struct RequestChain {
    /// The requests that end together with a forwarded request.
    final class Companions: Sendable {
        typealias Restart = (write: SingleRequest, followers: [OperationID])

        /// Requests that were executed, and whose answers wait until this node has the new entry.
        fileprivate let executed: [CompletedOperation]
        /// The request of each step, if the forwarded request is a transaction made from a chain.
        fileprivate let steps: [OperationID]
        /// Requests that are not retried, with the answers that they get unless the first attempt proves to have stopped before them.
        fileprivate let settled: [CompletedOperation]
        /// A blind write that begins next, and its followers.
        fileprivate let restart: Restart?
        /// The followers of the forwarded request, if that is a blind write.
        fileprivate let followers: [OperationID]

        init(
            executed: [CompletedOperation] = [], steps: [OperationID] = [],
            settled: [CompletedOperation] = [],
            restart: Restart? = nil, followers: [OperationID] = []
        ) {
            (self.executed, self.steps, self.settled) = (executed, steps, settled)
            (self.restart, self.followers) = (restart, followers)
        }
    }

    let range: Range<Int>
    private let batch: RequestBatch
    /// Where the first blind write is, or else the end of the last write.
    private let doubtfulEnd: Int
    /// The end of the requests that are steps of the transaction; there are none if the first is a script or a blind write.
    private let stepEnd: Int

    /// The chain that begins at `start`.
    init(at start: Int, in batch: RequestBatch) {
        let items = batch.items
        var end = start + 1
        while batch.isFollowed(at: end - 1) { end += 1 }
        (self.batch, range) = (batch, start..<end)
        doubtfulEnd =
            range.first { items[$0].request.isBlindWrite }
            ?? (range.last { items[$0].request.isWrite } ?? start) + 1
        stepEnd =
            (start..<doubtfulEnd).first { if case .script = items[$0].request.action { true } else { false } }
            ?? doubtfulEnd
    }

    /// The request that retries the chain after an attempt with an unknown outcome.
    func retry(since start: Instant, silent: NodeID, _ configuration: DataPlaneConfiguration)
        -> ForwardedRequest
    {
        let (first, items) = (range.lowerBound, batch.items)
        func ids(_ indices: Range<Int>) -> [OperationID] { indices.map { items[$0].id } }
        var forwarded = batch.single(at: first, since: start).forwarded(configuration)
        forwarded.adopt(.ignored)
        guard doubtfulEnd > first else {
            forwarded.companions = Companions(followers: ids(range.dropFirst()))
            return forwarded
        }
        if stepEnd > first {
            let steps = (first..<stepEnd).map { batch.single(at: $0, since: start).step }
            forwarded = ForwardedRequest(
                .transaction(SlotTransaction(steps: steps)), .one, for: forwarded.client, tracedBy: nil,
                timeout: configuration.writeTimeout, at: start)
        }
        let timedOut = CacheAnswer.failed(.timedOut(answered: 0, required: 1, silent: [silent]))
        var settled = ids(max(stepEnd, first + 1)..<doubtfulEnd).map {
            CompletedOperation(operation: $0, answer: timedOut)
        }
        var restart: Companions.Restart?
        if doubtfulEnd < range.upperBound, items[doubtfulEnd].request.isBlindWrite {
            restart = (batch.single(at: doubtfulEnd, since: start), ids(doubtfulEnd + 1..<range.upperBound))
        } else {
            settled += ids(doubtfulEnd..<range.upperBound).map {
                CompletedOperation(operation: $0, answer: .deferred)
            }
        }
        forwarded.companions = Companions(steps: ids(first..<stepEnd), settled: settled, restart: restart)
        return forwarded
    }

    /// Turns the late answers to the chain's requests into the answer to the first attempt of its ``retry(since:silent:_:)``.
    func lateAnswer(from answers: [CacheAnswer]) -> ForwardedAnswer {
        guard !answers[0].isDeferred else { return .again }
        let stepCount = stepEnd - range.lowerBound
        return .decided(stepCount == 0 ? answers[0] : .decided(Array(answers.prefix(stepCount))))
    }
}

extension RequestChain.Companions {
    /// Answers the forwarded request `id` and its companions; returns the request that has to begin next, if any.
    func complete(
        _ id: OperationID, with answer: CacheAnswer, _ configuration: DataPlaneConfiguration,
        over rpc: inout PeerRPC, at now: Instant
    ) -> ForwardedRequest? {
        var answers = steps.isEmpty ? [answer] : steps.map { _ in answer }
        if !steps.isEmpty, case .decided(let results?) = answer { answers = results }
        func tell(_ id: OperationID, _ answer: CacheAnswer) {
            if answer.isDeferred { rpc.postpone(id, as: .unknown) } else { rpc.complete(id, with: answer) }
        }
        for other in executed { tell(other.operation, other.answer) }
        for (id, answer) in zip(steps.isEmpty ? [id] : steps, answers) { tell(id, answer) }
        // The first attempt has stopped early, or there was none and the script is left to its caller. Nothing may overtake the rest.
        let hasStopped = answers.contains { $0.isDeferred || $0.hasSparedLock } || answer == .decided(nil)
        for other in settled { tell(other.operation, hasStopped ? .deferred : other.answer) }
        // Unless the blind write has been repeated, the effects of the first attempt may remain.
        let doubt = CacheAnswer.failed(.timedOut(answered: 0, required: 1, silent: []))
        for id in followers {
            if case .failed = answer, !answer.hasSparedLock { tell(id, doubt) } else { tell(id, .deferred) }
        }
        guard let (write, followers) = restart else { return nil }
        guard !hasStopped else {
            for id in [write.id] + followers { tell(id, .deferred) }
            return nil
        }
        var next = SingleRequest(
            id: write.id, action: write.action, key: write.key, operand: write.operand, beganAt: now
        )
        .forwarded(configuration)
        next.history.noteRepetition()
        next.companions = RequestChain.Companions(followers: followers)
        return next
    }
}

extension SingleRequest {
    /// The request as a step of a transaction; it must not be a script.
    fileprivate var step: SlotTransaction.Step {
        guard case .update(let rule, _) = action else { return .read(key: key) }
        return .update(EntryUpdate(key: key, rule, operand: operand))
    }
}
