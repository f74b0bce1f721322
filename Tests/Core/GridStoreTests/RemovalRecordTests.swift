import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

private let kinds: [CollectionKind] = [.hash, .set, .sortedSet]

@Suite("Removal records of collections")
struct RemovalRecordTests {
    private let key = bytes("key")
    private let primary = makeStoreOfSmallCollections()
    private let other = makeStoreOfSmallCollections()

    init() {
        for store in [primary, other] { CollectionEntries(of: store).note(hasPeers: true) }
    }

    @Test("They never make a write fail, nor the patch of it", arguments: kinds)
    func limit(kind: CollectionKind) throws {
        let member = { [noise(byteCount: 2_000, seed: $0)] }

        for number in 10..<150 as Range<UInt64> {
            let addition = try primary.operate(.adding(member(number), to: kind), key, version(2 * number))
            try #require(addition.status == .done, "step \(number)")
            try primary.operate(.removing(member(number - 10), from: kind), key, version(2 * number + 1))
            let base = other.metadata(key)?.version ?? version(0)
            let sent = try #require(primary.delivered(key, .changes(since: base)))
            try #require(try other.merge(sent.stored, key, sent.metadata) == .applied, "step \(number)")
        }

        #expect(try primary.elements(key, of: kind).count == 10)
        #expect(try other.elements(key, of: kind) == primary.elements(key, of: kind))
    }

    /// A store that evicts nothing and has room for 2 MiB, by its own limit or by that of the key space.
    private func makePinningStore(limitsKeySpace: Bool) -> ShardedStore {
        let store = makeStore(
            memoryLimitInBytes: (limitsKeySpace ? 64 : 2) << 20, maximumValueByteCount: 256 << 10)
        if limitsKeySpace { store.setMemoryLimit(2 << 20, of: .zero, at: start) }
        store.setEvictionPolicy(.noEviction)
        CollectionEntries(of: store).note(hasPeers: true)
        return store
    }

    /// Adds members of 2 KB to 40 collections, and removes all but the first of each.
    private func churn(_ count: UInt64, of kind: CollectionKind, in store: ShardedStore) throws {
        for number in 0..<count {
            let (key, member) = (bytes("key \(number % 40)"), [noise(byteCount: 2_000, seed: number)])
            try store.operate(.adding(member, to: kind), key, version(2 * number + 1))
            if number >= 40 { try store.operate(.removing(member, from: kind), key, version(2 * number + 2)) }
        }
    }

    @Test("They do not fill a store that cannot evict", arguments: kinds, [false, true])
    func pinned(kind: CollectionKind, limitsKeySpace: Bool) throws {
        let store = makePinningStore(limitsKeySpace: limitsKeySpace)

        try churn(1_500, of: kind, in: store)

        for number in 0..<40 { #expect(try store.elements(bytes("key \(number)"), of: kind).count == 1) }
        store.checkInvariants()
    }

    @Test("They stay in such a store until other keys need the room", arguments: [false, true])
    func yieldToValues(limitsKeySpace: Bool) throws {
        let (store, value) = (
            makePinningStore(limitsKeySpace: limitsKeySpace), noise(byteCount: 2_000, seed: 1)
        )
        try churn(360, of: .set, in: store)
        #expect(Admission(of: store).pinnedByteCount > 720_000)

        for number in 0..<600 { try store.put(value, bytes("value \(number)"), version(1)) }

        #expect((0..<600).allSatisfy { store.get(bytes("value \($0)")) == value })
        store.checkInvariants()
    }

    @Test("The sweep takes out those that may go, and leaves elements, version and expiry", arguments: kinds)
    func sweep(kind: CollectionKind) throws {
        try primary.operate(.adding(members(0..<400), to: kind), key, version(1), expiry: start + .seconds(9))
        try primary.operate(.removing(members(10..<400), from: kind), key, version(2))
        let before = (try primary.elements(key, of: kind), primary.metadata(key))
        let otherSlots = SlotSet.all.subtracting(SlotSet([KeySlot(of: key.span)]))
        CollectionEntries(of: primary).forgetRemovals(upTo: version(3).timestamp, in: otherSlots)
        _ = primary.sweep(budget: .max, at: start)
        #expect(primary.isPaged(key))

        CollectionEntries(of: primary).forgetRemovals(upTo: version(3).timestamp, in: .all)
        _ = primary.sweep(budget: .max, at: start)

        #expect(!primary.isPaged(key))
        #expect(try primary.elements(key, of: kind) == before.0 && primary.metadata(key) == before.1)
        primary.checkInvariants()
    }

    @Test("A member whose record is gone does not return from an older copy", arguments: kinds)
    func staysRemoved(kind: CollectionKind) throws {
        try primary.operate(.adding(members(0..<100), to: kind), key, version(1))
        let older = try #require(primary.sent(key))
        try primary.operate(.removing(members(1..<100), from: kind), key, version(2))
        CollectionEntries(of: primary).forgetRemovals(upTo: version(3).timestamp, in: .all)
        _ = primary.sweep(budget: .max, at: start)

        try primary.merge(older.stored, key, older.metadata)

        #expect(try primary.elements(key, of: kind).count == 1)
    }
}
