import GridIdentity
import GridLink
import GridMembership
import GridReplication
import Testing

@testable import GridNode

@Suite("The check of a node's own address")
struct AddressCheckTests {
    private func problem(at number: Int, of cluster: NodeCluster) -> AddressProblem? {
        cluster.wire.stations[number].machine.addressProblem
    }

    @Test("A node that reaches itself joins without delay")
    func rightAddress() {
        let cluster = NodeCluster(2) { $0.checksAddress = true }

        for number in 0...1 { cluster.start(number) }
        cluster.wire.advance(by: .milliseconds(200))

        #expect(cluster.memberNames(1) == ["node-0", "node-1"])
        #expect(problem(at: 1, of: cluster) == nil)
    }

    @Test("A node that cannot reach itself joins, and reports that for as long as it lasts")
    func unreachable() {
        let cluster = NodeCluster(2) { $0.checksAddress = true }
        cluster.wire.stations[1].unreachable = [1]
        cluster.startAll()

        #expect(cluster.memberNames(1) == ["node-0", "node-1"])
        #expect(problem(at: 1, of: cluster) == .unreachable)
        #expect(cluster.replicas.map { $0.load.health.syncStatus.isAddressWrong } == [false, true])

        cluster.wire.stations[1].unreachable = []
        cluster.wire.advance(by: .seconds(10))

        #expect(problem(at: 1, of: cluster) == nil)
    }

    @Test("A process with the name and address of a member stays out, also while that member is down")
    func copy() {
        let identities = [identity(0), identity(1), identity(1, epoch: 2)]
        let cluster = NodeCluster(3, identities: identities) { $0.checksAddress = true }
        cluster.startAll()

        #expect(problem(at: 2, of: cluster) == .taken(by: identity(1).node))
        #expect(cluster.members(0).map(\.id) == [identity(0).node, identity(1).node])

        cluster.wire.stations[2].unreachable = [1]
        cluster.wire.advance(by: .seconds(20))

        #expect(!cluster.isReady(2))
    }

    @Test("A process that takes over a forwarded address joins once the address leads to it")
    func takeover() {
        let identities = [identity(0), identity(1), identity(1, epoch: 2)]
        let cluster = NodeCluster(3, identities: identities) { $0.checksAddress = true }
        cluster.startAll()

        cluster.wire.stations[1].isDown = true
        cluster.wire.cut(1)
        cluster.wire.advance(by: .seconds(10))

        #expect(problem(at: 2, of: cluster) == nil)
        #expect(cluster.members(0).map(\.id) == [identity(0).node, identities[2].node])
    }
}
