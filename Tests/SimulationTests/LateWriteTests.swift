import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Changed keys at a peer")
struct LateWriteTests {
    private let key = Array("key".utf8)
    private let world = World(
        hosting: Array(repeating: (MemberSettings(), ""), count: 2), network: NetworkConditions(), seed: 1)

    init() { for index in 0..<2 { world.cluster.layout.settings[index].replicaCount = 2 } }

    private func start(_ member: Int) throws -> MemberLife {
        world.cluster.start(world.members[member])
        return try #require(world.members[member].life)
    }

    private func write(at life: MemberLife) {
        let update = EntryUpdate(key: key, value: .store([1]), expiry: .never)
        _ = world.cluster.request(.update(update, concern: .local), life: life.number, of: life.member)
    }

    private func beginRecording(at life: MemberLife) {
        life.replica.changedKeys.record(
            since: HybridTimestamp(wall: world.cluster.moment(of: life.member).wall, counter: 0))
    }

    @Test("A write that arrives after the recording has begun is a change, although it is stamped before")
    func lateWrite() throws {
        let (writer, owner) = (try start(0), try start(1))
        world.cluster.advance(by: .seconds(5))
        world.cluster.undergo(.clog([0], .seconds(2)))
        write(at: writer)
        world.cluster.advance(by: .milliseconds(1_500))

        beginRecording(at: owner)
        world.cluster.advance(by: .seconds(3))

        let isRecorded = owner.replica.changedKeys.filter.mayContain(key.span)
        #expect(owner.replica.store.liveEntryCount == 1 && isRecorded)
    }

    @Test("An older entry of a handoff is no change")
    func handoff() throws {
        let writer = try start(0)
        world.cluster.advance(by: .seconds(5))
        write(at: writer)
        world.cluster.advance(by: .seconds(2))

        let owner = try start(1)
        beginRecording(at: owner)
        world.cluster.advance(by: .seconds(5))

        #expect(owner.replica.store.liveEntryCount == 1 && owner.replica.changedKeys.filter == KeyFilter())
    }
}
