import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Who speaks on a connection")
struct SpeakerTests {
    /// Has a member hear a message on a new connection, whose other end has proved to be `speaker`.
    private func tell(
        _ listener: Int, in cluster: NodeCluster, by speaker: Int, kind: UInt8, inDatagram: Bool = false,
        _ payload: (inout WireWriter) -> Void
    ) {
        var writer = WireWriter()
        writer.writeFrame(kind: kind, payload)
        let frame = writer.takeBytes()
        let peer = AcceptedPeer(hello: Hello(identity: identity(speaker), lane: .control), remainder: [])
        cluster.wire.run(listener) { node, now, effects in
            let link = node.accept(peer, at: now, into: &effects)
            if inDatagram {
                node.receiveDatagram(frame.span, on: link, at: now, into: &effects)
            } else {
                node.receive(frame.span, on: link, at: now, into: &effects)
            }
        }
    }

    @Test("A member says good-bye for itself, and for nobody else", arguments: [false, true])
    func names(inDatagram: Bool) {
        let cluster = NodeCluster(3)
        cluster.startAll()
        var leaver = cluster.members(0)[2]
        leaver.state = .left
        let farewell = MembershipMessage(sender: leaver, content: .gossip).encoded()
        func state() -> MemberState { cluster.members(0)[2].state }
        func refusedCount() -> UInt64 {
            cluster.wire.stations[0].machine.membershipStatistics.implausibleClaimCount
        }

        for speaker in [1, 2] {
            #expect(state() == .alive)
            let clock = HybridTimestamp(wall: cluster.wire.moment(of: speaker).wall, counter: 0)
            tell(0, in: cluster, by: speaker, kind: Node.MessageKind.membership, inDatagram: inDatagram) {
                $0.write(clock.packed)
                $0.write(PartitionHistory().summary)
                $0.writeBytes(farewell.span)
            }
            #expect(refusedCount() == 1)
        }
        #expect(state() == .left)
    }

    @Test("Only the first member of the placement says which deletions nobody needs any more")
    func horizon() throws {
        let cluster = NodeCluster(3)
        cluster.startAll()
        let placement = cluster.replicas[1].ownership.table.fingerprint
        let stamp = HybridTimestamp(wall: cluster.wire.moment(of: 1).wall, counter: 0)

        let (store, key) = (cluster.replicas[1].store, bytes("key"))
        let version = Version(timestamp: stamp, origin: OriginTag(rawValue: 1))
        _ = try store.delete(key.span, in: KeySlot(of: key.span), version: version, at: stamp.wall)

        let tombstoneCounts = [2, 0].map { speaker in
            tell(1, in: cluster, by: speaker, kind: Node.MessageKind.horizon) {
                $0.write(placement)
                $0.write(stamp.packed)
            }
            cluster.wire.advance(by: .seconds(5))
            // A cluster that has just formed keeps every deletion, whatever was agreed.
            store.awaitOffers(false)
            _ = store.sweep(budget: 1_000, at: cluster.wire.moment(of: 1).wall)
            return store.statistics.tombstoneCount
        }

        #expect(tombstoneCounts == [1, 0])
    }
}
