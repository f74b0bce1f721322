import GridIdentity
import GridReplication
import Testing

@testable import GridAdmin
@testable import GridCache

@Suite("Readiness")
struct ReadinessProbeTests {
    private func statistics(isReady: Bool, owned: Int, settled: Int) -> GridCache.Statistics {
        var statistics = GridCache.Statistics()
        statistics.isReady = isReady
        statistics.ownedSlotCount = owned
        statistics.syncedSlotCount = settled
        return statistics
    }

    @Test("A node is ready once it has received what it owns, and stays so when it is to own more")
    func synchronisation() {
        let probe = ReadinessProbe()

        #expect(
            probe.obstacle(statistics(isReady: false, owned: 0, settled: 0))
                == "the node has not joined its cluster yet")
        #expect(
            probe.obstacle(statistics(isReady: true, owned: 9, settled: 4))
                == "the node has synced 4 of its 9 slots")
        #expect(probe.obstacle(statistics(isReady: true, owned: 9, settled: 9)) == nil)
        #expect(probe.obstacle(statistics(isReady: true, owned: 99, settled: 9)) == nil)
    }

    @Test("A node that ends is not ready")
    func end() {
        let probe = ReadinessProbe()
        probe.announceEnd()

        #expect(
            probe.obstacle(statistics(isReady: true, owned: 9, settled: 9)) == "the node is shutting down")
    }

    @Test("Members that start together do not wait for what nobody has")
    func newCluster() {
        func syncStatus(wasSynced: Bool) -> MemberSyncStatus {
            MemberSyncStatus(
                node: NodeID(name: "a", epoch: 1),
                syncStatus: SyncStatus(
                    placement: 1, ownedSlotCount: 9, syncedSlotCount: 0, wasSynced: wasSynced))
        }
        let (probe, waiting) = (ReadinessProbe(), statistics(isReady: true, owned: 9, settled: 0))

        probe.note(nil)
        probe.note([syncStatus(wasSynced: false), syncStatus(wasSynced: true)])
        #expect(probe.obstacle(waiting) == "the node has synced 0 of its 9 slots")

        probe.note([syncStatus(wasSynced: false), syncStatus(wasSynced: false)])
        #expect(probe.obstacle(waiting) == nil)
    }

    @Test("A drained node is not ready until it is taken back")
    func drained() {
        let probe = ReadinessProbe()
        probe.isDrained = true
        #expect(probe.obstacle(statistics(isReady: true, owned: 9, settled: 9)) == "the node is drained")

        probe.isDrained = false
        #expect(probe.obstacle(statistics(isReady: true, owned: 9, settled: 9)) == nil)
    }

    @Test("A node that awaits members is not ready, and says how many it sees")
    func initialMembers() {
        var statistics = statistics(isReady: true, owned: 9, settled: 9)
        statistics.liveMemberCount = 1
        statistics.awaitedMemberCount = 2

        #expect(
            ReadinessProbe().obstacle(statistics)
                == "the node sees 1 of the 3 members that min_initial_members requires")
    }
}
