import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Forgetting a member")
struct ForgettingTests {
    private func forget(_ number: Int, in cluster: NodeCluster) -> Forgetting {
        cluster.wire.run(0) { $0.forget(memberNamed: identity(number).node.name, at: $1, into: &$2) }
    }

    /// Three members, of which the last holds an entry and has been cut off for long enough to be declared dead.
    private func divided() throws -> NodeCluster {
        let cluster = NodeCluster(3)
        cluster.startAll()
        let update = EntryUpdate(key: bytes("key"), value: .store(bytes("value")))
        _ = try cluster.replicas[2].accept(update, at: cluster.wire.moment(of: 2).wall)
        cluster.wire.stations[2].unreachable = [0, 1]
        for number in 0...1 { cluster.wire.stations[number].unreachable = [2] }
        cluster.wire.cut(2)
        cluster.wire.advance(by: .seconds(30))
        return cluster
    }

    @Test("Only a failed member can be forgotten")
    func refusals() throws {
        let cluster = try divided()

        #expect([0, 1, 7].map { forget($0, in: cluster) } == [.isLive, .isLive, .unknown])
    }

    @Test("No member waits for it any more; if it returns, it is empty and a new member")
    func returning() throws {
        let cluster = try divided()
        #expect(cluster.replicas[1].completeness.absentees == [identity(2).node])

        #expect(forget(2, in: cluster) == .done)
        cluster.wire.advance(by: .seconds(10))

        #expect(
            [0, 1].allSatisfy {
                cluster.replicas[$0].completeness.absentees.isEmpty && cluster.members($0).count == 2
            })

        for station in cluster.wire.stations { station.unreachable = [] }
        cluster.wire.advance(by: .seconds(60))

        let ids = (0...2).map { cluster.replicas[$0].ownership.table.members.map(\.id) }
        #expect(cluster.replicas[2].store.isEmpty)
        #expect(ids[0].count == 3 && ids.allSatisfy { $0 == ids[0] } && !ids[0].contains(identity(2).node))
    }

    @Test("A member that was cut off together with the forgotten one keeps its entries")
    func bystander() throws {
        let cluster = try divided()

        let result = cluster.wire.run(2) { $0.forget(memberNamed: identity(1).node.name, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(40))
        for station in cluster.wire.stations { station.unreachable = [] }
        cluster.wire.advance(by: .seconds(60))

        let ids = cluster.replicas[2].ownership.table.members.map(\.id)
        #expect(result == .done && ids.count == 3)
        #expect(ids.contains(identity(0).node) && !ids.contains(identity(1).node))
    }

    @Test("However many members are cut off, only the forgotten one begins anew", arguments: [16, 20])
    func manyMissing(count: Int) {
        let cluster = NodeCluster(count + 1)
        cluster.startAll()
        for number in 1...count { cluster.wire.stations[number].unreachable = [0] }
        cluster.wire.stations[0].unreachable = Set(1...count)
        cluster.wire.cut(0)
        cluster.wire.advance(by: .seconds(90))

        #expect(forget(count, in: cluster) == .done)
        cluster.wire.advance(by: .seconds(40))
        for station in cluster.wire.stations { station.unreachable = [] }
        cluster.wire.advance(by: .seconds(60))

        #expect((1...count).filter { cluster.wire.stations[$0].machine.id.epoch != 1 } == [count])
    }

    @Test("A missing member is spared also if it has restarted meanwhile")
    func restarted() {
        let loss = ForgottenMembers.Loss(
            member: identity(0).node, at: WallTime(milliseconds: 0), awaited: [identity(1).node])

        #expect([identity(1, epoch: 2), identity(2)].map { loss.mayAwait($0.node) } == [true, false])
    }

    @Test("Nothing is taken that it sends before it knows")
    func entries() {
        let cluster = PlaneCluster(2)
        let wall = cluster.wire.moment(of: 0).wall
        _ = cluster.replicas[0].forgotten.add([.init(member: identity(1).node, at: wall)], at: wall)

        #expect(cluster.write("value", bytes("key"), .local, at: 1) == applied)
        cluster.wire.advance(by: .seconds(10))

        #expect(cluster.held(bytes("key"), at: 0) == nil)
    }
}
