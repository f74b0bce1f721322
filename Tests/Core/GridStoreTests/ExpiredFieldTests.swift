import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

/// A small hash is flat, and a large one paged.
private let sizes = [3, 600]

@Suite("Fields that have expired and wait for the sweep")
struct ExpiredFieldTests {
    enum Look: CaseIterable { case read, peerRead, update, transaction, operation, listing }

    private let key = bytes("key")
    private let end = start + .seconds(1)
    private let store = makeStore(shardCount: 1)
    private let events = Events()

    private final class Events: Sendable {
        let all = Locked<[EntryEvent]>([])
    }

    /// Makes a hash of expiring fields, and of the field 0 without an expiry if one `stays`.
    private func fill(_ store: ShardedStore, count: Int, stays: Bool, expiry: WallTime? = nil) throws {
        CollectionEntries(of: store).note(hasPeers: true)
        try store.operate(
            .adding(members((stays ? 0 : 1)...count), to: .hash), key, version(1), expiry: expiry)
        try store.operate(.expiring(members(1...count), at: end), key, version(2))
        store.observeEntries { [events] event, _, _ in events.all.withLock { $0.append(event) } }
    }

    private func isLive(by look: Look, at now: WallTime) throws -> Bool {
        let fingerprint = store.fingerprint(of: key.span)
        var isLive = false
        func decide(_ value: Span<UInt8>?) -> EntryChange {
            isLive = value != nil
            return .none
        }
        switch look {
        case .read: return store.visitEntry(forKey: key.span, fingerprint, at: now) { _, _ in }
        case .peerRead: return store.sent(key, .visible(at: now))?.metadata.isLive(at: now) == true
        case .update:
            _ = try store.update(forKey: key.span, fingerprint, at: now, newValue: Span()) { decide($1) }
        case .transaction: _ = JointUpdate(of: store).make([PlannedUpdate(key: key)], at: now) { decide($2) }
        case .operation: return try store.operate(.listing(.hash), key, at: now).hadElements
        case .listing: return KeyListing(of: store).anyKey(0, at: now) != nil
        }
        return isLive
    }

    @Test(
        "A hash ends with its last field, and a wrong clock ends it only while it lasts",
        arguments: Look.allCases, sizes)
    func ended(look: Look, count: Int) throws {
        try fill(store, count: count, stays: false)
        let before = store.sent(key)

        #expect(try isLive(by: look, at: start))
        #expect(try !isLive(by: look, at: end))
        #expect(try !isLive(by: look, at: start + .seconds(3_600)))

        #expect(try isLive(by: look, at: start))
        #expect(store.sent(key) == before)
        #expect(events.all.withLock { $0 } == [])
    }

    @Test(
        "What one has found expired is not served to another, who read the clock earlier",
        arguments: Look.allCases, Look.allCases)
    func staysExpired(first: Look, second: Look) throws {
        try fill(store, count: 3, stays: false)

        _ = try isLive(by: first, at: end)

        #expect(try !isLive(by: second, at: end - .milliseconds(1)))
    }

    @Test("A wrong clock leaves no tombstone of a collection whose key has a TTL", arguments: Look.allCases)
    func keyAhead(look: Look) throws {
        try fill(store, count: 3, stays: true, expiry: start + .seconds(30))
        store.sweepRound(at: start)

        #expect(try !isLive(by: look, at: start + .seconds(3_600)))

        #expect(try isLive(by: look, at: start))
    }

    @Test("A wrong clock hides a string while it lasts, and does not remove it", arguments: Look.allCases)
    func stringAhead(look: Look) throws {
        try store.put(bytes("value"), key, version(1), expiry: start + .seconds(600))
        store.sweepRound(at: start)

        #expect(try !isLive(by: look, at: start + .seconds(3_600)))

        #expect(store.get(key, at: start) == bytes("value"))
    }

    @Test("A write reports the expiry of a collection that the sweep has not reached")
    func keyReplaced() throws {
        try fill(store, count: 3, stays: true, expiry: start + .seconds(30))
        store.sweepRound(at: start)

        try store.operate(.adding(members([9]), to: .hash), key, version(30_000), at: start + .seconds(30))

        #expect(events.all.withLock { $0 } == [.expired, .added])
        #expect(try Array(store.elements(key, of: .hash).keys) == members([9]))
    }

    @Test("A write by a wrong clock keeps the other fields", arguments: sizes)
    func writeAhead(count: Int) throws {
        try fill(store, count: count, stays: true)

        try store.operate(.adding(members([0]), to: .hash), key, version(3), at: start + .seconds(3_600))

        #expect(try store.elements(key, of: .hash).count == count + 1)
    }

    @Test("Counts and random draws leave expired fields out", arguments: [1, 2, -50, 1_000], [1, 590])
    func drawn(wanted: Int, expiredCount: Int) throws {
        try store.operate(.adding(members(0..<600), to: .hash), key, version(1))
        try store.operate(.expiring(members(0..<expiredCount), at: end), key, version(2))
        let present = Set(members(expiredCount..<600))

        for seed in 0..<20 as Range<Int64> {
            let draw = CollectionOperation(.draw, of: .hash, first: Int64(wanted), second: seed)
            let drawn = try store.operate(draw, key, at: end).copiedItems
            #expect(drawn.count == (wanted < 0 ? -wanted : min(wanted, present.count)))
            #expect(Set(drawn).isSubset(of: present))
        }
        #expect(
            try store.operate(CollectionOperation(.count, of: .hash), key, at: end).number == present.count)
    }

    @Test("A write to an ended hash begins a new one at every owner, and reports the end", arguments: sizes)
    func newHash(count: Int) throws {
        let other = makeStore()
        try fill(other, count: count, stays: false, expiry: start + .seconds(5))
        try fill(store, count: count, stays: false, expiry: start + .seconds(5))

        try store.operate(.adding(members([0]), to: .hash), key, version(1_000), at: end)
        #expect(events.all.withLock { $0 } == [.fieldsExpired, .added])
        let sent = try #require(store.sent(key, .changes(since: version(2))))
        try other.merge(sent.stored, key, sent.metadata, at: end)

        for owner in [store, other] {
            #expect(
                owner.metadata(key) == EntryMetadata(version: version(1_000), encoding: .collection(.hash)))
            #expect(try Array(owner.elements(key, of: .hash, at: end).keys) == members([0]))
        }
    }

    @Test("A string that replaces an ended hash reports the end, and has none of its bytes", arguments: sizes)
    func newString(count: Int) throws {
        try fill(store, count: count, stays: false)

        _ = try store.update(forKey: key.span, store.fingerprint(of: key.span), at: end, newValue: Span()) {
            _, _ in
            .splice([ValuePiece([7], at: 0)], version: version(1_000), expiry: nil)
        }

        #expect(store.get(key, at: end) == [7])
        #expect(events.all.withLock { $0 } == [.fieldsExpired, .added])
    }

    @Test("Overwriting an expired field reports its expiry", arguments: sizes)
    func overwritten(count: Int) throws {
        try fill(store, count: count, stays: true)

        let result = try store.operate(.adding(members([1]), to: .hash), key, version(1_000), at: end)

        #expect(result.number == 1)
        #expect(events.all.withLock { $0 } == [.fieldsExpired])
    }

    @Test("Watchers of changes learn of a hash whose last field has expired", arguments: [false, true])
    func watchers(stays: Bool) throws {
        try fill(store, count: 3, stays: stays)
        let ends = Locked<[Version]>([])
        LabelledEntries(of: store).observeEnds { _, version, _ in ends.withLock { $0.append(version) } }

        store.sweepRound(at: end)

        #expect(ends.withLock { $0 } == (stays ? [] : [version(2)]))
    }

    @Test("A step of the sweep removes no more fields than its budget allows")
    func budget() throws {
        try fill(store, count: 2_000, stays: true)

        _ = store.sweep(budget: 512, at: end)

        // By the earlier clock, the fields that are left have not expired.
        #expect(try store.elements(key, of: .hash).count == 2_001 - 512)
    }

    @Test(
        "An owner that has swept first takes the next write under its version", arguments: sizes,
        [false, true])
    func sweptFirst(count: Int, forgetsRemovals: Bool) throws {
        let other = makeStore()
        for owner in [store, other] { try fill(owner, count: count, stays: true) }
        if forgetsRemovals {
            CollectionEntries(of: other).forgetRemovals(upTo: version(2).timestamp, in: .all)
        }
        other.sweepRound(at: end)

        try store.operate(.adding(members([0]), to: .hash), key, version(1_000), at: end)
        let sent = try #require(store.sent(key))

        #expect(try other.merge(sent.stored, key, sent.metadata, at: end) == .applied)
        #expect(try other.elements(key, of: .hash, at: end).count == 1)
    }

    @Test("Expired fields make room in a hash at its limit, also at the other owners")
    func room() throws {
        let owners = (0..<2).map { _ in makeStoreOfSmallCollections() }
        for owner in owners { try fill(owner, count: 500, stays: true) }
        let addition = CollectionOperation.adding(members(1_000..<1_400), to: .hash)

        #expect(try owners[0].operate(addition, key, version(3)).status == .tooManyBytes)
        #expect(try owners[0].operate(addition, key, version(1_000), at: end).number == 400)

        let sent = try #require(owners[0].delivered(key, .changes(since: version(2))))
        try owners[1].merge(sent.stored, key, sent.metadata, at: end)
        #expect(try owners[1].elements(key, of: .hash, at: end).count == 401)
    }

    @Test("A full store evicts an idle hash although the sweep keeps changing it")
    func evicted() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1, maximumValueByteCount: 256 << 10)
        let names = members(0..<200)
        try store.operate(.adding(names, to: .hash), key, version(1), expiry: start + .seconds(9_000))
        for (index, name) in names.enumerated() {
            let rewrite = CollectionOperation(
                .putExpiring, of: .hash, first: Int64(end.milliseconds) + Int64(index))
            try store.operate(rewrite.appending(name, noise(byteCount: 800, seed: 1)), key, version(2))
        }

        for index in 0..<100 {
            store.sweepRound(at: end + .milliseconds(index))
            for number in 0..<40 {
                try store.put(noise(byteCount: 3_000, seed: 2), bytes("\(index) \(number)"), version(3))
            }
        }

        #expect(store.metadata(key) == nil)
    }
}
