import GridCache
import Testing

@Suite("Near copies among real threads", .timeLimit(.minutes(5)))
struct NearCacheTests {
    private static let keyCount = 6

    /// Each key has one writer, which counts up, and readers at every member.
    @Test("Racing reads keep no outdated copy", arguments: [WriteConcern.one, .all])
    func race(concern: WriteConcern) async throws {
        let members = try await startCluster(3) {
            ($0.replicaCount, $0.ioThreadCount, $0.writeConcern) = (1, 2, concern)
        }
        let counters = members.map { $0.namespace("n", of: [Int].self) }
        let last = 150

        try await withThrowingTaskGroup(of: Void.self) { readers in
            for namespace in counters {
                readers.addTask {
                    for number in 0..<10_000_000 {
                        if Task.isCancelled { return }
                        _ = try await namespace.get(number % Self.keyCount)
                        await Task.yield()
                    }
                }
            }
            try await withThrowingDiscardingTaskGroup { writers in
                for key in 0..<Self.keyCount {
                    writers.addTask {
                        let own = counters[key % counters.count]
                        for number in 1...last {
                            try await own.set(key, to: [number])
                            for namespace in concern == .all ? counters : [own] {
                                #expect(try await namespace.get(key) == [number])
                            }
                        }
                    }
                }
            }
            readers.cancelAll()
        }

        var outdatedCount = 0
        for _ in 0..<3_000 {
            outdatedCount = 0
            for namespace in counters {
                let values = try await namespace.get(keys: Array(0..<Self.keyCount)).values
                outdatedCount += Self.keyCount - values.count { $0 == [last] }
            }
            if outdatedCount == 0 { break }
            try await Task.sleep(for: .milliseconds(10))
        }
        #expect(outdatedCount == 0)
        #expect(members.contains { $0.statistics.nearHitCount > 0 })
        for member in members { await member.shutdown(timeout: .zero) }
    }
}
