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
    @Test("Changes reach a primary of wire 1.0 in its messages, and the entry node reads them")
    func legacyPrimary() {
        let cluster = PlaneCluster(legacy: [0]) { $0.batchWindow = .seconds(1) }
        let key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write("first", key, at: 0)

        #expect(cluster.ask(setting(key, to: "41"), at: 1) == applied)
        #expect(cluster.ask(incrementing(key), at: 1) == applied)

        #expect([0, 1, 2].map { cluster.read(key, at: $0) } == ["42", "42", "42"])
    }

    @Test("A member that announces no capability is sent no kind of message beyond wire 1.0")
    func onlyWhatItUnderstands() {
        let cluster = PlaneCluster(isSynced: false, legacy: [0])
        var kinds: Set<UInt8> = []
        cluster.wire.onWritten = { station, written in
            guard station == 0 else { return }
            var decoder = FrameDecoder(maximumPayloadByteCount: 1 << 20)
            decoder.append(written.span)
            while let kind = try? decoder.withNextFrame({ kind, _ in kind }) { kinds.insert(kind) }
        }

        for owners in [[0, 1], [1, 0], [1, 2]] as [[UInt16]] {
            let key = cluster.key(ownedBy: owners)
            for request in [setting(key, to: "1"), incrementing(key), .orderedRead(key: key), deleting(key)] {
                cluster.wait(for: request, at: 2)
            }
        }
        cluster.wait(for: .list(limit: 10), at: 2)

        #expect(cluster.wait(for: .flush(nil), at: 2)?.isUnsupported == true)
        #expect(kinds.isSuperset(of: [DataKind.update, DataKind.read]))
        #expect(kinds.allSatisfy { $0 <= DataKind.trace })
    }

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
