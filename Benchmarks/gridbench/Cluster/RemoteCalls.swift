import GridCache
import GridCommandLine

/// Calls of an embedded member for keys whose primary is another member, so that each waits for a round trip.
///
/// Every task makes its next call when the last has returned. An error or a miss ends the measurement.
struct RemoteCalls: Sendable {
    enum Call: String {
        /// Remote only if the member holds no copy.
        case get
        /// With the default write concern, for which the primary orders the write.
        case set
    }

    private static let taskCounts = [1, 8, 64]
    private static let candidateKeyCount = 3_000
    private static let value = [UInt8](repeating: 7, count: 100)

    private let call: Call
    private let member: GridCache
    private let keys: [String]

    /// Chooses the keys and writes them.
    init(_ call: Call, through member: GridCache) async throws(CommandProblem) {
        self.call = call
        self.member = member
        keys = (0..<Self.candidateKeyCount).map { "key-\($0)" }.filter {
            member.placement(of: $0).ownerNames.first != member.memberName
        }
        guard !keys.isEmpty else { throw CommandProblem(message: "the member is the primary of every key") }
        do {
            for key in keys { try await member.set(key, to: Self.value, concern: .all) }
        } catch {
            throw CommandProblem(message: "the keys could not be written: \(error)")
        }
    }

    /// Prints a line for each number of tasks; CPU is that of all members and the tasks.
    func report(seconds: Int) async throws(CommandProblem) {
        print(Table.line("tasks", "\(call.rawValue)s/s", "CPU µs", "p50 µs", "p99 µs"))
        for taskCount in Self.taskCounts {
            let (startCost, start) = (ProcessorTime.now, ContinuousClock.now)
            let times = try await times(ofTasks: taskCount, until: start + .seconds(seconds))
            let (cost, duration) = (ProcessorTime.now - startCost, ContinuousClock.now - start)
            let (count, latencies) = (Double(times.count), Latencies(times))
            print(
                Table.line(
                    "\(taskCount)", (count / duration.inSeconds).rounded(to: 0),
                    (cost.inSeconds * 1e6 / count).rounded(to: 1),
                    latencies.microseconds(atPercentile: 50).rounded(to: 0),
                    latencies.microseconds(atPercentile: 99).rounded(to: 0)))
        }
    }

    private func times(ofTasks count: Int, until end: ContinuousClock.Instant) async throws(CommandProblem)
        -> [Duration]
    {
        do {
            return try await withThrowingTaskGroup(of: [Duration].self) { group in
                for task in 0..<count {
                    group.addTask { try await times(fromKey: task * keys.count / count, until: end) }
                }
                return try await group.reduce(into: []) { $0 += $1 }
            }
        } catch {
            throw error as? CommandProblem ?? CommandProblem(message: "a \(call.rawValue) failed: \(error)")
        }
    }

    private func times(fromKey first: Int, until end: ContinuousClock.Instant) async throws -> [Duration] {
        var times: [Duration] = []
        var now = ContinuousClock.now
        repeat {
            let (key, start) = (keys[(first + times.count) % keys.count], now)
            switch call {
            case .get:
                guard try await member.get(key) == Self.value else {
                    throw CommandProblem(message: "a get of '\(key)' did not return its value")
                }
            case .set: try await member.set(key, to: Self.value)
            }
            now = .now
            times.append(now - start)
        } while now < end
        return times
    }
}
