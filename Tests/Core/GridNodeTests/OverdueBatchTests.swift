import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: batches that are held up")
struct OverdueBatchTests {
    @Test(
        "An entry is refused only if its batch is overdue and its deletion may be forgotten",
        arguments: [(6, true, false), (6, false, true), (1, true, true)])
    func refusal(seconds: Int, isHorizonPassed: Bool, isTaken: Bool) {
        let cluster = PlaneCluster()
        cluster.warmUp()
        let key = cluster.key(ownedBy: [0, 1])
        cluster.wire.stations[1].isDeaf = true
        _ = cluster.write("v", key, .local, at: 0)
        cluster.wire.advance(by: .milliseconds(10))
        cluster.wire.stations[0].isDown = true
        cluster.wire.advance(by: .seconds(seconds))
        if isHorizonPassed {
            cluster.replicas[1].store.forgetDeletions(upTo: cluster.replicas[0].clock.latest)
        }

        cluster.wire.undeafen(1)

        #expect((cluster.held(key, at: 1) == "v") == isTaken)
    }
}
