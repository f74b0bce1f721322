import GridDeterminism
import GridIdentity
import GridStore
import Testing

@Suite("Limits of key spaces")
struct KeySpaceTests {
    private let store = makeStore()
    private let space = KeySpace.all[1]
    private let neighbour = KeySpace.all[2]
    /// With header and key it takes a place of 1 KiB.
    private let value = noise(byteCount: 985, seed: 1)

    init() { store.setMemoryLimit(100 << 10, of: space, at: start) }

    private func key(_ number: Int, in space: KeySpace) -> [UInt8] { space.name(of: bytes("\(number)")) }

    @Test("A key space that is full evicts its own values, never the one just written, and none of others")
    func limit() throws {
        for number in 0..<1_000 {
            for space in [.zero, space, neighbour] {
                try store.put(value, key(number, in: space), version(1))
            }
            #expect(store.metadata(key(number, in: space)) != nil)
        }

        #expect(store.usage(of: space) == KeySpaceUsage(entryCount: 100, byteCount: 100 << 10))
        #expect([KeySpace.zero, neighbour].map { store.usage(of: $0).entryCount } == [1_000, 1_000])
        store.checkInvariants()
    }

    @Test("Number 0 can get a limit when it holds values already, lose it, and get one again")
    func spaceZero() throws {
        func write(_ numbers: Range<Int>, to space: KeySpace) throws {
            for number in numbers { try store.put(value, key(number, in: space), version(1)) }
        }
        try write(0..<300, to: .zero)
        try write(0..<300, to: neighbour)

        store.setMemoryLimit(100 << 10, of: .zero, at: start)
        try write(300..<600, to: .zero)
        #expect(store.usage(of: .zero) == KeySpaceUsage(entryCount: 100, byteCount: 100 << 10))

        store.setMemoryLimit(nil, of: .zero, at: start)
        try write(600..<900, to: .zero)
        #expect(store.usage(of: .zero).entryCount == 400)

        store.setMemoryLimit(70 << 10, of: .zero, at: start)
        #expect(store.liveEntryCount == 370 && store.usage(of: neighbour).entryCount == 300)
        store.checkInvariants()
    }

    @Test("Values that are too short to be compressed keep to a limit, too", arguments: [0, 1])
    func shortValues(number: Int) throws {
        let space = KeySpace.all[number]
        store.setMemoryLimit(4_800, of: space, at: start)

        for number in 0..<1_000 { try store.put(bytes("value"), key(number, in: space), version(1)) }

        #expect(store.liveEntryCount == 100)
    }

    @Test("What is written together is not evicted before what was read", arguments: [0, 1])
    func together(number: Int) throws {
        let (store, space) = (makeStore(shardCount: 1), KeySpace.all[number])
        store.setMemoryLimit(100 << 10, of: space, at: start)
        for number in 0..<100 {
            try store.put(value, key(number, in: space), version(1))
            _ = store.get(key(number, in: space))
        }
        let keys = (100..<105).map { key($0, in: space) }

        _ = JointUpdate(of: store).make(keys.map { .init(key: $0, newValue: value) }, at: start) { _, _, _ in
            .store(version: version(1), expiry: nil)
        }

        #expect(keys.allSatisfy { store.get($0) == value })
    }

    @Test("What is read again and again stays")
    func use() throws {
        for number in 0..<1_000 {
            try store.put(value, key(number, in: space), version(1))
            try #require(store.get(key(0, in: space)) == value)
        }
    }

    @Test("A value that is larger than the limit is refused, and nothing is evicted for it")
    func refusal() throws {
        #expect(store.prepareDigests(at: start))
        try store.put(value, key(0, in: space), version(1))

        #expect(throws: StoreError.valueTooLarge(byteCount: 102_400, maximumByteCount: 102_369)) {
            try store.put(noise(byteCount: 100 << 10, seed: 1), key(0, in: space), version(2))
        }
        #expect(store.get(key(0, in: space)) == value)
        #expect(store.digests(asOf: start).evicting.sorted.isEmpty)
    }

    @Test("The account follows values that are replaced, deleted, expired, moved, evicted and forgotten")
    func account() throws {
        for number in 0..<1_000 {
            try store.put(
                value, key(number, in: neighbour), version(1),
                expiry: number % 10 == 0 ? nil : start + .seconds(1))
        }
        try store.put(value, key(0, in: neighbour), version(2))
        try store.delete(key(10, in: neighbour), version(2))
        _ = store.sweep(budget: .max, at: start + .seconds(2))
        #expect(store.usage(of: neighbour) == KeySpaceUsage(entryCount: 99, byteCount: 99 << 10))
        store.checkInvariants()

        store.setMemoryLimit(2 << 10, of: neighbour, at: start)
        #expect(store.liveEntryCount == 2)

        store.removeAll()
        #expect(store.usage(of: neighbour) == KeySpaceUsage(entryCount: 0, byteCount: 0))
    }
}
