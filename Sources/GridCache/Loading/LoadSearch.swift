internal import GridDeterminism
internal import GridNode

/// Gets the values that the first read of a call has missed: from other callers, or by loading them.
///
///     turn in Flights ──► permit ──► LeaseClaim ──► settled
///            ▲                           ├────────► granted, or unreachable ──► LoadRun
///            └──── woken by KeyWaits ◄───┴───────── busy
///
/// A key is *busy* while another caller holds its lease. A call for several keys that has found some busy claims again only when
/// none is. So it holds no lease while it waits, and loads all that failed loads have left in one call of its loader. In
/// ``Flights`` it focuses only on a busy key, or the callers behind it would wait for its other keys, too.
struct LoadSearch {
    /// What the caller waits for after a step.
    private enum Pause {
        case none
        /// An event in this process.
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
    private var flights: Flights { entries.flights }
    private var permits: LoadPermits { entries.state.permits }
    private var isSingle: Bool { indices.count == 1 }
    private var open: [Int] { indices.filter { findings[$0] == nil } }

    init(for indices: [Int], with loader: Loader, within wait: TimedWait) {
        self.loader = loader
        self.indices = indices
        caller = Caller(number: loader.entries.flights.nextNumber(), wait: wait)
    }

    /// Returns one result for each key, in their order.
    mutating func carryOut() async -> Result<[Finding], any Error> {
        let cancel = entries.options.softTimeout.map { time in
            let rest = (loader.deadline.start + time).elapsed(since: entries.cache.now)
            return entries.cache.host.schedule(after: rest) { [caller] in caller.noteSoftTimeout() }
        }
        if isSingle { flights.focus(caller, on: loader.keys[indices[0]]) }
        flights.add(caller, for: keys(at: indices))
        defer {
            cancel?()
            flights.remove(caller, for: keys(at: indices))
            leavePermitQueue()
            if let watched { entries.cache.replica.waits.remove(watched.wait) }
        }
        do {
            // The caller's timeout bounds this loop.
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

    /// Takes the results that loads and other callers have delivered, and throws if the wait was interrupted.
    private mutating func collect() async throws {
        let isOverdue = if case .loadTimedOut = caller.wait.interruption { true } else { false }
        switch caller.takeOwn(isOverdue: isOverdue) {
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
        guard !caller.takeSoftTimeout() else { return await takeStaleValues(of: open) }
        guard case .invalidation(let limit) = pause else { return await caller.wait.alarm.wait() }
        await entries.cache.host.waitForInvalidation(caller.wait.alarm, atMost: limit)
    }

    /// Uses the stale values of the failed keys; throws `error` if a key has none.
    private mutating func fallBack(_ failed: [Int], after error: any Error) async throws {
        if !Task.isCancelled { await takeStaleValues(of: failed.filter { findings[$0] == nil }) }
        if failed.contains(where: { findings[$0] == nil }) { throw error }
    }

    private mutating func takeStaleValues(of wanted: [Int]) async {
        let found = await wanted.concurrentMap(at: entries.cache) { [loader] in
            await loader.staleFinding(at: $0)
        }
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
        // Look before queuing: a cached absence, a stale value, a backoff and the wait for another's load need no permit.
        let pause = try await ask(claims: false)
        guard !isBlocked else { return pause }
        // A nested call goes first, so that its running loader finishes before further loaders begin.
        permits.enqueue(caller.wait, isUrgent: LoadScope.current != nil)
        isQueuedForPermit = true
        return .none
    }

    /// Asks the primaries about all open keys; a caller that `claims` them holds a permit, which its load takes or it returns.
    private mutating func ask(claims: Bool) async throws -> Pause {
        let (asked, number) = (open, flights.nextNumber())
        let replies = await asked.concurrentMap(at: entries.cache) { [loader, awaited] in
            await loader.ask(about: $0, claims: claims, hasWaited: awaited.contains($0))
        }
        var (run, due) = (LoadRun(of: loader), [Int]())
        var (busy, refused): ([(index: Int, limit: Duration)], [(index: Int, error: any Error)]) = ([], [])
        for (index, reply) in zip(asked, replies) {
            switch reply {
            case .settled(let outcome, let isDue):
                flights.share(outcome, for: loader.keys[index], before: number)
                switch outcome {
                case .success(let finding): findings[index] = finding
                case .failure(let error): refused.append((index, error))
                }
                if findings[index] != nil, isDue { due.append(index) }
            case .busy(let limit): busy.append((index, limit))
            case .granted(let lease): run.add(lease, at: index)
            case .unreachable:
                if entries.cache.now >= loader.deadline.end {
                    caller.wait.interrupt(with: .loadTimedOut(after: loader.deadline.timeout))
                }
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
        flights.run(on: entries.cache.loadExecutor) { [caller] in
            caller.finish(with: await run.carryOut(onLoad: caller.offer))
        }
    }

    /// Registers for a change of one busy key; the caller needs all of them, so watching one is enough.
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
        // Ask again at once, because only a request after this registration makes the primary send an invalidation.
        return .none
    }

    private mutating func leavePermitQueue() {
        if exchange(&isQueuedForPermit, with: false) { permits.withdraw(caller.wait) }
    }

    private func keys(at indices: [Int]) -> [[UInt8]] { indices.map { loader.keys[$0] } }
}
