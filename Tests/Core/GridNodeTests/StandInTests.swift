import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: a primary that is silent")
struct StandInTests {
    private let cluster = PlaneCluster()
    private let key: [UInt8]

    init() {
        key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        _ = cluster.write("1", key, .all, at: 0)
    }

    @Test(
        "The next owner stands in within the write timeout, and at once for what follows", arguments: [1, 2])
    func standsIn(number: Int) throws {
        cluster.wire.stations[0].isDeaf = true

        let first = try #require(cluster.wait(for: incrementing(key), at: number))
        let second = try #require(cluster.wait(for: incrementing(key), at: number))

        #expect(first.answer == applied)
        #expect((350..<800).contains(first.milliseconds))
        #expect(second.milliseconds == 0)
        #expect(cluster.held(key, at: 1) == "3")
    }

    @Test("A member that is already probing the primary does not start a second wait", arguments: [1, 2])
    func pendingProbe(entry: Int) throws {
        cluster.wire.stations[0].isDeaf = true
        let other = cluster.key(ownedBy: [0, 1], "other")
        let store = cluster.begin(setting(cluster.key(ownedBy: [0, 1], "blind"), to: "1"), at: entry)
        let increment = cluster.begin(incrementing(key), at: entry)
        cluster.wire.advance(by: .milliseconds(60))
        _ = cluster.begin(setting(other, to: "1"), at: 3 - entry)

        cluster.wire.advance(by: .milliseconds(440))
        #expect(cluster.answer(to: store, at: entry) == applied)
        cluster.wire.advance(by: .milliseconds(250))

        #expect(cluster.answer(to: increment, at: entry) == applied)
        #expect(cluster.held(key, at: 1) == "2")
    }

    @Test(
        "A short pause of the primary loses no increment that it has yet to replicate, although all members wait for it",
        arguments: [400, 500, 680], [2, 3])
    func shortPauseUnderLoad(milliseconds: Int, memberCount: Int) {
        let cluster = PlaneCluster(memberCount) { $0.batchWindow = .seconds(2) }
        let key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        for _ in 0..<10 { _ = cluster.ask(incrementing(key), at: 0) }
        cluster.wire.stations[0].isDeaf = true
        var operations: [(BegunOperation, entry: Int)] = []
        for _ in 0..<milliseconds / 20 {
            operations += (1..<memberCount).map { (cluster.begin(incrementing(key), at: $0), $0) }
            cluster.wire.advance(by: .milliseconds(20))
        }

        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .seconds(5))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: $1) == applied })
        #expect([0, 1].allSatisfy { cluster.held(key, at: $0) == "\(10 + operations.count)" })
    }

    @Test(
        "What waited at the primary does not overwrite what came after it",
        arguments: [Duration.zero, .milliseconds(450)])
    func lateOrder(lag: Duration) {
        cluster.wire.stations[0].clockLag = lag
        cluster.wire.stations[0].isDeaf = true
        cluster.wait(for: setting(key, to: "waited"), at: 2)
        cluster.wait(for: setting(key, to: "last"), at: 2)

        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .seconds(2))

        #expect([0, 1].map { cluster.held(key, at: $0) } == ["last", "last"])
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test(
        "Increments count once each when the primary is back before the stand-in gives it up",
        arguments: [100, 400, 600])
    func shortPause(milliseconds: Int) {
        cluster.wire.stations[0].isDeaf = true
        let operations = (0..<10).map { _ in cluster.begin(incrementing(key), at: 2) }
        cluster.wire.advance(by: .milliseconds(milliseconds))

        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .milliseconds(300))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: 2) == applied })
        #expect([0, 1].map { cluster.held(key, at: $0) } == ["11", "11"])
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("Increments at a node that cannot hear the primary take another way, beside those of others")
    func unheardPrimary() {
        cluster.wire.stations[2].unheard = [0]
        cluster.wire.cut(2)

        for _ in 0..<40 {
            let operation = cluster.begin(incrementing(key), at: 2)
            #expect(cluster.wait(for: incrementing(key), at: 1)?.answer == applied)
            cluster.wire.advance(by: .milliseconds(500))
            #expect(cluster.answer(to: operation, at: 2) == applied)
        }
        cluster.wire.stations[2].unheard = []
        cluster.wire.undeafen(2)

        #expect(cluster.held(key, at: 0) == "81")
    }

    @Test("An increment whose answer is late counts once, and gets that answer")
    func lateAnswer() {
        cluster.wire.stations[2].isDeaf = true
        let operation = cluster.begin(incrementing(key), at: 2)
        cluster.wire.advance(by: .milliseconds(300))
        cluster.wire.stations[0].isDeaf = true
        cluster.wire.advance(by: .milliseconds(200))

        for number in [2, 0] { cluster.wire.undeafen(number) }
        cluster.wire.advance(by: .milliseconds(100))

        #expect(cluster.answer(to: operation, at: 2) == applied)
        #expect(cluster.held(key, at: 0) == "2")
    }

    @Test("An increment is not made again when a third member has written the key since its first attempt")
    func coveredByThirdMember() {
        cluster.wire.stations[0].isDeaf = true
        let operation = cluster.begin(incrementing(key), at: 2)
        cluster.wire.advance(by: .milliseconds(100))
        // As if that member had added one to the result of the attempt.
        cluster.plant("3", key, at: 1)

        cluster.wire.advance(by: .seconds(1))

        let timeout = OperationFailure.timedOut(answered: 0, required: 1, silent: [identity(0).node])
        #expect(cluster.answer(to: operation, at: 2) == .failed(timeout))
        #expect(cluster.held(key, at: 1) == "3")
    }

    @Test("A primary that is back asks for what the stand-in has decided")
    func returns() {
        cluster.wire.stations[0].isDeaf = true
        cluster.wait(for: incrementing(key), at: 2)
        cluster.wire.undeafen(0)
        #expect(!cluster.replicas[0].primaryState.confirmed.contains(KeySlot(of: key.span)))

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == "3")
    }

    @Test("No owner stands in for a primary that has left, while the placement without it is being computed")
    func departedPrimary() {
        cluster.wire.stations[0].isDeaf = true
        cluster.wait(for: incrementing(key), at: 1)
        cluster.replicas[1].completeness.noteLeavers([identity(0).node])
        cluster.replicas[1].isPlacementDue = true

        let operation = cluster.begin(incrementing(key), at: 1)
        cluster.wire.advance(by: .milliseconds(450))
        #expect(cluster.answer(to: operation, at: 1) == nil)

        cluster.wire.advance(by: .milliseconds(100))
        #expect(cluster.answer(to: operation, at: 1) == applied)
    }

    @Test("A change is not sent again to a primary that has left, and may exit at any moment")
    func exitingPrimary() {
        cluster.replicas[0].resign()
        cluster.replicas[1].completeness.noteLeavers([identity(0).node])
        cluster.replicas[1].isPlacementDue = true
        _ = cluster.begin(incrementing(key), at: 1)
        cluster.wire.advance(by: .milliseconds(50))
        cluster.wire.stations[0].isDeaf = true

        cluster.wire.advance(by: .milliseconds(100))

        #expect(cluster.wire.stations[1].machine.rpc.pendingCount == 0)
    }

    @Test("With a single copy the write waits for the primary until its time is over")
    func singleCopy() {
        let cluster = PlaneCluster(replicaCount: 1)
        cluster.wire.stations[0].isDeaf = true

        let result = cluster.wait(for: setting(cluster.key(ownedBy: [0]), to: "v"), at: 2)

        #expect(result?.answer == .failed(.timedOut(answered: 0, required: 1, silent: [identity(0).node])))
        #expect(result?.milliseconds == 1_000)
    }
}
