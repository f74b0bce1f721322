import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

/// A million in release; in debug builds, which are twenty times slower, less.
#if DEBUG
    private let operationCountOfLongRun = 50_000
#else
    private let operationCountOfLongRun = 1_000_000
#endif

@Suite("Memory limit and eviction")
struct EvictionTests {
    @Test("A new store takes little memory, whatever its limit")
    func emptyStore() {
        let store = makeStore(memoryLimitInBytes: 64 << 30, shardCount: 64)

        #expect(store.statistics.accountedByteCount < 200_000)
        #expect(store.shardCount == 64)
    }

    @Test("A small limit makes fewer shards, each with a useful share")
    func smallLimit() {
        #expect(makeStore(memoryLimitInBytes: 1 << 20, shardCount: 64).shardCount == 1)
        #expect(makeStore(memoryLimitInBytes: 16 << 20, shardCount: 64).shardCount == 16)
    }

    @Test(
        "The limit is never exceeded while value sizes shift",
        arguments: [(256 << 10, 64, 20_000), (1 << 20, 64, 50_000), (16 << 20, 8, operationCountOfLongRun)])
    func limitHolds(memoryLimitInBytes: Int, shardCount: Int, operationCount: Int) throws {
        let store = makeStore(memoryLimitInBytes: memoryLimitInBytes, shardCount: shardCount)
        var random = SeededRandom(seed: 5)
        let largest = noise(byteCount: 40_000, seed: 1)
        for operation in 0..<operationCount {
            // Ten phases, each with its own typical size.
            let phase = operation * 10 / operationCount
            let scale = [20, 100, 1_000, 60, 6_000, 300, 20_000, 16, 2_000, 40][phase]
            let value = largest.span.extracting(first: random.next(below: scale * 2))
            let key = bytes("key-\(random.next(below: 200_000))")
            let version = version(UInt64(operation))
            _ = try store.store(value, forKey: key.span, in: slot(of: key), version: version, at: start)
            if operation % 128 == 0 {
                let accounted = store.statistics.accountedByteCount
                #expect(accounted <= memoryLimitInBytes)
            }
            if operation % (operationCount / 20) == 0 { store.checkInvariants() }
        }
        store.checkInvariants()
        #expect(store.statistics.evictionCount > 0)
        #expect(store.liveEntryCount > 0)
    }

    @Test("Memory that held small values serves large ones soon after the sizes shift, and back")
    func sizeShift() throws {
        let store = makeStore(memoryLimitInBytes: 4 << 20, shardCount: 1)
        func fill(byteCount: Int, stamp: UInt64) throws -> Int {
            let value = noise(byteCount: byteCount, seed: stamp)
            for number in 0..<(3 * (4 << 20) / (byteCount + 48)) {
                try store.put(value, bytes("\(stamp)-\(number)"), version(stamp))
                // What nobody reads does not displace anything.
                _ = store.get(bytes("\(stamp)-\(number)"))
            }
            store.checkInvariants()
            return store.liveEntryCount * (byteCount + 48)
        }

        let shares = [
            try fill(byteCount: 100, stamp: 1), try fill(byteCount: 900, stamp: 2),
            try fill(byteCount: 12_000, stamp: 3), try fill(byteCount: 60, stamp: 4),
        ]

        for share in shares { #expect(share > (4 << 20) * 7 / 10, "\(shares)") }
    }

    @Test("Keys that are read stay while a scan of others passes through")
    func hotKeysSurvive() throws {
        let store = makeStore(memoryLimitInBytes: 2 << 20, shardCount: 1)
        let value = noise(byteCount: 100, seed: 1)
        for number in 0..<2_000 { try store.put(value, bytes("hot-\(number)"), version(0)) }
        for number in 0..<2_000 { _ = store.get(bytes("hot-\(number)")) }

        for number in 0..<100_000 {
            try store.put(value, bytes("cold-\(number)"), version(0))
            if number % 2 == 0 { _ = store.get(bytes("hot-\(number / 2 % 2_000)")) }
        }

        let hotCount = (0..<2_000).count { store.metadata(bytes("hot-\($0)")) != nil }
        #expect(hotCount > 1_950)
        #expect(store.statistics.evictionCount > 80_000)
        store.checkInvariants()
    }

    @Test(
        "Entries that were never read go before newer ones, whatever their size",
        arguments: [(8, 60_000), (8, 150_000), (1_000, 2_500), (1_000, 8_000)])
    func unreadEntriesGoFirst(valueByteCount: Int, oldCount: Int) throws {
        let store = makeStore(memoryLimitInBytes: 2 << 20, shardCount: 1)
        let value = noise(byteCount: valueByteCount, seed: 1)
        for number in 0..<oldCount { try store.put(value, bytes("old-\(number)"), version(0)) }
        let count = store.liveEntryCount / 2

        for number in 0..<count { try store.put(value, bytes("new-\(number)"), version(0)) }

        #expect((0..<count).count { store.metadata(bytes("new-\($0)")) != nil } > count * 95 / 100)
        store.checkInvariants()
    }

    @Test("The probation grows until entries that are read once, long after their write, are found")
    func probationGrows() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        let value = noise(byteCount: 100, seed: 1)
        var hitCount = 0

        // The store holds about 6,500 entries.
        for number in 0..<40_000 {
            try store.put(value, bytes("\(number + 2_000)"), version(0))
            if store.get(bytes("\(number)")) != nil, number >= 20_000 { hitCount += 1 }
        }

        #expect(hitCount > 19_500)
        store.checkInvariants()
    }

    @Test("After a flush no key counts as possibly evicted, until a later entry is evicted")
    func flushEndsLosses() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        let (key, other) = (bytes("key"), bytes("other"))
        func evictOther(at number: Version) throws {
            try store.put([1], other, number)
            store.evict(other.span, upTo: number)
        }
        var mayHaveEvicted: Bool { EvictedEntries.mayInclude(key.span, in: KeySlot(of: key.span), of: store) }
        try evictOther(at: version(1))
        #expect(mayHaveEvicted)

        _ = store.raise(FlushFences(flushing: nil, upTo: version(2).timestamp))
        #expect(!mayHaveEvicted)

        try evictOther(at: version(3))
        #expect(mayHaveEvicted)
    }

    @Test("A key that is written again soon after it had to go is counted, and stays")
    func returningKey() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        let value = noise(byteCount: 100, seed: 1)
        for number in 0..<20_000 { try store.put(value, bytes("\(number)"), version(0)) }
        let gone = try #require((10_000..<20_000).last { store.metadata(bytes("\($0)")) == nil })

        try store.put(value, bytes("\(gone)"), version(0))
        for number in 20_000..<25_000 { try store.put(value, bytes("\(number)"), version(0)) }

        #expect(store.statistics.ghostHitCount > 0)
        #expect(store.metadata(bytes("\(gone)")) != nil)
        store.checkInvariants()
    }

    @Test("Live entries are evicted before tombstones, and tombstones stay within their part")
    func tombstonesUnderPressure() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        let value = noise(byteCount: 200, seed: 1)
        for number in 0..<1_000 { try store.delete(bytes("deleted-\(number)"), version(0)) }
        for number in 0..<20_000 { try store.put(value, bytes("\(number)"), version(0)) }

        #expect(store.statistics.tombstoneCount == 1_000)
        #expect(store.statistics.evictedTombstoneCount == 0)

        for number in 0..<40_000 { try store.delete(bytes("more-\(number)"), version(0)) }
        for number in 0..<20_000 { try store.put(value, bytes("\(number)"), version(0)) }
        #expect(store.statistics.evictedTombstoneCount > 0)
        #expect(store.statistics.tombstoneCount * 48 < (1 << 20) / 3)
        #expect(store.liveEntryCount > 1_000)
        store.checkInvariants()
    }

    @Test(
        "A writer whose clock is ahead makes room without taking values for expired that last beyond the sweep"
    )
    func wrongClock() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        let value = noise(byteCount: 200, seed: 1)
        let expiry = start + .seconds(1_800)
        _ = store.sweep(budget: 1, at: start)

        for number in 0..<10_000 {
            let key = bytes("\(number)")
            try store.put(value, key, version(0), expiry: expiry, at: start + .seconds(2_400))
        }

        #expect(store.statistics.evictionCount > 0)
        #expect(store.statistics.expirationCount == 0)
    }

    @Test("Two runs of one workload evict the same entries")
    func deterministicEviction() throws {
        func survivors() throws -> [Int] {
            let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
            var random = SeededRandom(seed: 9)
            for _ in 0..<30_000 {
                let number = random.next(below: 20_000)
                try store.put(noise(byteCount: number % 500, seed: 1), bytes("\(number)"), version(0))
                _ = store.get(bytes("\(random.next(below: 500))"))
            }
            return (0..<20_000).filter { store.metadata(bytes("\($0)")) != nil }
        }

        let first = try survivors()
        #expect(try survivors() == first)
        #expect(first.count < 10_000)
    }

    @Test(
        "The limit changes while the store is used: what is over a lower one goes, and a higher one is used")
    func changingLimit() throws {
        let store = makeStore(memoryLimitInBytes: 8 << 20, shardCount: 2, maximumValueByteCount: 10_000)
        let value = noise(byteCount: 500, seed: 1)
        func fill(from start: Int) throws {
            for number in start..<start + 30_000 { try store.put(value, bytes("\(number)"), version(0)) }
        }
        try fill(from: 0)
        let count = store.liveEntryCount

        #expect(store.setMemoryLimit(2 << 20, at: start))
        store.checkInvariants()
        let lessCount = store.liveEntryCount
        #expect(store.memoryLimitInBytes == 2 << 20)
        #expect(store.statistics.arenaByteCount + store.statistics.indexByteCount <= 2 << 20)
        #expect(count / 6...count / 3 ~= lessCount, "\(lessCount) of \(count)")

        #expect(store.setMemoryLimit(16 << 20, at: start))
        try fill(from: 30_000)
        store.checkInvariants()
        #expect(count * 3 / 2...count * 5 / 2 ~= store.liveEntryCount, "\(store.liveEntryCount) of \(count)")
    }

    @Test("A limit that the index or the largest value does not fit into is refused, and nothing is lost")
    func impossibleLimit() throws {
        let store = makeStore(memoryLimitInBytes: 8 << 20, shardCount: 2, maximumValueByteCount: 10_000)
        for number in 0..<20_000 { try store.put([], bytes("\(number)"), version(0)) }
        let least = store.possibleMemoryLimits.lowerBound

        #expect(!store.setMemoryLimit(least - 1, at: start))
        #expect(!store.setMemoryLimit(.max, at: start))
        #expect(store.liveEntryCount == 20_000)
        #expect(store.setMemoryLimit(least, at: start))
        store.checkInvariants()
    }

    @Test("The largest entry that a share admits can be stored when the share is full of small ones")
    func largestEntry() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        for number in 0..<40_000 { try store.put([], bytes("\(number)"), version(0)) }
        let byteCount = store.maximumEntryByteCount - 28 - 3

        #expect(try store.put(noise(byteCount: byteCount, seed: 1), bytes("big"), version(0)) == .applied)
        #expect(store.get(bytes("big"))?.count == byteCount)
        #expect(try store.put(noise(byteCount: byteCount, seed: 2), bytes("big"), version(1)) == .applied)
        store.checkInvariants()
    }

    @Test("A write for which the index leaves no room is refused, and nothing goes for it")
    func hopelessWrite() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        for number in 0..<40_000 {
            try store.put([], [UInt8(number >> 8), UInt8(number & 255)], version(0))
        }
        let count = store.liveEntryCount
        let value = noise(byteCount: store.maximumEntryByteCount - 28 - 3, seed: 1)

        #expect(throws: StoreError.self) { try store.put(value, bytes("big"), version(0)) }

        #expect(store.liveEntryCount == count)
        store.checkInvariants()
    }

    @Test("The least possible limit has room for the largest value beside a large index")
    func largestValueAtLeastLimit() throws {
        let store = makeStore(memoryLimitInBytes: 8 << 20, shardCount: 1, maximumValueByteCount: 1_000_000)
        for number in 0..<50_000 { try store.put([], bytes("\(number)"), version(0)) }

        #expect(store.setMemoryLimit(store.possibleMemoryLimits.lowerBound, at: start))

        let value = noise(byteCount: 1_000_000, seed: 1)
        #expect(try store.put(value, bytes("big"), version(0)) == .applied)
        store.checkInvariants()
    }

    @Test("A round through more keys than fit finds some of them, however small their values are")
    func smallValuesInALoop() throws {
        let full = makeStore(memoryLimitInBytes: 256 << 10, shardCount: 1)
        for number in 0..<10_000 { try full.put([1], bytes("\(number)"), version(0)) }
        let keyCount = full.liveEntryCount * 5 / 4
        let store = makeStore(memoryLimitInBytes: 256 << 10, shardCount: 1)
        var hitCount = 0
        for request in 0..<keyCount * 10 {
            let key = bytes("\(request % keyCount)")
            if store.get(key) != nil { hitCount += 1 } else { try store.put([1], key, version(0)) }
        }

        #expect(hitCount > keyCount * 4, "\(hitCount) of \(keyCount * 10)")
        store.checkInvariants()
    }

    @Test("What is remembered of newcomers follows the limit")
    func probationFollowsLimit() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1, maximumValueByteCount: 10_000)
        func fill(from start: Int) throws {
            for number in start..<start + 30_000 { try store.put([1], bytes("\(number)"), version(0)) }
        }
        try fill(from: 0)
        for limit in [4 << 20, 1 << 20, 2 << 20] {
            #expect(store.setMemoryLimit(limit, at: start))
            store.checkInvariants()
            try fill(from: limit)
            store.checkInvariants()
        }
    }
}
