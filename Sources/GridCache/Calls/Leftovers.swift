private import GridCollections
internal import GridDeterminism
internal import GridNode
internal import GridReplication

/// Settles the locks and leases that a request without an answer may have left taken by nobody.
///
/// It looks at the key until the primary answers, and changes the entry if that is still this member's.
final class Leftovers: Sendable {
    /// Returns the change that settles `entry`, conditional on its version; `nil` if the entry is not the one left behind.
    ///
    /// It runs on a thread of the node.
    typealias Remedy = @Sendable (_ entry: FoundEntry, WallTime) -> EntryUpdate?

    private final class Leftover: Sendable {
        let key: [UInt8]
        let isClaim: Bool
        let remedy: Remedy

        init(key: [UInt8], isClaim: Bool, remedy: @escaping Remedy) {
            (self.key, self.isClaim, self.remedy) = (key, isClaim, remedy)
        }
    }

    /// How far the settling of one leftover has come.
    private struct Progress: Sendable {
        let leftover: Leftover
        /// The pauses before the looks that are still due.
        var pauses: ArraySlice<Duration>
        var attemptCount: Int
    }

    /// Further ones end with their leases.
    private static let maximumCount = 4_096
    private static let retryPause = Duration.milliseconds(100)

    private let state = Locked<(count: Int, byKey: [[UInt8]: [Leftover]])>((0, [:]))

    /// Begins to settle the entry of `key`, which ends by itself after `lifetime`.
    ///
    /// With `isClaim`, the remedy only releases a lease under which no load has begun.
    func add(
        for key: [UInt8], lasting lifetime: Duration, isClaim: Bool = false, at cache: GridCache,
        _ remedy: @escaping Remedy
    ) {
        let leftover = Leftover(key: key, isClaim: isClaim, remedy: remedy)
        let isAdded = state.withLock { state in
            guard state.count < Self.maximumCount else { return false }
            state.count += 1
            state.byKey[key, default: []].append(leftover)
            return true
        }
        guard isAdded else { return }
        // A look can overtake the request without an answer, so it is repeated for as long as that may be under way.
        let timeout = cache.options.writeTimeout
        let pauses = [Duration.zero, timeout / 50, timeout / 5, timeout]
        let attemptCount = Int(lifetime / Self.retryPause) + pauses.count
        if let first = look(Progress(leftover: leftover, pauses: pauses[...], attemptCount: attemptCount)) {
            cache.host.send(first)
        }
    }

    /// Whether `entry` is the lease of a claim that its caller has given up.
    func isAbandonedClaim(_ entry: FoundEntry, of key: [UInt8], at wall: WallTime) -> Bool {
        (state.withLock { $0.byKey[key] } ?? []).contains { $0.isClaim && $0.remedy(entry, wall) != nil }
    }

    /// Makes a last attempt at each, before the member leaves.
    func settle(at cache: GridCache, within limit: CallLimit) async {
        _ = await state.withLock { Array($0.byKey.values.joined()) }.concurrentMap(at: cache) { leftover in
            // After a failure the entry ends with its lease.
            guard
                let entry = try? await cache.decide(LeaseClaim.look(at: leftover.key), .one, within: limit)
                    .previous,
                let update = leftover.remedy(entry, cache.wall)
            else { return }
            _ = try? await cache.decide(update, .one, within: limit)
        }
    }

    private func look(_ progress: Progress, isRetry: Bool = false) -> BackgroundRequest? {
        guard let pause = progress.pauses.first, progress.attemptCount > 0 else { return end(progress) }
        var next = progress
        next.attemptCount -= 1
        let request = CacheRequest.update(LeaseClaim.look(at: progress.leftover.key), concern: .one)
        return BackgroundRequest(request, after: isRetry ? Self.retryPause : pause) {
            [self, next] answer, wall in
            guard case .updated(let result) = answer else { return retry(next, after: answer) }
            guard let update = result.previous.flatMap({ next.leftover.remedy($0, wall) }) else {
                var next = next
                next.pauses.removeFirst()
                return look(next)
            }
            return BackgroundRequest(.update(update, concern: .one)) { [self] answer, _ in
                guard case .updated(let result) = answer, result.isApplied else {
                    return retry(next, after: answer)
                }
                return end(next)
            }
        }
    }

    private func retry(_ progress: Progress, after answer: CacheAnswer) -> BackgroundRequest? {
        if case .failed(.shuttingDown) = answer { return end(progress) }
        return look(progress, isRetry: true)
    }

    private func end(_ progress: Progress) -> BackgroundRequest? {
        let leftover = progress.leftover
        state.withLock { state in
            state.count -= 1
            state.byKey[leftover.key]?.removeAll { $0 === leftover }
            if state.byKey[leftover.key]?.isEmpty == true { state.byKey[leftover.key] = nil }
        }
        return nil
    }
}
