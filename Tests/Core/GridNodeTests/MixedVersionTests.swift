import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Data planes: members of other versions")
struct MixedVersionTests {
    @Test(
        "A request of an unknown kind is answered as unsupported, and fails at once",
        arguments: [UInt8(200), DataKind.forwardedRequest])
    func unsupported(kind: UInt8) {
        let cluster = PlaneCluster()
        cluster.warmUp()
        let outbox = cluster.replicas[0].ownership.outboxes[1]

        cluster.wire.run(0) { plane, now, effects in
            guard let outbox else { return }
            _ = plane.rpc.ask(
                outbox.address, kind: kind, purpose: .comparison(outbox), at: now
            ) {
                // As an order: the terms, and a decision of a kind that does not exist yet.
                for byte in [UInt8](repeating: 0, count: 13) + [99] { $0.write(byte) }
            }
            plane.links.flush(into: &effects.links)
        }

        #expect(cluster.leftovers == [0, 0, 0])
        #expect(cluster.wire.stations[1].machine.statistics.skippedMessageCount == 1)
        #expect(cluster.wire.stations[1].machine.links.statistics.damagedLinkCount == 0)
    }

    @Test(
        "An entry with an unknown field is served, or skipped together with the older value",
        arguments: [(UInt8(100), "new"), (1, nil)])
    func extendedEntry(field: UInt8, held: String?) {
        let cluster = PlaneCluster()
        let (key, next) = (cluster.key(ownedBy: [0, 1]), cluster.key(ownedBy: [0, 1], "next"))
        cluster.plant("old", key, at: 1, age: .seconds(1))
        let stamp = HybridTimestamp(wall: cluster.wire.moment(of: 1).wall, counter: 0)
        let (area, value) = ([field, 2, 7, 7], bytes("new"))

        cluster.inject(kind: DataKind.replicate, request: 0, at: 1) { writer in
            writer.write(cluster.replicas[1].ownership.table.fingerprint)
            writer.write(marks: [])
            writer.writeCount(2)
            writer.writeCountedBytes(key.span)
            writer.write(stamp.packed)
            writer.write(UInt32(1))
            writer.write(UInt8(8))
            writer.writeCountedBytes(area.span)
            writer.writeCountedBytes(value.span)
            let version = Version(timestamp: stamp, origin: OriginTag(rawValue: 1))
            writer.writeEntry(key: next.span, metadata: EntryMetadata(version: version), stored: value.span)
            writer.write(SlotSet())
        }

        #expect(cluster.held(key, at: 1) == held)
        #expect(cluster.held(next, at: 1) == "new")
    }
}
