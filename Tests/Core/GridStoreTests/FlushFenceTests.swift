import GridDeterminism
import GridIdentity
import GridVersioning
import Testing

@testable import GridStore

@Suite("Flush fences")
struct FlushFenceTests {
    private let keys = (0..<3_000).map { bytes("key \($0)") }
    private let before = version(1_000)
    private let fence = version(2_000).timestamp
    private let after = version(3_000)

    private func sweep(_ store: ShardedStore) {
        for _ in 0..<1_000 where store.sweep(budget: 256, at: start).didCompleteRound { return }
        Issue.record("the sweep did not end")
    }

    private func fill(
        _ store: ShardedStore, _ keys: some Collection<[UInt8]>, _ version: Version, byteCount: Int = 100
    ) throws {
        let value = [UInt8](repeating: 1, count: byteCount)
        for key in keys {
            _ = try store.store(value.span, forKey: key.span, in: slot(of: key), version: version, at: start)
        }
    }

    private func listedCount(_ store: ShardedStore) -> Int {
        var count = 0
        _ = KeyListing(of: store).visitKeys(in: .all, at: start) { _, _ in
            count += 1
            return true
        }
        return count
    }

    @Test("Flushed entries are gone for reads, lists and counts before the sweep, and their memory after it")
    func hiddenThenSwept() throws {
        let store = makeStore()
        try fill(store, keys, before)
        let byteCount = store.statistics.arenaByteCount

        #expect(store.raise(FlushFences(flushing: nil, upTo: fence)))
        try fill(store, keys.prefix(10), after)

        #expect(keys.count { store.get($0) != nil } == 10)
        #expect(store.getTogether(keys).count { $0 != nil } == 10)
        #expect(keys.count { store.metadata($0) != nil } == 10)
        #expect(
            [listedCount(store), store.liveEntryCount, store.usage(of: .zero).entryCount] == [10, 10, 10])
        sweep(store)
        #expect(store.liveEntryCount == 10)
        #expect(store.statistics.arenaByteCount < byteCount / 2)
        store.checkInvariants()
    }

    @Test("An entry behind a fence is never taken again, and a lower fence changes nothing")
    func refused() throws {
        let store = makeStore()
        _ = store.raise(FlushFences(flushing: nil, upTo: fence))
        sweep(store)

        #expect(!store.raise(FlushFences(flushing: nil, upTo: before.timestamp)))
        try fill(store, keys, before)

        #expect(store.isEmpty)
    }

    @Test("A fence concerns its own key space alone")
    func oneKeySpace() throws {
        let (store, space) = (makeStore(), try #require(KeySpace(number: 5)))
        try fill(store, keys + keys.map(space.name), before)

        _ = store.raise(FlushFences(flushing: space, upTo: fence))

        for _ in 0..<2 {
            #expect([space, .zero].map { store.usage(of: $0).entryCount } == [0, 3_000])
            #expect(keys.allSatisfy { store.get($0) != nil && store.get(space.name(of: $0)) == nil })
            sweep(store)
        }
        store.checkInvariants()
    }

    @Test("Flushed entries make room without counting as evicted")
    func makesRoom() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1, maximumValueByteCount: 1_000)
        try fill(store, keys.prefix(1_200), before, byteCount: 500)
        _ = store.raise(FlushFences(flushing: nil, upTo: fence))

        try fill(store, keys.suffix(1_200), after, byteCount: 500)

        #expect(keys.suffix(1_200).count { store.get($0) != nil } > 1_100)
        #expect(store.statistics.evictionCount < 100)
        store.checkInvariants()
    }
}
