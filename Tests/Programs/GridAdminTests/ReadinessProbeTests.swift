import GridCache
import GridCacheTesting
import GridDriver
import GridIdentity
import GridReplication
import Testing

@testable import GridAdmin
@testable import GridNode

@Suite("Readiness")
struct ReadinessProbeTests {
    private let probe = ReadinessProbe()

    private func obstacle(_ change: (inout NodeOverview) -> Void) throws -> String? {
        var overview = NodeOverview()
        change(&overview)
        return ReadinessRules.obstacleToJoining(in: overview, at: try #require(NodeAddress("10.0.0.2:7946")))
    }

    @Test("A node is ready once it has received what it owns, and stays so when it is to own more")
    func synchronisation() async throws {
        let cluster = try TestCluster(zones: ["", "", ""])
        cluster.advance(by: .seconds(30))
        let cache = cluster[0].cache
        #expect(await probe.obstacle(of: cache) == nil)

        cache.replica.slots.unsettle(.all)
        #expect(await probe.obstacle(of: cache) == nil)
        #expect(MemberSnapshot(of: cache).isReady)

        cache.replica.slots.restartCatchUp()
        #expect(!MemberSnapshot(of: cache).isReady)
        #expect(
            await probe.obstacle(of: cache)
                == "the node has synced 0 of its \(cache.statistics.ownedSlotCount) slots")
    }

    @Test("A node that ends is not ready")
    func end() async throws {
        let cluster = try TestCluster(memberCount: 1)
        probe.announceEnd()

        #expect(await probe.obstacle(of: cluster[0].cache) == "the node is shutting down")
    }

    @Test("Members that start together do not wait for what nobody has")
    func newCluster() {
        let statuses = [false, true].map {
            SyncStatus(placement: 1, ownedSlotCount: 9, syncedSlotCount: 0, wasSynced: $0)
        }

        #expect(
            [nil, statuses, [statuses[0], statuses[0]]].map(ReadinessRules.isNewCluster) == [
                false, false, true,
            ])
    }

    @Test("A drained node is not ready until it is taken back")
    func drained() async throws {
        let cluster = try TestCluster(memberCount: 1)
        probe.isDrained = true
        #expect(await probe.obstacle(of: cluster[0].cache) == "the node is drained")

        probe.isDrained = false
        #expect(await probe.obstacle(of: cluster[0].cache) == nil)
    }

    @Test("A node that awaits members is not ready, and says how many it sees")
    func initialMembers() throws {
        let members = try TestCluster(memberCount: 1)[0].cache.host.overview.members

        #expect(try obstacle { _ in } == "the node has not joined its cluster yet")
        #expect(
            try obstacle { ($0.isReady, $0.members, $0.awaitedMemberCount) = (true, members, 2) }
                == "the node sees 1 of the 3 members that min_initial_members requires")
    }

    @Test("An address that is taken keeps a node unready, and one that it cannot reach does not")
    func addresses() throws {
        #expect(try obstacle { ($0.isReady, $0.addressProblem) = (true, .unreachable) } == nil)
        #expect(
            try obstacle { $0.addressProblem = .taken(by: NodeID(name: "b", epoch: 1)) }
                == "another process, 'b', answers at this node's address 10.0.0.2:7946; correct local_address"
        )
    }
}
