import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@Suite("A store whose keys are in few shards")
struct SkewedShardTests {
    /// The ways in which a value gets into a store.
    enum Write: CaseIterable {
        case store, merge, update, updateTogether
    }

    private static let limit = 16 << 20
    private static let value = noise(byteCount: 4_000, seed: 1)
    private static let largest = noise(byteCount: 1_400_000, seed: 2)

    /// Eight shards, each of which barely holds the largest value.
    private let store = makeStore(
        memoryLimitInBytes: limit, shardCount: 8, maximumValueByteCount: largest.count)

    /// Writes keys with these tags in turn until one is evicted; returns the percentage of the limit that values took.
    @discardableResult
    private static func fill(
        _ store: ShardedStore, tags: [String] = ["app"], with value: [UInt8] = value, expiry: WallTime? = nil
    ) throws -> Int {
        let evictionCount = store.statistics.evictionCount
        var count = 0
        while store.statistics.evictionCount == evictionCount, count * value.count <= store.memoryLimitInBytes
        {
            try store.put(value, bytes("{\(tags[count % tags.count])}\(count)"), version(0), expiry: expiry)
            count += 1
        }
        return (count - 1) * value.count * 100 / store.memoryLimitInBytes
    }

    /// A key for each of eight shards.
    private static func keyOfEachShard() throws -> [[UInt8]] {
        try (0..<8).map { shard in
            try #require((0..<1_000).lazy.map { bytes("\($0)") }.first { slot(of: $0).index % 8 == shard })
        }
    }

    private func write(_ value: [UInt8], _ key: [UInt8], by write: Write) throws {
        let change = EntryChange.store(version: version(1), expiry: nil)
        switch write {
        case .store:
            try store.put(value, key, version(1))
        case .merge:
            try store.merge(value, key, EntryMetadata(version: version(1), expiry: nil, encoding: .raw))
        case .update:
            _ = try store.update(
                forKey: key.span, store.fingerprint(of: key.span), at: start, newValue: value.span
            ) {
                _, _ in change
            }
        case .updateTogether:
            let failures = JointUpdate(of: store).make([.init(key: key, newValue: value)], at: start) {
                _, _, _ in
                change
            }
            #expect(failures == [nil])
        }
    }

    @Test(
        "Nothing is evicted below nine tenths of the limit",
        arguments: [64, 256, 373], [["app"], ["a", "b"], ["a", "a", "a", "b", "c"]])
    func fillsTheLimit(mebibytes: Int, tags: [String]) throws {
        let store = makeStore(
            memoryLimitInBytes: mebibytes << 20,
            shardCount: StoreConfiguration.shardCount(
                memoryLimitInBytes: mebibytes << 20, maximumValueByteCount: 16 << 20))

        let percentage = try Self.fill(store, tags: tags, with: noise(byteCount: 20_000, seed: 1))

        #expect(percentage >= 90)
        store.checkInvariants()
    }

    @Test("A tag gets the memory that another has left, and that of a raised limit")
    func successiveTags() throws {
        let expiry = start + .seconds(1)
        store.forgetDeletions(upTo: version(0).timestamp)
        try Self.fill(store, tags: ["a"], expiry: expiry)
        for _ in 0..<100 where store.sweep(budget: .max, at: expiry).didCompleteRound { break }
        #expect(store.setMemoryLimit(2 * Self.limit, at: start))

        #expect(try Self.fill(store, tags: ["b"]) >= 90)
        store.checkInvariants()
    }

    @Test(
        "Every shard of a full store takes the largest value, and the limit holds when the write returns",
        arguments: Write.allCases)
    func largestValue(way: Write) throws {
        try Self.fill(store)
        let keys = try Self.keyOfEachShard()

        for key in keys {
            try write(Self.largest, key, by: way)
            #expect(store.get(key) == Self.largest)
            #expect(store.statistics.accountedByteCount <= Self.limit)
        }

        #expect(store.statistics.accountedByteCount > Self.limit / 10 * 9)
        store.checkInvariants()
    }

    @Test(
        "Other keys get memory from the tag that has filled the store, without a sweep",
        arguments: [1_400_000, 16 << 20])
    func otherKeys(maximumValueByteCount: Int) throws {
        let store = makeStore(
            memoryLimitInBytes: Self.limit, shardCount: 8, maximumValueByteCount: maximumValueByteCount)
        try Self.fill(store)
        let keys = (0..<2_000).map { bytes("\($0)") }.filter {
            slot(of: $0).index % 8 != slot(of: bytes("app")).index % 8
        }

        for key in keys { try store.put(Self.value, key, version(0)) }

        #expect(keys.allSatisfy { store.metadata($0) != nil })
        #expect((Self.limit / 10 * 9...Self.limit).contains(store.statistics.accountedByteCount))
        store.checkInvariants()
    }

    @Test("A value that expires in a small shard of a full store leaves its tombstone")
    func tombstone() throws {
        let expiry = start + .seconds(1)
        let keys = try Self.keyOfEachShard().filter {
            slot(of: $0).index % 8 != slot(of: bytes("app")).index % 8
        }
        for key in keys { try store.put(Self.value, key, version(0), expiry: expiry) }
        try Self.fill(store)

        _ = store.sweep(budget: .max, at: expiry)

        #expect(store.statistics.tombstoneCount == 7)
        store.checkInvariants()
    }

    @Test("What is set aside yields when every shard needs room for the largest value")
    func aside() throws {
        store.setAside(byteCount: Self.limit / 4, at: start)

        for number in 0..<6_000 { try store.put(Self.value, bytes("\(number)"), version(0)) }

        for key in try Self.keyOfEachShard() {
            try store.put(Self.largest, key, version(1))
            #expect(store.get(key) == Self.largest)
        }
        store.checkInvariants()
    }

    @Test("The limit holds after threads have written large values to all shards of a full store at once")
    func concurrentWriters() async throws {
        try Self.fill(store)
        let keys = try Self.keyOfEachShard()

        try await withThrowingTaskGroup(of: Void.self) { [store] group in
            for key in keys {
                group.addTask {
                    for round in 0..<UInt64(10) {
                        try store.put(round % 2 == 0 ? Self.largest : [], key, version(round))
                        for number in 0..<50 {
                            try store.put(Self.value, bytes("{app}\(round) \(number)") + key, version(0))
                        }
                        _ = store.sweep(budget: .max, at: start)
                    }
                }
            }
            try await group.waitForAll()
        }

        #expect(store.statistics.accountedByteCount <= Self.limit)
        store.checkInvariants()
    }
}
