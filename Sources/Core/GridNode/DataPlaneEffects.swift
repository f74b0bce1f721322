package import GridIdentity
package import GridLink
package import GridReplication

/// Names one operation of a user for as long as it is under way.
package struct OperationID: Hashable, Sendable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) {
        self.rawValue = rawValue
    }
}

/// The state of a user's request right after it was begun.
package enum BegunOperation: Hashable, Sendable {
    case answered(CacheAnswer)
    /// The answer comes as a ``CompletedOperation``.
    case pending(OperationID)
}

/// An operation that was answered.
package struct CompletedOperation: Hashable, Sendable {
    package let operation: OperationID
    package var answer: CacheAnswer
}

/// Names one ``ClusterQuery`` of a user for as long as it is under way.
package struct ClusterQueryID: Hashable, Sendable {
    package let rawValue: UInt64
}

/// A cluster query that has ended.
package struct CompletedQuery: Hashable, Sendable {
    package let clusterQuery: ClusterQueryID
    package let result: Result<ClusterQueryResults, OperationFailure>
}

/// What a ``DataPlane`` wants from its driver: a buffer that the driver owns and reuses.
package struct DataPlaneEffects: LinkEffects, Sendable {
    /// What to do with connections, in order.
    package var links: [LinkEffect] = []
    /// The users' operations that have been answered.
    package var completed: [CompletedOperation] = []
    package var completedQueries: [CompletedQuery] = []
    /// The requests of peers that belong to a client's trace.
    package var traced: [TracedRequest] = []
    /// The outboxes that have something to send; their flushers must be told.
    package var wokenOutboxes: [Outbox] = []
    /// The requests whose key locks were released; their data planes must be told.
    package var wokenWaiters: [LockWaiter] = []
    /// A member whose placement differs from this node's, and with which the control plane must compare views.
    package var dissenter: NodeAddress?
    /// Whether requests have begun to wait for ``DataPlane/sendRequestBatches(at:into:)``.
    package var hasOpenRequestBatches = false

    package init() {}

    /// Adds the outbox to `wokenOutboxes` if the admission requires that.
    mutating func wake(_ outbox: Outbox, after admission: Outbox.Admission) {
        if admission == .wakesFlusher { wokenOutboxes.append(outbox) }
    }

    /// Has the owner behind an outbox acknowledge what it has received without delay, because a request waits for that.
    mutating func prompt(_ outbox: Outbox?) {
        if let outbox { wake(outbox, after: outbox.prompt()) }
    }

    /// Reports a request that a peer made for a traced operation.
    mutating func report(_ trace: TraceContext, _ kind: TracedRequest.Kind, from sender: NodeID?) {
        if let sender { traced.append(TracedRequest(trace: trace, kind: kind, sender: sender)) }
    }

    /// Forgets everything, keeping the memory.
    package mutating func removeAll() {
        // Most events have few effects, and `removeAll` has a cost even for an empty array.
        if !links.isEmpty { links.removeAll(keepingCapacity: true) }
        if !completed.isEmpty { completed.removeAll(keepingCapacity: true) }
        if !completedQueries.isEmpty { completedQueries.removeAll(keepingCapacity: true) }
        if !traced.isEmpty { traced.removeAll(keepingCapacity: true) }
        if !wokenOutboxes.isEmpty { wokenOutboxes.removeAll(keepingCapacity: true) }
        if !wokenWaiters.isEmpty { wokenWaiters.removeAll(keepingCapacity: true) }
        dissenter = nil
        hasOpenRequestBatches = false
    }
}
