import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

private let limit = 2 << 20
private let later = start + .seconds(600)
private let filler = noise(byteCount: 900, seed: 1)

private func makeStore(_ policy: EvictionPolicy) -> ShardedStore {
    let store = makeStore(memoryLimitInBytes: limit, shardCount: 2, maximumValueByteCount: 100_000)
    store.setEvictionPolicy(policy)
    return store
}

extension ShardedStore {
    /// Writes new keys until one is refused; returns the others.
    fileprivate func fill(_ prefix: String = "key", with filler: [UInt8] = filler) -> [[UInt8]] {
        let keys = (0..<limit / filler.count).lazy.map { bytes("\(prefix) \($0)") }
        var stored: [[UInt8]] = []
        for key in keys {
            guard (try? put(filler, key, version(1))) != nil else { break }
            stored.append(key)
        }
        return stored
    }

    fileprivate func holds(_ keys: [[UInt8]]) -> Bool { keys.allSatisfy { get($0) != nil } }

    fileprivate func change(_ key: [UInt8], _ change: EntryChange, _ value: [UInt8] = []) throws(StoreError) {
        _ = try update(forKey: key.span, fingerprint(of: key.span), at: start, newValue: value.span) { _, _ in
            change
        }
    }
}

@Suite("Policies that pin entries")
struct EvictionPolicyTests {
    @Test(
        "A full store refuses what would grow it, and loses nothing",
        arguments: [EvictionPolicy.noEviction, .volatileLRU], [100, 900, 30_000])
    func refusal(policy: EvictionPolicy, byteCount: Int) throws {
        let (store, list) = (makeStore(policy), bytes("list"))
        try store.operate(.adding(members(0..<3), to: .list), list, version(1))
        let keys = store.fill(with: noise(byteCount: byteCount, seed: 1))
        let large = noise(byteCount: 70_000, seed: 2)

        #expect(throws: StoreError.outOfMemory) { try store.put(large, keys[0], version(2)) }
        #expect(throws: StoreError.outOfMemory) {
            try store.change(
                keys[0], .splice([ValuePiece([1], at: 70_000)], version: version(2), expiry: nil), [])
        }
        #expect(throws: StoreError.outOfMemory) {
            try store.operate(.adding([large], to: .list), list, version(2))
        }

        #expect(store.holds(keys) && keys.count * (byteCount + 60) > limit * 3 / 4)
        #expect(try store.elements(list, of: .list).count == 3)
        #expect(store.statistics.evictionCount == 0 && !store.hasEvicted)
        #expect(store.statistics.accountedByteCount <= limit)
        store.checkInvariants()
    }

    @Test("A full store takes what does not grow it, and has room again after deletions")
    func shrinking() throws {
        let (store, set, counter) = (makeStore(.noEviction), bytes("set"), bytes("counter"))
        try store.operate(.adding(members(0..<3), to: .set), set, version(1))
        try store.put(bytes("9"), counter, version(1))
        let keys = store.fill()
        _ = store.fill("rest", with: [1])

        try store.put(filler, keys[0], version(2))
        try store.change(counter, .number(10, version: version(2), expiry: nil))
        try store.change(keys[1], .changeExpiry(version: version(2), expiry: later))
        try store.operate(.removing(members(0..<1), from: .set), set, version(2))
        #expect(throws: StoreError.outOfMemory) { try store.put(filler, bytes("new"), version(2)) }
        for index in stride(from: 2, to: keys.count, by: 2) { try store.delete(keys[index], version(2)) }

        // Values of another size need the pages that the deletions have left half empty.
        #expect(store.fill("large", with: noise(byteCount: 5_000, seed: 1)).count > 120)
        #expect(store.statistics.evictionCount == 0)
        store.checkInvariants()
    }

    @Test("A flush makes room at once")
    func flush() throws {
        let store = makeStore(.noEviction)
        _ = store.fill()

        _ = store.raise(FlushFences(flushing: nil, upTo: version(2).timestamp))

        #expect(try store.put(filler, bytes("new"), version(3)) == .applied)
        store.checkInvariants()
    }

    @Test("Only values with a TTL make room for others, in whichever shard they are")
    func volatile() throws {
        let store = makeStore(.volatileTTL)
        for number in 0..<5_000 {
            try store.put(filler, bytes("cached \(number)"), version(1), expiry: later)
        }

        let keys = store.fill("{one shard}")

        #expect(store.holds(keys) && keys.count * filler.count > limit * 7 / 10)
        #expect(store.statistics.accountedByteCount <= limit)
        store.checkInvariants()
    }

    @Test("Values without a TTL stay while others turn the store over")
    func turnover() throws {
        let (store, keys) = (makeStore(.volatileLRU), (0..<1_500).map { bytes("kept \($0)") })
        for key in keys { try store.put(filler, key, version(1)) }

        for number in 0..<4_000 {
            let key = bytes("cached \(number)")
            try store.put(noise(byteCount: 100 + number % 7 * 400, seed: 1), key, version(1), expiry: later)
            _ = store.get(key)
        }

        #expect(store.holds(keys) && store.statistics.accountedByteCount <= limit)
        store.checkInvariants()
    }

    @Test("Copies fit after users are refused; one that does not fit takes the older value with it")
    func copies() throws {
        let store = makeStore(.noEviction)
        let keys = store.fill()
        let copy = EntryMetadata(version: version(2))

        let copyCount = (0..<1_000).count { (try? store.merge(filler, bytes("copy \($0)"), copy)) != nil }
        #expect(throws: StoreError.outOfMemory) { try store.merge(filler + filler + filler, keys[0], copy) }
        try store.merge([], keys[1], .tombstone(version: version(2)))

        #expect((keys.count / 10..<keys.count / 5).contains(copyCount))
        #expect(store.metadata(keys[0]) == nil && store.metadata(keys[1])?.isTombstone == true)
        #expect(store.statistics.accountedByteCount <= limit * 34 / 32)
        store.checkInvariants()
    }

    @Test("Tombstones always fit, and displace no value")
    func tombstones() throws {
        let store = makeStore(.noEviction)
        let keys = store.fill()

        for number in 0..<20_000 { try store.delete(bytes("absent \(number)"), version(2)) }

        #expect(store.holds(keys) && store.statistics.accountedByteCount <= limit)
        store.checkInvariants()
    }

    @Test("Lower limits evict nothing that is pinned", arguments: [EvictionPolicy.noEviction, .volatileLRU])
    func lowerLimits(policy: EvictionPolicy) throws {
        let store = makeStore(policy)
        let keys = store.fill()

        #expect(store.setMemoryLimit(limit / 2, at: start))
        store.setMemoryLimit(limit / 4, of: .zero, at: start)

        #expect(store.holds(keys))
        #expect(throws: StoreError.outOfMemory) { try store.put(filler, bytes("new"), version(2)) }
        store.checkInvariants()
    }

    @Test("A key space with a limit refuses writes, and others go on")
    func keySpace() throws {
        let store = makeStore(.volatileLRU)
        store.setMemoryLimit(100 << 10, of: .zero, at: start)

        let keys = store.fill()

        #expect((85...100).contains(keys.count) && store.holds(keys))
        #expect(Admission(of: store).hasRoom(for: 10_000, in: KeySpace.all[1]))
        store.checkInvariants()
    }

    @Test("The policy changes while the store is used")
    func change() throws {
        let store = makeStore(.standard)
        _ = store.fill()

        store.setEvictionPolicy(.noEviction)
        store.checkInvariants()
        #expect(store.fill("refused").isEmpty)

        store.setEvictionPolicy(.allKeysLFU)
        #expect(store.fill("taken").count == limit / filler.count)
        store.checkInvariants()
    }
}
