import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

extension ShardedStore {
    /// Writes and reads eight times the limit.
    fileprivate func turnOver() throws {
        let value = noise(byteCount: 3_000, seed: 2)
        for number in 0..<memoryLimitInBytes * 8 / value.count {
            try put(value, bytes("key \(number)"), version(2))
            _ = get(bytes("key \(number)"))
        }
        checkInvariants()
    }
}

@Suite("Tag indexes in a full store")
struct TagIndexTests {
    private let tags = (0..<50).map { bytes("tag \($0)") }

    @Test(
        "A collection that nobody reads outlasts values that are read",
        arguments: CollectionKind.allCases, [nil, start + .seconds(999)])
    func goLast(kind: CollectionKind, expiry: WallTime?) throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        for tag in tags {
            try store.operate(.adding(members(0..<5), to: kind), tag, version(1), expiry: expiry)
        }

        try store.turnOver()

        #expect(tags.allSatisfy { store.metadata($0) != nil })
    }

    @Test(
        "A store of nothing but collections evicts them, and keeps those of other kinds",
        arguments: CollectionKind.allCases)
    func flood(kind: CollectionKind) throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        let other = kind == .set ? CollectionKind.sortedSet : .set
        for tag in tags { try store.operate(.adding(members(0..<5), to: other), tag, version(1)) }

        let addition = CollectionOperation.adding([noise(byteCount: 700, seed: 1)], to: kind)
        for number in 0..<4_000 {
            try store.operate(addition, bytes("\(number)"), version(1))
            _ = try store.elements(bytes("\(number)"), of: kind)
        }

        #expect(store.statistics.evictionCount > 2_000 && store.liveEntryCount > 800)
        #expect(tags.allSatisfy { store.metadata($0) != nil })
        store.checkInvariants()
    }

    @Test("An index may take more than its share of one shard")
    func largeIndex() throws {
        let store = makeStore(memoryLimitInBytes: 4 << 20, shardCount: 4)
        let elements = (0..<150).map { noise(byteCount: 1_000, seed: $0) }
        try store.operate(.adding(elements, to: .sortedSet), tags[0], version(1))

        try store.turnOver()

        #expect(store.metadata(tags[0]) != nil)
    }

    @Test("Sorted sets go last in a key space with a limit, too")
    func inLimitedKeySpace() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        store.setMemoryLimit(200 << 10, of: .zero, at: start)
        for tag in tags { try store.operate(.adding(members(0..<5), to: .sortedSet), tag, version(1)) }

        try store.turnOver()

        #expect(tags.allSatisfy { store.metadata($0) != nil })
    }
}
