private import GridCollections
import GridDeterminism
import GridIdentity
package import GridNode
package import GridReplication
package import GridRuntime
package import GridStore
import GridTransport

/// The interface through which code on an event loop uses that loop's data plane.
///
/// Confined to the thread of its loop.
package final class PlaneDriver: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as the
    // machine's driver checks.

    /// The loop that serves the plane.
    package let loop: EventLoop
    @safe @exclusivity(unchecked) private var driver: MachineDriver<DataPlane>?
    /// Whether a call of the plane is already scheduled for the end of this iteration.
    @safe @exclusivity(unchecked) private var isGathering = false
    /// The operations in flight; the key of each is its `OperationID`.
    @safe @exclusivity(unchecked) private var waiting = GenerationalTable<Waiter>()
    /// Where transactions over several primaries wait before they take locks.
    package let transactions: TransactionGate
    private let gate: RequestGate
    private var gateTimer: LoopTimer?
    /// The requests with large answers that wait until this node, or their owner, has buffers for them.
    private var waitingForBuffers: [() -> Void] = []
    private var waitingForQueries:
        [ClusterQueryID: (writes: Bool, completion: (Result<ClusterQueryResults, OperationFailure>) -> Void)] =
            [:]

    /// The receiver of the answer to an operation in flight.
    private struct Waiter: @unchecked Sendable {
        // `@unchecked Sendable`: it never leaves the thread of the loop.
        let receiver: any AnswerReceiver
        let ticket: Int
        let isUpdate: Bool
        var charge: RequestGate.Charge?
    }

    private final class Completion: AnswerReceiver {
        let body: (CacheAnswer) -> Void

        init(_ body: @escaping (CacheAnswer) -> Void) { self.body = body }

        func receive(_ answer: consuming CacheAnswer, for ticket: Int) { body(answer) }
    }

    init(on loop: EventLoop, behind gate: RequestGate, _ transactions: TransactionGate) {
        (self.loop, self.gate, self.transactions) = (loop, gate, transactions)
    }

    /// Starts the data plane; call it on the loop's thread.
    func start(
        _ plane: consuming DataPlane, over transport: LinkTransport, upkeep: UpkeepDriver,
        onTraced: @escaping (TracedRequest) -> Void, onWoken: @escaping ([Outbox], [LockWaiter]) -> Void,
        onDissent: @escaping (NodeAddress) -> Void
    ) {
        let clusterTime = plane.replica.clusterTime
        gateTimer = LoopTimer(on: loop)
        gateTimer?.onFire = { [self] in loop.runAtIterationEnd(serveGate) }
        gate.onDue = gateTimer?.onFire
        transactions.onDue = gateTimer?.onFire
        driver = MachineDriver(plane, following: clusterTime, on: loop, over: transport) { [self] effects in
            if !effects.wokenOutboxes.isEmpty || !effects.wokenWaiters.isEmpty {
                onWoken(effects.wokenOutboxes, effects.wokenWaiters)
            }
            if let dissenter = effects.dissenter { onDissent(dissenter) }
            if effects.hasOpenRequestBatches { gather() }
            upkeep.wakeIfWanted()
            for index in effects.completed.indices {
                complete(
                    effects.completed[index].operation,
                    with: exchange(&effects.completed[index].answer, with: .missing))
            }
            for request in effects.traced { onTraced(request) }
            for completed in effects.completedQueries {
                waitingForQueries.removeValue(forKey: completed.clusterQuery)?.completion(completed.result)
            }
        }
    }

    var machine: MachineDriver<DataPlane>? { driver }

    /// Switches to a newly published ownership; call it on the loop's thread.
    func follow(_ ownership: Ownership) {
        gate.follow(ownership)
        transactions.follow(ownership)
        driver?.run { $0.ownershipChanged(to: ownership, at: $1, into: &$2) }
    }

    /// Schedules `event` to be applied to the plane on its loop; from any thread.
    func post(_ event: @escaping @Sendable (inout DataPlane, Moment, inout DataPlaneEffects) -> Void) {
        let job: @Sendable () -> Void = { self.driver?.run(event) }
        // On the loop's own thread, `submit` would waste three system calls on a wake-up.
        if loop.isCurrent { loop.runAtIterationEnd(job) } else { loop.submit(job) }
    }

    /// Executes a request, and calls `completion` on this thread, at once if this node can answer by itself.
    ///
    /// `part` is the part of the value that a read needs. While too many requests are in flight to its destination, this one waits at the `RequestGate`.
    /// It also waits while `admits` refuses the size of its value, which is zero until an owner has told it. A request with a `ticket`
    /// waits only within the bounds of a `CallBacklog`; if it is withdrawn, `completion` may never be called.
    package func perform(
        _ request: CacheRequest, part: ValuePart = .whole, tracedBy trace: TraceContext? = nil,
        size: RequestSize = .unknown, isUrgent: Bool = false, holding ticket: RequestTicket? = nil,
        admittedBy admits: ((_ byteCount: Int) -> Bool)? = nil,
        _ completion: @escaping (CacheAnswer) -> Void
    ) {
        let call = Call(request, part: part, trace: trace, isUrgent: isUrgent, on: self, completion)
        (call.admits, call.size, call.ticket) = (admits, size, ticket)
        begin(call)
    }

    fileprivate func begin(_ call: Call) {
        var waiter = Waiter(receiver: call, ticket: 0, isUpdate: call.request.isUpdate)
        if driver != nil, !call.request.usesLocks {
            guard !lacksBuffers(for: call.size), call.admits?(call.size.byteCount) ?? true else {
                return awaitBuffers { [self] in begin(call) }
            }
            let byteCount = call.request.byteCount + call.size.byteCount
            let lane = gate.lane(for: call.request, byteCount: byteCount)
            guard gate.isOpen(lane, at: loop.now) else { return queue(call, in: lane) }
            guard call.ticket?.send() ?? true else { return }
            waiter.charge = gate.charge(lane, byteCount: byteCount, at: loop.now)
        }
        begin(waiter) { plane, id, now, effects in
            plane.begin(
                call.request, part: call.part, size: call.size, tracedBy: call.trace, named: id, at: now,
                into: &effects)
        }
    }

    private func queue(_ call: Call, in lane: RequestLane) {
        guard let ticket = call.ticket else {
            return gate.wait(in: lane, isUrgent: call.isUrgent) { [self] in begin(call) }
        }
        gate.wait(
            in: lane, isUrgent: call.isUrgent, holding: ticket, byteCount: call.request.byteCount,
            at: loop.now
        ) { [self] failure in
            if let failure { call.receive(.failed(failure), for: 0) } else { begin(call) }
        }
    }

    @inline(__always)
    private func lacksBuffers(for size: RequestSize) -> Bool {
        _slowPath(size.byteCount >= BufferHolding.largeByteCount) && driver != nil
            && loop.ration.budget?.clients.isShortForBegunReads == true
    }

    @inline(never)
    private func awaitBuffers(_ retry: @escaping () -> Void) {
        waitingForBuffers.append(retry)
        guard waitingForBuffers.count == 1 else { return }
        _ = loop.schedule(after: ClientBuffers.retryInterval) { [self] in if $0 { retryForBuffers() } }
    }

    private func retryForBuffers() {
        for retry in exchange(&waitingForBuffers, with: []) { retry() }
    }

    private func serveGate() {
        let forTransactions = transactions.serve(at: loop.now) ?? .distantFuture
        let forRequests = gate.serve(at: loop.now) { SystemClock().coarseMonotonic } ?? .distantFuture
        let next = min(forTransactions, forRequests)
        guard next != .distantFuture else { return gateTimer?.disarm() ?? () }
        gateTimer?.arm(at: next)
    }

    /// Executes the requests that `feed` offers; `source` gets no answer before `feed` has returned.
    ///
    /// `feed` must stop at the first refused request, and ``RequestSource/resumeRequests()`` is called when there is room again. `source`
    /// must offer a postponed request again.
    package func perform(for source: any RequestSource, _ feed: (RequestOffer) -> Void) {
        guard let driver else {
            var tickets: [Int] = []
            feed { _, _, _, ticket in
                tickets.append(ticket)
                return true
            }
            for ticket in tickets { source.receive(.failed(.shuttingDown), for: ticket) }
            return
        }
        var (obstacle, followerCount) = (RequestLane?.none, 0)
        let receiver: any AnswerReceiver = source
        driver.run(mayWait: isGathering) { plane, now, effects in
            feed { request, key, operand, ticket in
                guard !lacksBuffers(for: request.size) else {
                    awaitBuffers { source.resumeRequests() }
                    return false
                }
                let byteCount = key.count + operand.count + request.size.byteCount
                let lane = gate.lane(for: request, byteCount: byteCount)
                guard gate.isOpen(lane, at: now.instant) else {
                    obstacle = lane
                    return false
                }
                let charge = gate.charge(lane, byteCount: byteCount, at: now.instant)
                let waiter = waiting.insert(
                    Waiter(receiver: receiver, ticket: ticket, isUpdate: request.isUpdate, charge: charge))
                plane.begin(
                    request, key: key, operand: operand, named: OperationID(rawValue: waiter.rawValue),
                    at: now,
                    into: &effects)
                if case .follower = request.chainPlace { followerCount += 1 }
                return true
            }
        }
        // The primary can execute a long chain while the source writes replies and parses the next one.
        if followerCount >= KeyRequest.maximumFollowerCount {
            driver.runAndFlush { $0.sendRequestBatches(at: $1, into: &$2) }
        }
        if let obstacle { gate.wait(in: obstacle, isUrgent: source.isLight) { source.resumeRequests() } }
    }

    /// Reads one owner's replica of a key, and calls `completion` on this thread.
    func inspect(
        _ key: [UInt8], at owner: UInt16, in ownership: Ownership,
        _ completion: @escaping (CacheAnswer) -> Void
    ) {
        begin(Waiter(receiver: Completion(completion), ticket: 0, isUpdate: false)) {
            plane, id, now, effects in
            plane.beginInspection(of: key, at: owner, in: ownership, named: id, at: now, into: &effects)
        }
    }

    private func begin(
        _ waiter: Waiter,
        _ start: (inout DataPlane, OperationID, Moment, inout DataPlaneEffects) -> BegunOperation
    ) {
        guard let driver else { return waiter.receiver.receive(.failed(.shuttingDown), for: waiter.ticket) }
        // Register the waiter first, because performing the effects may already complete the operation.
        let id = OperationID(rawValue: waiting.insert(waiter).rawValue)
        let begun = driver.run(mayWait: isGathering) { plane, now, effects in start(&plane, id, now, &effects)
        }
        if case .answered(let answer) = begun { complete(id, with: answer) }
    }

    /// Runs a cluster-wide query, and calls `completion` on this thread.
    package func perform(
        _ clusterQuery: ClusterQuery,
        _ completion: @escaping (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) {
        guard let driver else { return completion(.failure(.shuttingDown)) }
        driver.run { plane, now, effects in
            // Register the completion here, because performing the effects may already deliver the answer.
            waitingForQueries[plane.begin(clusterQuery, at: now, into: &effects)] = (
                clusterQuery.isUpdate, completion
            )
        }
    }

    package var statistics: DataPlaneStatistics { driver?.inspect { $0.statistics } ?? DataPlaneStatistics() }

    /// Closes the plane, and fails the requests in flight.
    func close() {
        driver?.close()
        driver = nil
        for waiter in waiting.keys.compactMap({ waiting.remove($0) }) {
            waiter.receiver.receive(.failed(.interrupted(writes: waiter.isUpdate)), for: waiter.ticket)
        }
        gate.close()
        transactions.close(at: loop.now)
        retryForBuffers()
        gateTimer?.onFire = nil
        gateTimer.take()?.close()
        let unansweredQueries = waitingForQueries
        waitingForQueries.removeAll()
        for (writes, completion) in unansweredQueries.values {
            completion(.failure(.interrupted(writes: writes)))
        }
    }

    /// Schedules the open request batches to be sent at the end of the iteration.
    private func gather() {
        isGathering = true
        loop.runAtIterationEnd { [self] in
            isGathering = false
            driver?.run { $0.sendRequestBatches(at: $1, into: &$2) }
        }
    }

    private func complete(_ operation: OperationID, with answer: consuming CacheAnswer) {
        guard let waiter = waiting.remove(.init(rawValue: operation.rawValue)) else { return }
        if let charge = waiter.charge { gate.release(charge, with: answer, at: loop.now) }
        if case .failed(.postponed(let size)) = answer, size.awaitsOwner {
            return awaitBuffers { waiter.receiver.receive(.failed(.postponed(size)), for: waiter.ticket) }
        }
        waiter.receiver.receive(answer, for: waiter.ticket)
    }
}

/// A source of pipelined requests, which a data plane takes as it has room.
package protocol RequestSource: AnswerReceiver {
    /// Whether the refused request is the source's only one, in which case it overtakes sources with pipelines.
    var isLight: Bool { get }
    /// Called when the plane has room for the request that it refused.
    func resumeRequests()
}

/// A request that owns its bytes, so that it can be retried when an owner postpones it.
private final class Call: AnswerReceiver {
    let request: CacheRequest
    let part: ValuePart
    let trace: TraceContext?
    let isUrgent: Bool
    var admits: ((Int) -> Bool)?
    var size = RequestSize.unknown
    var ticket: RequestTicket?
    private let plane: PlaneDriver
    private let completion: (CacheAnswer) -> Void

    init(
        _ request: CacheRequest, part: ValuePart, trace: TraceContext?, isUrgent: Bool, on plane: PlaneDriver,
        _ completion: @escaping (CacheAnswer) -> Void
    ) {
        (self.request, self.part, self.trace, self.isUrgent) = (request, part, trace, isUrgent)
        (self.plane, self.completion) = (plane, completion)
    }

    func receive(_ answer: consuming CacheAnswer, for ticket: Int) {
        let answer = answer
        // A transaction releases its other locks before it tries again.
        guard let known = answer.postponedSize, !request.usesLocks else { return completion(answer) }
        size = known
        plane.begin(self)
    }
}

/// Receives the answers to requests, on the thread of the plane's loop.
package protocol AnswerReceiver: AnyObject {
    func receive(_ answer: consuming CacheAnswer, for ticket: Int)
}
