import GridDeterminism
import GridIdentity
import GridReplication
import Testing

@testable import GridNode

@Suite("Back-pressure")
struct BackPressureTests {
    private let cluster: PlaneCluster

    init() {
        var limits = Outbox.Limits()
        limits.keyCount = 100
        cluster = PlaneCluster(3, limits: limits) { ($0.batchByteLimit, $0.maximumBatchesInFlight) = (1, 1) }
    }

    /// Lets the second member confirm the one key that is on its way.
    private func confirmOne() {
        cluster.wire.stations[0].isDeaf = true
        cluster.wire.undeafen(1)
        cluster.wire.stations[1].isDeaf = true
        cluster.wire.undeafen(0)
    }

    private func write(_ key: [UInt8]) -> BegunOperation {
        cluster.begin(.update(EntryUpdate(key: key, value: .store([1])), concern: .local), at: 0)
    }

    /// Lets a writer that waits for its answers make up to 20 writes in 5 ms, in which the second member takes one.
    private func outrun() {
        let tag = cluster.key(ownedBy: [0, 1])
        var latest = write(tag)
        cluster.wire.stations[1].isDeaf = true
        for number in 0..<4_000 {
            if cluster.answer(to: latest, at: 0) == applied {
                latest = write(bytes("{") + tag + bytes("}\(number)"))
            }
            cluster.wire.advance(by: .microseconds(250))
            if number.isMultiple(of: 20) { confirmOne() }
        }
    }

    @Test("A writer comes down to the pace of a slow owner before the outbox is full")
    func pace() throws {
        outrun()

        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1]).statistics
        #expect((70...80).contains(outbox.waitingKeyCount))
        #expect(outbox.overflowCount == 0)
    }

    @Test("Writes for other owners do not wait")
    func otherOwners() {
        outrun()

        #expect(cluster.answer(to: write(cluster.key(ownedBy: [0, 1])), at: 0) == nil)
        #expect(cluster.answer(to: write(cluster.key(ownedBy: [0, 2])), at: 0) == applied)
    }

    @Test("Nobody waits for an owner that has been silent for a second")
    func silence() {
        outrun()
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.answer(to: write(cluster.key(ownedBy: [0, 1])), at: 0) == applied)
    }

    @Test(
        "What waits for an owner takes no memory for its value once it has expired, and still ends the older value"
    )
    func expiry() throws {
        let key = cluster.key(ownedBy: [1, 2])
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        cluster.plant("old", key, at: 1, age: .seconds(1))
        for member in 1...2 { cluster.wire.stations[member].isDown = true }
        let update = EntryUpdate(
            key: key, value: .store([UInt8](repeating: 1, count: 5_000)),
            expiry: .at(cluster.wire.moment(of: 0).wall + .seconds(1)))
        _ = cluster.ask(.update(update, concern: .local), at: 0)
        #expect(outbox.statistics.carriedByteCount > 5_000)

        cluster.wire.advance(by: .seconds(2))
        _ = cluster.replicas[0].sweep(budget: .max, at: cluster.wire.moment(of: 0))
        #expect(outbox.statistics.carriedByteCount < 100)

        cluster.wire.stations[1].isDown = false
        cluster.wire.advance(by: .seconds(10))
        #expect(cluster.held(key, at: 1) == nil)
    }
}
