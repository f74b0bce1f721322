import GridCacheTesting
import Synchronization

@testable import GridCache

/// A cluster of four, an origin whose loads take virtual time, and calls whose waits are measured.
final class LoadingRig: Sendable {
    /// How the calls of a test are made.
    struct Shape: Sendable {
        static let all = [false, true].flatMap { isBulk in
            [1, 4].map { Shape(isBulk: isBulk, memberCount: $0) }
        }

        /// Whether a call asks a bulk loader for its key and a second one.
        var isBulk = false
        /// Over how many members the callers are spread.
        var memberCount = 1
    }

    struct Outcome: Sendable {
        var value: String?
        var error: (any Error)?
        var wait = Duration.zero
    }

    private struct State {
        var loadCounts: [String: Int] = [:]
        var openCallCount = 0
        /// One for each load that waits for time to pass, and has not been cancelled.
        var alarms: [Alarm] = []
    }

    let cluster: TestCluster
    let shape: Shape

    private let options: NamespaceOptions
    private let state = Mutex(State())

    init(_ shape: Shape = Shape(), _ change: (inout NamespaceOptions) -> Void = { _ in }) throws {
        var options = NamespaceOptions()
        change(&options)
        (cluster, self.shape, self.options) = (try TestCluster.ofFour(), shape, options)
    }

    // MARK: The origin

    func loadCount(of key: String = "k") -> Int { state.withLock { $0.loadCounts[key] ?? 0 } }

    /// Returns `value` after `time`; `outage` throws.
    func answer(_ value: String, after time: Duration, isDeaf: Bool = false) async throws -> String {
        let (alarm, end) = (Alarm(), Alarm())
        state.withLock { $0.alarms.append(alarm) }
        _ = cluster[0].cache.host.schedule(after: time) {
            alarm.ring()
            end.ring()
        }
        await alarm.wait()
        state.withLock { $0.alarms.removeAll { $0 === alarm } }
        if isDeaf { await Task { await end.wait() }.value } else { try Task.checkCancellation() }
        guard value != "outage" else { throw Origin.Outage() }
        return value
    }

    // MARK: Calls

    /// The namespace as the caller with this number has it.
    func texts(of caller: Int = 0) -> CacheNamespace<String> {
        cluster.texts(at: caller % shape.memberCount) { $0 = options }
    }

    /// Stores a value under the keys of a call.
    func set(_ value: String, tags: [String] = [], for time: Duration = .seconds(60)) async throws {
        try await texts().set(["k": value, "k+": value], tags: tags, expiring: .after(time))
    }

    func get(
        _ key: String = "k", by caller: Int = 0, tags: [String] = [],
        _ load: @escaping @Sendable () async throws -> String
    ) async throws -> String {
        let counted: @Sendable ([String]) async throws -> String = { keys in
            self.state.withLock { for key in keys { $0.loadCounts[key, default: 0] += 1 } }
            return try await load()
        }
        let texts = texts(of: caller)
        guard shape.isBulk else { return try await texts.get(key, tags: tags) { try await counted([key]) } }
        let values = try await texts.get(keys: [key, key + "+"], tags: tags) { keys in
            let value = try await counted(keys)
            return Dictionary(uniqueKeysWithValues: keys.map { ($0, value) })
        }
        return values[key] ?? "none"
    }

    /// Begins a call whose loader takes `time`.
    func call(
        _ key: String = "k", by caller: Int = 0, tags: [String] = [], loading value: String,
        in time: Duration, isDeaf: Bool = false
    ) -> Task<Outcome, Never> {
        begin {
            try await self.get(key, by: caller, tags: tags) {
                try await self.answer(value, after: time, isDeaf: isDeaf)
            }
        }
    }

    func begin(_ body: @escaping @Sendable () async throws -> String) -> Task<Outcome, Never> {
        let start = cluster.elapsed
        state.withLock { $0.openCallCount += 1 }
        return Task {
            var outcome = Outcome()
            do { outcome.value = try await body() } catch { outcome.error = error }
            outcome.wait = cluster.elapsed - start
            state.withLock { $0.openCallCount -= 1 }
            return outcome
        }
    }

    // MARK: Time

    /// Lets time pass in steps of 100 ms, each when every task has done what it can.
    func pass(_ time: Duration = .zero) async {
        await rest()
        let end = cluster.elapsed + time
        while cluster.elapsed < end {
            cluster.advance(by: .milliseconds(100))
            await rest()
        }
    }

    /// Lets time pass until all calls have ended, for two minutes at most.
    func outcomes(of calls: [Task<Outcome, Never>]) async -> [Outcome] {
        await rest()
        for _ in 0..<1_200 where state.withLock({ $0.openCallCount > 0 }) { await pass(.milliseconds(100)) }
        var outcomes: [Outcome] = []
        for call in calls {
            call.cancel()
            outcomes.append(await call.value)
        }
        return outcomes
    }

    func outcome(of call: Task<Outcome, Never>) async -> Outcome { await outcomes(of: [call])[0] }

    /// Returns when every call, every load and every loader sleeps.
    private func rest() async {
        let registries = cluster.members.map(\.cache.namespaceStates)
        // The counts are not read at one moment, so they have to agree several times in a row.
        var agreementCount = 0
        while agreementCount < 5, !Task.isCancelled {
            await Task.yield()
            let (callCount, alarms) = state.withLock { ($0.openCallCount, $0.alarms) }
            let taskCount =
                callCount + registries.flatMap(\.all).map(\.tasks.count).reduce(0, +)
                + registries.map(\.graph.loadCount).reduce(0, +)
            let sleeperCount = (alarms + registries.flatMap(\.waits.all).map(\.alarm)).count(
                where: \.hasSleeper)
            agreementCount = sleeperCount == taskCount ? agreementCount + 1 : 0
        }
    }
}
