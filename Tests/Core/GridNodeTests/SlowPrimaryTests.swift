import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

/// Node 2 writes a key that it does not own, and reads it back before the primary has replicated the change.
///
/// The argument of a test tells whether node 2 reads from the primary.
@Suite("Data planes: reads while the primary is slow")
struct SlowPrimaryTests {
    private func makeCluster(_ readsFromPrimary: Bool) -> (PlaneCluster, key: [UInt8]) {
        let cluster = PlaneCluster(readsFromPrimary: readsFromPrimary) { $0.batchWindow = .milliseconds(900) }
        let key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        // The first write is replicated at once, and the second waits for the batch window.
        for value in ["old", "new"] { #expect(cluster.write(value, key, at: 2) == applied) }
        #expect(cluster.held(key, at: 1) == "old")
        return (cluster, key)
    }

    @Test(
        "A primary that has restarted and evicted the write causes a miss, not the value before it",
        arguments: [false, true], [false, true])
    func evicted(readsFromPrimary: Bool, isConfirmed: Bool) {
        let (cluster, key) = makeCluster(readsFromPrimary)
        cluster.replicas[0].slots.unsettle(.all)
        if !isConfirmed { cluster.replicas[0].primaryState.doubt(nil, at: HybridTimestamp(packed: .max)) }
        cluster.evict(key, at: 0)

        let read = cluster.wait(for: .read(key: key, level: .one), at: 2)

        #expect(cluster.text(read?.answer) == "missing")
    }

    @Test(
        "A former owner's value is not read in place of a write that the primary has evicted",
        arguments: [false, true])
    func formerOwner(readsFromPrimary: Bool) {
        let cluster = PlaneCluster(4, readsFromPrimary: readsFromPrimary)
        let key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        cluster.plant("old", key, at: 3, age: .seconds(60))
        #expect(cluster.write("new", key, .all, at: 2) == applied)
        for owner in 0...1 {
            cluster.replicas[owner].slots.unsettle(.all)
            cluster.evict(key, at: owner)
        }
        cluster.replicas[0].primaryState.doubt(nil, at: HybridTimestamp(packed: .max))

        let read = cluster.wait(for: .read(key: key, level: .one), at: 2)

        #expect(cluster.text(read?.answer) == "missing")
    }

    @Test(
        "A read is not hedged past a leaving primary that is slow to deliver its writes",
        arguments: [false, true])
    func resigned(readsFromPrimary: Bool) {
        let (cluster, key) = makeCluster(readsFromPrimary)
        cluster.replicas[0].resign()

        let read = cluster.begin(.read(key: key, level: .one), at: 2)
        // Every answer of the primary takes 60 ms.
        for _ in 0..<8 {
            cluster.wire.stations[0].isDeaf = true
            cluster.wire.advance(by: .milliseconds(60))
            cluster.wire.undeafen(0)
        }

        #expect(cluster.text(cluster.answer(to: read, at: 2)) == "new")
    }

    @Test("An owner does not read its own copy because the primary refuses the read")
    func refused() {
        let (cluster, key) = makeCluster(true)
        cluster.replicas[0].resign()

        let read = cluster.wait(for: .read(key: key, level: .one), at: 1)

        #expect(cluster.text(read?.answer) == "new")
    }

    @Test("Any owner answers once the primary is silent", arguments: [false, true])
    func silent(readsFromPrimary: Bool) {
        let (cluster, key) = makeCluster(readsFromPrimary)
        cluster.wire.stations[0].isDeaf = true

        let read = cluster.wait(for: .read(key: key, level: .one), at: 2)

        #expect(cluster.text(read?.answer) == "old")
    }

    @Test(
        "A new primary does not answer without a former one that is slow to accept its connection",
        arguments: [false, true])
    func formerPrimary(readsFromPrimary: Bool) {
        let cluster = PlaneCluster(4, readsFromPrimary: readsFromPrimary) {
            $0.batchWindow = .milliseconds(900)
        }
        let key = joinKey(from: [0, 1], to: [3, 0])
        for number in 0..<3 {
            cluster.place(number, on: 3)
            cluster.settle(number)
        }
        // Node 3 has placed the slots just now, and knows no earlier placement.
        let stamp = cluster.replicas[3].clock.stamp(at: cluster.wire.moment(of: 3).wall)
        let joined = makeOwnership(local: 3, count: 4, at: stamp)
        cluster.replicas[3].publish(joined)
        cluster.wire.run(3) { $0.ownershipChanged(to: joined, at: $1, into: &$2) }
        for number in [0, 1, 3] { cluster.plant("old", key, at: number, age: .seconds(60)) }
        cluster.replicas[3].primaryState.doubt(nil, at: .zero)
        cluster.warmUp()
        cluster.place(1, on: 4)
        cluster.wire.stations[0].unheard = [3]
        cluster.wire.run(3) { plane, now, effects in
            plane.links.probe(identity(0).address, at: now.instant, into: &effects.links)
        }
        cluster.wire.advance(by: .milliseconds(400))
        for value in ["old", "new"] { #expect(cluster.write(value, key, at: 2) == applied) }
        for number in [0, 2] { cluster.place(number, on: 4) }

        let read = cluster.begin(.read(key: key, level: .one), at: 2)
        cluster.wire.advance(by: .milliseconds(100))
        cluster.wire.stations[0].unheard = []
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .milliseconds(50))

        #expect(cluster.text(cluster.answer(to: read, at: 2)) == "new")
    }
}
