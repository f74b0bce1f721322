import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

private let limit = 512 << 10
private let expiry = start + .seconds(60)

/// The ways in which locks and counters come into a store.
enum LockForm: CaseIterable {
    /// As the primary stores a `SET NX`.
    case claim
    /// The same with a long token, and renewed.
    case renewedLongClaim
    /// As another owner gets it.
    case replicatedClaim
    /// The same without its mark.
    case copy
    case copyWithoutExpiry
    case counter
    case hashOfCounters
    case sortedSet

    fileprivate func write(_ key: [UInt8], to store: ShardedStore) throws {
        func change(_ change: EntryChange, _ value: [UInt8] = []) throws {
            _ = try store.update(
                forKey: key.span, store.fingerprint(of: key.span), at: start, newValue: value.span
            ) { _, _ in change }
        }
        let token = noise(byteCount: 36, seed: 3)
        switch self {
        case .claim: try change(.claim(version: version(1), expiry: expiry), token)
        case .renewedLongClaim:
            try change(.claim(version: version(1), expiry: expiry), noise(byteCount: 500, seed: 3))
            try change(.changeExpiry(version: version(2), expiry: expiry))
        case .replicatedClaim:
            let primary = makeStore(shardCount: 1)
            try LockForm.claim.write(key, to: primary)
            let sent = try #require(primary.sent(key))
            try store.merge(sent.stored, key, sent.metadata)
        case .copy: try store.merge(token, key, EntryMetadata(version: version(1), expiry: expiry))
        case .copyWithoutExpiry: try store.merge(token, key, EntryMetadata(version: version(1)))
        case .counter: try store.merge(bytes("17"), key, EntryMetadata(version: version(1), expiry: expiry))
        case .hashOfCounters:
            try store.operate(.adding([token], to: .hash, number: 1), key, version(1), expiry: expiry)
        case .sortedSet: try store.operate(.adding([token], to: .sortedSet), key, version(1), expiry: expiry)
        }
    }
}

extension ShardedStore {
    /// Writes so many percent of the limit under new keys.
    fileprivate func fill(_ prefix: String, percentage: Int, with value: [UInt8], reading: Bool) throws {
        for number in 0..<limit * percentage / 100 / (value.count + 60) {
            let key = bytes("\(prefix):\(number)")
            try put(value, key, version(0), expiry: expiry)
            if reading { _ = get(key) }
        }
    }

    fileprivate func heldCount(of keys: [[UInt8]]) -> Int { keys.count { metadata($0) != nil } }
}

@Suite("Locks and counters in a full store")
struct LockLifetimeTests {
    private let keys = (0..<10).map { bytes("lock:\($0)") }
    private let store = makeStore(memoryLimitInBytes: limit, shardCount: 1, maximumValueByteCount: 10_000)

    @Test(
        "They stay while less than the capacity is written, whether or not that is read",
        arguments: LockForm.allCases, [(100, false), (100, true), (2_000, false), (2_000, true)])
    func outlastOlderValues(form: LockForm, filler: (byteCount: Int, isRead: Bool)) throws {
        let value = noise(byteCount: filler.byteCount, seed: 1)
        try store.fill("old", percentage: 150, with: value, reading: filler.isRead)

        for key in keys { try form.write(key, to: store) }
        try store.fill("new", percentage: 90, with: value, reading: filler.isRead)

        #expect(store.heldCount(of: keys) == keys.count)
        store.checkInvariants()
    }

    @Test(
        "They stay among values of their own size, and among other counters",
        arguments: [LockForm.claim, .replicatedClaim, .counter],
        [noise(byteCount: 36, seed: 1), bytes("ab"), bytes("12")])
    func amongLookalikes(form: LockForm, value: [UInt8]) throws {
        try store.fill("old", percentage: 150, with: value, reading: false)

        for key in keys { try form.write(key, to: store) }
        try store.fill("new", percentage: 70, with: value, reading: false)

        #expect(store.heldCount(of: keys) == keys.count)
        store.checkInvariants()
    }

    @Test("The copy of a lock with a long token stays, too", arguments: [400, 600, 950])
    func longCopy(byteCount: Int) throws {
        let (value, token) = (noise(byteCount: 2_000, seed: 1), noise(byteCount: byteCount, seed: 3))
        try store.fill("old", percentage: 150, with: value, reading: false)

        for key in keys[..<3] {
            try store.merge(token, key, EntryMetadata(version: version(1), expiry: expiry))
        }
        try store.fill("new", percentage: 90, with: value, reading: false)

        #expect(store.heldCount(of: keys) == 3)
    }

    @Test(
        "A claimed lock stays however often the store turns over",
        arguments: [LockForm.claim, .renewedLongClaim, .replicatedClaim], [100, 2_000])
    func stayUntilExpiry(form: LockForm, byteCount: Int) throws {
        for key in keys { try form.write(key, to: store) }

        try store.fill("new", percentage: 900, with: noise(byteCount: byteCount, seed: 1), reading: true)

        #expect(store.heldCount(of: keys) == keys.count)
        store.checkInvariants()
    }

    @Test("A flood of conditional writes with long lifetimes is evicted, and spares the locks")
    func flood() throws {
        for key in keys { try LockForm.claim.write(key, to: store) }
        let metadata = EntryMetadata(version: version(1), expiry: start + .seconds(3_600), isClaimed: true)

        for number in 0..<10_000 {
            try store.merge(noise(byteCount: 500, seed: 1), bytes("added:\(number)"), metadata)
        }

        #expect(store.heldCount(of: keys) == keys.count && store.statistics.evictionCount > 8_000)
        store.checkInvariants()
    }

    @Test("Others go when the store has turned over a few times", arguments: [LockForm.copy, .counter])
    func goInTheEnd(form: LockForm) throws {
        for key in keys { try form.write(key, to: store) }

        try store.fill("new", percentage: 900, with: noise(byteCount: 2_000, seed: 1), reading: true)

        #expect(store.heldCount(of: keys) == 0)
    }

    @Test("They outlast older values of a key space with a limit", arguments: LockForm.allCases)
    func inLimitedKeySpace(form: LockForm) throws {
        store.setMemoryLimit(limit / 2, of: .zero, at: start)
        let value = noise(byteCount: 2_000, seed: 1)
        try store.fill("old", percentage: 75, with: value, reading: true)

        for key in keys { try form.write(key, to: store) }
        try store.fill("new", percentage: 45, with: value, reading: true)

        #expect(store.heldCount(of: keys) == keys.count)
        store.checkInvariants()
    }

    @Test("A scan that is written in transactions does not displace what is read")
    func scanInTransactions() throws {
        let value = noise(byteCount: 2_000, seed: 1)
        try store.fill("hot", percentage: 50, with: value, reading: true)
        let hot = (0..<store.liveEntryCount).map { bytes("hot:\($0)") }

        for number in 0..<300 {
            let updates = (0..<4).map { PlannedUpdate(key: bytes("scan:\(number):\($0)"), newValue: value) }
            _ = JointUpdate(of: store).make(updates, at: start) { _, _, _ in
                .store(version: version(1), expiry: nil)
            }
        }

        #expect(store.heldCount(of: hot) > hot.count * 9 / 10)
    }

    @Test("A scan of small values with a TTL does not displace what is read")
    func scanOfLookalikes() throws {
        let value = noise(byteCount: 36, seed: 1)
        try store.fill("hot", percentage: 50, with: value, reading: true)
        let hot = (0..<store.liveEntryCount).map { bytes("hot:\($0)") }

        try store.fill("scan", percentage: 400, with: value, reading: false)

        #expect(store.heldCount(of: hot) > hot.count * 9 / 10)
    }
}
