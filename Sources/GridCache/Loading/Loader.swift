internal import GridDeterminism
private import GridDriver
internal import GridNode
internal import GridReplication
internal import GridStore

/// The loader closure and the keys of one call, and the requests that the call sends to the primaries of those keys.
final class Loader: Sendable {
    /// Loads the keys with the given indices, and returns their results in that order.
    typealias Load = @Sendable ([Int]) async throws -> [LoadResult]

    /// Decodes a result for a key; returns `nil` if the caller cannot use it.
    typealias Accept = @Sendable (Finding, [UInt8]) -> Finding?

    /// What the primary of a key says.
    enum Reply: Sendable {
        /// The entry has a usable value, or shows a backoff.
        case settled(Caller.Outcome, FoundEntry)
        /// Another caller loads; ask again after this time at the latest.
        case busy(for: Duration)
        case granted(Lease)
        /// No load is running, and the caller has not claimed the lease.
        case free
        case unreachable
    }

    let entries: NamespaceEntries
    let keys: [[UInt8]]
    let tags: [TagID]
    /// Whether results may come with further tags.
    let choosesTags: Bool
    let accept: Accept
    let load: Load

    private let isAfterShutdown: Bool

    private var cache: GridCache { entries.cache }
    private var options: NamespaceOptions { entries.options }
    private var flights: Flights { entries.state.flights }

    init(
        of entries: NamespaceEntries, keys: [[UInt8]], tags: [TagID], choosesTags: Bool,
        accept: @escaping Accept, load: @escaping Load
    ) {
        self.entries = entries
        self.keys = keys
        self.tags = tags
        self.choosesTags = choosesTags
        self.accept = accept
        self.load = load
        isAfterShutdown = entries.cache.namespaceStates.waits.isShutDown
    }

    /// Loads, or waits for, the keys with these indices, which the first read has missed.
    func findings(at indices: [Int]) async throws -> [Finding] {
        try await withWait { wait in
            let scope = LoadScope.current
            try scope?.suspend(for: wait, keys: indices.map { keys[$0] }, of: cache)
            var search = LoadSearch(for: indices, with: self, within: wait)
            let outcome = await search.carryOut()
            await scope?.resume(after: wait)
            return try outcome.get()
        }
    }

    /// Reloads keys in the background, unless that is under way or no permit is free.
    func refresh(_ indices: [Int]) {
        let due = indices.filter { flights.beginRefresh(of: keys[$0]) }
        guard !due.isEmpty else { return }
        guard entries.state.permits.take(limit: options.maximumConcurrentLoadCount) else {
            return flights.endRefresh(of: due.map { keys[$0] })
        }
        flights.run { [self] in
            let replies = await due.concurrentMap { [self] index in
                await claim(index) { entry, wall in
                    backoff(in: entry, of: index, at: wall, hasWaited: false).map { .failure($0) }
                        ?? (entries.isDueForRefresh(entry, at: wall)
                            ? nil : finding(in: entry, of: index, at: wall).map { .success($0) })
                }
            }
            var run = LoadRun(of: self)
            for case (let index, .granted(let lease)) in zip(due, replies) { run.add(lease, at: index) }
            // A failure is counted, and a later read tries again.
            _ = await withTaskExecutorPreference(cache.loadExecutor) { [run] in await run.carryOut() }
            flights.endRefresh(of: due.map { keys[$0] })
        }
    }

    func withWait<Output>(_ body: (TimedWait) async throws -> Output) async rethrows -> Output {
        try await cache.namespaceStates.waits.withWait(
            of: options.timeout, on: cache.host, afterShutdown: isAfterShutdown, body)
    }

    // MARK: Asking the primary

    /// Reads a key or, with `claims`, claims its lease; a caller that `hasWaited` for a load accepts its absence or failure.
    func ask(about index: Int, claims: Bool, hasWaited: Bool) async -> Reply {
        func outcome(of entry: FoundEntry, at wall: WallTime) -> Caller.Outcome? {
            finding(in: entry, of: index, at: wall, hasWaited: hasWaited).map { .success($0) }
                ?? backoff(in: entry, of: index, at: wall, hasWaited: hasWaited).map { .failure($0) }
        }
        guard !claims else { return await claim(index, unless: outcome) }
        guard let entry = await look(at: index) else { return .free }
        let wall = cache.wall
        if let outcome = outcome(of: entry, at: wall) { return .settled(outcome, entry) }
        let rest = LeaseClaim.remainingLease(of: entry, at: wall, among: cache.replica.ownership)
        return rest.map { .busy(for: min($0, LeaseClaim.longestWait)) } ?? .free
    }

    /// The stale value for a caller whose load has failed or taken too long.
    ///
    /// It is looked up now, because a delete or an invalidation may have ended it during the load.
    func staleFinding(at index: Int) async -> Finding? {
        guard options.staleIfError > .zero, let entry = await look(at: index) else { return nil }
        return finding(in: entry, of: index, at: cache.wall, isFallback: true)
    }

    private func claim(_ index: Int, unless settle: (FoundEntry, WallTime) -> Caller.Outcome?) async -> Reply
    {
        var wall = cache.wall
        let lateAt = wall + options.leaseDuration / 2
        var claim = LeaseClaim(
            of: keys[index], tags: tags, staleWindow: options.staleWindow, for: options.leaseDuration,
            at: cache.replica, wall: wall)
        claim.keepsToken = true
        var (step, outcome) = (claim.begin(at: wall), Caller.Outcome?.none)
        // The loop ends, because a claim gives up after a few attempts.
        while true {
            switch step {
            case .send(let update):
                let (answer, isRepeated) = await entries.performWithRetries(.update(update, concern: .one))
                wall = cache.wall
                step = claim.receive(answer, isRepeated: isRepeated, at: wall) { entry in
                    outcome = settle(entry, wall)
                    return outcome != nil
                }
            case .found(let entry): return outcome.map { .settled($0, entry) } ?? .free
            case .granted(let lease):
                guard wall >= lateAt, !RequestUrgency.isUrgent else { return .granted(lease) }
                // The claim has waited behind a backlog, so the lease might end before its first renewal. Claim it again,
                // urgently.
                return await RequestUrgency.$isUrgent.withValue(true) {
                    _ = await cache.perform(.update(lease.release, concern: .one))
                    return await self.claim(index, unless: settle)
                }
            case .busy(let limit): return .busy(for: limit)
            case .failed: return .unreachable
            }
        }
    }

    private func look(at index: Int) async -> FoundEntry? {
        let answer = await cache.perform(.update(LeaseClaim.look(at: keys[index]), concern: .one))
        return if case .updated(let result) = answer { result.previous } else { nil }
    }

    // MARK: Judging an entry

    /// What an entry gives the caller; `nil` when it has to be loaded.
    private func finding(
        in entry: FoundEntry, of index: Int, at wall: WallTime, hasWaited: Bool = false,
        isFallback: Bool = false
    ) -> Finding? {
        let event: NamespaceState.Event = hasWaited ? .miss : .hit
        let bound = isFallback || entry.hasFailedLoad ? options.staleWindow : options.staleWhileRevalidate
        let finding: Finding? =
            switch entry.standing(at: wall) {
            case .fresh: Finding(content: .bytes(entry.value), event: event)
            case .absent: Finding(content: .absence, event: event)
            case .wasAbsent: hasWaited ? Finding(content: .absence) : nil
            case .stale(let age) where age < bound: Finding(content: .bytes(entry.value), event: .staleHit)
            case .stale, .nothing: nil
            }
        return finding.flatMap { accept($0, keys[index]) }
    }

    /// The error for a caller during a backoff: that of the latest load on this member, or else `loadFailed`.
    private func backoff(in entry: FoundEntry, of index: Int, at wall: WallTime, hasWaited: Bool) -> (
        any Error
    )? {
        guard entries.isBackingOff(entry, at: wall, hasWaited: hasWaited),
            let end = entry.failedLoads?.retryAt
        else {
            return nil
        }
        return flights.error(for: keys[index], token: entry.itemMark.writeStamp)
            ?? GridCacheError.loadFailed(
                key: String(decoding: keys[index], as: UTF8.self),
                retryAfter: max(end, wall).elapsed(since: wall))
    }
}
