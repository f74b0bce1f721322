import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import Testing

@testable import GridNode

@Suite("Clusters that have started apart")
struct ClusterMergeTests {
    /// The wall time at which a `VirtualWire` begins.
    private static let start: UInt64 = 1_000_001_000_000

    private func members(_ seconds: [UInt64]) -> [NodeID] {
        seconds.map { NodeID(name: "started-at-\($0)", epoch: $0 * 1_000) }
    }

    @Test(
        "Only members that may have served apart make a merge, and at most one side is the smaller",
        arguments: [
            // The starts of this side, this node first, and of the newcomers; it is now second 100.
            ([50], [99], true, nil), ([50], [60], false, nil), ([50], [49], false, nil),
            ([50], [60], true, .onLargerSide), ([60], [50], true, .onSmallerSide),
            ([50], [60, 99], true, .onSmallerSide), ([60, 61, 62], [50], false, .onLargerSide),
            ([60, 40], [50, 70], true, .onLargerSide), ([50, 70], [60, 40], true, .onSmallerSide),
        ] as [([UInt64], [UInt64], Bool, ClusterMerge?)])
    func sides(known: [UInt64], newcomers: [UInt64], missedSeeds: Bool, expected: ClusterMerge?) {
        let merge = ClusterMerge(
            of: members(known)[0], among: members(known), meeting: members(newcomers),
            missedSeeds: missedSeeds, latest: WallTime(milliseconds: 100_000))

        #expect(merge == expected)
    }

    @Test("A node whose network comes up late trusts no miss and is unready until it has the others' keys")
    func lateNetwork() {
        let epochs = [Self.start, Self.start, Self.start + 20_000]
        let cluster = NodeCluster(3, identities: (0...2).map { identity($0, epoch: epochs[$0]) })
        for number in 0...1 { cluster.start(number) }
        cluster.wire.advance(by: .seconds(1))
        cluster.drainOutboxes()
        cluster.wire.advance(by: .seconds(19))
        cluster.wire.stations[2].unreachable = [0, 1]
        cluster.start(2)
        cluster.wire.advance(by: .seconds(5))
        #expect(cluster.replicas[2].slots.hasCaughtUp() == true)

        cluster.wire.stations[2].unreachable = []
        cluster.wire.advance(by: .seconds(5))

        #expect(cluster.memberNames(2).count == 3)
        #expect(cluster.replicas.map { $0.slots.syncedCount == $0.slots.ownedCount } == [true, true, false])
        #expect(cluster.replicas[2].slots.syncedCount == 0)
        #expect(cluster.replicas.map { $0.slots.hasCaughtUp() } == [true, true, false])

        cluster.drainOutboxes()
        cluster.wire.advance(by: .seconds(2))

        #expect(cluster.replicas[2].slots.hasCaughtUp() == true)
    }

    @Test("A late node places the slots without waiting for the death of a silent member")
    func silentMember() {
        let epochs = [Self.start, Self.start, Self.start, Self.start + 20_000]
        let cluster = NodeCluster(4, identities: (0...3).map { identity($0, epoch: epochs[$0]) }) {
            $0.membership.suspicionTimeout = .seconds(60)
        }
        for number in 0...2 { cluster.start(number) }
        cluster.wire.advance(by: .seconds(20))
        cluster.wire.stations[3].unreachable = [0, 1, 2]
        cluster.start(3)
        cluster.wire.stations[2].unheard = [0, 1, 3]
        for number in [0, 1, 3] { cluster.wire.stations[number].unheard = [2] }
        cluster.wire.advance(by: .seconds(10))

        cluster.wire.stations[3].unreachable = []
        for _ in 0..<1_000 where cluster.members(3).count == 1 { cluster.wire.advance(by: .milliseconds(10)) }
        cluster.wire.advance(by: .milliseconds(60))

        let expectsDeaths = cluster.wire.stations[3].machine.membership.expectsDeaths(at: cluster.wire.now)
        #expect(expectsDeaths)
        #expect(cluster.memberNames(3).count == 4)
    }

    @Test("The first node stays synced when the seed that it waits for starts")
    func lateSeed() {
        let identities = [identity(0, epoch: Self.start + 20_000), identity(1, epoch: Self.start)]
        let cluster = NodeCluster(2, identities: identities)
        cluster.wire.stations[0].isDown = true
        cluster.start(1)
        cluster.wire.advance(by: .seconds(20))

        cluster.wire.stations[0].isDown = false
        cluster.wire.run(0) { $0.start(seeds: [identity(1).address], at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.memberNames(1).count == 2)
        #expect(cluster.replicas[1].slots.syncedCount == 16_384)
    }
}
