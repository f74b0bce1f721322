import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: the order of changes while members reach each other")
struct WriteOrderTests {
    @Test(
        "Of writes through different members the last one stays, whichever clock is behind", arguments: 0..<3)
    func lastWriteStays(slowMember: Int) {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        cluster.wire.stations[slowMember].clockLag = .milliseconds(450)

        for last in 0..<3 {
            for number in [last + 1, last + 2, last] {
                #expect(
                    cluster.wait(for: setting(key, to: "by \(number % 3)"), at: number % 3)?.answer == applied
                )
            }
            cluster.wire.advance(by: .milliseconds(5))
            #expect([0, 1].map { cluster.held(key, at: $0) } == ["by \(last)", "by \(last)"])
        }
        cluster.wire.advance(by: DelayedAcknowledgements.maximumDelay)
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("A delete and a change of the expiry see a write that another owner has just acknowledged")
    func conditionalAfterWrite() {
        let cluster = PlaneCluster()
        let (deleted, renewed) = (cluster.key(ownedBy: [0, 1], "a"), cluster.key(ownedBy: [0, 1], "b"))
        _ = cluster.write("old", renewed, .all, at: 0)
        let expiry = cluster.wire.moment(of: 2).wall + .seconds(600)
        let renewal = EntryUpdate(key: renewed, condition: .ifPresent, value: .keep, expiry: .at(expiry))

        for key in [deleted, renewed] { _ = cluster.write("new", key, at: 1) }
        #expect(cluster.ask(deleting(deleted), at: 2) == applied)
        #expect(cluster.ask(.update(renewal, concern: .one), at: 2) == applied)
        cluster.wire.advance(by: .seconds(1))

        #expect([0, 1].map { cluster.held(deleted, at: $0) } == [nil, nil])
        #expect([0, 1].map { cluster.held(renewed, at: $0) } == ["new", "new"])
    }

    @Test("An owner holds its own changes when they are acknowledged, before replication brings them")
    func ownerReadsOwnWrites() {
        let cluster = PlaneCluster { $0.batchWindow = .seconds(1) }
        let key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write("first", key, at: 0)

        _ = cluster.write("41", key, at: 1)
        #expect(cluster.read(key, at: 1) == "41")
        _ = cluster.ask(incrementing(key), at: 1)
        #expect(cluster.read(key, at: 1) == "42")
        _ = cluster.ask(deleting(key), at: 1)
        #expect(cluster.read(key, at: 1) == "missing")
    }

    @Test(
        "A member that is no owner reads its own write at the primary, although another owner would answer sooner"
    )
    func strangerReadsOwnWrites() {
        let cluster = PlaneCluster { $0.batchWindow = .seconds(1) }
        let key = cluster.key(ownedBy: [0, 1])
        for value in ["old", "new"] { _ = cluster.write(value, key, at: 2) }
        #expect(cluster.held(key, at: 1) == "old")
        cluster.wire.stations[0].isDeaf = true

        let operation = cluster.begin(.read(key: key, level: .one), at: 2)
        cluster.wire.advance(by: .milliseconds(200))
        cluster.wire.undeafen(0)

        #expect(cluster.text(cluster.answer(to: operation, at: 2)) == "new")
    }

    @Test("A delete that finds nothing leaves a tombstone, which an owner that missed it gets")
    func tombstoneOfAbsentKey() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("unknown to the primary", key, at: 1, age: .seconds(1))

        #expect(cluster.ask(deleting(key), at: 2) == skipped)

        #expect(cluster.held(key, at: 1) == nil)
    }

    @Test(
        "A new expiry of an absent key leaves a tombstone only if the client has asked for a time in the past",
        arguments: [false, true])
    func expiryOfAbsentKey(isDeletion: Bool) {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("unknown to the primary", key, at: 1, age: .seconds(1))
        let time = cluster.wire.moment(of: 0).wall - .milliseconds(1)
        let expiry = EntryUpdate.ExpiryChange.requested(time, at: isDeletion ? time : time - .milliseconds(1))
        let update = EntryUpdate(key: key, condition: .ifPresent, value: .keep, expiry: expiry)

        #expect(cluster.ask(.update(update, concern: .one), at: 2) == skipped)

        #expect((cluster.held(key, at: 1) == nil) == isDeletion)
    }

    @Test(
        "A change waits for a write of concern local that this member has made before it", arguments: [1, 2])
    func afterLocalWrite(number: Int) {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 1])
        for value in ["9", "10"] { _ = cluster.write(value, key, .local, at: number) }
        #expect(cluster.held(key, at: 0) == "9")

        cluster.wait(for: incrementing(key), at: number)

        #expect(cluster.held(key, at: 0) == "11")
    }

    @Test("With readsFromPrimary no read lags, and any owner answers while the primary is silent")
    func readsFromPrimary() throws {
        let cluster = PlaneCluster(readsFromPrimary: true) { $0.batchWindow = .seconds(10) }
        let key = cluster.key(ownedBy: [0, 1])
        for value in ["old", "new"] { _ = cluster.write(value, key, at: 0) }
        #expect((0..<3).map { cluster.read(key, at: $0) } == ["new", "new", "new"])
        // The primary reports the key as hot, and any message would end its silence.
        cluster.wire.advance(by: .seconds(1))

        cluster.wire.stations[0].isDeaf = true
        for number in [1, 2] {
            let first = try #require(cluster.wait(for: .read(key: key, level: .one), at: number))
            #expect(cluster.text(first.answer) == "old")
            #expect(first.milliseconds < 500)
            #expect(cluster.read(key, at: number) == "old")
        }
    }

    @Test("Writes wait for room on a connection that is full, instead of failing")
    func fullConnection() {
        let cluster = PlaneCluster { $0.link.maximumOutputByteCount = 1_000 }
        cluster.warmUp()
        let keys = (0..<20).map { cluster.key(ownedBy: [0, 1], "large\($0)") }
        cluster.wire.stations[0].isDeaf = true

        let operations = keys.map {
            cluster.begin(setting($0, to: String(repeating: "x", count: 600)), at: 2)
        }
        cluster.wire.advance(by: .milliseconds(20))
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .milliseconds(400))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: 2) == applied })
        #expect(cluster.wire.stations[2].machine.links.statistics.refusedMessageCount > 0)
    }
}
