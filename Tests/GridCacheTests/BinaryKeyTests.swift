import Testing

@testable import GridCache

@Suite("Binary keys in the library", .serialized, .timeLimit(.minutes(1)))
struct BinaryKeyTests {
    private let key: [UInt8] = [0xFF, 1, 0x6B]

    @Test("A key with the prefix of database 1 is one of database 0")
    func databaseZero() async throws {
        let cache = try await startSingle()
        var changes = try await cache.changes(prefix: [0xFF] as [UInt8]).makeAsyncIterator()

        try await cache.set(key, to: "1")

        #expect(try await cache.increment(key) == 2)
        #expect(try await cache.get(key) == [0x32])
        #expect(try await cache.get([key]) == [[0x32]])
        #expect(try await cache.get(key, level: .all) == [0x32])
        #expect(try await cache.keyCount() == 1)
        #expect(try await cache.keys(matching: "??k").reduce(into: []) { $0.append($1) } == [key])
        #expect(try await changes.next()?.key == key)
        await cache.shutdown()
    }

    @Test("A prefix does not match what precedes a key in its name")
    func prefixes() async throws {
        let cache = try await startSingle()
        var changes = try await cache.changes(prefix: [0xFF, 0] as [UInt8]).makeAsyncIterator()

        try await cache.set(key, to: "1")
        try await cache.set([0xFF, 0, 7] as [UInt8], to: "2")

        #expect(try await changes.next()?.key == [0xFF, 0, 7])
        await cache.shutdown()
    }

    @Test("With keysSpanDatabases, that prefix reaches database 1")
    func spanning() async throws {
        let cache = try await startSingle { $0.keysSpanDatabases = true }

        try await cache.set(key, to: "1")

        #expect(try await cache.get(key) == [0x31])
        #expect(try await cache.keyCount() == 0)
        #expect(try await cache.keys().reduce(into: []) { $0.append($1) } == [key])
        await cache.shutdown()
    }
}
