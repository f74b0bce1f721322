internal import GridDeterminism
private import GridDriver
internal import GridNode
internal import GridReplication
internal import GridStore
internal import GridVersioning

/// The requests that one call with a loader sends to the primaries of its keys; it reports those without an answer as outages.
struct LeaseRequests: Sendable {
    /// How often a claim that times out is sent at most.
    private static let sendCount = 2

    private let entries: NamespaceEntries
    private let tags: [TagID]
    /// See ``GridNode/LeaseClaim/floor``.
    private let floor: HybridTimestamp

    private var cache: GridCache { entries.cache }
    private var options: NamespaceOptions { entries.options }

    init(of entries: NamespaceEntries, tags: [TagID], floor: HybridTimestamp) {
        (self.entries, self.tags, self.floor) = (entries, tags, floor)
    }

    /// Claims the lease, unless `settle` accepts the entry as this schema version sees it.
    func claim(
        _ key: [UInt8], within limit: CallLimit, unless settle: (FoundEntry, WallTime) -> Caller.Outcome?
    ) async -> Loader.Reply {
        var wall = cache.wall
        let lateAt = wall + options.leaseDuration / 2
        var claim = LeaseClaim(
            of: key, tags: tags, staleWindow: options.staleWindow, for: options.leaseDuration,
            at: cache.replica, wall: wall)
        (claim.keepsToken, claim.floor) = (true, floor)
        var (step, outcome, previous) = (claim.begin(at: wall), Caller.Outcome?.none, FoundEntry?.none)
        // The loop ends, because a claim gives up after a few attempts.
        while true {
            switch step {
            case .send(let update):
                guard let (result, isRepeated) = await send(update, of: claim, within: limit) else {
                    return .unreachable
                }
                wall = cache.wall
                if result.previous == nil, !result.isApplied { previous = nil }
                step = claim.receive(.updated(result), isRepeated: isRepeated, at: wall) {
                    cache.leftovers.isAbandonedClaim($0, of: key, at: wall)
                } accepting: { entry in
                    (previous, outcome) = (entry, settle(entries.seen(entry), wall))
                    return outcome != nil
                }
            case .found(let entry):
                return outcome.map { .settled($0, isDue: entries.needsRefresh(entries.seen(entry))) } ?? .free
            case .granted(let lease):
                guard wall >= lateAt, !RequestUrgency.isUrgent else {
                    return .granted(HeldLease(lease, over: previous, of: entries))
                }
                // The claim has waited behind a backlog, so the lease might end before its first renewal. Claim it again,
                // urgently.
                return await RequestUrgency.$isUrgent.withValue(true) {
                    guard await send(lease.release, of: claim, within: limit) != nil else {
                        return .unreachable
                    }
                    return await self.claim(key, within: limit, unless: settle)
                }
            case .busy(let limit): return .busy(for: limit)
            case .failed: return .unreachable
            }
        }
    }

    /// Sends a step of a claim; without an answer it returns `nil`, and any lease that the claim has got is released.
    private func send(_ update: EntryUpdate, of claim: LeaseClaim, within limit: CallLimit) async -> (
        UpdateResult, isRepeated: Bool
    )? {
        let start = cache.now
        guard !CallLimit.isCancelled, start < limit.deadline ?? .distantFuture else { return nil }
        var failure = GridCacheError.unanswered
        for count in 1...Self.sendCount {
            do {
                return (try await cache.decide(update, .one, within: limit), count > 1)
            } catch {
                failure = error
                // A timeout that comes late shows a stall of this member, and says little about the cluster.
                let now = cache.now
                guard case .timedOut = error, now > start + cache.options.writeTimeout * 5 / 4,
                    now < limit.deadline ?? .distantFuture
                else { break }
            }
        }
        entries.note(failure, for: update.key, since: start, within: limit)
        if failure.isCancellation || failure.isOutage, failure != .notReady {
            cache.leftovers.add(for: update.key, lasting: options.leaseDuration, isClaim: true, at: cache) {
                entry, _ in
                claim.lease(shownBy: entry)?.release
            }
        }
        return nil
    }

    /// The key's entry, if it has one and the primary answers.
    func look(at key: [UInt8], within limit: CallLimit) async -> FoundEntry? {
        let start = cache.now
        do {
            return try await cache.decide(LeaseClaim.look(at: key), .one, within: limit).previous
        } catch {
            entries.note(error, for: key, since: start, within: limit)
            return nil
        }
    }
}
