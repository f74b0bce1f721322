import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import Testing

@testable import GridNode

@Suite("Data planes: a read whose only owner has left")
struct ReadAfterLeaveTests {
    private let cluster = PlaneCluster(3, replicaCount: 1)

    private func beginRead() -> BegunOperation {
        let key = cluster.key(ownedBy: [2])
        for number in 0..<2 { cluster.plant("v", key, at: number) }
        cluster.replicas[0].completeness.noteLeavers([identity(2).node])
        cluster.wire.stations[2].isDown = true
        return cluster.begin(.read(key: key, level: .all), at: 0)
    }

    @Test("It waits for the next placement")
    func placement() {
        let read = beginRead()
        cluster.wire.advance(by: .milliseconds(20))

        for number in 0..<2 { cluster.place(number, on: 2, replicaCount: 1) }
        cluster.wire.advance(by: .milliseconds(20))

        #expect(cluster.text(cluster.answer(to: read, at: 0)) == "v")
    }

    @Test("It ends with its timeout if there is none")
    func timeout() {
        let read = beginRead()

        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.answer(to: read, at: 0) != nil)
        #expect(cluster.leftovers == [0, 0, 0])
    }
}
