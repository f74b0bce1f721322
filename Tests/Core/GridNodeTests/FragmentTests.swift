import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridWire
import Testing

@testable import GridNode

@Suite("Data planes: large batches in fragments")
struct FragmentTests {
    private let large = String(repeating: "0123456789", count: 450_000)

    /// Node 0 has begun to replicate a large value to node 1, which does not read yet.
    private func stalledCluster() -> (PlaneCluster, key: [UInt8]) {
        let cluster = PlaneCluster()
        cluster.warmUp()
        let key = cluster.key(ownedBy: [0, 1], "large")
        cluster.wire.stations[1].isDeaf = true
        _ = cluster.write(large, key, .local, at: 0)
        cluster.wire.advance(by: .milliseconds(5))
        return (cluster, key)
    }

    /// Node 1 reads what was sent so far, and node 0 does not get the replies.
    private func deliverOnce(_ cluster: PlaneCluster) {
        cluster.wire.stations[0].isDeaf = true
        cluster.wire.undeafen(1)
    }

    @Test("A request overtakes a large batch, and a later batch does not")
    func overtaking() {
        let (cluster, key) = stalledCluster()
        let (forwarded, replicated) = (cluster.key(ownedBy: [1, 2]), cluster.key(ownedBy: [0, 1]))
        _ = cluster.write("batch", replicated, .local, at: 0)
        _ = cluster.write("request", forwarded, at: 0)
        cluster.wire.advance(by: .milliseconds(5))

        deliverOnce(cluster)
        #expect([forwarded, key, replicated].map { cluster.held($0, at: 1) != nil } == [true, false, false])

        cluster.wire.undeafen(0)
        #expect(cluster.held(key, at: 1) == large && cluster.held(replicated, at: 1) == "batch")
    }

    @Test("A batch keeps pace with large requests in either direction", arguments: [UInt16(0), 1])
    func fairness(entry: UInt16) {
        let (cluster, key) = stalledCluster()

        _ = cluster.write(large, cluster.key(ownedBy: [1 - entry, 2]), at: Int(entry))
        deliverOnce(cluster)

        #expect(cluster.held(key, at: 1) == large)
    }

    @Test("A batch is sent again when its connection breaks between two fragments")
    func brokenConnection() {
        let (cluster, key) = stalledCluster()
        deliverOnce(cluster)

        cluster.wire.cut(1)
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .seconds(2))

        #expect(cluster.held(key, at: 1) == large)
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("Values of any size arrive with one attempt while both ends send and stall", arguments: 1...4)
    func bothDirections(seed: Int) {
        let cluster = PlaneCluster(2)
        var random = SeededRandom(seed: UInt64(seed))
        var expected: [[UInt8]: String] = [:]
        _ = cluster.write("connect", bytes("key"), .all, at: 0)

        for number in 0..<8 {
            let (node, stalled) = (UInt16(random.next(below: 2)), Int(random.next(below: 2)))
            let key = cluster.key(ownedBy: [node, 1 - node], "\(number)")
            let value = String(repeating: "\(number)ab", count: Int(random.next(below: 600_000)))
            cluster.wire.stations[stalled].isDeaf = true
            cluster.wire.undeafen(1 - stalled)
            _ = cluster.write(value, key, .local, at: Int(node))
            expected[key] = value
            cluster.wire.advance(by: .milliseconds(2))
        }
        for node in 0...1 { cluster.wire.undeafen(node) }
        cluster.wire.advance(by: .milliseconds(50))

        let complete = (0...1).filter { node in expected.allSatisfy { cluster.held($0, at: node) == $1 } }
        #expect(complete == [0, 1])
        #expect(cluster.wire.stations.map { $0.machine.rpc.statistics.retriedBatchCount } == [0, 0])
    }

    @Test(
        "A fragment with a damaged frame, or with a fragment, ends the connection", arguments: [false, true])
    func malformed(isNested: Bool) {
        let cluster = PlaneCluster()
        cluster.warmUp()
        var nested = WireWriter()
        nested.writeFrame(kind: HandshakeKind.fragment) { _ in }
        let payload = isNested ? nested.takeBytes() : bytes("this is not a frame")

        cluster.wire.run(0) { plane, now, effects in
            _ = plane.links.send(
                kind: HandshakeKind.fragment, to: identity(1).address, at: now.instant, into: &effects.links
            ) { $0.writeBytes(payload.span) }
            plane.links.flush(into: &effects.links)
        }

        #expect(cluster.wire.stations.map { $0.machine.links.statistics.damagedLinkCount } == [0, 1, 0])
    }
}
