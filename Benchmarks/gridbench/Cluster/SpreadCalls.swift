import GridCache
import GridCommandLine

/// Calls of 32 tasks that are spread over all members of a cluster, so that each pair of members has little traffic.
///
/// The members have three copies and the default number of threads. A `get` is for a key of which its member holds no copy.
struct SpreadCalls: Sendable {
    private static let taskCount = 32
    private static let keyCount = 50_000
    private static let roundCount = 3
    private static let value = [UInt8](repeating: 7, count: 100)

    private let members: [GridCache]
    private let keys = (0..<keyCount).map { "key-\($0)" }
    /// For each member, the keys that it does not own.
    private let foreignKeys: [[String]]

    private init(_ members: [GridCache]) {
        self.members = members
        foreignKeys = members.map { [keys] member in
            keys.filter { !member.placement(of: $0).ownerNames.contains(member.memberName) }
        }
    }

    /// Prints a line for each size, with the medians of the rounds; CPU is that of all members and the tasks.
    static func report(memberCounts: [Int], seconds: Int) async throws(CommandProblem) {
        print("\(taskCount) tasks at all members, three copies: gets that ask the primary, and sets")
        print(Table.line("members", "gets/s", "CPU µs", "sets/s", "CPU µs", "set / get"))
        for count in memberCounts {
            let cluster = try await LoopbackCluster.start(count, replicaCount: 3) {
                ($0.nearCacheCapacity, $0.ioThreadCount) = (0, 0)
            }
            do {
                // The handoffs end meanwhile.
                try await Task.sleep(for: .seconds(15))
                try await SpreadCalls(cluster.members).report(seconds: seconds)
            } catch {
                throw error as? CommandProblem ?? CommandProblem(message: "a call failed: \(error)")
            }
            await cluster.shutDown()
        }
    }

    private func report(seconds: Int) async throws {
        for (index, key) in keys.enumerated() {
            try await members[index % members.count].set(key, to: Self.value)
        }
        var (gets, sets): ([Round], [Round]) = ([], [])
        for _ in 0..<Self.roundCount {
            sets.append(try await run(.set, seconds: seconds))
            gets.append(try await run(.get, seconds: seconds))
        }
        let (get, set) = (Self.median(of: gets), Self.median(of: sets))
        print(
            Table.line(
                "\(members.count)", get.rate.rounded(to: 0), get.microseconds.rounded(to: 1),
                set.rate.rounded(to: 0), set.microseconds.rounded(to: 1),
                (set.microseconds / get.microseconds).rounded(to: 2)))
    }

    private typealias Round = (rate: Double, microseconds: Double)

    private static func median(of rounds: [Round]) -> Round {
        rounds.sorted { $0.microseconds < $1.microseconds }[rounds.count / 2]
    }

    private func run(_ call: RemoteCalls.Call, seconds: Int) async throws -> Round {
        let (startCost, start) = (ProcessorTime.now, ContinuousClock.now)
        let count = try await withThrowingTaskGroup(of: Int.self) { group in
            for task in 0..<Self.taskCount {
                group.addTask { try await run(call, as: task, until: start + .seconds(seconds)) }
            }
            return try await group.reduce(0, +)
        }
        let (cost, duration) = (ProcessorTime.now - startCost, ContinuousClock.now - start)
        return (Double(count) / duration.inSeconds, cost.inSeconds * 1e6 / Double(count))
    }

    /// Returns the number of calls.
    private func run(_ call: RemoteCalls.Call, as task: Int, until end: ContinuousClock.Instant) async throws
        -> Int
    {
        let member = members[task % members.count]
        let keys = call == .get ? foreignKeys[task % members.count] : keys
        var count = 0
        repeat {
            let key = keys[(task * keys.count / Self.taskCount + count) % keys.count]
            switch call {
            case .get:
                guard try await member.get(key) == Self.value else {
                    throw CommandProblem(message: "a get of '\(key)' did not return its value")
                }
            case .set: try await member.set(key, to: Self.value)
            }
            count += 1
        } while ContinuousClock.now < end
        return count
    }
}
