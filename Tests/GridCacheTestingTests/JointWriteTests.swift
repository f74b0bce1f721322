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

        for _ in 0..<20 {
            async let first: Void = rig.app.set(Self.entries(of: "a"))
            async let second: Void = rig.app.set(Self.entries(of: "b"))
            async let third: Void = rig.app.delete(Self.keys)
            _ = try await (first, second, third)

            var left: Set<[UInt8]?> = []
            for key in Self.keys { left.insert(try await rig.app.get(key, level: .all)) }
            #expect(left.count == 1)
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
