private import GridCollections
internal import GridDeterminism
internal import GridIdentity
internal import GridNode
private import GridPlacement
internal import GridReplication
private import Synchronization

/// The circuit breaker of a member's loaders: which keys the cluster does not answer for, and the values kept meanwhile.
///
/// An outage covers the keys of one primary, so that one silent member does not degrade the keys of the others. It begins with a
/// request that gets no answer, and ends when a probe for that request's key gets one, also from a stand-in.
final class Outages: Sendable {
    private struct Outage {
        let number: UInt64
        /// When the first request without an answer began.
        let since: Instant
        /// Whether a request has failed, rather than only outlasted the patience of its caller.
        var hasFailed = false
        /// Whether a loader has gone on without the cluster.
        var isDegraded = false
    }

    private struct State {
        /// By primary; `nil` stands for none.
        var outages: [NodeID?: Outage] = [:]
        var lastNumber: UInt64 = 0
    }

    private static let probePause = Duration.milliseconds(100)

    let values: FallbackValues

    private let replica: Replica
    private let events: LoadEvents
    private let state = Locked(State())
    /// Spares the lock while the cluster answers.
    private let exists = Atomic(false)

    init(of replica: Replica, events: LoadEvents) {
        (self.replica, self.events, values) = (replica, events, FallbackValues(of: replica))
    }

    /// The primaries whose keys loaders load without the cluster, sorted; `nil` if there are no such keys.
    var silentMembers: [String]? {
        let primaries = state.withLock { $0.outages.filter(\.value.isDegraded).map(\.key) }
        return primaries.isEmpty ? nil : primaries.compactMap { $0?.name }.sorted()
    }

    /// Records that a request for `key` which began at `start` got no answer.
    func note(_ key: [UInt8], since start: Instant, hasFailed: Bool, on host: any NodeHost) {
        let primary = primary(of: key)
        let isNew = state.withLock { state in
            let isNew = state.outages[primary] == nil
            if isNew {
                state.lastNumber += 1
                state.outages[primary] = Outage(number: state.lastNumber, since: start)
                exists.store(true, ordering: .relaxed)
            }
            if hasFailed { state.outages[primary]?.hasFailed = true }
            return isNew
        }
        if isNew { host.send(probe(key, of: primary, after: .zero)) }
    }

    /// Whether a caller with this `patience` is to leave the cluster alone.
    func bypasses(_ key: [UInt8], patience: Duration, at now: Instant) -> Bool {
        guard exists.load(ordering: .relaxed) else { return false }
        let primary = primary(of: key)
        guard let outage = state.withLock({ $0.outages[primary] }) else { return false }
        return outage.hasFailed || now >= outage.since + patience
    }

    /// The number of the key's outage, if it has one.
    func number(of key: [UInt8]) -> UInt64? {
        let primary = primary(of: key)
        return state.withLock { $0.outages[primary]?.number }
    }

    /// Records that a key is loaded without the cluster; returns the number of its outage, unless that is over.
    func degrade(_ key: [UInt8]) -> UInt64? {
        let primary = primary(of: key)
        let former = state.withLock { state in
            defer { state.outages[primary]?.isDegraded = true }
            return state.outages[primary]
        }
        if former?.isDegraded == false { events.degraded(primary: primary?.name) }
        return former?.number
    }

    /// Keeps a value until its outage ends.
    func keep(_ value: FallbackValue, at now: Instant) {
        // Under the lock, so that the end of the outage either sees the value or prevents it.
        state.withLock { state in
            guard state.outages.values.contains(where: { $0.number == value.outage }) else { return }
            values.keep(value, at: now)
        }
    }

    private func probe(_ key: [UInt8], of primary: NodeID?, after pause: Duration) -> BackgroundRequest {
        BackgroundRequest(.update(LeaseClaim.look(at: key), concern: .one), after: pause) {
            [self] answer, _ in
            guard case .failed(let failure) = answer, GridCacheError(failure).isOutage else {
                end(of: primary)
                return nil
            }
            state.withLock { $0.outages[primary]?.hasFailed = true }
            return probe(key, of: primary, after: Self.probePause)
        }
    }

    private func end(of primary: NodeID?) {
        let outage = state.withLock { state in
            defer { exists.store(!state.outages.isEmpty, ordering: .relaxed) }
            return state.outages.removeValue(forKey: primary)
        }
        guard let outage else { return }
        values.removeAll(ofOutage: outage.number)
        if outage.isDegraded, replica.acceptsRequests { events.recovered(primary: primary?.name) }
    }

    private func primary(of key: [UInt8]) -> NodeID? {
        let table = replica.ownership.table
        return table.primary(of: KeySlot(of: key.span)).map { table.members[Int($0)].id }
    }
}

extension GridCacheError {
    /// Whether the cluster cannot answer now, but may a little later.
    var isOutage: Bool {
        switch self {
        case .timedOut, .ownersUnreachable, .overloaded, .notReady: true
        default: false
        }
    }
}
