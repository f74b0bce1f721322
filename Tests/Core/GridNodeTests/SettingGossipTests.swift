import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Shared settings")
struct SettingGossipTests {
    @Test(
        "Members that join later learn one, and the latest of several values holds everywhere",
        arguments: StampedSetting.Name.allCases)
    func spreading(name: StampedSetting.Name) {
        let cluster = NodeCluster(3)
        cluster.replicas[0].settings.change(name, to: 7, at: HybridTimestamp(packed: 100))
        cluster.startAll()
        #expect(cluster.replicas.map { $0.settings[name]?.value } == [7, 7, 7])

        cluster.replicas[1].settings.change(name, to: 9, at: HybridTimestamp(packed: 200))
        cluster.replicas[2].settings.change(name, to: 8, at: HybridTimestamp(packed: 300))
        cluster.wire.advance(by: .seconds(5))

        #expect(cluster.replicas.map { $0.settings[name]?.value } == [8, 8, 8])
        #expect(
            cluster.replicas.allSatisfy {
                ($0.store.evictionPolicy == .noEviction) == (name == .evictionPolicy)
            })
    }

    @Test("An observer hears the present value and later ones, also those of a clock that is behind")
    func observing() {
        let settings = NodeCluster(1).replicas[0].settings
        let heard = Locked<[UInt64]>([])
        settings.adopt(StampedSetting(.keyEvents, stamp: 100, value: 1))

        settings.observe(.keyEvents) { value in heard.withLock { $0.append(value) } }
        settings.adopt(StampedSetting(.keyEvents, stamp: 99, value: 2))
        settings.change(.keyEvents, to: 0, at: HybridTimestamp(packed: 5))

        #expect(heard.withLock { $0 } == [1, 0])
    }
}
