import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

extension PlaneCluster {
    /// Members 0 to 2 in one zone and 3 to 5 in another, with three copies of each key.
    static func inTwoZones(nearCacheCapacity: Int = 0) -> PlaneCluster {
        let cluster = PlaneCluster(
            6, replicaCount: 3, nearCacheCapacity: nearCacheCapacity,
            zones: ["east", "east", "east", "west", "west", "west"])
        cluster.warmUp()
        return cluster
    }

    /// What a member has sent to the zone that it is not in.
    func crossings(from number: Int) -> ZoneReport? {
        replicas[number].ownership.proximity.zones.first { !$0.isLocal }
    }
}

@Suite("Requests in a cluster with zones")
struct ZoneRoutingTests {
    private let cluster = PlaneCluster.inTwoZones()
    /// Its primary is in the east; member 5 is in the west and does not own it.
    private let key: [UInt8]

    init() { key = cluster.key(ownedBy: [0, 3, 4]) }

    private func read(_ key: [UInt8], at number: Int = 5) -> String? {
        cluster.text(cluster.wait(for: .read(key: key, level: .one), at: number)?.answer)
    }

    private func memberCount() -> Int64? {
        let counting = EntryUpdate(key: key, CollectionOperation(.count, of: .set))
        guard
            case .updated(let result)? = cluster.wait(for: .update(counting, concern: .local), at: 5)?.answer
        else { return nil }
        return result.collection?.number
    }

    private func addMember(_ name: String, at number: Int) {
        let operation = CollectionOperation(.put, of: .set).appending(bytes(name))
        cluster.wait(for: .update(EntryUpdate(key: key, operation), concern: .one), at: number)
    }

    @Test("A near owner does not stamp a write that has been held up until another owner took it")
    func lateWrite() throws {
        let near = Int(try #require(cluster.replicas[5].ownership.nearestOwner(of: KeySlot(of: key.span))))
        cluster.wire.stations[near].isDeaf = true
        let write = cluster.begin(
            .update(EntryUpdate(key: key, value: .store(bytes("late"))), concern: .local), at: 5)
        cluster.wire.advance(by: .milliseconds(900))
        #expect(cluster.answer(to: write, at: 5) == applied)
        #expect(cluster.write("next", key, at: 0) == applied)
        cluster.wire.advance(by: .seconds(1))

        cluster.wire.undeafen(near)
        cluster.wire.advance(by: .seconds(10))

        #expect([0, 3, 4].map { cluster.held(key, at: $0) } == ["next", "next", "next"])
    }

    @Test("Hits and misses are answered within the zone")
    func reads() {
        #expect(read(key) == "missing")
        #expect(cluster.write("value", key, .all, at: 0) == applied)

        #expect(read(key) == "value")
        #expect(cluster.crossings(from: 5)?.readCount == 0)
    }

    @Test("A collection is read within the zone, also right after a change through the same node")
    func collections() {
        addMember("first", at: 0)
        cluster.wire.advance(by: .milliseconds(10))
        #expect(memberCount() == 1)

        addMember("second", at: 5)

        #expect(memberCount() == 2)
        #expect(cluster.crossings(from: 5)?.readCount == 0)
    }

    @Test("A node reads its own writes and deletes within the zone once the near owner has them")
    func ownWrites() {
        for value in ["one", "two", "three"] {
            #expect(cluster.write(value, key, at: 5) == applied)
            #expect(read(key) == value)
        }
        // The second delete finds nothing, and its answer has no version.
        for _ in 0..<2 {
            cluster.wait(for: deleting(key), at: 5)
            #expect(read(key) == "missing")
        }

        #expect(cluster.crossings(from: 5)?.readCount == 0)
        cluster.wire.advance(by: .seconds(1))
        #expect(cluster.leftovers == [0, 0, 0, 0, 0, 0])
    }

    @Test(
        "A write that was flushed is not waited for, wherever the flush has arrived",
        arguments: [[5], [0, 3, 4]])
    func flushedWrite(informed: [Int]) {
        #expect(cluster.write("value", key, at: 5) == applied)
        let stamp = cluster.replicas[0].clock.stamp(at: cluster.wire.moment(of: 0).wall)
        for number in informed {
            let wall = cluster.wire.moment(of: number).wall
            #expect(cluster.replicas[number].raise(FlushFences(flushing: nil, upTo: stamp), at: wall))
        }
        let start = cluster.wire.moment(of: 5).instant

        #expect(read(key) == "missing")

        #expect(cluster.wire.moment(of: 5).instant < start + .milliseconds(50))
        #expect(cluster.crossings(from: 5)?.readCount == 0)
    }

    @Test("While the near owner lacks a node's write, the primary answers for that key alone")
    func laggingOwner() {
        let (written, other) = (key, bytes("{") + key + bytes("} in the same slot"))
        #expect(cluster.write("old", written, .all, at: 0) == applied)
        #expect(cluster.write("old", other, .all, at: 0) == applied)
        cluster.wire.stations[3].unheard = [0]

        #expect(cluster.write("new", written, at: 5) == applied)

        #expect(read(other) == "old")
        #expect(cluster.crossings(from: 5)?.readCount == 0)
        #expect(read(written) == "new")
        #expect(cluster.crossings(from: 5)?.readCount == 1)
    }

    @Test(
        "A read of a write that only a silent primary has fails, until the silence has lasted as long as a write"
    )
    func writeAtSilentPrimary() {
        #expect(cluster.write("old", key, .all, at: 0) == applied)
        for near in [3, 4] { cluster.wire.stations[near].unheard = [0] }
        #expect(cluster.write("new", key, at: 5) == applied)
        cluster.wire.stations[0].isDeaf = true

        let early = cluster.wait(for: .read(key: key, level: .one), at: 5)?.answer
        cluster.wire.advance(by: .milliseconds(500))

        #expect({ if case .failed(.timedOut)? = early { true } else { false } }())
        #expect(read(key) == "old")
    }

    @Test("A read of a part that has to wait for the node's own write fetches only that part")
    func partOfOwnWrite() {
        let value = (0..<20_000).map { String($0 * 7_919) }.joined()
        cluster.wire.stations[3].unheard = [0]
        #expect(cluster.write(value, key, at: 5) == applied)
        cluster.wire.advance(by: .milliseconds(20))
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        let read = cluster.wire.run(5) {
            $0.begin(.read(key: key, level: .one), part: ValuePart(start: 1, end: 4), at: $1, into: &$2)
        }
        cluster.wire.advance(by: .milliseconds(200))

        #expect(cluster.text(cluster.answer(to: read, at: 5)) == "7919")
        #expect(byteCount < 10_000)
    }

    @Test("A node that was refused a key by SET NX does not miss it at a lagging owner")
    func refusedCondition() {
        cluster.wire.stations[3].unheard = [0]
        #expect(cluster.write("theirs", key, at: 0) == applied)

        #expect(cluster.wait(for: setting(key, to: "mine", .ifAbsent), at: 5)?.answer == skipped)

        #expect(read(key) == "theirs")
    }

    @Test("An owner whose write is overdue does not ask the primary a second time")
    func overdueWrite() {
        cluster.wire.stations[3].unheard = [0]
        let write = cluster.begin(setting(key, to: "value"), at: 3)
        cluster.wire.advance(by: .milliseconds(150))
        cluster.wire.stations[0].isDeaf = true
        cluster.wire.stations[3].unheard = []

        cluster.wire.undeafen(3)

        #expect(cluster.answer(to: write, at: 3) == applied)
        #expect(cluster.held(key, at: 3) == "value")
    }

    @Test("A node that loses a slot reads its own writes of it, and other keys within the zone")
    func lostSlot() throws {
        let zones = ["east", "east", "east", "west", "west", "west"]
        let (before, after) = (
            makeOwnership(local: 3, count: 5, replicaCount: 3, zones: zones), cluster.replicas[3].ownership
        )
        let keys = (0..<1_000).map { bytes("key-\($0)") }.filter {
            before.owns(KeySlot(of: $0.span)) && !after.owns(KeySlot(of: $0.span))
        }
        let (written, other, replica) = (keys[0], keys[1], makeReplica(3))
        let wall = cluster.wire.moment(of: 3).wall
        replica.publish(before)
        let version = try #require(try replica.write(bytes("value"), forKey: written, .local, at: wall))

        replica.publish(after)

        let requirements = [written, other].map {
            replica.recentWrites.requirement(
                ofKey: $0.span, replica.fingerprint(of: $0.span), at: replica, wall)
        }
        #expect(requirements == [.atLeast(version), .nothing])
    }

    @Test("A member that is cut off delays requests once, and not again with each new connection")
    func lastingSilence() {
        for number in 1..<6 { cluster.wire.stations[number].unheard = [0] }
        cluster.wire.stations[0].isDeaf = true
        cluster.wait(for: setting(key, to: "first"), at: 5)
        cluster.wire.advance(by: .seconds(1))

        let delays = (0..<60).map { number in
            cluster.wire.advance(by: .milliseconds(200))
            return cluster.wait(for: setting(key, to: "\(number)"), at: 5)?.milliseconds ?? .max
        }

        #expect(delays.max() ?? .max < 200)
    }

    @Test("A primary in the zone polls no other zone for a read of a node's own write, or for a local delete")
    func unconfirmedPrimary() {
        let key = cluster.key(ownedBy: [3, 0, 1])
        #expect(cluster.write("value", key, at: 5) == applied)
        cluster.replicas[3].primaryState.doubt(nil, at: HybridTimestamp(packed: .max))
        for far in 0..<3 { cluster.wire.stations[far].isDeaf = true }

        let delete = EntryUpdate(key: key, condition: .ifPresent, value: .delete)

        #expect(cluster.read(key, at: 5) == "value")
        #expect(cluster.ask(.update(delete, concern: .local), at: 5) == applied)
        #expect(cluster.read(key, at: 5) == "missing")
    }

    @Test(
        "A node reads its write that a stand-in has taken, although the primary answers again",
        arguments: [true, false])
    func writeAtStandIn(hasZones: Bool) {
        let cluster = hasZones ? cluster : PlaneCluster()
        // With zones the stand-in is not the near owner.
        let (key, entry) =
            hasZones ? (cluster.key(ownedBy: [0, 3, 4]), 1) : (cluster.key(ownedBy: [0, 1]), 2)
        cluster.warmUp()
        #expect(cluster.write("old", key, .all, at: 0) == applied)
        cluster.wire.stations[0].isDeaf = true
        #expect(cluster.wait(for: setting(key, to: "new"), at: entry)?.answer == applied)

        cluster.wire.stations[0].unheard = Set(cluster.replicas.indices).subtracting([entry])
        cluster.wire.undeafen(0)

        #expect(cluster.held(key, at: 0) == "old")
        #expect(cluster.text(cluster.wait(for: .read(key: key, level: .one), at: entry)?.answer) == "new")
    }

    @Test(
        "A node whose write was lost with the member that took it reads what the owners hold",
        arguments: [true, false])
    func lostWrite(hasZones: Bool) {
        let cluster = PlaneCluster(3, zones: hasZones ? ["east", "east", "west"] : [])
        // Without zones, only the write of a stand-in is remembered by its version.
        let key = cluster.key(ownedBy: hasZones ? [2, 0] : [0, 2])
        cluster.warmUp()
        #expect(cluster.write("old", key, .all, at: 0) == applied)
        cluster.wire.stations[0].isDeaf = true
        #expect(cluster.wait(for: setting(key, to: "new"), at: 1)?.answer == applied)

        for number in 0..<2 {
            cluster.wire.stations[number].unheard = [2]
            cluster.place(number, on: 2)
        }
        cluster.wire.undeafen(0)

        #expect(cluster.held(key, at: 0) == "old")
        #expect(cluster.text(cluster.wait(for: .read(key: key, level: .one), at: 1)?.answer) == "old")
    }

    @Test("A node reads no older value after the member that evicted its write has left")
    func evictedWriteOfLeaver() {
        let cluster = PlaneCluster(3, zones: ["east", "east", "west"]) { $0.batchWindow = .milliseconds(10) }
        let key = cluster.key(ownedBy: [2, 0])
        cluster.warmUp()
        for value in ["old", "new"] { #expect(cluster.write(value, key, at: 1) == applied) }
        cluster.evict(key, at: 2)
        #expect(cluster.held(key, at: 0) == "old")

        // A member drains its outboxes before it leaves.
        cluster.wire.advance(by: .milliseconds(100))
        for number in 0..<2 {
            cluster.wire.stations[number].unheard = [2]
            cluster.place(number, on: 2)
        }

        #expect(cluster.text(cluster.wait(for: .read(key: key, level: .one), at: 1)?.answer) == "missing")
    }

    @Test("A silent owner in the zone is passed over")
    func silentOwner() {
        #expect(cluster.write("value", key, .all, at: 0) == applied)
        cluster.wire.stations[3].isDeaf = true

        let first = cluster.wait(for: .read(key: key, level: .one), at: 5)
        cluster.wire.advance(by: .milliseconds(400))
        let later = cluster.wait(for: .read(key: key, level: .one), at: 5)

        #expect(cluster.text(first?.answer) == "value")
        #expect(cluster.text(later?.answer) == "value")
        #expect(later?.milliseconds == 0)
    }

    @Test("With the concern local, sets and counted deletes need no other zone", arguments: [3, 4, 5])
    func localWrites(number: Int) {
        for far in 0..<3 { cluster.wire.stations[far].isDeaf = true }
        let delete = CacheRequest.update(
            EntryUpdate(key: key, condition: .ifPresent, value: .delete), concern: .local)

        #expect(cluster.write("value", key, .local, at: number) == applied)
        #expect(read(key, at: number) == "value")
        #expect(cluster.wait(for: delete, at: number)?.answer == applied)
        #expect(read(key, at: number) == "missing")
        #expect(cluster.wait(for: delete, at: number)?.answer == skipped)
        #expect(cluster.crossings(from: number).map { $0.readCount + $0.writeCount } == 0)
    }

    @Test("An ordered change does not overtake a local delete that a near owner has stamped")
    func orderAfterLocalDelete() {
        #expect(cluster.write("41", key, .all, at: 0) == applied)
        cluster.wire.stations[0].unheard = [3]
        let delete = EntryUpdate(key: key, condition: .ifPresent, value: .delete)
        #expect(cluster.wait(for: .update(delete, concern: .local), at: 5)?.answer == applied)

        let increment = cluster.begin(incrementing(key), at: 5)
        cluster.wire.advance(by: .milliseconds(20))
        cluster.wire.stations[0].unheard = []
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .milliseconds(100))

        #expect(cluster.answer(to: increment, at: 5) == applied)
        #expect(cluster.held(key, at: 0) == "1")
    }

    @Test(
        "Without zones, too, a node that is no owner reads its write of concern local at once",
        arguments: ReadLevel.allCases)
    func localWriteWithoutZones(level: ReadLevel) {
        let plain = PlaneCluster()
        plain.warmUp()
        let key = plain.key(ownedBy: [0, 1])

        for value in ["one", "two", "three"] {
            #expect(plain.write(value, key, .local, at: 2) == applied)
            #expect(plain.text(plain.wait(for: .read(key: key, level: level), at: 2)?.answer) == value)
        }
    }

    @Test("Without a copy in its zone a node asks the zone with the shortest round trip")
    func nearestZone() {
        let regions = PlaneCluster(3, zones: ["a", "b", "c"])
        let (ownership, slot) = (
            regions.replicas[2].ownership, KeySlot(of: regions.key(ownedBy: [0, 1]).span)
        )
        ownership.proximity.note(roundTrip: .milliseconds(150), to: 0)
        ownership.proximity.note(roundTrip: .milliseconds(40), to: 1)
        #expect(ownership.nearerOwner(of: slot) == 1)
        #expect(ownership.nearestOwners(of: slot) == [1, 0])

        ownership.proximity.note(roundTrip: .milliseconds(10), to: 0)

        #expect(ownership.nearerOwner(of: slot) == nil)
    }

    @Test("A near copy comes from the zone, and neither a change nor a write of concern all leaves it behind")
    func nearCache() {
        let cached = PlaneCluster.inTwoZones(nearCacheCapacity: 64)
        func warmCopy() -> String? {
            for _ in 0..<3 {
                _ = cached.read(key, at: 5)
                cached.wire.advance(by: .milliseconds(10))
            }
            return cached.replicas[5].nearCopy(ofKey: key.span, at: cached.wire.moment(of: 5)).map {
                String(decoding: $0.value, as: UTF8.self)
            }
        }
        #expect(cached.write("one", key, .all, at: 0) == applied)
        #expect(warmCopy() == "one")
        #expect(cached.write("two", key, at: 0) == applied)
        #expect(warmCopy() == "two")

        // The recall arrives before the write reaches the near owner.
        cached.wire.stations[3].unheard = [0]
        _ = cached.begin(.update(EntryUpdate(key: key, value: .store(bytes("three"))), concern: .all), at: 0)

        #expect(warmCopy() == nil)
        #expect(cached.crossings(from: 5)?.readCount == 0)
    }
}
