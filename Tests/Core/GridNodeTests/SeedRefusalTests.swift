import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import Testing

@testable import GridNode

@Suite("A node that its seeds refuse")
struct SeedRefusalTests {
    /// A founder, and a node of another cluster name that has it for its seed.
    private func refused() throws -> NodeCluster {
        let own = identity(1)
        let stranger = LinkIdentity(
            cluster: try #require(ClusterName("other")), node: own.node, address: own.address,
            settings: own.settings)
        let cluster = NodeCluster(2, identities: [identity(0), stranger])
        cluster.startAll()
        return cluster
    }

    @Test("It founds no cluster, however long it is refused, and says why")
    func notReady() throws {
        let cluster = try refused()

        cluster.wire.advance(by: .seconds(300))

        #expect(!cluster.isReady(1))
        #expect(
            cluster.wire.stations[1].machine.refusal
                == SeedRefusal(seed: identity(0).address, reason: .handshake(.otherCluster)))
    }

    @Test("It founds one when the seed is gone")
    func seedGone() throws {
        let cluster = try refused()

        cluster.wire.stations[0].isDown = true
        cluster.wire.advance(by: .seconds(300))

        #expect(cluster.isReady(1))
    }
}
