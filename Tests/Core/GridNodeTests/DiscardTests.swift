import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Values that an evicted change may have replaced")
struct DiscardTests {
    @Test(
        "An owner gives them up only if it has missed changes, and understands the request",
        arguments: [(true, false, nil), (false, false, "old"), (true, true, "old")] as [(Bool, Bool, String?)]
    )
    func discarding(hasMissed: Bool, isLegacy: Bool, expected: String?) throws {
        let cluster = PlaneCluster(2, legacy: isLegacy ? [1] : [])
        let (replaced, common) = (bytes("{t}replaced"), bytes("{t}common"))
        cluster.plant("old", replaced, at: 1, age: .seconds(60))
        for owner in 0..<2 { cluster.plant("same", common, at: owner, age: .seconds(50)) }
        cluster.plant("new", replaced, at: 0, age: .seconds(30))
        cluster.evict(replaced, at: 0)
        let (outbox, slot) = (
            try #require(cluster.replicas[0].ownership.outboxes[1]), SlotSet([KeySlot(of: common.span)])
        )
        if hasMissed { outbox.noteMissed(slot) }

        _ = outbox.enqueue(slot, for: .repair)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.held(replaced, at: 1) == expected)
        #expect(cluster.held(common, at: 1) == "same")
        #expect(outbox.statistics.isEmpty)
    }

    @Test(
        "A new owner that was handed such a value gives it up, too",
        arguments: [(true, nil), (false, "old")] as [(Bool, String?)])
    func handedOver(isNew: Bool, expected: String?) throws {
        let cluster = PlaneCluster(3, replicaCount: 3)
        let key = bytes("key")
        let slot = SlotSet([KeySlot(of: key.span)])
        func compare(from source: Int, to target: Int, for reason: RepairReason) throws {
            let outbox = try #require(cluster.replicas[source].ownership.outboxes[target])
            if source == 0 { outbox.noteMissed(slot) }
            _ = outbox.enqueue(slot, for: reason)
            cluster.wire.run(source) { $0.outboxWoke(outbox, at: $1, into: &$2) }
            cluster.wire.advance(by: .seconds(1))
        }
        cluster.plant("old", key, at: 1, age: .seconds(60))
        cluster.plant("new", key, at: 0, age: .seconds(30))
        cluster.evict(key, at: 0)
        try compare(from: 1, to: 2, for: isNew ? .handOver : .repair)
        try #require(cluster.held(key, at: 2) == "old")

        try compare(from: 0, to: 1, for: .repair)

        #expect(cluster.held(key, at: 2) == expected)
    }

    @Test("A poll does not take such a value back from an owner that has missed changes")
    func poll() throws {
        var limits = Outbox.Limits()
        limits.keyCount = 0
        let cluster = PlaneCluster(2, limits: limits)
        let (key, primary, other) = (cluster.key(ownedBy: [0, 1]), 0, 1)
        cluster.plant("41", key, at: other, age: .seconds(60))
        cluster.plant("deleted", key, at: primary, age: .seconds(30))
        _ = try #require(cluster.replicas[primary].ownership.outboxes[other]).enqueue(
            key.span, in: KeySlot(of: key.span))
        cluster.evict(key, at: primary)

        cluster.wait(for: incrementing(key), at: primary)

        #expect(cluster.held(key, at: primary) == "1")
    }

    @Test(
        "A poll takes the value of a former owner only if the primary has evicted nothing later",
        arguments: [(30, "1"), (90, "42")])
    func formerOwner(evictedAge: Int, expected: String) throws {
        let cluster = PlaneCluster(3)
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("41", key, at: 2, age: .seconds(60))
        cluster.plant("7", key, at: 0, age: .seconds(evictedAge))
        cluster.evict(key, at: 0)
        cluster.replicas[0].primacy.doubt(nil, at: cluster.replicas[0].clock.latest)

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == expected)
    }

    @Test(
        "A member that regains a slot gives them up if an owner has evicted what was written meanwhile",
        arguments: [(1, nil), (30, "old")] as [(Int, String?)])
    func regained(evictedAge: Int, expected: String?) throws {
        let cluster = PlaneCluster(2)
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("old", key, at: 1, age: .seconds(60))
        cluster.place(1, on: 2, replicaCount: 1)
        cluster.wire.advance(by: .seconds(5))
        cluster.plant("new", key, at: 0, age: .seconds(evictedAge))
        cluster.evict(key, at: 0)
        cluster.place(1, on: 2)
        let outbox = try #require(cluster.replicas[1].ownership.outboxes[0])

        _ = outbox.enqueue(SlotSet([KeySlot(of: key.span)]), for: .doubt)
        cluster.wire.run(1) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.held(key, at: 1) == expected)
    }

    @Test(
        "A change that is evicted after it was found to be missing, and before it is sent, counts as missed")
    func evictedLate() throws {
        let cluster = PlaneCluster(2)
        let key = bytes("key")
        let (outbox, slot) = (try #require(cluster.replicas[0].ownership.outboxes[1]), KeySlot(of: key.span))
        cluster.plant("old", key, at: 1, age: .seconds(60))
        cluster.plant("new", key, at: 0, age: .seconds(30))
        let version = try #require(cluster.replicas[0].store.metadata(forKey: key.span, in: slot)?.version)
        _ = outbox.enqueue(SlotSelection([KeyVersion(version, ofKey: key.span)]), of: slot)

        cluster.evict(key, at: 0)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.held(key, at: 1) == nil)
    }
}
