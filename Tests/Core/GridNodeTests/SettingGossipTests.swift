import GridCollections
import GridDeterminism
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

@Suite("The shared selection of keyspace notifications")
struct SettingGossipTests {
    @Test("Members that join later learn it, and the latest of several holds everywhere")
    func spreading() {
        let cluster = NodeCluster(3)
        _ = cluster.replicas[0].clients.selectKeyEvents(7, at: HybridTimestamp(packed: 100))
        cluster.startAll()
        #expect(cluster.replicas.map(\.clients.keyEvents?.value) == [7, 7, 7])

        _ = cluster.replicas[1].clients.selectKeyEvents(9, at: HybridTimestamp(packed: 200))
        _ = cluster.replicas[2].clients.selectKeyEvents(8, at: HybridTimestamp(packed: 300))
        cluster.wire.advance(by: .seconds(5))

        #expect(cluster.replicas.map(\.clients.keyEvents?.value) == [8, 8, 8])
    }

    @Test("An observer hears the present selection and later ones, also those of a clock that is behind")
    func observing() {
        let service = ClientService()
        let heard = Locked<[UInt64]>([])
        service.adopt(keyEvents: StampedSetting(stamp: 100, value: 1))

        service.observeKeyEvents { value in heard.withLock { $0.append(value) } }
        service.adopt(keyEvents: StampedSetting(stamp: 99, value: 2))
        _ = service.selectKeyEvents(0, at: HybridTimestamp(packed: 5))

        #expect(heard.withLock { $0 } == [1, 0])
    }
}
