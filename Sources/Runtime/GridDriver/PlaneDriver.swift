private import GridCollections
import GridDeterminism
package import GridIdentity
package import GridNode
package import GridReplication
package import GridRuntime
package import GridStore
import GridTransport

/// One data plane on its loop, as the code of that loop uses it.
///
/// Confined to the thread of its loop.
package final class PlaneDriver: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as the
    // machine's driver checks.

    /// The loop that serves the plane.
    package let loop: EventLoop
    @safe @exclusivity(unchecked) private var driver: MachineDriver<DataPlane>?
    /// Whether the plane is driven at the end of this iteration in any case.
    @safe @exclusivity(unchecked) private var isGathering = false
    /// The keys name the operations.
    @safe @exclusivity(unchecked) private var waiting = GenerationalTable<Waiter>()
    private let gate: RequestGate
    private var gateTimer: LoopTimer?
    private var waitingForQueries:
        [ClusterQueryID: (writes: Bool, completion: (Result<ClusterQueryResults, OperationFailure>) -> Void)] =
            [:]

    /// Who waits for an answer.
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

    /// `byteLimit` is what large requests may have under way.
    init(on loop: EventLoop, _ configuration: DataPlaneConfiguration, byteLimit: Int) {
        self.loop = loop
        gate = RequestGate(for: configuration, byteLimit: byteLimit)
    }

    /// Begins on the loop's thread.
    func start(
        _ plane: consuming DataPlane, over transport: LinkTransport, channels: ChannelFeed,
        upkeep: UpkeepDriver,
        onTraced: @escaping (TracedRequest) -> Void, onWoken: @escaping ([Outbox], [LockWaiter]) -> Void,
        onDissent: @escaping (NodeAddress) -> Void
    ) {
        let clusterTime = plane.replica.clusterTime
        gateTimer = LoopTimer(on: loop)
        gateTimer?.onFire = { [self] in loop.runAtIterationEnd(serveGate) }
        gate.onDue = gateTimer?.onFire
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
            if !effects.messages.isEmpty { channels.pass(effects.messages) }
            for completed in effects.completedQueries {
                waitingForQueries.removeValue(forKey: completed.clusterQuery)?.completion(completed.result)
            }
        }
    }

    var machine: MachineDriver<DataPlane>? { driver }

    /// Lets an event happen to the plane soon; from any thread.
    func post(_ event: @escaping @Sendable (inout DataPlane, Moment, inout DataPlaneEffects) -> Void) {
        let job: @Sendable () -> Void = { self.driver?.run(event) }
        // A loop that woke itself would pay three system calls for it.
        if loop.isCurrent { loop.runAtIterationEnd(job) } else { loop.submit(job) }
    }

    /// Carries a request out, and calls `completion` on this thread: at once when this node can answer by itself.
    ///
    /// Of a read the caller needs only `part`. While the plane has enough under way, the request waits for its turn.
    package func perform(
        _ request: CacheRequest, part: ValuePart = .whole, tracedBy trace: TraceContext? = nil,
        isUrgent: Bool = false, _ completion: @escaping (CacheAnswer) -> Void
    ) {
        begin(Call(request, part: part, trace: trace, isUrgent: isUrgent, on: self, completion))
    }

    fileprivate func begin(_ call: Call) {
        var waiter = Waiter(receiver: call, ticket: 0, isUpdate: call.request.isUpdate)
        if driver != nil, !call.request.usesLocks {
            let byteCount = call.request.byteCount + call.size.byteCount
            if let lane = gate.obstacle(byteCount: byteCount, at: loop.now) {
                return gate.wait(in: lane, isUrgent: call.isUrgent) { [self] in begin(call) }
            }
            waiter.charge = gate.charge(byteCount: byteCount, at: loop.now)
        }
        begin(waiter) { plane, id, now, effects in
            plane.begin(
                call.request, part: call.part, size: call.size, tracedBy: call.trace, named: id, at: now,
                into: &effects)
        }
    }

    private func serveGate() {
        let next = gate.serve(at: loop.now) { SystemClock().coarseMonotonic }
        guard let next else { return gateTimer?.disarm() ?? () }
        gateTimer?.arm(at: next)
    }

    /// Carries out the requests that `feed` hands over; `source` gets no answer before `feed` has returned.
    ///
    /// `feed` stops at the first refusal; ``RequestSource/resumeRequests()`` follows then. `source` has to offer a postponed request
    /// again.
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
        var obstacle: RequestGate.Lane?
        let receiver: any AnswerReceiver = source
        driver.run(mayWait: isGathering) { plane, now, effects in
            feed { request, key, operand, ticket in
                let byteCount = key.count + operand.count + request.size.byteCount
                obstacle = gate.obstacle(byteCount: byteCount, at: loop.now)
                guard obstacle == nil else { return false }
                let charge = gate.charge(byteCount: byteCount, at: loop.now)
                let waiter = waiting.insert(
                    Waiter(receiver: receiver, ticket: ticket, isUpdate: request.isUpdate, charge: charge))
                plane.begin(
                    request, key: key, operand: operand, named: OperationID(rawValue: waiter.rawValue),
                    at: now,
                    into: &effects)
                return true
            }
        }
        if let obstacle { gate.wait(in: obstacle, isUrgent: source.isLight) { source.resumeRequests() } }
    }

    /// Reads what one owner holds of a key, and calls `completion` on this thread.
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
        // Before the effects are performed, which may complete the operation already.
        let id = OperationID(rawValue: waiting.insert(waiter).rawValue)
        let begun = driver.run(mayWait: isGathering) { plane, now, effects in start(&plane, id, now, &effects)
        }
        if case .answered(let answer) = begun { complete(id, with: answer) }
    }

    /// Asks the cluster about all keys, and calls `completion` on this thread.
    package func perform(
        _ clusterQuery: ClusterQuery,
        _ completion: @escaping (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) {
        guard let driver else { return completion(.failure(.shuttingDown)) }
        driver.run { plane, now, effects in
            // Before the effects are performed, which may bring the answer already.
            waitingForQueries[plane.begin(clusterQuery, at: now, into: &effects)] = (
                clusterQuery.isUpdate, completion
            )
        }
    }

    /// Gives a message to all members, this one included, or only to `receiver`, at most once and after the writes before it.
    package func publish(_ message: ChannelMessage, to receiver: NodeID? = nil) {
        driver?.run { plane, now, effects in _ = plane.publish(message, to: receiver, at: now, into: &effects)
        }
    }

    /// The same for a sender who can wait: `completion` is called on this thread as soon as it may publish more.
    package func publish(_ messages: [ChannelMessage], _ completion: @escaping () -> Void) {
        var isCongested = false
        driver?.run { plane, now, effects in
            for message in messages {
                isCongested = plane.publish(message, canWait: true, at: now, into: &effects)
            }
        }
        if isCongested { perform(.visibility) { _ in completion() } } else { completion() }
    }

    /// Returns when the messages that were published so far have been sent; from any thread.
    func sendHeldMessages() async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let isSubmitted = loop.submit { [self] in
                guard driver?.inspect({ $0.holdsNotices }) == true else { return continuation.resume() }
                perform(.visibility) { _ in continuation.resume() }
            }
            if !isSubmitted { continuation.resume() }
        }
    }

    /// What the plane has done so far.
    package var statistics: DataPlaneStatistics { driver?.inspect { $0.statistics } ?? DataPlaneStatistics() }

    /// Fails what is under way, and ends.
    func close() {
        driver?.close()
        driver = nil
        for waiter in waiting.keys.compactMap({ waiting.remove($0) }) {
            waiter.receiver.receive(.failed(.interrupted(writes: waiter.isUpdate)), for: waiter.ticket)
        }
        gate.close()
        gateTimer?.onFire = nil
        gateTimer.take()?.close()
        let unansweredQueries = waitingForQueries
        waitingForQueries.removeAll()
        for (writes, completion) in unansweredQueries.values {
            completion(.failure(.interrupted(writes: writes)))
        }
    }

    /// Has the open request batches sent at the end of the iteration.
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
        waiter.receiver.receive(answer, for: waiter.ticket)
    }
}

/// Has requests in a row, which a plane takes as it has room.
package protocol RequestSource: AnswerReceiver {
    /// Whether the request that was refused is its only one; it then overtakes those that have more.
    var isLight: Bool { get }
    /// The plane has room for the request that it has refused.
    func resumeRequests()
}

/// A request with bytes of its own, which begins again when it is postponed.
private final class Call: AnswerReceiver {
    let request: CacheRequest
    let part: ValuePart
    let trace: TraceContext?
    let isUrgent: Bool
    private(set) var size = RequestSize.unknown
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
        guard case .failed(.postponed(let known)) = answer else { return completion(answer) }
        size = known
        plane.begin(self)
    }
}

extension CacheRequest {
    /// Such a request must not wait at the gate: the requests under way may be waiting for its locks.
    fileprivate var usesLocks: Bool {
        if case .transaction(let transaction, _) = self { transaction.locking != nil } else { false }
    }
}

/// Takes the answers to requests, on the thread of the plane's loop.
package protocol AnswerReceiver: AnyObject {
    func receive(_ answer: consuming CacheAnswer, for ticket: Int)
}
