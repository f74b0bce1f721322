import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@Suite("Fields of hashes that expire")
struct FieldExpiryTests {
    private let key = bytes("key")
    private let primary = makeStore(shardCount: 1, maximumValueByteCount: 64 << 10)
    private let other = makeStore(shardCount: 1, maximumValueByteCount: 64 << 10)

    init() {
        for store in [primary, other] { CollectionEntries(of: store).note(hasPeers: true) }
    }

    private func send(from source: ShardedStore, to target: ShardedStore, _ extent: CollectionExtent = .whole)
        throws
    {
        let sent = try #require(source.delivered(key, extent))
        try #require(try target.merge(sent.stored, key, sent.metadata) != .lacksBase)
    }

    @Test(
        "A primary and an owner that follows it by patches show what a model shows", arguments: [6, 200],
        0..<4)
    func model(fieldCount: Int, seed: Int) throws {
        var (random, now) = (SeededRandom(seed: UInt64(seed)), start)
        var model: [[UInt8]: WallTime] = [:]

        for step in 1...300 as ClosedRange<UInt64> {
            let fields = members(
                Set((0...fieldCount / 8).map { _ in random.next(below: fieldCount) }).sorted())
            let time = random.next(below: 4) == 0 ? nil : now + .milliseconds(1 + random.next(below: 60))
            if random.next(below: 2) == 0 {
                try primary.operate(.adding(fields, to: .hash), key, version(step), at: now)
                for field in fields { model[field] = .maximum }
            } else {
                try primary.operate(.expiring(fields, at: time), key, version(step), at: now)
                for field in fields where model[field] != nil { model[field] = time ?? .maximum }
            }
            if primary.metadata(key) != nil {
                try send(
                    from: primary, to: other,
                    other.metadata(key).map { .changes(since: $0.version) } ?? .whole)
            }
            now = now + .milliseconds(random.next(below: 8))
            model = model.filter { $0.value > now }
            if random.next(below: 4) == 0 { other.sweepRound(at: now) }

            for store in [primary, other] {
                try #require(
                    Set(try store.elements(key, of: .hash, at: now).keys) == Set(model.keys), "step \(step)")
            }
        }
        for store in [primary, other] { store.checkInvariants() }
    }

    @Test("The sweep removes a hash whose last field has expired, and tells of it", arguments: [3, 500])
    func unused(fieldCount: Int) throws {
        let (fields, end) = (members(0..<fieldCount), start + .seconds(1))
        try primary.operate(.adding(fields, to: .hash), key, version(1))
        try primary.operate(.expiring(fields, at: end), key, version(2))
        let events = Locked<Set<EntryEvent>>([])
        primary.observeEntries { event, _, _ in events.withLock { _ = $0.insert(event) } }

        primary.sweepRound(at: start)
        let wasLive = primary.metadata(key)?.isLive(at: start)
        primary.sweepRound(at: end)

        #expect(wasLive == true)
        #expect(primary.metadata(key)?.isLive(at: end) != true)
        #expect(events.withLock { $0 } == [.fieldsExpired, .emptied])
    }

    @Test("A merge keeps expiries, and brings back no older value of a field that has expired")
    func merge() throws {
        let (fields, end) = (members(0..<3), start + .seconds(1))
        try primary.operate(.adding(fields, to: .hash), key, version(1))
        try send(from: primary, to: other)
        try primary.operate(.expiring([fields[0]], at: end), key, version(2))
        try primary.operate(.expiring([fields[1]], at: end + .seconds(1)), key, version(3))
        try other.operate(.adding(members([9]), to: .hash), key, version(4))
        primary.sweepRound(at: end)

        try send(from: primary, to: other)
        try send(from: other, to: primary)

        for store in [primary, other] {
            #expect(Set(try store.elements(key, of: .hash, at: end).keys) == Set(members([1, 2, 9])))
            #expect(
                Set(try store.elements(key, of: .hash, at: end + .seconds(1)).keys) == Set(members([2, 9])))
        }
    }

    @Test("Expiries that would take a hash above its limit are refused, and it stays whole")
    func limit() throws {
        let (fields, primary) = (members(0..<900), makeStoreOfSmallCollections())
        try primary.operate(.adding(fields, to: .hash), key, version(1))

        let result = try primary.operate(.expiring(fields, at: start + .seconds(1)), key, version(2))

        #expect(result.status == .tooManyBytes)
        #expect(try primary.elements(key, of: .hash).count == 900)
    }
}
