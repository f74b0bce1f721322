private import GridCollections
internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore
internal import GridVersioning

/// The loader closure and the keys of one call, and what an entry means for that call.
final class Loader: Sendable {
    /// Loads the keys with the given indices, and returns their results in that order.
    typealias Load = @Sendable ([Int]) async throws -> [LoadResult]

    /// Decodes a result for a key; returns `nil` if the caller cannot use it.
    typealias Accept = @Sendable (Finding, [UInt8]) -> Finding?

    /// What the primary of a key says.
    enum Reply: Sendable {
        /// The entry has a usable value, or shows a backoff.
        case settled(Caller.Outcome, isDue: Bool)
        /// Another caller loads; ask again after this time at the latest.
        case busy(for: Duration)
        case granted(HeldLease)
        /// No load is running, and the caller has not claimed the lease.
        case free
        /// The cluster cannot answer, and this process has kept no result.
        case unreachable
    }

    let entries: NamespaceEntries
    let keys: [[UInt8]]
    let tags: [TagID]
    /// Whether results may come with further tags.
    let choosesTags: Bool
    let load: Load
    let deadline: LoadDeadline

    private let decode: Accept
    /// The version that the caller has named.
    private let floor: Version?
    private let isAfterShutdown: Bool
    private let requests: LeaseRequests

    private var cache: GridCache { entries.cache }
    private var options: NamespaceOptions { entries.options }
    private var flights: Flights { entries.flights }

    init(
        after read: FirstRead, keys: [[UInt8]], tags: [TagID], choosesTags: Bool,
        accept: @escaping Accept, load: @escaping Load
    ) {
        (entries, deadline, floor) = (read.entries, read.deadline, read.floor)
        self.keys = keys
        self.tags = tags
        self.choosesTags = choosesTags
        decode = accept
        requests = LeaseRequests(of: read.entries, tags: tags, floor: read.floor?.timestamp ?? .zero)
        self.load = load
        isAfterShutdown = read.entries.cache.namespaceStates.waits.isShutDown
    }

    /// Decodes a result for a key; returns `nil` if the caller cannot use it, or has named a later version.
    func accept(_ finding: Finding, _ key: [UInt8]) -> Finding? {
        finding.basis >= floor?.timestamp ?? .zero ? decode(finding, key) : nil
    }

    /// Loads, or waits for, the keys with these indices, which the first read has missed.
    func findings(at indices: [Int]) async throws -> [Finding] {
        try await withWait(spent: cache.now.elapsed(since: deadline.start)) { wait in
            let scope = LoadScope.current
            try scope?.suspend(for: wait, keys: indices.map { keys[$0] }, of: cache)
            let outcome: Result<[Finding], any Error>
            if let softTimeout = options.softTimeout, localStaleFindings(at: indices) != nil {
                outcome = await searchInBackground(for: indices, atMost: softTimeout)
            } else {
                var search = LoadSearch(for: indices, with: self, within: wait)
                outcome = await search.carryOut()
            }
            await scope?.resume(after: wait)
            if case .failure = outcome { entries.state.count(.miss, times: UInt64(indices.count)) }
            for finding in try outcome.get() { entries.state.count(finding.event) }
            return try outcome.get()
        }
    }

    /// Lets the search go on by itself after the soft timeout, which may pass while it waits for a silent primary.
    private func searchInBackground(for indices: [Int], atMost softTimeout: Duration) async
        -> Result<[Finding], any Error>
    {
        let spent = cache.now.elapsed(since: deadline.start)
        return await withWait(of: softTimeout, spent: spent) { soft in
            let found = Locked<Result<[Finding], any Error>?>(nil)
            let task = flights.run { [self] in
                // The caller's own wait ends when it returns.
                let outcome = await withWait(spent: spent) { wait in
                    var search = LoadSearch(for: indices, with: self, within: wait)
                    return await search.carryOut()
                }
                found.withLock { $0 = outcome }
                soft.alarm.ring()
            }
            // The search's timeout bounds this loop.
            while !Task.isCancelled {
                if let outcome = found.withLock({ $0 }) { return outcome }
                if case .loadTimedOut = soft.interruption, let stale = localStaleFindings(at: indices) {
                    return .success(stale)
                }
                await soft.alarm.wait()
            }
            task.cancel()
            return .failure(CancellationError())
        }
    }

    /// Reloads keys in the background, unless that is under way or no permit is free.
    func refresh(_ indices: [Int]) {
        let due = indices.filter { !isBypassing($0) && flights.beginRefresh(of: keys[$0]) }
        guard !due.isEmpty else { return }
        guard entries.state.permits.take(limit: options.maximumConcurrentLoadCount) else {
            return flights.endRefresh(of: due.map { keys[$0] })
        }
        flights.run { [self] in
            let replies = await due.concurrentMap(at: cache) { [self] index in
                await requests.claim(keys[index], within: CallLimit()) { entry, wall in
                    backoff(in: entry, of: index, at: wall, hasWaited: false).map { .failure($0) }
                        ?? (entries.isDueForRefresh(entry, at: wall)
                            ? nil : finding(in: entry, of: index, at: wall).map { .success($0) })
                }
            }
            var run = LoadRun(of: self, isRefresh: true)
            for case (let index, .granted(let lease)) in zip(due, replies) { run.add(lease, at: index) }
            let outcome = await withTaskExecutorPreference(cache.loadExecutor) { [run] in await run.carryOut()
            }
            // A later read tries again.
            if case .failure(let error) = outcome, error as? GridCacheError != .shutDown {
                cache.loadEvents.refreshFailed(in: entries.state.name, error)
            }
            flights.endRefresh(of: due.map { keys[$0] })
        }
    }

    func withWait<Output>(
        of timeout: Duration? = nil, spent: Duration = .zero, _ body: (TimedWait) async throws -> Output
    ) async rethrows -> Output {
        try await cache.namespaceStates.waits.withWait(
            of: timeout ?? options.timeout, spent: spent, on: cache.host, afterShutdown: isAfterShutdown, body
        )
    }

    // MARK: Asking the primary

    /// Reads a key or, with `claims`, claims its lease; a caller that `hasWaited` for a load accepts its absence or failure.
    func ask(about index: Int, claims: Bool, hasWaited: Bool) async -> Reply {
        func outcome(of entry: FoundEntry, at wall: WallTime) -> Caller.Outcome? {
            finding(in: entry, of: index, at: wall, hasWaited: hasWaited).map { .success($0) }
                ?? backoff(in: entry, of: index, at: wall, hasWaited: hasWaited).map { .failure($0) }
        }
        let limit = deadline.limit(at: cache.now)
        guard !isBypassing(index) else { return fallback(at: index) ?? (claims ? .unreachable : .free) }
        guard !claims else {
            let reply = await requests.claim(keys[index], within: limit, unless: outcome)
            return if case .unreachable = reply { fallback(at: index) ?? reply } else { reply }
        }
        guard let entry = await requests.look(at: keys[index], within: limit) else { return .free }
        let (wall, seen) = (cache.wall, entries.seen(entry))
        if let outcome = outcome(of: seen, at: wall) {
            return .settled(outcome, isDue: entries.needsRefresh(seen))
        }
        let rest = LeaseClaim.remainingLease(of: entry, at: wall, among: cache.replica.ownership)
        return rest.map { .busy(for: min($0, LeaseClaim.longestWait)) } ?? .free
    }

    /// The stale value for a caller whose load has failed or taken too long.
    ///
    /// It is looked up now, because a delete or an invalidation may have ended it during the load.
    func staleFinding(at index: Int) async -> Finding? {
        guard options.staleIfError > .zero else { return nil }
        if let finding = localStaleFindings(at: [index])?.first { return finding }
        let now = cache.now
        let limit = CallLimit(deadline: max(now + cache.sender.graceTime, deadline.end))
        guard !isBypassing(index), let entry = await requests.look(at: keys[index], within: limit) else {
            return nil
        }
        return finding(in: entries.seen(entry), of: index, at: cache.wall, isFallback: true)
    }

    /// The stale values of these keys, if this member's memory has them all.
    private func localStaleFindings(at indices: [Int]) -> [Finding]? {
        let findings = indices.compactMap { index in
            entries.localEntry(named: keys[index]).flatMap {
                finding(in: entries.seen($0), of: index, at: cache.wall, isFallback: true)
            }
        }
        return findings.count == indices.count ? findings : nil
    }

    private func isBypassing(_ index: Int) -> Bool {
        cache.outages.bypasses(keys[index], patience: deadline.patience, at: cache.now)
    }

    private func fallback(at index: Int) -> Reply? {
        let finding = entries.fallbackFinding(named: keys[index]).flatMap { accept($0, keys[index]) }
        return finding.map { .settled(.success($0), isDue: false) }
    }

    // MARK: Judging an entry

    /// What an entry gives the caller; `nil` when it has to be loaded.
    private func finding(
        in entry: FoundEntry, of index: Int, at wall: WallTime, hasWaited: Bool = false,
        isFallback: Bool = false
    ) -> Finding? {
        guard let finding = entries.finding(in: entry, at: wall, hasWaited: hasWaited, isFallback: isFallback)
        else { return nil }
        // The write that the caller has named may be an edit, which keeps the basis.
        return entry.version == floor ? decode(finding, keys[index]) : accept(finding, keys[index])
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
