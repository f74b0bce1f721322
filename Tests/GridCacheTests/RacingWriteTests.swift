import GridCache
import Testing

/// It needs real members: in virtual time, the wait of one task lets the key locks of another run out.
@Suite("Racing writes of many keys", .timeLimit(.minutes(5)))
struct RacingWriteTests {
    private static let keys = (0..<8).map { "k\($0)" }

    private static func entries(of value: String) -> [String: String] {
        Dictionary(uniqueKeysWithValues: keys.map { ($0, value) })
    }

    @Test("Racing calls leave no mixture")
    func racing() async throws {
        let members = try await startCluster(3) { $0.readLevel = .all }
        let texts = members.map { $0.namespace("n", of: String.self) }

        for _ in 0..<30 {
            async let first: Void = texts[0].set(Self.entries(of: "a"))
            async let second: Void = texts[1].set(Self.entries(of: "b"))
            async let third: Void = texts[2].delete(keys: Self.keys)
            _ = try await (first, second, third)

            let left = try await texts[0].get(keys: Self.keys)
            #expect([[:], Self.entries(of: "a"), Self.entries(of: "b")].contains(left))
        }
        for member in members { await member.shutdown() }
    }
}
