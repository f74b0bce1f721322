import GridCache
import GridDeterminism
import GridSimulatedCluster
import GridSimulator

/// The calls of an app that caches user records: keys by Zipf 0.99, and values of about 290 bytes as JSON.
struct AppWorkload: Sendable {
    struct User: Codable, Sendable {
        let id: Int
        let name: String
        let email: String
        let roles: [String]
        let biography: String
        let score: Double

        init(_ id: Int) {
            (self.id, name, email, score) = (id, "user number \(id)", "user\(id)@example.com", Double(id) / 7)
            roles = ["reader", "writer", "team-\(id % 100)"]
            biography = String(repeating: "lorem ipsum ", count: 12)
        }
    }

    /// What a number of calls has cost.
    struct Figures {
        /// CPU for a call.
        let microseconds: Double
        let callsPerSecond: Double
    }

    /// Is given the key, and the number of the call.
    typealias Call = @Sendable (_ key: Int, _ number: Int) async throws -> Void

    static let warmUpCount = 400_000

    let keyCount: Int
    private let keys: [Int]

    init(keyCount: Int) {
        let zipf = ZipfTable(count: keyCount, skewPartsPerMillion: 990_000)
        var stream = KeyedRandom(seed: 1).stream(.request)
        self.keyCount = keyCount
        keys = (0..<1_000_000).map { _ in zipf.draw(&stream) }
    }

    static func users(at member: GridCache) -> CacheNamespace<User> {
        member.namespace("users", of: User.self, expiring: .after(.seconds(900)))
    }

    /// The loader call of the README; with `writes`, every 20th call is a `set`.
    static func call(at member: GridCache, writes: Bool = false) -> Call {
        let users = users(at: member)
        return { id, number in
            if writes, number.isMultiple(of: 20) {
                try await users.set(id, to: User(id))
            } else {
                let user = try await users.get(id) { User(id) }
                precondition(user.id == id, "user \(user.id) was returned for key \(id)")
            }
        }
    }

    /// Loads every key once.
    func fill(through member: GridCache) async throws {
        let call = Self.call(at: member)
        try await run(callerCount: 64, 0..<keyCount) { _, number in try await call(number, 1) }
    }

    /// Measures `count` calls after a warm-up with other draws; `others` gives the CPU time of further processes.
    func measure(
        callerCount: Int, count: Int, warmUpCount: Int = warmUpCount, others: () -> Duration = { .zero },
        _ call: @escaping Call
    ) async throws -> Figures {
        try await run(
            callerCount: callerCount == 1 && warmUpCount < Self.warmUpCount ? 1 : 32, 0..<warmUpCount, call)
        let (start, startCost) = (ContinuousClock.now, ProcessorTime.now + others())
        try await run(callerCount: callerCount, warmUpCount..<warmUpCount + count, call)
        let (cost, duration) = (ProcessorTime.now + others() - startCost, ContinuousClock.now - start)
        return Figures(
            microseconds: cost.inSeconds * 1e6 / Double(count),
            callsPerSecond: Double(count) / duration.inSeconds)
    }

    private func run(callerCount: Int, _ numbers: Range<Int>, _ call: @escaping Call) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for caller in 0..<callerCount {
                group.addTask { [keys] in
                    for number in stride(
                        from: numbers.lowerBound + caller, to: numbers.upperBound, by: callerCount)
                    {
                        try await call(keys[number % keys.count], number)
                    }
                }
            }
        }
    }
}
