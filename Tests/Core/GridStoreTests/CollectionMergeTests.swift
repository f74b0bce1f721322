import GridDeterminism
import GridStore
import GridVersioning
import Testing

/// Copies of one key that are changed apart and merged; each lies under a name of its own in one store.
private final class Copies {
    /// What a client can tell of a key.
    struct View: Hashable {
        var kind: CollectionKind?
        var elements: [[UInt8]: [UInt8]] = [:]
        var expiry: WallTime?
    }

    let store = makeStore(shardCount: 1)
    private var random: SeededRandom
    private var (nameCount, milliseconds) = (0, UInt64(0))

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
        CollectionEntries(of: store).note(hasPeers: true)
    }

    /// A new copy that has merged these states in their order.
    func copy(of states: SeenEntry...) throws -> [UInt8] {
        nameCount += 1
        let name = bytes("copy \(nameCount)")
        for state in states { try store.merge(state.stored, name, state.metadata) }
        return name
    }

    func state(_ name: [UInt8]) throws -> SeenEntry { try #require(store.sent(name)) }

    func join(_ left: SeenEntry, _ right: SeenEntry) throws -> SeenEntry {
        try state(copy(of: left, right))
    }

    func view(_ state: SeenEntry) throws -> View {
        guard !state.metadata.isTombstone else { return View() }
        guard let kind = state.metadata.collectionKind else { return View(elements: [[]: state.stored]) }
        return View(
            kind: kind, elements: try store.elements(state.key, of: kind), expiry: state.metadata.expiry)
    }

    /// Three states that have come from one collection of `count` elements.
    func diverged(_ kind: CollectionKind, count: Int) throws -> [SeenEntry] {
        let first = try copy()
        try store.operate(.adding(members(0..<count), to: kind), first, nextVersion(at: 0))
        let names = [first, try copy(of: state(first)), try copy(of: state(first))]
        for _ in 0..<3 + random.next(below: 8) {
            let index = random.next(below: 3)
            try change(names[index], of: kind, count: count, nextVersion(at: index))
        }
        return try names.map(state)
    }

    private func nextVersion(at index: Int) -> Version {
        milliseconds += 1
        return version(milliseconds, origin: UInt32(1 + index))
    }

    private func change(_ name: [UInt8], of kind: CollectionKind, count: Int, _ version: Version) throws {
        let some = members([random.next(below: 6), random.next(below: 6)])
        let addition = CollectionOperation.adding(some, to: kind, number: random.next(below: 3))
        switch random.next(below: 16) {
        case 0: try store.delete(name, version)
        case 1: try store.put(bytes("\(milliseconds)"), name, version)
        case 2:
            var other = CollectionCopy(CollectionKind.allCases[random.next(below: 4)])
            _ = other.carryOut(CollectionOperation.adding(some, to: other.kind).bytes, limit: 1_000)
            try store.operate(
                CollectionOperation(.replace, of: other.kind).appending(other.flatForm), name, version)
        case 3, 4: try store.operate(.removing(members(0..<max(count, 6)), from: kind), name, version)
        case 5...8: try store.operate(.removing(some, from: kind), name, version)
        case 9, 10: try store.operate(addition, name, version, expiry: version.timestamp.wall + .seconds(900))
        default: try store.operate(addition, name, version)
        }
    }
}

@Suite("Merging collections that have diverged")
struct CollectionMergeTests {
    private let key = bytes("key")

    /// How many cases are tried of collections with so many elements.
    private func rounds(_ count: Int) -> Range<Int> { 0..<(count < 10 ? 30 : 8) }

    @Test(
        "Merging is commutative, also in the version, and idempotent", arguments: CollectionKind.allCases,
        [3, 30])
    func commutative(kind: CollectionKind, count: Int) throws {
        let copies = Copies(seed: UInt64(kind.rawValue))
        for round in rounds(count) {
            let states = try copies.diverged(kind, count: count)
            let (joined, swapped) = (
                try copies.join(states[0], states[1]), try copies.join(states[1], states[0])
            )
            let view = try copies.view(joined)

            #expect(try copies.view(swapped) == view && swapped.metadata == joined.metadata, "round \(round)")
            let again = try copies.state(copies.copy(of: joined, states[0], states[1], joined))
            #expect(try copies.view(again) == view && again.metadata == joined.metadata, "round \(round)")
        }
        copies.store.checkInvariants()
    }

    @Test("Merging is associative", arguments: CollectionKind.allCases, [3, 30])
    func associative(kind: CollectionKind, count: Int) throws {
        let copies = Copies(seed: 10 + UInt64(kind.rawValue))
        for round in rounds(count) {
            let states = try copies.diverged(kind, count: count)

            let pairs = try (0..<3).map { try copies.join(states[($0 + 1) % 3], states[($0 + 2) % 3]) }
            let views = try zip(pairs, states).map { try copies.view(copies.join($0, $1)) }

            #expect(views.allSatisfy { $0 == views[0] }, "round \(round)")
        }
    }

    @Test(
        "Owners that pass their states around end with the same version and elements",
        arguments: CollectionKind.allCases, [3, 30])
    func converging(kind: CollectionKind, count: Int) throws {
        let copies = Copies(seed: 20 + UInt64(kind.rawValue))
        for round in rounds(count) {
            let names = try copies.diverged(kind, count: count).map(\.key)

            // The states of one turn cross on their way.
            for _ in 0..<4 {
                for (index, state) in try names.map(copies.state).enumerated() {
                    try copies.store.merge(state.stored, names[(index + 1) % 3], state.metadata)
                }
            }

            let states = try names.map(copies.state)
            #expect(Set(states.map(\.metadata)).count == 1, "round \(round)")
            #expect(try Set(states.map(copies.view)).count == 1, "round \(round)")
        }
    }

    @Test(
        "Merges of the same two versions that give different elements give different versions",
        arguments: [CollectionKind.hash, .set, .sortedSet])
    func hiddenRemoval(kind: CollectionKind) throws {
        let copies = Copies(seed: 0)
        let (first, fresh) = (try copies.copy(), try copies.copy())
        try copies.store.operate(.adding(members([0]), to: kind), first, version(1))
        let emptied = try copies.copy(of: copies.state(first))
        try copies.store.operate(.removing(members([0]), from: kind), emptied, version(2, origin: 2))
        try copies.store.operate(.adding(members([8]), to: kind), fresh, version(3, origin: 3))
        try copies.store.operate(.adding(members([9]), to: kind), first, version(4))
        let informed = try copies.join(copies.state(emptied), copies.state(fresh))
        #expect(try informed.metadata == copies.state(fresh).metadata)

        let results = try [informed, copies.state(fresh)].map { try copies.join($0, copies.state(first)) }

        #expect(results[0].metadata.version != results[1].metadata.version)
        #expect(
            try Set(copies.view(copies.join(results[0], results[1])).elements.keys) == Set(members([8, 9])))
    }

    @Test(
        "What either side has added is there, and a later removal wins",
        arguments: [CollectionKind.hash, .set, .sortedSet], [3, 30])
    func union(kind: CollectionKind, count: Int) throws {
        let (left, right) = (makeStore(), makeStore())
        for store in [left, right] {
            try store.operate(.adding(members(0..<count), to: kind), key, version(1))
        }
        try left.operate(.adding(members([0, 100]), to: kind), key, version(2))
        try right.operate(.removing(members([0, 1]), from: kind), key, version(3, origin: 2))
        try left.operate(.adding(members([1]), to: kind), key, version(4))
        try right.operate(.adding(members([200]), to: kind), key, version(5, origin: 2))
        let sent = try #require(right.sent(key))

        #expect(try left.merge(sent.stored, key, sent.metadata) == .joined)

        #expect(try Set(left.elements(key, of: kind).keys) == Set(members(Array(1..<count) + [100, 200])))
        #expect(try #require(left.metadata(key)).version > sent.metadata.version)
    }

    @Test(
        "A later removal wins although its side lacks the member, or the whole key",
        arguments: [CollectionKind.hash, .set, .sortedSet], [3, 300])
    func removingAbsent(kind: CollectionKind, count: Int) throws {
        let (left, right) = (makeStore(), makeStore())
        // The partition has left it alone.
        for hasPeers in [true, false] { CollectionEntries(of: right).note(hasPeers: hasPeers) }
        try left.operate(.adding(members(0..<2 * count), to: kind), key, version(1))
        for member in 0..<count {
            let removal = CollectionOperation.removing(members([member]), from: kind)
            #expect(try right.operate(removal, key, version(2 + UInt64(member), origin: 2)).number == 0)
        }
        try right.operate(.adding(members([1_000]), to: kind), key, version(900, origin: 2))
        let sent = try #require(right.sent(key))

        try left.merge(sent.stored, key, sent.metadata)

        #expect(
            try Set(left.elements(key, of: kind).keys) == Set(members(Array(count..<2 * count) + [1_000])))
        right.checkInvariants()
    }

    @Test("A deleted key is filled again", arguments: CollectionKind.allCases, [false, true])
    func refilling(kind: CollectionKind, hasPeers: Bool) throws {
        let store = makeStore()
        CollectionEntries(of: store).note(hasPeers: hasPeers)
        try store.delete(key, version(1))

        try store.operate(.adding(members([1, 2]), to: kind), key, version(2))

        #expect(try store.elements(key, of: kind).count == 2)
    }

    @Test("A node that never had a peer keeps no record of removing what is not there")
    func removingAbsentAlone() throws {
        let store = makeStore()

        try store.operate(.removing(members([1]), from: .set), key, version(1))

        #expect(store.metadata(key) == nil)
    }

    @Test(
        "A delete removes what was added before it, but the loss of a copy removes nothing",
        arguments: [(version(2), [2]), (version(2).lost, [1, 2]), (version(4), [])] as [(Version, [Int])])
    func deletion(tombstone: Version, left: [Int]) throws {
        let store = makeStore()
        try store.operate(.adding(members([1]), to: .set), key, version(1))
        try store.operate(.adding(members([2]), to: .set), key, version(3))

        try store.merge([], key, .tombstone(version: tombstone))

        #expect(try Set(store.elements(key, of: .set).keys) == Set(members(left)))
    }

    @Test(
        "An older list adds nothing, nor does a set that had expired before the newer write",
        arguments: [CollectionKind.list, .set])
    func whole(kind: CollectionKind) throws {
        let (older, newer) = (makeStore(), makeStore())
        let end = start + .seconds(kind == .set ? 1 : 900)
        try older.operate(.adding(members([1]), to: kind), key, version(1), expiry: end)
        try newer.operate(.adding(members([2]), to: kind), key, version(2_000))
        let (old, new) = (try #require(older.sent(key)), try #require(newer.sent(key)))

        #expect(try older.merge(new.stored, key, new.metadata) == .applied)
        #expect(try newer.merge(old.stored, key, old.metadata) == .superseded)

        for store in [older, newer] {
            #expect(try store.operate(.listing(kind), key).copiedItems == members([2]))
        }
    }
}
