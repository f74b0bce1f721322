import GridCache
import GridCacheTesting
import Testing

@Suite("Changes of a namespace", .timeLimit(.minutes(3)))
struct NamespaceChangeTests {
    private func take(_ count: Int, of changes: NamespaceChanges<[Int]>) async throws -> [NamespaceChange<
        [Int]
    >] {
        try await changes.prefix(count).reduce(into: []) { $0.append($1) }
    }

    @Test(
        "A watcher gets decoded values and keys without the prefix, and another member resumes from a token")
    func typed() async throws {
        let cluster = try TestCluster.ofFour()
        let lists = (0..<4).map { cluster[$0].cache.namespace("a:b", of: [Int].self) }
        let changes = try await lists[0].changes(includingValues: true)

        let version = try await lists[1].set(7, to: [1], tags: ["t"])
        try await cluster[2].cache.namespace("a", of: Int.self).set("b:7", to: 0)
        _ = try await lists[2].get("x:y") { [2, 3] }
        try await lists[3].delete(7)
        let taken = try await take(3, of: changes)

        #expect(taken.map(\.kind) == [.stored, .stored, .deleted])
        #expect(taken.map(\.keyText) == ["7", "x:y", "7"])
        #expect(taken.map(\.value) == [[1], [2, 3], nil])
        #expect(taken[0].version == version)
        #expect(try await lists[0].get(taken[1].key) == [2, 3])
        let resumed = try await take(1, of: lists[2].changes(after: taken[0].token))
        #expect(resumed.map(\.keyText) == ["x:y"] && resumed[0].value == nil)
    }

    @Test(
        "A watcher of one key is told of its expiry and invalidation, and goes on after a value that does not decode"
    )
    func oneKey() async throws {
        let cluster = try TestCluster.ofFour()
        let lists = cluster[0].cache.namespace("l", of: [Int].self)
        let changes = try await lists.changes(key: 1, includingValues: true)

        try await lists.set(10, to: [0])
        try await cluster[1].cache.set("l:1", to: "no list", expiring: .after(.seconds(1)))
        cluster.advance(by: .seconds(4))
        try await lists.set(1, to: [1])
        try await lists.clear()
        cluster.advance(by: .seconds(3))
        let taken = try await take(4, of: changes)

        #expect(taken.map(\.kind) == [.stored, .expired, .stored, .invalidated])
        #expect(taken.map(\.value) == [nil, nil, [1], nil])
        #expect(lists.statistics.decodeFailureCount == 1)
    }
}
