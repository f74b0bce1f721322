import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("The near cache")
struct NearCopyTests {
    private let cluster = PlaneCluster(nearCacheCapacity: 64)
    private let key: [UInt8]

    /// Member 2 holds a copy of `old`, whose primary is member 0.
    init() {
        key = cluster.key(ownedBy: [0, 1])
        #expect(cluster.write("old", key, .all, at: 0) == applied)
        for _ in 0..<2 {
            #expect(cluster.read(key, at: 2) == "old")
            cluster.wire.advance(by: .milliseconds(10))
        }
    }

    /// What member 2 would answer without asking anybody.
    private var copy: String? {
        cluster.replicas[2].nearCopy(ofKey: key.span, at: cluster.wire.moment(of: 2)).map {
            String(decoding: $0.value, as: UTF8.self)
        }
    }

    @Test("A copy serves for as long as its owner is heard, and until that tells of a change")
    func validity() {
        cluster.wire.advance(by: .seconds(200))
        let before = cluster.wire.stations[2].machine.statistics.remoteOperationCount
        #expect(cluster.read(key, at: 2) == "old")
        #expect(cluster.wire.stations[2].machine.statistics.remoteOperationCount == before)

        #expect(cluster.write("new", key, at: 1) == applied)
        cluster.wire.advance(by: .milliseconds(10))

        #expect(copy == nil)
        #expect(cluster.read(key, at: 2) == "new")
        #expect(copy == "new")
    }

    @Test(
        "Who writes through a member reads the write there at once",
        arguments: [WriteConcern.one, .quorum, .all])
    func ownWrites(concern: WriteConcern) {
        for value in ["new", "newer"] {
            #expect(cluster.write(value, key, concern, at: 2) == applied)
            #expect(cluster.read(key, at: 2) == value)
        }
        let delete = EntryUpdate(key: key, condition: .ifPresent, value: .delete)
        #expect(cluster.ask(.update(delete, concern: concern), at: 2) == applied)

        #expect(cluster.read(key, at: 2) == "missing")
    }

    @Test("After a write of concern all no copy serves, although news waits for its window")
    func concernAll() {
        for round in 0..<5 {
            #expect(cluster.write("\(round)", key, .all, at: 0) == applied)
            #expect(cluster.read(key, at: 2) == "\(round)")
            #expect(copy == "\(round)")
        }
    }

    @Test("A silent holder of copies delays a write of concern all, and does not fail it")
    func silentHolder() {
        cluster.wire.stations[2].isDeaf = true
        let write = cluster.begin(.update(EntryUpdate(key: key, value: .store([1])), concern: .all), at: 0)
        #expect(cluster.answer(to: write, at: 0) == nil)

        cluster.wire.advance(by: .milliseconds(600))

        #expect(cluster.answer(to: write, at: 0) == applied)
        #expect(cluster.leftovers[0] == 0)
    }

    @Test("A copy ends within a second when its owner is not heard, and serves again if no news was lost")
    func silentOwner() {
        cluster.wire.stations[0].isDeaf = true
        #expect(copy == "old")

        cluster.wire.advance(by: .seconds(1))
        #expect(copy == nil)
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .milliseconds(400))

        #expect(copy == "old")
    }

    @Test("A lease that this process cannot have asked for is not taken")
    func foreignLease() throws {
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[2])
        _ = outbox.renewCopyLease(until: cluster.wire.now + .seconds(60), localEnd: cluster.wire.now)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .milliseconds(10))
        cluster.wire.stations[0].isDeaf = true

        cluster.wire.advance(by: .seconds(1))

        #expect(copy == nil)
    }

    @Test("A wall clock that is set back does not prolong a lease")
    func clockSetBack() {
        cluster.wire.stations[0].isDeaf = true
        cluster.wire.stations[2].clockLag = .milliseconds(300)

        cluster.wire.advance(by: .seconds(1))

        #expect(copy == nil)
    }

    @Test("An owner that gives up slots still sends the news that it has noted")
    func newsBeforeInterruption() throws {
        let owner = cluster.replicas[0]
        let outbox = try #require(owner.ownership.outboxes[2])
        cluster.plant("new", key, at: 0)

        owner.copyHolders.interrupt()
        var woken: [Outbox] = []
        owner.sendInvalidations(waking: &woken)

        #expect(
            outbox.takeInvalidations().flatMap(\.invalidations).map(\.keyHash) == [
                NearCache.hash(of: key.span)
            ])
    }

    @Test("Lost news wakes those who wait for a key, and is told to those who track keys")
    func listenersOfLostNews() throws {
        let holder = cluster.replicas[2]
        let isWoken = Locked(false)
        let changes = Locked<[ChangeWatch.Change]>([])
        _ = holder.waits.add(for: key, tags: []) { _ in isWoken.withLock { $0 = true } }
        _ = holder.changeWatch.subscribe { change in changes.withLock { $0.append(change) } }
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[2])
        cluster.wire.advance(by: .seconds(1))
        #expect(changes.withLock { $0 } == [])

        _ = outbox.interruptInvalidations()
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .milliseconds(10))

        #expect(isWoken.withLock { $0 })
        #expect(changes.withLock { $0 } == [.everything])
    }

    @Test("Lost news ends all copies from that owner, although the lease goes on")
    func lostNews() throws {
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[2])
        cluster.plant("new", key, at: 0)
        var woken: [Outbox] = []
        cluster.replicas[0].sendInvalidations(waking: &woken)
        #expect(outbox.takeInvalidations().map(\.invalidations.count) == [1])
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        #expect(copy == "old")

        cluster.wire.advance(by: .milliseconds(400))

        #expect(copy == nil)
        #expect(cluster.read(key, at: 2) == "new")
        #expect(copy == "new")
    }

    @Test(
        "A lease ends by whichever clock reaches its end first",
        arguments: [(0, 5, nil), (5, 0, nil), (0, 0, "old")] as [(Int, Int, String?)])
    func eitherClock(monotonic: Int, wall: Int, expected: String?) {
        let now = cluster.wire.moment(of: 2)
        let later = Moment(instant: now.instant + .seconds(monotonic), wall: now.wall + .seconds(wall))

        let value = cluster.replicas[2].nearCopy(ofKey: key.span, at: later)?.value

        #expect(value == expected.map(bytes))
    }

    @Test("An answer that news has overtaken is not kept, and a later read does not revive its reservation")
    func overtakenAnswer() {
        let (cache, now) = (cluster.replicas[2].nearCache, cluster.wire.now)
        let source = cluster.replicas[2].ownership.copySources[0]
        func answer(_ value: String) -> CacheAnswer {
            let version = Version(timestamp: HybridTimestamp(packed: 1), origin: OriginTag(rawValue: 1))
            return .found(FoundEntry(value: bytes(value), version: version, expiry: nil))
        }
        let early = cache.reserve(key.span, from: source, at: now)
        cache.removeCopy(ofKey: key.span)
        let late = cache.reserve(key.span, from: source, at: now)

        cache.keep(answer("early"), forKey: key.span, early)
        #expect(copy == nil)
        cache.keep(answer("late"), forKey: key.span, late)

        #expect(copy == "late")
    }

    @Test("A copy ends when its owner evicts the entry")
    func eviction() {
        cluster.replicas[0].store.evict(
            key.span, upTo: cluster.replicas[0].nextVersion(at: cluster.wire.moment(of: 0).wall))
        cluster.wire.advance(by: .milliseconds(400))

        #expect(copy == nil)
    }

    @Test("An entry whose copies are in use outlasts a full store, which sees only the reads that renew them")
    func hotEntryOfFullStore() throws {
        let store = ShardedStore(
            StoreConfiguration(shardCount: 1, memoryLimitInBytes: 256 << 10, hashSeed: 7))
        let (holders, wall) = (CopyHolders(beside: store), cluster.wire.moment(of: 0).wall)
        let outbox = Outbox(peer: identity(1).node, address: identity(1).address, number: 1)
        let version = Version(
            timestamp: HybridTimestamp(wall: wall, counter: 0), origin: OriginTag(rawValue: 1))
        let value = [UInt8](repeating: 1, count: 200)
        func read(_ key: [UInt8]) -> Bool {
            store.value(forKey: key.span, store.fingerprint(of: key.span), at: wall) != nil
        }
        func put(_ key: [UInt8]) throws {
            _ = try store.merge(
                value.span, forKey: key.span, in: KeySlot(of: key.span),
                metadata: EntryMetadata(version: version),
                despiteEvictionsUpTo: .maximum, at: wall)
        }
        try put(key)
        holders.add(outbox, ofKey: key.span, in: store)
        var recallCount = 0

        for number in 0..<10_000 {
            try put(bytes("other-\(number)"))
            _ = read(bytes("other-\(number)"))
            guard holders.hasInvalidations else { continue }
            _ = holders.send(to: [outbox]) { version }
            holders.add(outbox, ofKey: key.span, in: store)
            #expect(read(key))
            recallCount += 1
        }

        #expect(recallCount > 1)
    }

    @Test("A copy ends when its holder or its owner places the slots anew", arguments: [0, 2])
    func placement(member: Int) {
        cluster.place(member, on: 3, replicaCount: 1)
        cluster.wire.advance(by: .milliseconds(10))

        #expect(copy == nil)
    }

    @Test("Renewals stop when no copy has been read for five minutes, and begin again with a read")
    func idleness() {
        cluster.wire.advance(by: .seconds(302))
        let before = cluster.wire.stations[2].machine.statistics.sentMessageCount
        cluster.wire.advance(by: .seconds(5))
        #expect(cluster.wire.stations[2].machine.statistics.sentMessageCount == before)

        #expect(cluster.read(key, at: 2) == "old")
        cluster.wire.advance(by: .milliseconds(10))

        #expect(copy == "old")
    }

    @Test("Copies outlast a placement that only a guest has caused", arguments: [true, false])
    func guest(isKept: Bool) {
        let old = cluster.replicas[2].ownership
        let table = PlacementTable(
            members: old.table.members + [RingMember(id: identity(3).node, weight: 0)],
            configuration: old.table.configuration)
        let outbox = Outbox(peer: identity(3).node, address: identity(3).address, number: 3)

        cluster.replicas[2].publish(
            Ownership(
                table: table, localIndex: 2, addresses: old.addresses + [identity(3).address],
                outboxes: old.outboxes + [outbox], keepingCopiesOf: isKept ? old : nil))

        #expect(copy == (isKept ? "old" : nil))
    }
}
