import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridWire

/// The messages and reports that one member has yet to confirm, and the route that they take.
///
/// One batch is in flight at a time, and a retry begins with the same message, so a change of the route cannot reorder them. While
/// the member does not answer directly, batches go through an ``Intermediary``.
struct MessageStream: Sendable {
    private struct Entry: Sendable {
        let numbered: NumberedMessage
        let releasedAt: Instant
    }

    private struct Report: Sendable {
        let report: ClientReport
        let query: ClusterQueryID
    }

    private struct Flight: Sendable {
        let request: PeerRequest.Key
        let address: NodeAddress
        let sentAt: Instant
        let lastNumber: UInt64
        let reportNumber: UInt64?
    }

    /// Names the member; it is replaced when the member comes back, or at another address.
    let outbox: Outbox
    private(set) var byteCount = 0
    /// Whether the member had any subscriber when it last answered.
    private(set) var hasSubscribers = true
    /// Whether no route has worked lately; nobody waits for such a member.
    private(set) var isOutOfReach = false
    /// When ``advance(at:_:over:now:)`` is due.
    private(set) var dueAt = Instant.distantFuture

    private var entries = Queue<Entry>()
    private var reports: [Report] = []
    private var flight: Flight?
    private var prefersDetour = false
    /// Grows with each detour that failed: another member is asked then.
    private var attempt = 0
    private var pausedUntil = Instant.zero

    init(beside outbox: Outbox) { self.outbox = outbox }

    private var address: NodeAddress { outbox.address }

    var isEmpty: Bool { entries.isEmpty && reports.isEmpty }

    var firstNumber: UInt64? { entries.elements.first?.numbered.number }

    mutating func append(_ numbered: NumberedMessage, at now: Instant) {
        entries.append(Entry(numbered: numbered, releasedAt: now))
        byteCount += numbered.message.footprint
    }

    /// Adds a report, which overtakes the messages; `query` completes when the member has it, or is out of reach.
    mutating func append(_ report: ClientReport, answering query: ClusterQueryID) {
        reports.append(Report(report: report, query: query))
    }

    /// Supervises the batch in flight, or sends the next one.
    mutating func advance(
        at replica: Replica, _ configuration: DataPlaneConfiguration, over rpc: inout PeerRPC, now: Moment
    ) {
        supervise(configuration, over: &rpc, at: now)
        if flight == nil, !isEmpty, pausedUntil <= now.instant {
            if rpc.links.isConnected(to: address), !rpc.isSilent(address, at: now) { isOutOfReach = false }
            sendBatch(at: replica, configuration, over: &rpc, now: now)
        }
        if isOutOfReach {
            // A report that is due is sent first, since only an answer shows that the member is back.
            if flight?.sentAt != now.instant { endReports(over: &rpc) }
            let (bound, limit) = (configuration.batchTimeout, replica.publications.maximumByteCount / 4)
            drop(at: replica) { $0.releasedAt + bound <= now.instant || $1 > limit }
        }
        dueAt =
            flight != nil
            ? now.instant + configuration.probeDelay
            : isEmpty ? .distantFuture : max(pausedUntil, now.instant)
    }

    /// Takes the answer to the batch in flight; `nil` if there will be none.
    mutating func receive(
        _ receipt: MessageReceipt?, _ configuration: DataPlaneConfiguration, over rpc: inout PeerRPC,
        at now: Instant
    ) {
        guard let flight = flight.take() else { return }
        guard let receipt, receipt.hasArrived else {
            // The first failure of the direct route may be that of one connection, so it is retried at once.
            guard flight.address != address || exchange(&prefersDetour, with: true) else { return }
            return pause(configuration, at: now)
        }
        (isOutOfReach, hasSubscribers, prefersDetour) = (
            false, receipt.hasSubscribers, flight.address != address
        )
        while let first = entries.elements.first, first.numbered.number <= flight.lastNumber { removeFirst() }
        guard let first = reports.first, first.report.number == flight.reportNumber else { return }
        var results = ClusterQueryResults()
        (results.answer, results.counted) = (
            receipt.counted == nil ? .serves(nil) : .adopted, receipt.counted
        )
        rpc.effects.completedQueries.append(
            CompletedQuery(clusterQuery: reports.removeFirst().query, result: .success(results)))
    }

    /// Gives up everything, because the member has gone.
    mutating func close(at replica: Replica, over rpc: inout PeerRPC) {
        if let flight = flight.take() { rpc.take(flight.request) }
        endReports(over: &rpc)
        drop(at: replica) { _, _ in true }
    }

    // MARK: Sending

    private mutating func supervise(
        _ configuration: DataPlaneConfiguration, over rpc: inout PeerRPC, at now: Moment
    ) {
        guard let flight, case let age = now.instant.elapsed(since: flight.sentAt),
            age >= configuration.probeDelay
        else { return }
        rpc.probe(flight.address, at: now)
        // The member in between may wait much longer for a silent one.
        if flight.address != address, age >= configuration.failoverTimeout { isOutOfReach = true }
        // A member that answers probes is only busy, or behind a slow link.
        guard rpc.isSilent(flight.address, at: now) || age >= configuration.batchTimeout * 6 else { return }
        rpc.take(flight.request)
        receive(nil, configuration, over: &rpc, at: now.instant)
    }

    private mutating func sendBatch(
        at replica: Replica, _ configuration: DataPlaneConfiguration, over rpc: inout PeerRPC, now: Moment
    ) {
        guard let route = route(in: replica.ownership, over: &rpc, at: now) else {
            return pause(configuration, at: now.instant)
        }
        var batch = MessageBatch(stream: replica.publications.stream)
        batch.report = reports.first?.report
        var room = rpc.window(to: address).batchCount * configuration.batchByteLimit
        for entry in entries.elements.prefix(MessageBatch.maximumCount) {
            room -= entry.numbered.message.footprint
            guard room >= 0 || batch.messages.isEmpty && batch.report == nil else { break }
            batch.messages.append(entry.numbered)
        }
        let (source, member) = (rpc.links.local.node, outbox.peer)
        let request = rpc.ask(route, kind: DataKind.messages, purpose: .messages(member), at: now) {
            $0.write(source)
            $0.write(member)
            $0.write(batch)
        }
        // The connection is full.
        guard let request else { return pausedUntil = now.instant + configuration.probeDelay }
        flight = Flight(
            request: request, address: route, sentAt: now.instant,
            lastNumber: batch.messages.last?.number ?? 0,
            reportNumber: batch.report?.number)
    }

    /// The member itself if it answers, or else one that may reach it; `nil` if there is none.
    private func route(in ownership: Ownership, over rpc: inout PeerRPC, at now: Moment) -> NodeAddress? {
        let isPossible = rpc.mayAnswer(address, at: now)
        if isPossible, !prefersDetour || rpc.links.isConnected(to: address) { return address }
        // The probe makes a new connection, and ends the detour when it is answered.
        rpc.probe(address, at: now)
        let intermediary = Intermediary.choose(for: outbox, attempt: attempt, in: ownership) {
            rpc.mayAnswer($0.address, at: now)
        }
        return intermediary ?? (isPossible ? address : nil)
    }

    // MARK: Giving up

    private mutating func pause(_ configuration: DataPlaneConfiguration, at now: Instant) {
        (isOutOfReach, pausedUntil, attempt) = (true, now + configuration.retryDelay, attempt + 1)
    }

    private mutating func endReports(over rpc: inout PeerRPC) {
        for report in exchange(&reports, with: []) {
            rpc.effects.completedQueries.append(
                CompletedQuery(clusterQuery: report.query, result: .success(ClusterQueryResults())))
        }
    }

    /// Drops the oldest messages while `isDue`, which is also given the bytes that wait.
    private mutating func drop(at replica: Replica, while isDue: (Entry, Int) -> Bool) {
        var count = 0
        while let first = entries.elements.first, isDue(first, byteCount) {
            if hasSubscribers || first.numbered.reportNumber != NumberedMessage.anyReport { count += 1 }
            removeFirst()
        }
        if count > 0 { replica.publications.countDropped(count) }
    }

    private mutating func removeFirst() { byteCount -= entries.popFirst()?.numbered.message.footprint ?? 0 }
}
