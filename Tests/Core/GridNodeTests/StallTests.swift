import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("A primary whose process has stood still")
struct StallTests {
    private let cluster = PlaneCluster(2)
    private let key: [UInt8]

    /// The other owner has changed the key meanwhile.
    init() {
        key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        cluster.plant("100", key, at: 0, age: .seconds(60))
        cluster.plant("500", key, at: 1, age: .seconds(30))
    }

    private func stall(
        for length: Duration, writeTimeout: Duration = .seconds(1), member: Int = 0,
        in other: PlaneCluster? = nil
    ) {
        let cluster = other ?? cluster
        var configuration = DataPlaneConfiguration()
        configuration.writeTimeout = writeTimeout
        let (stalls, wall) = (cluster.replicas[member].stalls, cluster.wire.moment(of: member).wall)
        stalls.begin(for: configuration, at: wall - length)
        stalls.noteRunning(at: wall)
    }

    @Test(
        "It asks the other owners before an edit, unless the stall was short",
        arguments: [(300, 1_000, "501"), (299, 1_000, "101"), (60, 200, "501"), (59, 200, "101")])
    func asks(milliseconds: Int, writeTimeout: Int, expected: String) {
        stall(for: .milliseconds(milliseconds), writeTimeout: .milliseconds(writeTimeout))

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == expected)
    }

    @Test("It does not decide alone because a connection has ended")
    func reconnects() {
        stall(for: .seconds(5))
        cluster.wire.stations[1].isDeaf = true
        let operation = cluster.begin(incrementing(key), at: 0)

        cluster.wire.cut(1)
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .milliseconds(500))

        #expect(cluster.answer(to: operation, at: 0) != nil)
        #expect(cluster.held(key, at: 0) == "501")
    }

    /// Increments the key while the other owner does not answer; returns whether that timed out.
    private func incrementTimesOut(_ key: [UInt8]) -> Bool {
        cluster.wire.stations[1].isDeaf = true
        let operation = cluster.begin(incrementing(key), at: 0)
        cluster.wire.advance(by: .seconds(2))
        guard case .failed(.timedOut) = cluster.answer(to: operation, at: 0) else { return false }
        return true
    }

    @Test(
        "An edit times out while the other owner is slow to answer, however short the pause was",
        arguments: [400, 10_000], [0, 25])
    func slowOwner(milliseconds: Int, secondsLater: Int) {
        // The other owner has yet to deliver its change, so no slot is confirmed meanwhile.
        _ = cluster.replicas[1].ownership.outboxes[0]?.enqueue(key.span, in: KeySlot(of: key.span))
        stall(for: .milliseconds(milliseconds))
        cluster.wire.advance(by: .seconds(secondsLater))

        #expect(incrementTimesOut(key))
        #expect(cluster.held(key, at: 0) == "100")
    }

    @Test("It does not stand in for the only other owner either")
    func standIn() {
        let key = cluster.key(ownedBy: [1, 0])
        cluster.plant("100", key, at: 0, age: .seconds(60))
        stall(for: .seconds(1))

        #expect(incrementTimesOut(key))
        #expect(cluster.held(key, at: 0) == "100")
    }

    @Test("It does not insist on its own copy while the other owners still consider it dead")
    func stillDead() {
        let cluster = PlaneCluster(3)
        let key = cluster.key(ownedBy: [2, 0])
        cluster.warmUp()
        // The others have deleted the key, and evicted the tombstone.
        cluster.plant("100", key, at: 2, age: .seconds(60))
        for number in 0..<2 { cluster.place(number, on: 2) }
        stall(for: .seconds(10), member: 2, in: cluster)

        cluster.wait(for: incrementing(key), at: 2)

        #expect(cluster.held(key, at: 0) == "1")
    }

    @Test("It decides alone once the other owner is declared dead")
    func deadOwner() {
        stall(for: .seconds(10))
        cluster.place(0, on: 1)

        #expect(!incrementTimesOut(key))
        #expect(cluster.held(key, at: 0) == "101")
    }

    @Test("It stops waiting for the other owner once that has delivered its changes")
    func caughtUp() {
        stall(for: .seconds(10))
        cluster.wire.advance(by: .milliseconds(10))
        cluster.wait(for: incrementing(key), at: 0)
        // The primary has to ask for a key that it has evicted.
        cluster.evict(key, at: 0)

        #expect(!incrementTimesOut(key))
    }

    @Test(
        "It takes an owner that stays silent for 30 s as cut off, and decides alone", arguments: [2, 3_600])
    func silentOwner(seconds: Int) {
        stall(for: .seconds(seconds))
        cluster.wire.advance(by: .seconds(30))

        #expect(!incrementTimesOut(key))
        #expect(cluster.held(key, at: 0) == "101")
    }

    @Test("A clock that is set back does not prolong the wait")
    func setBack() {
        stall(for: .seconds(10))
        let (stalls, wall) = (cluster.replicas[0].stalls, cluster.wire.moment(of: 0).wall)

        #expect(stalls.isRecovering(at: wall - .milliseconds(10)))
        #expect(!stalls.isRecovering(at: wall - .seconds(20)))
    }

    @Test("It gives up a value whose replacement it has missed and the other owner has evicted")
    func evicted() throws {
        var limits = Outbox.Limits()
        limits.keyCount = 0
        let cluster = PlaneCluster(2, limits: limits)
        cluster.plant("100", key, at: 0, age: .seconds(60))
        cluster.plant("500", key, at: 1, age: .seconds(30))
        _ = try #require(cluster.replicas[1].ownership.outboxes[0]).enqueue(
            key.span, in: KeySlot(of: key.span))
        cluster.evict(key, at: 1)
        cluster.replicas[0].primaryState.doubt(nil, at: cluster.replicas[0].clock.latest)

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == "1")
    }
}
