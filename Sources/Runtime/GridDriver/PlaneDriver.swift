import GridDeterminism
import GridIdentity
package import GridNode
package import GridReplication
package import GridRuntime
import GridTransport

/// One data plane on its loop, as the code of that loop uses it.
///
/// Confined to the thread of its loop.
package final class PlaneDriver: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as the
    // machine's driver checks.

    /// The loop that serves the plane.
    package let loop: EventLoop
    private var driver: MachineDriver<DataPlane>?
    private var waiting: [OperationID: Waiter] = [:]
    private var waitingForSurveys: [SurveyID: (Result<SurveyFindings, OperationFailure>) -> Void] = [:]

    /// Who waits for an answer.
    private struct Waiter {
        let isUpdate: Bool
        let completion: (CacheAnswer) -> Void
    }

    init(on loop: EventLoop) {
        self.loop = loop
    }

    /// Begins on the loop's thread.
    func start(
        _ plane: consuming DataPlane, over transport: LinkTransport, channels: ChannelFeed,
        onTraced: @escaping (TracedRequest) -> Void, onWoken: @escaping ([Outbox]) -> Void,
        onDissent: @escaping (NodeAddress) -> Void
    ) {
        let clusterTime = plane.replica.clusterTime
        driver = MachineDriver(plane, following: clusterTime, on: loop, over: transport) { [self] effects in
            if !effects.wokenOutboxes.isEmpty { onWoken(effects.wokenOutboxes) }
            if let dissenter = effects.dissenter { onDissent(dissenter) }
            for completed in effects.completed { complete(completed) }
            for request in effects.traced { onTraced(request) }
            if !effects.messages.isEmpty { channels.pass(effects.messages) }
            for completed in effects.surveyed {
                waitingForSurveys.removeValue(forKey: completed.survey)?(completed.result)
            }
        }
    }

    var machine: MachineDriver<DataPlane>? { driver }

    /// Carries a request out, and calls `completion` on this thread: at once when this node can answer by itself.
    package func perform(
        _ request: CacheRequest, tracedBy trace: TraceContext? = nil,
        _ completion: @escaping (CacheAnswer) -> Void
    ) {
        begin(Waiter(isUpdate: request.isUpdate, completion: completion)) { plane, now, effects in
            plane.begin(request, tracedBy: trace, at: now, into: &effects)
        }
    }

    /// Reads what one owner holds of a key, and calls `completion` on this thread.
    func inspect(
        _ key: [UInt8], at owner: UInt16, in ownership: Ownership,
        _ completion: @escaping (CacheAnswer) -> Void
    ) {
        begin(Waiter(isUpdate: false, completion: completion)) { plane, now, effects in
            plane.beginInspection(of: key, at: owner, in: ownership, at: now, into: &effects)
        }
    }

    private func begin(
        _ waiter: Waiter,
        _ start: (inout DataPlane, Moment, inout DataPlaneEffects) -> BegunOperation
    ) {
        guard let driver else { return waiter.completion(.failed(.shuttingDown)) }
        let begun = driver.run { plane, now, effects in
            let begun = start(&plane, now, &effects)
            // Before the effects are performed, which may complete the operation already.
            if case .pending(let operation) = begun { waiting[operation] = waiter }
            return begun
        }
        if case .answered(let answer) = begun { waiter.completion(answer) }
    }

    /// Asks the cluster about all keys, and calls `completion` on this thread.
    package func perform(
        _ survey: ClusterSurvey, _ completion: @escaping (Result<SurveyFindings, OperationFailure>) -> Void
    ) {
        guard let driver else { return completion(.failure(.shuttingDown)) }
        driver.run { plane, now, effects in
            // Before the effects are performed, which may bring the answer already.
            waitingForSurveys[plane.begin(survey, at: now, into: &effects)] = completion
        }
    }

    /// Sends a message to all other members, at most once.
    package func publish(_ message: ChannelMessage) {
        driver?.run { plane, now, effects in plane.publish(message, at: now, into: &effects) }
    }

    /// What the plane has done so far.
    package var statistics: DataPlaneStatistics { driver?.inspect { $0.statistics } ?? DataPlaneStatistics() }

    /// Fails what is under way, and ends.
    func close() {
        driver?.close()
        driver = nil
        let unanswered = waiting
        waiting.removeAll()
        for waiter in unanswered.values {
            // An update may have reached an owner.
            waiter.completion(
                .failed(waiter.isUpdate ? .timedOut(answered: 0, required: 1, silent: []) : .shuttingDown))
        }
        let unansweredSurveys = waitingForSurveys
        waitingForSurveys.removeAll()
        for completion in unansweredSurveys.values { completion(.failure(.shuttingDown)) }
    }

    private func complete(_ completed: CompletedOperation) {
        waiting.removeValue(forKey: completed.operation)?.completion(completed.answer)
    }
}
