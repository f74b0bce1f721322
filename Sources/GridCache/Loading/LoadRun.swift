internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore

/// One call of a loader, for the keys whose turn a caller has, and what becomes of its results; it holds one permit.
struct LoadRun: Sendable {
    /// Is given the indices of keys, and returns their values in that order.
    typealias Load = @Sendable ([Int]) async throws -> [[UInt8]?]

    private enum Turn: Sendable {
        case leased(Lease)
        /// The cluster could not be reached: the result is shared in this process, and not stored.
        case unleased(key: [UInt8], number: UInt64, KeyWaits.Wait)
    }

    private(set) var indices: [Int] = []

    private let entries: NamespaceEntries
    private let load: Load
    private var turns: [Turn] = []

    private var cache: GridCache { entries.cache }
    private var flights: Flights { entries.state.flights }

    init(of entries: NamespaceEntries, _ load: @escaping Load) {
        self.entries = entries
        self.load = load
    }

    mutating func add(_ lease: Lease, at index: Int) {
        indices.append(index)
        turns.append(.leased(lease))
    }

    /// Takes the turn that a claim has ended with; returns `false` when it is another caller's, or nobody needs it.
    mutating func add(_ step: LeaseClaim.Step, key: [UInt8], tags: [TagID], at index: Int) -> Bool {
        switch step {
        case .send, .found, .busy:
            return false
        case .granted(let lease):
            add(lease, at: index)
        case .failed:
            let (wall, flights) = (cache.wall, flights)
            guard
                let number = flights.beginUnleased(
                    for: key, at: wall, until: wall + entries.options.leaseDuration)
            else { return false }
            let wait = cache.replica.waits.add(for: key, tags: tags) { cause in
                if cause == .change { flights.endUnleased(number, for: key) }
            }
            indices.append(index)
            turns.append(.unleased(key: key, number: number, wait))
        }
        return true
    }

    /// Loads in a task of its own, and waits for that as long as the caller does.
    func carryOut(for caller: Caller) async throws -> [[UInt8]?] {
        flights.run { caller.finish(with: await carryOut()) }
        return try await caller.outcome()
    }

    /// Loads, gives the permit back, and stores the results or passes the turns on.
    func carryOut() async -> Result<[[UInt8]?], any Error> {
        let state = entries.state
        guard !turns.isEmpty else {
            state.permits.giveBack()
            return .success([])
        }
        let (began, start) = (flights.nextNumber(), cache.wall)
        let loading = Task { [load, indices] in try await load(indices) }
        let cancelTimer = cache.host.schedule(after: entries.options.timeout) { loading.cancel() }
        var result = await loading.result
        cancelTimer()
        if case .failure(is CancellationError) = result, loading.isCancelled {
            result = .failure(GridCacheError.loadTimedOut(after: entries.options.timeout))
        }
        state.permits.giveBack()
        state.count(.load)
        state.count(.loadMillisecond, times: cache.wall.elapsed(since: start).wholeMilliseconds)
        // The error goes to the caller.
        let values = try? result.get()
        if values == nil { state.count(.loadFailure) }
        _ = await Array(turns.indices).concurrentMap { position in
            await finish(turns[position], with: values.map { Finding(value: $0[position]) }, begunAt: began)
        }
        return result
    }

    /// Callers that arrived before the load `began` may have its result whatever has happened since.
    private func finish(_ turn: Turn, with finding: Finding?, begunAt began: UInt64) async {
        let now = flights.nextNumber()
        switch turn {
        case .leased(let lease):
            guard let finding else {
                _ = await perform(lease.release)
                return
            }
            let isCurrent = await store(finding.value, under: lease)
            flights.share(finding, for: lease.key, before: isCurrent ? now : began)
        case .unleased(let key, let number, let wait):
            if let finding {
                entries.state.count(.storeFailure)
                flights.share(
                    finding, for: key, before: flights.isCurrent(unleased: number, for: key) ? now : began)
            }
            cache.replica.waits.remove(wait)
            flights.endUnleased(number, for: key)
        }
    }

    /// Returns whether the lease was still in force.
    private func store(_ value: [UInt8]?, under lease: Lease) async -> Bool {
        guard !cache.replica.tags.fences.covers(lease.label) else {
            entries.state.count(.overtakenLoad)
            _ = await perform(lease.release)
            return false
        }
        // Without negative caching, not even a member whose clock is behind is to believe it.
        let absenceEnd =
            entries.options.negativeTimeToLive.map { cache.wall + $0 } ?? cache.wall - .seconds(1)
        let fill =
            value.map {
                lease.fill(
                    with: $0, expiry: cache.expiryChange(entries.expiry, of: lease.key, mayBeStale: true))
            }
            ?? lease.fill(withAbsenceUntil: absenceEnd)
        guard let isApplied = await perform(fill) else {
            entries.state.count(.storeFailure)
            return await perform(lease.release) == true
        }
        if !isApplied { entries.state.count(.overtakenLoad) }
        return isApplied
    }

    /// Returns whether the update was applied; `nil` when it has failed.
    private func perform(_ update: EntryUpdate) async -> Bool? {
        let answer = await cache.perform(.update(update, concern: cache.options.writeConcern.core))
        return if case .updated(let result) = answer { result.isApplied } else { nil }
    }
}
