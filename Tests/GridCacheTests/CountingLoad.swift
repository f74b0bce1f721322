import GridCache
import GridCollections
import Testing

/// Callers that count with `increment` and with a rate limiter, and the counts that they were told.
final class CountingLoad: Sendable {
    /// A counter; those with the same hash tag are in one slot.
    private struct Counter: Hashable {
        let tag: String
        let isLimiter: Bool
    }

    private struct Tally {
        var counts: [Int] = []
        /// Requests that failed at a leaving member, and may have been executed.
        var unknownCount = 0
    }

    private static let limit = 1_000_000_000

    private let counters: [Counter]
    private let tallies = Locked<[Counter: Tally]>([:])

    init(tags: [String]) {
        counters = tags.flatMap { [Counter(tag: $0, isLimiter: false), Counter(tag: $0, isLimiter: true)] }
    }

    /// Counts through all `members` while `body` runs; a request may fail only if `body` makes them leave.
    func run(through members: [GridCache], areLeaving: Bool = false, during body: () async throws -> Void)
        async throws
    {
        let end = SharedFlag()
        try await withThrowingTaskGroup { group in
            for member in members {
                for counter in counters {
                    group.addTask {
                        try await self.count(counter, through: member, isLeaving: areLeaving, until: end)
                    }
                }
            }
            try await body()
            end.isSet = true
            try await group.waitForAll()
        }
    }

    /// Returns when every counter has been counted so many more times.
    func advance(by step: Int) async {
        let targets = requestCounts.map { $0 + step }
        await becomesTrue { zip(requestCounts, targets).allSatisfy { $0 >= $1 } }
    }

    /// Expects that no count was told twice, and that none was skipped except by a request that failed.
    func expectExactCounts() {
        for (counter, tally) in tallies.withLock({ $0 }) {
            let counts = tally.counts.sorted()
            let repeated = zip(counts, counts.dropFirst()).filter { $0 == $1 }.map(\.0)
            let skippedCount = (counts.last ?? 0) - counts.count
            #expect(repeated == [], "\(counter)")
            #expect(skippedCount <= tally.unknownCount, "\(counter)")
        }
    }

    private var requestCounts: [Int] {
        tallies.withLock { tallies in counters.map { tallies[$0]?.counts.count ?? 0 } }
    }

    private func count(
        _ counter: Counter, through member: GridCache, isLeaving: Bool, until end: SharedFlag
    ) async throws {
        let limiter = member.rateLimiter("r", limit: Self.limit, per: .seconds(86_400))
        let key = "{\(counter.tag)}"
        while !end.isSet {
            do {
                let count =
                    counter.isLimiter
                    ? Self.limit - (try await limiter.acquire(key).remaining)
                    : Int(try await member.increment(key))
                tallies.withLock { $0[counter, default: Tally()].counts.append(count) }
            } catch {
                if !isLeaving { Issue.record(error, "\(counter) at \(member.memberName)") }
                tallies.withLock { $0[counter, default: Tally()].unknownCount += 1 }
                if isLeaving { return }
            }
            try await Task.sleep(for: .milliseconds(10))
        }
    }
}

/// A Boolean that tasks and threads share.
final class SharedFlag: Sendable {
    private let value = Locked(false)

    var isSet: Bool {
        get { value.withLock { $0 } }
        set { value.withLock { $0 = newValue } }
    }
}
