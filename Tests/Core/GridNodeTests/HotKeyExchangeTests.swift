import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Owners agree on hot keys")
struct HotKeyExchangeTests {
    private let cluster = PlaneCluster(nearCacheCapacity: 64)
    private let key: [UInt8]

    init() {
        key = cluster.key(ownedBy: [0, 1])
        #expect(cluster.write("old", key, .all, at: 0) == applied)
    }

    private func isHot(at member: Int) -> Bool {
        HotEntries(of: cluster.replicas[member].store).contains(key.span, in: KeySlot(of: key.span))
    }

    /// Reads the key, and then causes the traffic that a cluster with writes has anyway.
    private func read(_ count: Int, at member: Int) {
        for _ in 0..<count {
            #expect(cluster.read(key, at: member) == "old")
            cluster.wire.advance(by: .milliseconds(10))
        }
        for _ in 0..<4 {
            _ = cluster.write("v", cluster.key(ownedBy: [0, 2], "other"), at: 0)
            _ = cluster.write("v", cluster.key(ownedBy: [0, 1], "other"), at: 0)
            cluster.wire.advance(by: .milliseconds(300))
        }
    }

    @Test("The other owner marks a key from its fourth read on", arguments: [3, 4], [0, 1])
    func marked(readCount: Int, reader: Int) {
        read(readCount, at: reader)

        #expect(isHot(at: 1 - reader) == (readCount == 4))
    }

    @Test("An owner gets back a hot key that it has evicted", arguments: [0, 1])
    func returned(reader: Int) {
        cluster.evict(key, at: 1 - reader)

        read(4, at: reader)

        #expect(isHot(at: 1 - reader))
        #expect(cluster.held(key, at: 1 - reader) == "old")
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("Reads of a near copy count for both owners")
    func nearCopy() {
        cluster.evict(key, at: 1)

        read(6, at: 2)

        #expect(isHot(at: 0) && isHot(at: 1))
        #expect(cluster.held(key, at: 1) == "old")
    }

    @Test("An owner does not get back a value whose replacement it has evicted")
    func replaced() {
        cluster.wire.stations[0].unheard = [2]
        cluster.wire.stations[2].unheard = [0]
        for _ in 0..<4 { #expect(cluster.read(key, at: 0) == "old") }
        _ = cluster.write("new", key, .local, at: 2)
        cluster.wire.advance(by: .milliseconds(10))
        #expect(cluster.held(key, at: 1) == "new")
        cluster.evict(key, at: 1)

        _ = cluster.write("v", cluster.key(ownedBy: [0, 1], "other"), at: 0)
        for _ in 0..<100 {
            cluster.wire.advance(by: .milliseconds(20))
            #expect(cluster.held(key, at: 1) != "old")
        }
    }

    @Test("A handoff says which entries are hot")
    func handoff() throws {
        let hot = bytes("{\(String(decoding: key, as: UTF8.self))}hot")
        let slot = KeySlot(of: hot.span)
        cluster.plant("v", hot, at: 0)
        HotEntries(of: cluster.replicas[0].store).mark(hot.span, in: slot)
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])

        _ = outbox.enqueue(.everything, of: slot)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .milliseconds(100))

        let isMarked = HotEntries(of: cluster.replicas[1].store).contains(hot.span, in: slot)
        #expect(isMarked)
        #expect(!isHot(at: 1))
    }
}
