private import GridCollections
internal import GridDeterminism
internal import GridNode
internal import GridStore
private import GridVersioning

/// One call of a loader for the keys that a caller may load, and the storing of its results; it holds one permit.
struct LoadRun: Sendable {
    private typealias Outcome = Result<[LoadResult], any Error>

    private enum Turn: Sendable {
        case leased(HeldLease)
        /// The cluster cannot answer: the result is shared in this process, and kept while that outage lasts.
        case unleased(number: UInt64, EntryLabel, KeyWaits.Wait, outage: UInt64?)

        var label: EntryLabel {
            switch self {
            case .leased(let held): held.lease.label
            case .unleased(_, let label, _, _): label
            }
        }
    }

    /// How often a lease is renewed within its duration.
    private static let renewalsPerLease = 3

    private(set) var indices: [Int] = []

    private let loader: Loader
    private let isRefresh: Bool
    private var turns: [Turn] = []

    private var entries: NamespaceEntries { loader.entries }
    private var cache: GridCache { entries.cache }
    private var flights: Flights { entries.flights }

    init(of loader: Loader, isRefresh: Bool = false) { (self.loader, self.isRefresh) = (loader, isRefresh) }

    mutating func add(_ lease: HeldLease, at index: Int) {
        indices.append(index)
        turns.append(.leased(lease))
    }

    /// Adds a key to load without a lease, unless another caller of this process is doing that.
    mutating func addUnleased(at index: Int) {
        let (key, flights) = (loader.keys[index], flights)
        guard let number = flights.beginUnleased(for: key) else { return }
        let wait = cache.replica.waits.add(for: key, tags: loader.tags) { cause in
            if cause == .change { flights.endUnleased(number, for: key) }
        }
        let label = cache.replica.tags.label(loader.tags, staleWindow: .zero, at: cache.wall)
        indices.append(index)
        turns.append(.unleased(number: number, label, wait, outage: cache.outages.degrade(key)))
    }

    /// Runs the loader, gives the permit back, and stores the results or releases the leases.
    ///
    /// Call it on the member's load executor, so that the leases are renewed and filled while the cooperative pool is busy. The
    /// loader has a task of its own, which runs in that pool. `onLoad` gets the results before they are stored.
    consuming func carryOut(onLoad: ([Finding]) -> Void = { _ in }) async -> Result<[Finding], any Error> {
        let state = entries.state
        guard let basis = turns.map(\.label.basis).max() else {
            state.permits.giveBack()
            return .success([])
        }
        // However long the load takes, its results are checked against the fences that have risen meanwhile.
        let collector = cache.replica.tags.collector
        let hold = collector.hold()
        defer { collector.release(hold) }
        if loader.choosesTags { cache.replica.tags.fences.noteForAllTags(basis: basis) }
        let (began, start) = (flights.nextNumber(), cache.wall)
        let attempts = indices.map { cache.changeAttempts.add(for: loader.keys[$0]) }
        defer { for watch in attempts { cache.changeAttempts.remove(watch) } }
        let (outcome, abandoned) = await loader.withWait { await load(within: $0) }
        state.count(.load)
        state.count(.loadMillisecond, times: cache.wall.elapsed(since: start).wholeMilliseconds)
        if case .failure = outcome { state.count(.loadFailure) }
        let findings = outcome.map { $0.map { Finding(content: $0.content, basis: basis) } }
        if case .success(let found) = findings { onLoad(found) }
        let run = self
        await run.finish(with: outcome, begunAt: began, attempts: attempts)
        if let abandoned { run.storeLateResults(of: abandoned, begunAt: began) }
        return findings
    }

    /// Renews the leases until the loader returns or `wait` is interrupted; a loader that has timed out is `abandoned`.
    private mutating func load(within wait: TimedWait) async -> (Outcome, abandoned: Task<Outcome, Never>?) {
        let scope = LoadScope(of: entries, keys: indices.map { loader.keys[$0] })
        defer { scope.end() }
        if let error = wait.interruption { return (.failure(error), nil) }
        let returned = Locked<Outcome?>(nil)
        let loading = Task { [load = hookedLoad] in
            let outcome: Outcome
            do {
                outcome = .success(try await LoadScope.$current.withValue(scope) { try await load() })
            } catch {
                outcome = .failure(error)
            }
            returned.withLock { $0 = outcome }
            wait.alarm.ring()
            return outcome
        }
        while true {
            if let outcome = returned.withLock({ $0 }) { return (outcome, nil) }
            if let error = wait.interruption {
                loading.cancel()
                return (.failure(error), error == .shutDown ? nil : loading)
            }
            let interval = entries.options.leaseDuration / Self.renewalsPerLease
            let cancel = cache.host.schedule(after: interval) { wait.alarm.ring() }
            await wait.alarm.wait()
            cancel()
            guard wait.interruption == nil, returned.withLock({ $0 == nil }) else { continue }
            turns = await turns.concurrentMap(at: cache) { turn in
                guard case .leased(let held) = turn else { return turn }
                return .leased(await held.renewed())
            }
        }
    }

    /// The call of the loader, within the member's hook.
    private var hookedLoad: @Sendable () async throws -> [LoadResult] {
        let load: @Sendable () async throws -> [LoadResult] = { [load = loader.load, indices] in
            try await load(indices)
        }
        guard let hook = cache.loadHook else { return load }
        let call = LoaderCall(
            namespace: entries.state.name, keys: indices.map { entries.key(named: loader.keys[$0]) },
            isRefresh: isRefresh,
            isDegraded: turns.contains { if case .unleased = $0 { true } else { false } }, loader: load)
        return { try await hook.run(call) }
    }

    /// Stores the results of a loader that has timed out, but ignores its cancellation and is still the first to finish.
    private func storeLateResults(of loading: Task<Outcome, Never>, begunAt began: UInt64) {
        Task {
            guard case .success(let results) = await loading.value else { return }
            await finish(with: .success(results), begunAt: began)
        }
    }

    private func finish(with outcome: Outcome, begunAt began: UInt64, attempts: [ChangeAttempts.Watch]? = nil)
        async
    {
        _ = await Array(turns.indices).concurrentMap(at: cache) { position in
            await finish(
                at: position, with: outcome.map { $0[position] }, begunAt: began, attempts?[position])
        }
    }

    /// Stores and shares one result; callers that arrived before the load `began` get it even if a change has overtaken it.
    private func finish(
        at position: Int, with outcome: Result<LoadResult, any Error>, begunAt began: UInt64,
        _ attempts: ChangeAttempts.Watch?
    )
        async
    {
        let (key, now) = (loader.keys[indices[position]], flights.nextNumber())
        func share(_ result: LoadResult, isCurrent: Bool) {
            flights.share(
                .success(Finding(content: result.content, basis: turns[position].label.basis)), for: key,
                before: isCurrent ? now : began)
        }
        switch (turns[position], outcome) {
        case (.leased(var held), .success(let result)):
            guard await !held.store(result, share: { share(result, isCurrent: $0) }) else { return }
            // Callers that have arrived during the load take the result if they find the cluster silent too.
            let watch = KeyWatch(of: key, tags: held.lease.label.tags, in: cache.replica.waits)
            if attempts?.hasAttempt == false, let outage = cache.outages.number(of: key) {
                entries.keepAsFallback(result, named: key, behind: held.lease.label, outage: outage, watch)
            }
            flights.wakeCallers(of: key)
        case (.leased(var held), .failure(let error)):
            await held.fail(with: error)
        case (.unleased(let number, var label, let wait, let outage), .success(let result)):
            entries.state.count(.storeFailure)
            label.tags = result.tags ?? label.tags
            // The watch begins before the check, so that one of them sees any change.
            let watch = KeyWatch(of: key, tags: label.tags, in: cache.replica.waits)
            let isCurrent =
                flights.isCurrent(unleased: number, for: key)
                && !cache.replica.tags.fences.mayCover(loaded: label)
            if isCurrent, let outage {
                entries.keepAsFallback(result, named: key, behind: label, outage: outage, watch)
            }
            share(result, isCurrent: isCurrent)
            cache.replica.waits.remove(wait)
            flights.endUnleased(number, for: key)
        case (.unleased(let number, _, let wait, _), .failure(let error)):
            cache.replica.waits.remove(wait)
            flights.endUnleased(number, for: key, error: error)
        }
    }
}
