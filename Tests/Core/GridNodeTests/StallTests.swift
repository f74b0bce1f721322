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

    private func stall(for length: Duration, writeTimeout: Duration = .seconds(1)) {
        var configuration = DataPlaneConfiguration()
        configuration.writeTimeout = writeTimeout
        let (stalls, wall) = (cluster.replicas[0].stalls, cluster.wire.moment(of: 0).wall)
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

    @Test(
        "After a long pause it does not decide alone while the other owner is slow to answer",
        arguments: [false, true])
    func slowOwner(stallsAgain: Bool) {
        stall(for: .seconds(10))
        if stallsAgain { stall(for: .milliseconds(400)) }
        cluster.wire.stations[1].isDeaf = true
        cluster.wire.advance(by: .seconds(2))

        _ = cluster.begin(incrementing(key), at: 0)
        cluster.wire.advance(by: .seconds(2))

        #expect(cluster.held(key, at: 0) == "100")
    }

    @Test(
        "It decides alone once the other owner has been silent for as long as the pause",
        arguments: [2, 3_600])
    func silentOwner(seconds: Int) {
        stall(for: .seconds(seconds))
        cluster.wire.stations[1].isDeaf = true
        cluster.wire.advance(by: .seconds(min(seconds, 30)))

        _ = cluster.begin(incrementing(key), at: 0)
        cluster.wire.advance(by: .seconds(2))

        #expect(cluster.held(key, at: 0) == "101")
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
