import GridDeterminism
import GridNode
import GridReplication

/// Executes a transaction on any slots: at a single primary if that has all the keys, otherwise under key locks at several.
struct Coordination: Sendable {
    /// Continues with the answer to each step, or with `nil` if a requirement did not hold.
    typealias Continuation =
        @Sendable (_ steps: [CacheAnswer]?, _ client: inout ClientState) throws(CommandError) ->
        CommandOutcome

    /// Also takes the time at which the last round began, if that has both locked and read the keys.
    typealias TimedContinuation =
        @Sendable (_ steps: [CacheAnswer]?, _ lockedAt: Instant?, _ client: inout ClientState)
        throws(CommandError) ->
        CommandOutcome

    /// Makes the steps anew, with TTLs that count from so much later, and returns them with their continuation.
    typealias Renewal =
        @Sendable (_ delay: Duration, _ client: ClientState) -> (
            steps: [SlotTransaction.Step], then: Continuation
        )?

    /// After a shorter wait for its locks, a transaction keeps its steps.
    private static let shortestRenewalDelay = Duration.milliseconds(5)

    private var transaction: CrossSlotTransaction
    private var continuation: TimedContinuation
    private var renewal: (renew: Renewal, plannedAt: Instant)?

    /// - Precondition: one primary decides its keys, or the client ``ClientState/canLockKeys``.
    static func carryOut(
        _ transaction: SlotTransaction, for client: ClientState, renewal: Renewal? = nil,
        then continuation: @escaping Continuation
    ) -> CommandOutcome {
        guard let replica = client.facilities.replica,
            max(transaction.steps.count, transaction.requirements.count) > SlotTransaction.maximumStepCount
                || !client.canDecideTogether(slots: transaction.slots)
        else {
            return .proceed([client.decide(transaction)]) { answers, client throws(CommandError) in
                try continuation(answers[0].steps, &client)
            }
        }
        return timed(
            CrossSlotTransaction(transaction, client.writeConcern, at: replica), for: client, renewal: renewal
        ) { steps, _, client throws(CommandError) in try continuation(steps, &client) }
    }

    /// Proceeds with a transaction over several slots of this node, under key locks if the slots move before it is executed.
    ///
    /// Returns `nil` for any other requests.
    static func followingSlots(of requests: [CacheRequest], then continuation: @escaping CommandContinuation)
        -> CommandOutcome?
    {
        guard requests.count == 1, case .transaction(let transaction, let concern) = requests[0],
            transaction.slots.count > 1, transaction.locking == nil
        else { return nil }
        return .attempt(requests) { answers, client throws(CommandError) in
            if case .failed(.notReady) = answers[0], let replica = client.facilities.replica {
                return carryOut(CrossSlotTransaction(transaction, concern, at: replica), for: client) {
                    steps, client throws(CommandError) in
                    try continuation([.decided(steps)], &client)
                }
            }
            if let error = CommandError(failuresOf: answers, isUpdate: transaction.isUpdate) { throw error }
            return try continuation(answers, &client)
        }
    }

    /// Continues with `nil` unless the requirements have all held at one instant since they were read.
    ///
    /// - Precondition: there are some.
    static func check(
        _ requirements: [SlotTransaction.Requirement], for client: ClientState,
        then continuation: @escaping Continuation
    ) -> CommandOutcome {
        let check = CrossSlotTransaction(
            requiring: requirements, steps: [], holder: client.facilities.replica?.locks.makeHolder() ?? 0,
            concern: .one, aim: .check, joining: client.facilities.slotJoining)
        return carryOut(check, for: client, then: continuation)
    }

    /// - Precondition: the transaction has keys.
    static func carryOut(
        _ transaction: CrossSlotTransaction, for client: ClientState,
        then continuation: @escaping Continuation
    ) -> CommandOutcome {
        timed(transaction, for: client) { steps, _, client throws(CommandError) in
            try continuation(steps, &client)
        }
    }

    /// Executes a cross-slot transaction; with `isAbandoned`, only releases the locks of its holder.
    ///
    /// - Precondition: it has keys.
    static func timed(
        _ transaction: CrossSlotTransaction, isAbandoned: Bool = false, for client: ClientState,
        renewal: Renewal? = nil,
        then continuation: @escaping TimedContinuation
    ) -> CommandOutcome {
        let now = client.facilities.lockTimer.now()
        var coordination = Coordination(
            transaction: transaction, continuation: continuation, renewal: renewal.map { ($0, now) })
        guard
            case .ask(let requests) = isAbandoned
                ? coordination.transaction.abandon() : coordination.transaction.begin()
        else {
            preconditionFailure("a transaction without keys")
        }
        return coordination.ask(requests, at: now)
    }

    /// Takes the answers to a round; if the commit is next and has had to wait, it gets renewed steps.
    private mutating func receive(_ answers: [CacheAnswer], for client: ClientState)
        -> CrossSlotTransaction.Progress
    {
        guard let renewal else { return transaction.receive(answers) }
        let (before, progress) = (transaction, transaction.receive(answers))
        let delay = client.facilities.lockTimer.now().elapsed(since: renewal.plannedAt)
        guard delay >= Self.shortestRenewalDelay, case .ask(let requests) = progress,
            requests.contains(where: { $0.locking?.act == .commit }),
            let (steps, then) = renewal.renew(delay, client)
        else { return progress }
        transaction = before
        transaction.replaceSteps(by: steps)
        continuation = { steps, _, client throws(CommandError) in try then(steps, &client) }
        return transaction.receive(answers)
    }

    private func ask(_ requests: [CacheRequest], at start: Instant) -> CommandOutcome {
        .attempt(requests) { answers, client throws(CommandError) in
            var next = self
            switch next.receive(answers, for: client) {
            case .ask(let requests): return next.ask(requests, at: client.facilities.lockTimer.now())
            case .ended(.decided(let steps)):
                return try continuation(steps, next.transaction.hasReadOnLocking ? start : nil, &client)
            case .ended(.refused) where next.transaction.hasOutlastedLocks:
                throw CommandError(
                    "BUSY the transaction takes longer than its keys can be locked; nothing was done. Split it, or try again later"
                )
            case .ended(.refused(let failure)): throw CommandError(failure, isUpdate: false)
            case .ended(.torn(let failure)): throw .torn(by: failure)
            }
        }
    }
}

extension CrossSlotTransaction {
    fileprivate init(_ transaction: SlotTransaction, _ concern: WriteConcern, at replica: Replica) {
        self.init(
            requiring: transaction.requirements, steps: transaction.steps, holder: replica.locks.makeHolder(),
            concern: concern, joining: SlotJoining(at: replica))
    }
}

extension CommandError {
    /// The error for a partly applied transaction; no client library knows `TIMEOUT`, so none retries automatically.
    fileprivate static func torn(by failure: OperationFailure?) -> CommandError {
        let cause =
            failure.map {
                CommandError($0, isUpdate: false).message.prefix { $0 != UInt8(ascii: ";") }.drop {
                    $0 != UInt8(ascii: " ")
                }.dropFirst()
            }
            ?? Array("a primary had lost its locks".utf8)[...]
        return CommandError(
            message: Array("TIMEOUT a part of the transaction may have been applied: ".utf8) + cause)
    }
}

extension ClientState {
    /// Whether the session has a node, which a ``CrossSlotTransaction`` needs for its key locks.
    var canLockKeys: Bool { facilities.replica != nil }
}

extension ClientFacilities {
    var slotJoining: SlotJoining? { replica.map(SlotJoining.init(at:)) }
}
