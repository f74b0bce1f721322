import GridCache
import GridCacheTesting
import Testing

@Suite("Writes of many keys", .timeLimit(.minutes(5)))
struct JointWriteTests {
    private static let keys = (0..<8).map { "k\($0)" }

    private static func entries(of value: String) -> [String: String] {
        Dictionary(uniqueKeysWithValues: keys.map { ($0, value) })
    }

    @Test("Racing calls leave no mixture")
    func racing() async throws {
        let rig = try ServiceRig()
        let texts = (0..<3).map { rig.cluster.texts(at: $0) }

        for _ in 0..<20 {
            async let first: Void = texts[0].set(Self.entries(of: "a"))
            async let second: Void = texts[1].set(Self.entries(of: "b"))
            async let third: Void = texts[2].delete(keys: Self.keys)
            _ = try await (first, second, third)

            let left = try await rig.texts().get(keys: Self.keys)
            #expect([[:], Self.entries(of: "a"), Self.entries(of: "b")].contains(left))
        }
    }

    @Test("An invalid key refuses the whole call")
    func invalidKey() async throws {
        let rig = try ServiceRig()
        try await rig.app.set(Self.entries(of: "a"))

        await #expect(throws: GridCacheError.self) { try await rig.app.delete(Self.keys + [""]) }

        #expect(try await rig.app.keyCount() == 8)
    }

    @Test("More keys than a transaction holds are refused")
    func tooMany() async throws {
        let rig = try ServiceRig()

        await #expect(throws: GridCacheError.tooManyKeys(count: 131_073, maximum: 131_072)) {
            try await rig.app.delete(Array(repeating: "k", count: 131_073))
        }
    }
}
