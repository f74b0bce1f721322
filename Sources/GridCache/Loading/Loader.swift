internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore

/// Gets the values of the keys of one call that a read has not found: from another caller, or by taking the turn to load them.
///
///     queue in Flights ──► permit ──► LeaseClaim ──► found
///            ▲                            ├────────► granted, or unreachable ──► LoadRun
///            └──── woken by KeyWaits ◄────┴───────── busy
struct Loader: Sendable {
    private let entries: NamespaceEntries
    private let keys: [[UInt8]]
    private let tags: [TagID]
    /// Whether a value, or the absence of one, is of use to the caller.
    private let accepts: @Sendable ([UInt8]?) -> Bool
    private let load: LoadRun.Load

    private var cache: GridCache { entries.cache }
    private var options: NamespaceOptions { entries.options }
    private var flights: Flights { entries.state.flights }
    private var permits: LoadPermits { entries.state.permits }

    init(
        of entries: NamespaceEntries, keys: [[UInt8]], tags: [TagID],
        accepts: @escaping @Sendable ([UInt8]?) -> Bool, load: @escaping LoadRun.Load
    ) {
        self.entries = entries
        self.keys = keys
        self.tags = tags
        self.accepts = accepts
        self.load = load
    }

    /// The values of the keys with these indices; those whose turn this call gets at once are loaded together.
    func values(at indices: [Int]) async throws -> [[UInt8]?] {
        var findings =
            indices.count > 1 ? try await withCaller { try await loadTogether(indices, for: $0) } : [:]
        let rest = indices.filter { findings[$0] == nil }
        let found = try await rest.concurrentMap { index in
            do {
                return try await withCaller { try await finding(at: index, for: $0) }
            } catch {
                return try await staleFinding(at: index, after: error)
            }
        }
        for (index, finding) in zip(rest, found) { findings[index] = finding }
        for finding in findings.values { entries.state.count(finding.event) }
        return indices.map { findings[$0]?.value }
    }

    /// Reloads keys in the background, unless that is under way or no permit is free.
    func refresh(_ indices: [Int]) {
        let due = indices.filter { flights.beginRefresh(of: keys[$0]) }
        guard !due.isEmpty else { return }
        guard permits.take(limit: options.maximumConcurrentLoadCount) else {
            return flights.endRefresh(of: due.map { keys[$0] })
        }
        flights.run {
            let steps = await due.concurrentMap { index in
                await claim(index) { !entries.isDueForRefresh($0, at: $1) && finding(in: $0, at: $1) != nil }
            }
            var run = LoadRun(of: entries, load)
            for case (let index, .granted(let lease)) in zip(due, steps) { run.add(lease, at: index) }
            // A failure is counted, and the next read tries again.
            _ = await run.carryOut()
            flights.endRefresh(of: due.map { keys[$0] })
        }
    }

    // MARK: One key

    private func finding(at index: Int, for caller: Caller) async throws -> Finding {
        let (key, waits) = (keys[index], cache.replica.waits)
        var wait: KeyWaits.Wait?
        defer {
            flights.remove(caller, for: key)
            wait.map(waits.remove)
        }
        while true {
            if let shared = caller.takeFinding(), accepts(shared.value) { return shared }
            try caller.checkIsWaiting()
            switch flights.role(of: caller, for: key, at: cache.wall) {
            case .follow:
                await caller.alarm.wait()
            case .awaitUnleased(let limit):
                await cache.host.waitForNews(caller.alarm, atMost: limit)
            case .claim:
                switch try await takeTurn(at: index, for: caller, hasWaited: wait != nil) {
                case .found(let finding): return finding
                case .again: continue
                case .busy(let limit) where wait != nil:
                    await cache.host.waitForNews(caller.alarm, atMost: limit)
                // The next claim asks the primary for news.
                case .busy:
                    wait = waits.add(for: key, tags: tags) { [alarm = caller.alarm] _ in alarm.ring() }
                }
            }
        }
    }

    private enum Attempt {
        case found(Finding)
        case busy(for: Duration)
        case again
    }

    private func takeTurn(at index: Int, for caller: Caller, hasWaited: Bool) async throws -> Attempt {
        let (key, limit) = (keys[index], options.maximumConcurrentLoadCount)
        var number = flights.nextNumber()
        func serve(_ entry: FoundEntry) -> Attempt {
            guard var finding = finding(in: entry, at: cache.wall, hasWaited: hasWaited) else {
                return .again
            }
            if hasWaited, finding.event == .hit { finding.event = .miss }
            flights.share(finding, for: key, before: number)
            if entries.isDueForRefresh(entry, at: cache.wall) { refresh([index]) }
            return .found(finding)
        }
        if !permits.take(limit: limit) {
            // A remembered absence and a stale value need no permit.
            if let entry = await look(at: key), case .found(let finding) = serve(entry) {
                return .found(finding)
            }
            guard try await permits.wait(for: caller, limit: limit) else { return .again }
            number = flights.nextNumber()
        }
        var run = LoadRun(of: entries, load)
        let step = await claim(index) { finding(in: $0, at: $1, hasWaited: hasWaited) != nil }
        guard run.add(step, key: key, tags: tags, at: index) else {
            permits.giveBack()
            if case .found(let entry) = step { return serve(entry) }
            if case .busy(let limit) = step { return .busy(for: limit) }
            return .again
        }
        flights.remove(caller, for: key)
        return .found(Finding(value: try await run.carryOut(for: caller)[0]))
    }

    /// What a caller gets whose load has failed or timed out.
    private func staleFinding(at index: Int, after error: any Error) async throws -> Finding {
        let number = flights.nextNumber()
        // It is looked up now, because a delete or an invalidation may have ended it during the load.
        guard options.staleIfError > .zero, !Task.isCancelled, let entry = await look(at: keys[index]),
            let finding = finding(in: entry, at: cache.wall, staleFor: options.staleIfError)
        else {
            entries.state.count(.miss)
            throw error
        }
        flights.share(finding, for: keys[index], before: number)
        return finding
    }

    // MARK: Many keys

    /// Leaves out the keys that others are loading.
    private func loadTogether(_ indices: [Int], for caller: Caller) async throws -> [Int: Finding] {
        let limit = options.maximumConcurrentLoadCount
        guard try await permits.take(limit: limit) ? true : permits.wait(for: caller, limit: limit) else {
            return [:]
        }
        let steps = await indices.concurrentMap { index in
            await claim(index) { finding(in: $0, at: $1) != nil }
        }
        var (run, findings, due, wall) = (LoadRun(of: entries, load), [Int: Finding](), [Int](), cache.wall)
        for (index, step) in zip(indices, steps) where !run.add(step, key: keys[index], tags: tags, at: index)
        {
            guard case .found(let entry) = step else { continue }
            findings[index] = finding(in: entry, at: wall)
            if entries.isDueForRefresh(entry, at: wall) { due.append(index) }
        }
        defer { refresh(due) }
        let loaded = run.indices
        let found: [Finding]
        do {
            found = try await run.carryOut(for: caller).map { Finding(value: $0) }
        } catch {
            found = try await loaded.concurrentMap { try await staleFinding(at: $0, after: error) }
        }
        for (index, finding) in zip(loaded, found) { findings[index] = finding }
        return findings
    }

    // MARK: Steps

    private func withCaller<Output>(_ body: (Caller) async throws -> Output) async throws -> Output {
        let caller = Caller(number: flights.nextNumber(), timeout: options.timeout)
        let cancel = cache.host.schedule(after: options.timeout) { caller.timeOut() }
        defer { cancel() }
        return try await body(caller)
    }

    /// Returns any step but one to send.
    private func claim(_ index: Int, accepting isAcceptable: (FoundEntry, WallTime) -> Bool) async
        -> LeaseClaim.Step
    {
        var wall = cache.wall
        var claim = LeaseClaim(
            of: keys[index], tags: tags, staleWindow: options.staleWindow, for: options.leaseDuration,
            at: cache.replica, wall: wall)
        var step = claim.begin(at: wall)
        while case .send(let update) = step {
            let answer = await cache.perform(.update(update, concern: .one))
            wall = cache.wall
            step = claim.receive(answer, at: wall) { isAcceptable($0, wall) }
        }
        return step
    }

    private func look(at key: [UInt8]) async -> FoundEntry? {
        guard
            case .updated(let result) = await cache.perform(.update(LeaseClaim.look(at: key), concern: .one))
        else { return nil }
        return result.previous
    }

    /// What an entry gives the caller; `nil` when it has to be loaded.
    private func finding(
        in entry: FoundEntry, at wall: WallTime, staleFor bound: Duration? = nil, hasWaited: Bool = false
    ) -> Finding? {
        let finding: Finding? =
            switch entry.standing(at: wall) {
            case .fresh: Finding(value: entry.value, event: .hit)
            case .absent: Finding(value: nil, event: .hit)
            case .wasAbsent: hasWaited ? Finding(value: nil) : nil
            case .stale(let age) where age < bound ?? options.staleWhileRevalidate:
                Finding(value: entry.value, event: .staleHit)
            case .stale, .nothing: nil
            }
        return finding.flatMap { accepts($0.value) ? $0 : nil }
    }
}
