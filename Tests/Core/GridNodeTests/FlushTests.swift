import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: flushing")
struct FlushTests {
    private let keys = (0..<50).map { bytes("key \($0)") }

    @Test(
        "A flush removes what was acknowledged before it and nothing after it, whichever clock is behind",
        arguments: 0..<3)
    func fence(slowMember: Int) {
        let cluster = PlaneCluster()
        cluster.wire.stations[slowMember].clockLag = .milliseconds(450)
        for key in keys { cluster.wait(for: setting(key, to: "old"), at: 0) }

        #expect(cluster.wait(for: .flush(nil), at: 2)?.isUnsupported == false)
        #expect(cluster.wait(for: .count, at: 1)?.keyCount == 0)
        for key in keys.prefix(25) { cluster.wait(for: setting(key, to: "new"), at: 1) }
        cluster.wire.advance(by: .seconds(1))

        for number in 0..<3 {
            #expect(
                keys.map { cluster.read($0, at: number) } == keys.indices.map { $0 < 25 ? "new" : "missing" })
        }
    }

    @Test("A flush takes as many messages for many keys as for none, and spares other key spaces")
    func cost() throws {
        let cluster = PlaneCluster()
        let spared = try #require(KeySpace(number: 3)).name(of: keys[0])
        for key in keys + [spared] { _ = cluster.write("v", key, .all, at: 0) }
        let sentCount = cluster.wire.stations[2].machine.statistics.sentMessageCount

        cluster.wait(for: .flush(.zero), at: 2)

        #expect(cluster.wire.stations[2].machine.statistics.sentMessageCount == sentCount + 4)
        #expect(cluster.wait(for: .list(limit: 100), at: 1)?.keys == [spared])
    }

    @Test("An increment during a flush does not carry the old value over it")
    func concurrentIncrement() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 2])
        _ = cluster.write("41", key, .all, at: 0)
        cluster.wire.stations[1].isDeaf = true
        _ = cluster.wire.run(2) { $0.begin(.flush(nil), at: $1, into: &$2) }

        let operation = cluster.begin(incrementing(key), at: 0)
        #expect(cluster.answer(to: operation, at: 0) == nil)
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .milliseconds(20))

        #expect(cluster.held(key, at: 0) == "1")
    }

    @Test("A transaction that only reads waits for a flush, whose fence must not rise between its steps")
    func concurrentReads() {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 2])
        _ = cluster.write("old", key, .all, at: 0)
        cluster.wire.stations[1].isDeaf = true
        _ = cluster.wire.run(2) { $0.begin(.flush(nil), at: $1, into: &$2) }

        let reads = SlotTransaction(steps: [.read(key: key), .read(key: key)])
        let operation = cluster.begin(.transaction(reads, concern: .one), at: 0)
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .milliseconds(20))

        #expect(cluster.answer(to: operation, at: 0) == .decided([.missing, .missing]))
    }

    @Test("A silent member does not keep the others from flushing, and its old entries are not taken back")
    func silentMember() {
        let cluster = PlaneCluster(3, replicaCount: 3)
        _ = cluster.write("old", keys[0], .all, at: 0)
        cluster.wire.stations[1].isDeaf = true

        #expect(cluster.wait(for: .flush(nil), at: 2) != nil)
        cluster.wire.cut(1)
        cluster.wire.undeafen(1)
        cluster.check(from: 1, to: 0)

        #expect((0..<3).map { cluster.held(keys[0], at: $0) } == [nil, "old", nil])
    }

    @Test("Near copies go with a flush")
    func nearCopies() {
        let cluster = PlaneCluster(nearCacheCapacity: 64)
        let key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write("old", key, .all, at: 0)
        for _ in 0..<3 { _ = cluster.read(key, at: 2) }

        cluster.wait(for: .flush(nil), at: 1)

        #expect(cluster.read(key, at: 2) == "missing")
    }
}
