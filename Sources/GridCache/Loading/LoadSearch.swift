internal import GridNode

/// Gets the values of the keys of one call that a read has not found: from other callers, or by taking the turn to load them.
///
///     turn in Flights ──► permit ──► LeaseClaim ──► settled
///            ▲                           ├────────► granted, or unreachable ──► LoadRun
///            └──── woken by KeyWaits ◄───┴───────── busy
///
/// A caller of several keys that has found some busy claims again only when none is. So it loads together what a failed
/// load has left, and holds no lease while it waits. In ``Flights`` it focuses only on a key that is busy, or the callers behind it
/// would wait for its other keys, too.
struct LoadSearch {
    /// What the caller waits for after a step.
    private enum Pause {
        case none
        /// Something that happens in this process.
        case alarm
        case invalidation(atMost: Duration)
    }

    private let loader: Loader
    private let caller: Caller
    private let indices: [Int]
    private var findings: [Int: Finding] = [:]
    /// The keys of its own load, while that runs.
    private var loading: [Int] = []
    /// The keys that it has found busy.
    private var awaited: Set<Int> = []
    /// The busy key whose change wakes it.
    private var watched: (index: Int, wait: KeyWaits.Wait)?
    /// Whether a key was busy when it asked last.
    private var isBlocked = false
    private var isQueuedForPermit = false

    private var entries: NamespaceEntries { loader.entries }
    private var flights: Flights { entries.state.flights }
    private var permits: LoadPermits { entries.state.permits }
    private var isSingle: Bool { indices.count == 1 }
    private var open: [Int] { indices.filter { findings[$0] == nil } }

    init(for indices: [Int], with loader: Loader, within wait: TimedWait) {
        self.loader = loader
        self.indices = indices
        caller = Caller(number: loader.entries.state.flights.nextNumber(), wait: wait)
    }

    /// Returns something for every key, in their order.
    mutating func carryOut() async -> Result<[Finding], any Error> {
        let cancel = entries.options.softTimeout.map { time in
            entries.cache.host.schedule(after: time) { [caller] in caller.losePatience() }
        }
        if isSingle { flights.focus(caller, on: loader.keys[indices[0]]) }
        flights.add(caller, for: keys(at: indices))
        defer {
            cancel?()
            flights.remove(caller, for: keys(at: indices))
            leavePermitQueue()
            if let watched { entries.cache.replica.waits.remove(watched.wait) }
            for index in indices { entries.state.count(findings[index]?.event ?? .miss) }
        }
        do {
            // The timeout ends it.
            while true {
                try await collect()
                guard !open.isEmpty else { return .success(indices.compactMap { findings[$0] }) }
                await wait(for: try await step())
            }
        } catch {
            return .failure(error)
        }
    }

    // MARK: Waiting

    /// Takes what loads and other callers have left, and ends the wait if it was interrupted.
    private mutating func collect() async throws {
        switch caller.takeOwn() {
        case .success(let found):
            for (index, finding) in zip(exchange(&loading, with: []), found) { findings[index] = finding }
        case .failure(let error): try await fallBack(exchange(&loading, with: []), after: error)
        case nil: break
        }
        let (shared, own) = (caller.takeShared(), Set(loading))
        for index in shared.isEmpty ? [] : open where !own.contains(index) {
            switch shared[loader.keys[index]] {
            case .success(let finding):
                findings[index] = loader.accept(finding, loader.keys[index])
                guard findings[index] == nil else { continue }
                leavePermitQueue()
                flights.add(caller, for: keys(at: [index]))
            case .failure(let error): try await fallBack([index], after: error)
            case nil: break
            }
        }
        do { if !open.isEmpty { try caller.wait.check() } } catch { try await fallBack(open, after: error) }
    }

    private mutating func wait(for pause: Pause) async {
        if case .none = pause { return }
        guard !caller.takeImpatience() else { return await takeStaleValues(of: open) }
        guard case .invalidation(let limit) = pause else { return await caller.wait.alarm.wait() }
        await entries.cache.host.waitForInvalidation(caller.wait.alarm, atMost: limit)
    }

    /// Settles keys with their stale values, or throws `error`.
    private mutating func fallBack(_ failed: [Int], after error: any Error) async throws {
        if !Task.isCancelled { await takeStaleValues(of: failed.filter { findings[$0] == nil }) }
        if failed.contains(where: { findings[$0] == nil }) { throw error }
    }

    private mutating func takeStaleValues(of wanted: [Int]) async {
        let found = await wanted.concurrentMap { [loader] in await loader.staleFinding(at: $0) }
        for (index, finding) in zip(wanted, found) { findings[index] = finding }
    }

    // MARK: Asking

    private mutating func step() async throws -> Pause {
        let needed = isBlocked ? open.filter { $0 == watched?.index } : open
        guard loading.isEmpty, flights.isTurn(of: caller, for: keys(at: needed)) else {
            leavePermitQueue()
            return .alarm
        }
        guard isSingle || !isBlocked else { return try await ask(claims: false) }
        if permits.take(limit: entries.options.maximumConcurrentLoadCount, for: caller.wait) {
            leavePermitQueue()
            return try await ask(claims: true)
        }
        guard !isQueuedForPermit else { return .alarm }
        // A remembered absence, a stale value, a backoff and the wait for another's load need no permit.
        let pause = try await ask(claims: false)
        guard !isBlocked else { return pause }
        // A loader that waits for this call has begun already, and is to end before further ones begin.
        permits.enqueue(caller.wait, isUrgent: LoadScope.current != nil)
        isQueuedForPermit = true
        return .none
    }

    /// Asks about all open keys; a caller that `claims` them has a permit, which goes to its load or back.
    private mutating func ask(claims: Bool) async throws -> Pause {
        let (asked, number) = (open, flights.nextNumber())
        let replies = await asked.concurrentMap { [loader, awaited] in
            await loader.ask(about: $0, claims: claims, hasWaited: awaited.contains($0))
        }
        var (run, due) = (LoadRun(of: loader), [Int]())
        var (busy, refused): ([(index: Int, limit: Duration)], [(index: Int, error: any Error)]) = ([], [])
        for (index, reply) in zip(asked, replies) {
            switch reply {
            case .settled(let outcome, let entry):
                flights.share(outcome, for: loader.keys[index], before: number)
                switch outcome {
                case .success(let finding): findings[index] = finding
                case .failure(let error): refused.append((index, error))
                }
                if findings[index] != nil, entries.needsRefresh(entry) { due.append(index) }
            case .busy(let limit): busy.append((index, limit))
            case .granted(let lease): run.add(lease, at: index)
            case .unreachable:
                if !Task.isCancelled, caller.wait.interruption == nil { run.addUnleased(at: index) }
            case .free: break
            }
        }
        if claims { begin(run) }
        loader.refresh(due)
        if let error = refused.first?.error { try await fallBack(refused.map(\.index), after: error) }
        return watch(busy)
    }

    private mutating func begin(_ run: LoadRun) {
        guard !run.indices.isEmpty else { return permits.giveBack() }
        loading = run.indices
        flights.remove(caller, for: keys(at: loading))
        flights.run(on: entries.cache.loadExecutor) { [caller] in caller.finish(with: await run.carryOut()) }
    }

    /// Has the caller woken by one of the busy keys; it needs them all, so one is enough.
    private mutating func watch(_ busy: [(index: Int, limit: Duration)]) -> Pause {
        awaited.formUnion(busy.map(\.index))
        isBlocked = !busy.isEmpty
        let chosen = loading.isEmpty ? busy.first { $0.index == watched?.index } ?? busy.last : nil
        if !isSingle { flights.focus(caller, on: chosen.map { loader.keys[$0.index] }) }
        guard let (index, limit) = chosen else { return .none }
        guard index != watched?.index else { return .invalidation(atMost: limit) }
        let waits = entries.cache.replica.waits
        if let watched { waits.remove(watched.wait) }
        let wait = waits.add(for: loader.keys[index], tags: loader.tags) { [alarm = caller.wait.alarm] _ in
            alarm.ring()
        }
        watched = (index, wait)
        // The next question asks the primary for news.
        return .none
    }

    private mutating func leavePermitQueue() {
        if exchange(&isQueuedForPermit, with: false) { permits.withdraw(caller.wait) }
    }

    private func keys(at indices: [Int]) -> [[UInt8]] { indices.map { loader.keys[$0] } }
}
