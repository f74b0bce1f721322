import GridCache
import Testing

@Suite("Racing writes of many keys", .timeLimit(.minutes(5)))
struct RacingWriteTests {
    private static let keys = (0..<8).map { "k\($0)" }

    private static func entries(of value: String) -> [String: String] {
        Dictionary(uniqueKeysWithValues: keys.map { ($0, value) })
    }

    @Test("A burst of racing calls waits, and leaves no mixture")
    func burst() async throws {
        let members = try await startCluster(3) { $0.readLevel = .all }
        let texts = members.map { $0.namespace("n", of: String.self) }

        for _ in 0..<2 {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<25 {
                    group.addTask { try await texts[0].set(Self.entries(of: "a")) }
                    group.addTask { try await texts[1].set(Self.entries(of: "b")) }
                    group.addTask { try await texts[2].delete(keys: Self.keys) }
                }
                try await group.waitForAll()
            }

            let left = try await texts[0].get(keys: Self.keys)
            #expect([[:], Self.entries(of: "a"), Self.entries(of: "b")].contains(left))
        }
        for member in members { await member.shutdown() }
    }
}
