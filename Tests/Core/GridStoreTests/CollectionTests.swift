import GridDeterminism
import GridStore
import GridVersioning
import Testing

@Suite("Collections in a store")
struct CollectionTests {
    private let key = bytes("key")

    @Test(
        "Random operations give what a plain model gives, while a collection grows, shrinks and grows again",
        arguments: CollectionKind.allCases, [1, 2] as [UInt64])
    func model(kind: CollectionKind, seed: UInt64) throws {
        var model = CollectionModel(kind, seed: seed)
        let store = makeStore(shardCount: 1)
        CollectionEntries(of: store).note(hasPeers: seed.isMultiple(of: 2))
        var forms: [Bool] = []

        for number in 1...360 {
            model.isGrowing = number / 120 != 1
            let (before, step) = (model.count, model.nextStep())
            let result = try store.operate(step.operation, key, version(UInt64(number)))

            let place: Comment = "seed \(seed), step \(number)"
            if step.operation.bytes[0] == CollectionOperation.Code.draw.rawValue {
                let wereMembers = model.remove(drawn: result.copiedItems)
                try #require(wereMembers, place)
            }
            try #require(result.status == .done, place)
            try #require(step.number.map { $0 == result.number } ?? true, place)
            try #require(step.items.map { $0 == result.copiedItems } ?? true, place)
            try #require(result.hadElements == (before > 0) && result.hasElements == (model.count > 0), place)
            if forms.last != store.isPaged(key) { forms.append(store.isPaged(key)) }
            guard number.isMultiple(of: 20) else { continue }
            try #require(try store.elements(key, of: kind) == model.elements, place)
            #expect(store.liveEntryCount == min(1, model.count), place)
            store.checkInvariants()
        }

        // With peers, the records of its removals fill the pages.
        let staysPaged = seed.isMultiple(of: 2) && kind != .list
        #expect(Array(forms.drop { !$0 }.prefix(3)) == (staysPaged ? [true] : [true, false, true]))
    }

    @Test(
        "A collection counts as memory, and gives it back as it shrinks", arguments: CollectionKind.allCases)
    func memory(kind: CollectionKind) throws {
        let store = makeStore(shardCount: 1)
        let all = (0..<300).map { noise(byteCount: 1_000, seed: $0) }

        try store.operate(.adding(all, to: kind), key, version(1))
        let full = store.statistics.arenaByteCount
        store.forgetDeletions(upTo: version(2).timestamp)
        try store.operate(.removing(all.dropLast(3), from: kind), key, version(2))
        _ = store.sweep(budget: .max, at: start)

        #expect((300_000..<1_200_000).contains(full))
        #expect(store.statistics.arenaByteCount < full / 2)
        #expect(try store.elements(key, of: kind).count == 3)
        store.checkInvariants()
    }

    @Test("Collections that grow evict others, and the store stays within its limit")
    func eviction() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        var random = SeededRandom(seed: 1)

        for number in 1...600 as ClosedRange<UInt64> {
            let index = random.next(below: 120)
            let (kind, name) = (CollectionKind.allCases[index % 4], bytes("key \(index)"))
            let member = noise(byteCount: 3_000, seed: number)
            try store.operate(.adding([member], to: kind), name, version(number))
            try #require(try store.operate(.listing(kind), name).copiedItems.contains(member))
        }

        #expect(store.statistics.evictionCount > 0 && store.statistics.peakByteCount <= 1 << 20)
        store.checkInvariants()
    }

    @Test(
        "An expired collection is empty, and none of it is in the next one",
        arguments: CollectionKind.allCases,
        [3, 60])
    func expiry(kind: CollectionKind, count: Int) throws {
        let (store, end) = (makeStore(), start + .seconds(1))
        for name in [key, bytes("swept")] {
            try store.operate(.adding(members(0..<count), to: kind), name, version(1), expiry: end)
            try store.operate(.adding(members([99]), to: kind), name, version(2))
        }

        #expect(try store.elements(key, of: kind, at: end - .milliseconds(1)).count == count + 1)
        #expect(try store.elements(key, of: kind, at: end).isEmpty)
        try store.operate(.adding(members([100]), to: kind), key, version(1_000), at: end)
        #expect(store.sweep(budget: .max, at: end).expiredCount == 1)

        #expect(try store.elements(key, of: kind, at: end).count == 1 && store.metadata(key)?.expiry == nil)
        #expect(store.metadata(bytes("swept"))?.version.standsForLoss == true)
        store.checkInvariants()
    }

    @Test(
        "What would exceed the limit on bytes is refused as a whole", arguments: CollectionKind.allCases,
        [3, 60])
    func byteLimit(kind: CollectionKind, count: Int) throws {
        let store = makeStore(maximumValueByteCount: 16_384)
        try store.operate(.adding(members(0..<count), to: kind), key, version(1))
        let before = store.sent(key)

        let result = try store.operate(
            .adding([bytes("fits"), noise(byteCount: 16_300, seed: 1)], to: kind), key, version(2))

        #expect(result.status == .tooManyBytes && result.number <= 16_384)
        #expect(store.sent(key) == before)
    }

    @Test(
        "An operation that fails changes nothing",
        arguments: [
            (CollectionOperation(.add, of: .hash).appending(bytes("text"), bytes("1")), .notAnInteger),
            (CollectionOperation(.add, of: .hash).appending(bytes("most"), bytes("1")), .overflow),
            (
                CollectionOperation(.add, of: .hash, .isDecimal).appending(bytes("text"), bytes("1")),
                .notADecimal
            ),
            (CollectionOperation(.put, of: .hash).appending([1], [2], [3]), .unknownOperation),
            (CollectionOperation(.push, of: .hash).appending([1]), .unknownOperation),
            (CollectionOperation(.replace, of: .hash).appending([1]), .unknownOperation),
            (CollectionOperation(.draw, of: .hash, first: -1_000_001), .tooManyElements),
        ] as [(CollectionOperation, CollectionResult.Status)])
    func failure(operation: CollectionOperation, status: CollectionResult.Status) throws {
        let store = makeStore()
        let fields = ["text", "x", "most", "\(Int64.max)"].map(bytes)
        try store.operate(CollectionOperation(.put, of: .hash).appending(contentsOf: fields), key, version(1))
        let before = store.sent(key)

        #expect(try store.operate(operation, key, version(2)).status == status)
        #expect(store.sent(key) == before)
    }

    @Test(
        "A trial tells what an operation would do after others, and leaves everything as it was",
        arguments: CollectionKind.allCases, [3, 60])
    func trial(kind: CollectionKind, count: Int) throws {
        let (store, twin) = (makeStore(), bytes("twin"))
        for name in [key, twin] {
            try store.operate(
                .adding(members(0..<count), to: kind), name, version(1), expiry: start + .seconds(9))
        }
        let before = (try store.elements(key, of: kind), store.metadata(key))
        var effects: [UInt8] = []

        for (number, operation) in [
            CollectionOperation.adding(members(1..<120), to: kind, number: 5), .listing(kind),
            .removing(members(0..<120), from: kind), .adding(members([1]), to: kind),
        ].enumerated() {
            var tried = try store.operate(
                CollectionOperation(.trial, of: kind).appending(effects, operation.bytes), key)
            effects += tried.takeFirstItem()
            let made = try store.operate(operation, twin, version(UInt64(2 + number)))

            #expect(tried.number == made.number && tried.hasElements == made.hasElements)
            #expect(table(tried.copiedItems, of: kind) == table(made.copiedItems, of: kind))
            #expect(try store.elements(key, of: kind) == before.0 && store.metadata(key) == before.1)
            store.checkInvariants()
        }

        try store.operate(CollectionOperation(.apply, of: kind).appending(effects), key, version(9))
        #expect(try store.elements(key, of: kind) == store.elements(twin, of: kind))
    }

    @Test(
        "A scan tells every member that stays, while others come and go",
        arguments: [CollectionKind.hash, .set, .sortedSet], [false, true])
    func scan(kind: CollectionKind, shrinks: Bool) throws {
        let store = makeStore()
        store.forgetDeletions(upTo: version(1_000).timestamp)
        try store.operate(.adding(members(0..<(shrinks ? 300 : 100)), to: kind), key, version(1))
        var (seen, cursor, callCount) = (Set<[UInt8]>(), Int64(0), 0)

        repeat {
            let page = try store.operate(CollectionOperation(.scan, of: kind, first: cursor, second: 5), key)
            seen.formUnion(page.copiedItems)
            let passing = members(60 + callCount * 60..<120 + callCount * 60)
            (cursor, callCount) = (page.number, callCount + 1)
            guard callCount <= 4 else { continue }
            try store.operate(
                shrinks ? .removing(passing, from: kind) : .adding(passing, to: kind), key,
                version(UInt64(1 + callCount)))
        } while cursor != 0 && callCount < 100

        #expect(cursor == 0 && callCount > 3)
        #expect(seen.isSuperset(of: members(0..<60)))
    }

    @Test(
        "Sets without a TTL outlast other entries while they take less than a quarter of the memory",
        arguments: [(200, true), (3_000, false)])
    func lastingSets(count: Int, areKept: Bool) throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        let addition = CollectionOperation.adding([noise(byteCount: 200, seed: 1)], to: .set)
        for number in 0..<count { try store.operate(addition, bytes("tag \(number)"), version(1)) }

        let value = noise(byteCount: 220, seed: 2)
        for number in 0..<9_000 {
            try store.put(value, bytes("key \(number)"), version(2))
            _ = store.get(bytes("key \(number)"))
        }

        let keptCount = (0..<count).count { store.metadata(bytes("tag \($0)")) != nil }
        #expect((keptCount == count) == areKept && keptCount >= 200)
        store.checkInvariants()
    }
}
