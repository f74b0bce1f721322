import GridCache
import GridCacheTesting
import GridDriver
import GridIdentity
import GridMembership
import GridReplication
import Testing

@testable import GridAdmin

@Suite("Whether a node can be stopped")
struct SafetyReportTests {
    private func obstacles(toStopping member: Int, of cluster: TestCluster) async -> [String] {
        await SafetyReport(of: cluster[member].cache).obstacles
    }

    @Test("A member can be stopped once the others have everything, and not while another one is down")
    func cluster() async throws {
        let cluster = try TestCluster(memberCount: 4, seed: 1)
        cluster.advance(by: .seconds(30))
        #expect(await obstacles(toStopping: 0, of: cluster) == [])

        cluster[3].crash()
        #expect(await obstacles(toStopping: 0, of: cluster) != [])
        cluster.advance(by: .seconds(60))
        #expect(
            await obstacles(toStopping: 0, of: cluster) == [
                "each key would have 2 of 3 replicas, because '\(cluster[3].cache.memberName)' has failed"
            ])
    }

    @Test("While another member restarts, none may be stopped; one that left for good does not count")
    func restart() async throws {
        let cluster = try TestCluster(memberCount: 4, seed: 1)
        cluster.advance(by: .seconds(30))
        cluster[3].leave()
        cluster.advance(by: .seconds(30))
        let name = cluster[3].cache.memberName

        #expect(await obstacles(toStopping: 0, of: cluster) == [])
        #expect(
            await SafetyReport(of: cluster[0].cache, latestLeavers: [name]).obstacles
                == ["each key would have 2 of 3 replicas, because '\(name)' has left"])
    }

    @Test("The only member is never to be stopped")
    func alone() async throws {
        let cluster = try TestCluster(memberCount: 1, seed: 1)
        cluster.advance(by: .seconds(30))

        #expect(
            await obstacles(toStopping: 0, of: cluster) == [
                "this is the only member: its entries would be lost"
            ])
    }

    @Test("A member that owns nothing cannot take over")
    func guest() async throws {
        var guest = GridCache.Options()
        guest.weight = 0
        let cluster = try TestCluster(members: [GridCache.Options(), guest])
        cluster.advance(by: .seconds(30))

        #expect(
            await obstacles(toStopping: 0, of: cluster) == [
                "this is the only member: its entries would be lost"
            ])
    }

    @Test("Each reason is named with the member that it comes from")
    func reasons() throws {
        let cluster = try TestCluster(memberCount: 3, seed: 1)
        cluster.advance(by: .seconds(30))
        let members = cluster[0].cache.members
        let known = cluster[0].cache.host.overview.members
        func syncStatus(_ index: Int, _ change: (inout SyncStatus) -> Void = { _ in }) -> MemberSyncStatus {
            var syncStatus = SyncStatus(placement: 7, ownedSlotCount: 9, syncedSlotCount: 9)
            change(&syncStatus)
            return MemberSyncStatus(node: NodeID(name: members[index].name, epoch: 1), syncStatus: syncStatus)
        }
        func obstacles(_ syncStatuses: [MemberSyncStatus]?) -> [String] {
            SafetyReport(
                nodeName: members[0].name, members: known, syncStatuses: syncStatuses, replicaCount: 3
            )
            .obstacles
        }

        #expect(obstacles([syncStatus(0), syncStatus(1), syncStatus(2)]) == [])
        #expect(obstacles(nil) == ["not all members replied; try again shortly"])
        #expect(
            obstacles([
                syncStatus(0), syncStatus(1) { $0.syncedSlotCount = 4 },
                syncStatus(2) { $0.isLeaving = true },
            ])
                == [
                    "'\(members[1].name)' has synced 4 of its 9 slots", "'\(members[2].name)' is leaving",
                ])
        #expect(
            obstacles([
                syncStatus(0), syncStatus(1) { $0.lacksCopies = true }, syncStatus(2) { $0.lacksRoom = true },
            ])
                == [
                    "'\(members[1].name)' has refused replicas because it is out of memory",
                    "'\(members[2].name)' may not evict, and has no memory for its share of this node's keys",
                ])
        #expect(
            obstacles([syncStatus(0), syncStatus(1) { $0.hasOverflow = true }, syncStatus(2)])
                == ["'\(members[1].name)' has writes that another owner has missed; try again shortly"])
        for change in [{ $0.placement = 8 }, { $0.expectsChange = true }] as [(inout SyncStatus) -> Void] {
            #expect(
                obstacles([syncStatus(0), syncStatus(1), syncStatus(2, change)])
                    == ["the members do not agree on the placement yet; try again shortly"])
        }
    }
}
