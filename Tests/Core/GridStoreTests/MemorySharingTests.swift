import GridDeterminism
import GridStore
import GridVersioning
import Testing

@Suite("How shards share the memory")
struct MemorySharingTests {
    private static let value = noise(byteCount: 1_000, seed: 1)

    /// A key of the shard in which all keys with this letter are.
    private static func key(_ letter: String, _ number: Int) -> [UInt8] { bytes("{\(letter)}\(number)") }

    /// Reads a key, and writes it when it is not there; returns whether it was.
    private static func use(_ key: [UInt8], in store: ShardedStore) throws -> Bool {
        if store.get(key) != nil { return true }
        try store.put(value, key, version(0))
        return false
    }

    @Test("Nearly all of the limit is used before anything goes, even if one shard gets most of the entries")
    func unevenShards() throws {
        let store = makeStore(memoryLimitInBytes: 4 << 20, shardCount: 4, maximumValueByteCount: 10_000)

        var number = 0
        while store.statistics.evictionCount == 0 {
            number += 1
            let key = number % 10 == 0 ? bytes("\(number)") : Self.key("a", number)
            try store.put(Self.value, key, version(0))
        }

        #expect(store.statistics.accountedByteCount > (4 << 20) * 9 / 10)
        store.checkInvariants()
    }

    @Test(
        "New keys with one hash tag displace the old unread entries of other shards, not each other",
        arguments: [(100, 120), (1_000, 120), (1_000, 400), (5_000, 400)])
    func burst(byteCount: Int, oldPercentage: Int) throws {
        let store = makeStore(memoryLimitInBytes: 4 << 20, shardCount: 8, maximumValueByteCount: 10_000)
        let (value, capacity) = (noise(byteCount: byteCount, seed: 1), (4 << 20) / (byteCount + 60))
        for number in 0..<capacity * oldPercentage / 100 {
            try store.put(value, bytes("old:\(number)"), version(0))
        }
        _ = store.sweep(budget: .max, at: start)
        let keys = (0..<capacity / 4).map { Self.key("a", $0) }

        for key in keys {
            try store.merge(value, key, EntryMetadata(version: version(60_000)), at: start + .seconds(60))
        }

        #expect(keys.count { store.metadata($0) == nil } <= keys.count / 100 + 32)
        store.checkInvariants()
    }

    @Test("A shard that has lost its memory gets it back when its keys are in demand")
    func returningDemand() throws {
        let store = makeStore(memoryLimitInBytes: 2 << 20, shardCount: 2, maximumValueByteCount: 10_000)
        store.forgetDeletions(upTo: version(0).timestamp)
        let expiry = start + .seconds(1)
        for number in 0..<1_000 {
            try store.put(Self.value, Self.key("a", number), version(0), expiry: expiry)
        }
        _ = store.sweep(budget: .max, at: expiry)
        for number in 0..<2_500 { try store.put(Self.value, Self.key("b", number), version(0)) }

        var hitCounts: [Int] = []
        for _ in 0..<40 {
            hitCounts.append(try (0..<1_000).count { try Self.use(Self.key("a", $0), in: store) })
            _ = store.sweep(budget: .max, at: expiry)
        }

        #expect(hitCounts[1] < 300, "\(hitCounts)")
        #expect(hitCounts.last == 1_000, "\(hitCounts)")
        store.checkInvariants()
    }

    @Test("A shard that grew first does not keep its memory when the keys of another are as much in demand")
    func equalDemand() throws {
        let store = makeStore(memoryLimitInBytes: 2 << 20, shardCount: 2, maximumValueByteCount: 10_000)
        var random = SeededRandom(seed: 1)
        for number in 0..<2_000 { try store.put(Self.value, Self.key("b", number), version(0)) }

        var hitCounts: [[Int]] = []
        for _ in 0..<40 {
            hitCounts.append(
                try ["a", "b"].map { letter in
                    try (0..<500).count { _ in
                        try Self.use(Self.key(letter, random.next(below: 1_200)), in: store)
                    }
                })
            _ = store.sweep(budget: .max, at: start)
        }

        let sums = hitCounts.suffix(10).reduce([0, 0]) { [$0[0] + $1[0], $0[1] + $1[1]] }
        #expect(hitCounts[0][0] < hitCounts[0][1] / 4, "\(hitCounts)")
        #expect(sums[0] > sums[1] * 2 / 3, "\(hitCounts)")
        store.checkInvariants()
    }

    @Test("What is in use in one shard stays while keys that nobody reads pass through another")
    func scanElsewhere() throws {
        let store = makeStore(memoryLimitInBytes: 2 << 20, shardCount: 2, maximumValueByteCount: 10_000)
        for number in 0..<1_000 { try store.put(Self.value, Self.key("a", number), version(0)) }

        var hitCount = 0
        for round in 0..<20 {
            for number in 0..<1_000 {
                if try Self.use(Self.key("a", number), in: store) { hitCount += 1 }
                try store.put(Self.value, Self.key("b", round * 1_000 + number), version(0))
            }
            _ = store.sweep(budget: .max, at: start)
        }

        #expect(hitCount > 19_500, "\(hitCount)")
        store.checkInvariants()
    }

    @Test("The largest value fits into every shard when one of them has all the rest of the memory")
    func largestValue() throws {
        let store = makeStore(memoryLimitInBytes: 4 << 20, shardCount: 4, maximumValueByteCount: 500_000)
        for number in 0..<4_000 { try store.put(Self.value, Self.key("a", number), version(0)) }
        #expect(store.statistics.evictionCount > 0)
        let value = noise(byteCount: 500_000, seed: 2)

        for number in 0..<UInt8(16) {
            let key = [number] + [UInt8](repeating: 1, count: 65_534)
            #expect(try store.put(value, key, version(0)) == .applied)
            #expect(store.get(key) == value)
            #expect(try store.put(value, key, version(1)) == .applied)
        }
        store.checkInvariants()
    }

    @Test("The largest value also fits into a shard that was large once and has given its memory to others")
    func formerlyLarge() throws {
        let store = makeStore(memoryLimitInBytes: 32 << 20, shardCount: 2, maximumValueByteCount: 500_000)
        store.forgetDeletions(upTo: version(0).timestamp)
        let (filling, expiry) = (noise(byteCount: 4_000, seed: 1), start + .seconds(1))
        for number in 0..<9_000 {
            try store.put(filling, Self.key("a", number), version(0), expiry: expiry)
        }
        #expect(store.statistics.evictionCount > 0)
        while !store.sweep(budget: .max, at: expiry).didCompleteRound {}
        for number in 0..<9_000 { try store.put(filling, Self.key("b", number), version(0), at: expiry) }

        let value = noise(byteCount: 500_000, seed: 2)
        #expect(try store.put(value, Self.key("a", 0), version(1), at: expiry) == .applied)
        store.checkInvariants()
        #expect(store.statistics.peakByteCount <= 32 << 20)
    }

    @Test("A value that was too large for a shard fits into every one as soon as the limit is high enough")
    func largerLimit() throws {
        let store = makeStore(memoryLimitInBytes: 4 << 20, shardCount: 4, maximumValueByteCount: 1 << 20)
        let value = noise(byteCount: 1 << 20, seed: 1)
        for number in 0..<4_000 { try store.put(Self.value, Self.key("a", number), version(0)) }
        #expect(throws: StoreError.self) { try store.put(value, Self.key("b", 0), version(0)) }

        #expect(store.setMemoryLimit(8 << 20, at: start))

        for number in 0..<8_000 { try store.put(Self.value, Self.key("a", number), version(0)) }
        for letter in ["a", "b", "c", "d"] {
            #expect(try store.put(value, Self.key(letter, 0), version(1)) == .applied)
        }
        store.checkInvariants()
    }

    @Test(
        "The limit holds while it changes and shards take memory from each other",
        arguments: 1...3 as ClosedRange<UInt64>)
    func limitHolds(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let largest = noise(byteCount: 20_000, seed: seed)
        let store = makeStore(memoryLimitInBytes: 4 << 20, shardCount: 4, maximumValueByteCount: 20_000)
        for phase in 0..<20 {
            let letter = ["a", "b", "c", "d"][random.next(below: 4)]
            let value = Array(largest.prefix([20, 300, 4_000, 20_000][random.next(below: 4)]))
            for number in 0..<600 {
                let key = number % 4 == 0 ? bytes("\(number)") : Self.key(letter, number)
                try store.put(value, key, version(UInt64(phase)))
                if number % 20 != 0 { continue }
                _ = store.sweep(budget: 1_000, at: start)
                #expect(store.statistics.accountedByteCount <= store.memoryLimitInBytes)
            }
            let limit = store.possibleMemoryLimits.lowerBound + random.next(below: 6 << 20)
            #expect(store.setMemoryLimit(limit, at: start))
            #expect(store.statistics.accountedByteCount <= limit)
            store.checkInvariants()
        }
    }

    @Test(
        "A full store can be lowered to a half and to a tenth, and still takes its largest value",
        arguments: [2, 10])
    func loweredLimit(divisor: Int) throws {
        let (limit, largest) = (128 << 20, noise(byteCount: 2_500_000, seed: 1))
        let store = makeStore(memoryLimitInBytes: limit, shardCount: 16, maximumValueByteCount: 4_000_000)
        let small = Array(largest.prefix(8_000))
        for number in 0..<18_000 { try store.put(small, bytes("old \(number)"), version(0)) }

        try #require(store.setMemoryLimit(limit / divisor, at: start), "\(store.possibleMemoryLimits)")

        for round in 0..<20 {
            for number in 0..<200 { try store.put(small, bytes("new \(round) \(number)"), version(0)) }
            try store.put(largest, bytes("large \(round)"), version(0))
            #expect(store.get(bytes("large \(round)")) == largest)
            #expect(store.statistics.accountedByteCount <= limit / divisor)
        }
        #expect(store.statistics.accountedByteCount > limit / divisor / 2)
        store.checkInvariants()
    }

    @Test("Nothing is lost of the limit while several threads write, sweep and change it")
    func concurrentSharing() async {
        let store = makeStore(memoryLimitInBytes: 2 << 20, shardCount: 4, maximumValueByteCount: 10_000)
        await withTaskGroup(of: Void.self) { group in
            for letter in ["a", "b", "c"] {
                group.addTask {
                    for number in 0..<5_000 {
                        _ = try? Self.use(Self.key(letter, number % 1_500), in: store)
                    }
                }
            }
            group.addTask {
                for round in 0..<100 {
                    _ = store.sweep(budget: .max, at: start)
                    _ = store.setMemoryLimit((1 + round % 3) << 20, at: start)
                }
            }
        }
        store.checkInvariants()
    }

    @Test("What is set aside for outboxes is taken from the entries, up to a quarter, and comes back")
    func aside() throws {
        let store = makeStore(memoryLimitInBytes: 8 << 20, shardCount: 2, maximumValueByteCount: 8_000)
        func usedMebibytes(beside byteCount: Int, _ name: String) throws -> Int {
            store.setAside(byteCount: byteCount, at: start)
            let value = [UInt8](repeating: 1, count: 4_000)
            for number in 0..<3_000 { try store.put(value, bytes("\(name)\(number)"), version(0)) }
            store.checkInvariants()
            return (store.statistics.accountedByteCount - 1) >> 20 + 1
        }

        #expect(try usedMebibytes(beside: 0, "a") == 8)
        #expect(try usedMebibytes(beside: 1 << 20, "b") == 7)
        #expect(try usedMebibytes(beside: 100 << 20, "c") == 6)
        #expect(try usedMebibytes(beside: 0, "d") == 8)
    }
}
