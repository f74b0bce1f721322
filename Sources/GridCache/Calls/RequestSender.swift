internal import GridDeterminism
internal import GridNode
internal import GridReplication
private import GridRuntime

/// Sends every request of the library, so that cancellation and deadlines hold for all of them.
struct RequestSender: Sendable {
    /// How long a call that is overdue or cancelled still waits for a request that only improves its outcome.
    let graceTime: Duration

    private let host: any NodeHost
    private let clock: MemberClock
    /// A request ends by itself within this time, even at the end of the longest queue.
    private let longestRequest: Duration

    init(on host: any NodeHost, options: GridCache.Options) {
        (self.host, clock, graceTime) = (host, host.clock, options.readTimeout / 5)
        longestRequest = options.writeTimeout * 7 + options.readTimeout
    }

    /// The member's monotonic time.
    var now: Instant { clock.simulatedNow?.instant ?? SystemClock().monotonic }

    /// Returns the answer to a request, which may be a failure.
    ///
    /// - Throws: ``GridCacheError/cancelled(mayBeApplied:)``, and ``GridCacheError/timedOut(answered:required:silentMembers:)``
    ///   at the deadline.
    func perform(_ request: CacheRequest, within limit: CallLimit = CallLimit())
        async throws(GridCacheError) -> CacheAnswer
    {
        guard limit.ignoresCancellation || !CallLimit.isCancelled else {
            throw .cancelled(mayBeApplied: false)
        }
        if let answer = host.changeLocally(request) { return answer }
        // Such a deadline needs no timer.
        var limit = limit
        if let deadline = limit.deadline, deadline > now + longestRequest {
            limit.deadline = nil
        }
        return try await call(within: limit, writes: request.isUpdate) {
            host.submit(request, holding: $0, $1)
        }
    }

    /// The same for a transaction over several primaries; once its commit has begun, it finishes without the caller.
    func perform(_ transaction: CrossSlotTransaction, within limit: CallLimit) async throws(GridCacheError)
        -> CrossSlotTransaction.Outcome
    {
        guard limit.ignoresCancellation || !CallLimit.isCancelled else {
            throw .cancelled(mayBeApplied: false)
        }
        return try await call(within: limit, writes: true) { host.submit(transaction, holding: $0, $1) }
    }

    func find(_ clusterQuery: ClusterQuery, within limit: CallLimit = CallLimit())
        async throws(GridCacheError) -> ClusterQueryResults
    {
        guard limit.ignoresCancellation || !CallLimit.isCancelled else {
            throw .cancelled(mayBeApplied: false)
        }
        let result = try await call(within: limit, writes: clusterQuery.isUpdate) {
            host.submit(clusterQuery, holding: $0, $1)
        }
        switch result {
        case .success(let findings): return findings
        case .failure(let failure): throw GridCacheError(failure)
        }
    }

    private func call<Answer: Sendable>(
        within limit: CallLimit, writes: Bool,
        _ submit: (RequestTicket, @escaping @Sendable (Answer) -> Void) -> Void
    ) async throws(GridCacheError) -> Answer {
        let call = PendingCall<Answer>()
        var cancelTimer: (@Sendable () -> Void)?
        defer { cancelTimer?() }
        if let deadline = limit.deadline {
            let now = now
            guard now < deadline else { throw .unanswered }
            cancelTimer = host.schedule(after: deadline.elapsed(since: now)) { call.timeOut() }
        }
        let outcome = await withTaskCancellationHandler {
            await call.outcome { submit(call.ticket) { call.answer($0) } }
        } onCancel: { [hold = LockHold.current] in
            if !limit.ignoresCancellation, hold?.isFinishing != true { call.cancel() }
        }
        switch outcome {
        case .answered(let answer): return answer
        case .cancelled(let wasSent): throw .cancelled(mayBeApplied: wasSent && writes)
        case .timedOut: throw .unanswered
        }
    }
}

extension GridCacheError {
    /// A deadline has passed before any owner has answered.
    static var unanswered: GridCacheError { .timedOut(answered: 0, required: 1, silentMembers: []) }

    var isCancellation: Bool { if case .cancelled = self { true } else { false } }
}
