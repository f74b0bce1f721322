import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Values that an evicted change may have replaced")
struct DiscardTests {
    @Test(
        "An owner gives them up only if it has missed changes",
        arguments: [(true, nil), (false, "old")] as [(Bool, String?)]
    )
    func discarding(hasMissed: Bool, expected: String?) throws {
        let cluster = PlaneCluster(2)
        let (replaced, common) = (bytes("{t}replaced"), bytes("{t}common"))
        cluster.plant("old", replaced, at: 1, age: .seconds(60))
        for owner in 0..<2 { cluster.plant("same", common, at: owner, age: .seconds(50)) }
        cluster.plant("new", replaced, at: 0, age: .seconds(30))
        cluster.evict(replaced, at: 0)
        let (outbox, slot) = (
            try #require(cluster.replicas[0].ownership.outboxes[1]), SlotSet([KeySlot(of: common.span)])
        )
        if hasMissed { outbox.noteMissed(slot, since: .zero) }

        _ = outbox.enqueue(slot, for: .repair)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.held(replaced, at: 1) == expected)
        #expect(cluster.held(common, at: 1) == "same")
        #expect(outbox.statistics.isEmpty)
    }

    @Test(
        "An owner refuses such a value from any member once it has had a handoff or repair with a veto",
        arguments: [(45, .handoff, nil), (45, .repair, nil), (15, .handoff, "old")]
            as [(Int, RepairReason, String?)])
    func inherited(missedFor: Int, reason: RepairReason, expected: String?) throws {
        let cluster = PlaneCluster(3, replicaCount: 3)
        let key = bytes("key")
        cluster.plant("old", key, at: 1, age: .seconds(60))
        cluster.plant("new", key, at: 0, age: .seconds(30))
        cluster.evict(key, at: 0)

        try cluster.noteMissed(key, at: 0, by: 2, for: .seconds(missedFor))
        try cluster.compare(key, from: 0, to: 2, for: reason)
        try cluster.compare(key, from: 1, to: 2, for: .handoff)

        #expect(cluster.held(key, at: 2) == expected)
    }

    @Test("A change reaches a new owner while the handoff of its slot still waits")
    func changeBeforeHandoff() throws {
        let outbox = Outbox(peer: identity(1).node, address: identity(1).address, number: 0)
        let key = bytes("key")
        _ = outbox.enqueue(SlotSet([KeySlot(of: key.span)]), for: .handoff)

        _ = outbox.enqueue(key.span, in: KeySlot(of: key.span))

        #expect(outbox.isSending(key))
    }

    @Test(
        "The veto of a witness removes the value at the primary and at a third owner",
        arguments: [[0], [2], [0, 2]])
    func respondentVeto(holders: [Int]) throws {
        let cluster = PlaneCluster(3, replicaCount: 3)
        let key = cluster.key(ownedBy: [0, 1, 2])
        for holder in holders { cluster.plant("41", key, at: holder, age: .seconds(60)) }
        cluster.plant("deleted", key, at: 1, age: .seconds(30))
        cluster.evict(key, at: 1)
        try cluster.noteMissed(key, at: 1, by: 2, for: .seconds(45))
        cluster.replicas[0].primaryState.doubt(nil, at: cluster.replicas[0].clock.latest)

        let answer = cluster.wait(for: setting(key, to: "changed", .ifPresent), at: 0)?.answer

        #expect(answer == skipped)
        #expect((0..<3).map { cluster.held(key, at: $0) } == [nil, nil, nil])
    }

    @Test("A slot stays unconfirmed until a check has ended the veto of a witness")
    func confirmation() throws {
        let cluster = PlaneCluster(2)
        let (key, slot) = (cluster.key(ownedBy: [0, 1]), KeySlot(of: cluster.key(ownedBy: [0, 1]).span))
        let outbox = try #require(cluster.replicas[1].ownership.outboxes[0])
        cluster.plant("old", key, at: 0, age: .seconds(60))
        cluster.plant("new", key, at: 1, age: .seconds(30))
        cluster.evict(key, at: 1)
        try cluster.noteMissed(key, at: 1, by: 0, for: .seconds(45))
        cluster.replicas[0].primaryState.doubt(nil, at: .zero)
        func isConfirmedByChange() -> Bool {
            cluster.wait(for: incrementing(key), at: 0)
            cluster.wire.advance(by: .seconds(1))
            return cluster.replicas[0].primaryState.confirmed.contains(slot)
        }
        #expect(!isConfirmedByChange())

        for _ in 0..<2 {
            _ = outbox.requestCheck()
            cluster.wire.run(1) { $0.outboxWoke(outbox, at: $1, into: &$2) }
            cluster.wire.advance(by: .seconds(1))
        }

        #expect(outbox.missed.slots.isEmpty)
        #expect(isConfirmedByChange())
    }

    @Test("A veto lasts until a third owner has the change that was evicted")
    func thirdOwner() throws {
        let cluster = PlaneCluster(3, replicaCount: 3)
        let key = cluster.key(ownedBy: [0, 1, 2])
        let outboxes = try [1, 2].map { try #require(cluster.replicas[0].ownership.outboxes[$0]) }
        cluster.plant("old", key, at: 2, age: .seconds(60))
        cluster.plant("new", key, at: 0, age: .seconds(30))
        let slot = KeySlot(of: key.span)
        let version = try #require(cluster.replicas[0].store.metadata(forKey: key.span, in: slot)?.version)
        _ = outboxes[1].enqueue(key.span, in: slot, version: version)
        cluster.evict(key, at: 0)
        try cluster.noteMissed(key, at: 0, by: 1, for: .seconds(45))

        for _ in 0..<2 { cluster.check(from: 0, to: 1) }
        #expect(!outboxes[0].missed.slots.isEmpty)
        cluster.wire.run(0) { $0.outboxWoke(outboxes[1], at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))
        for _ in 0..<2 { cluster.check(from: 0, to: 1) }

        #expect(outboxes[0].missed.slots.isEmpty)
        #expect(cluster.held(key, at: 2) == nil)
    }

    @Test(
        "Just after a leave, a poll takes no value that is older than a fresh change which the primary has evicted",
        arguments: [(60, 1, 0, "1"), (1, 1, 0, "42"), (60, 30, 0, "42"), (60, 1, 3, "42")])
    func afterLeave(heldAge: Int, evictedAge: Int, delay: Int, expected: String) {
        let cluster = PlaneCluster(2)
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("41", key, at: 1, age: .seconds(heldAge))
        cluster.plant("41", key, at: 0, age: .seconds(evictedAge))
        cluster.evict(key, at: 0)
        cluster.replicas[0].recentLeaves.note(.all, at: cluster.wire.moment(of: 0).wall)
        cluster.wire.advance(by: .seconds(delay))

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == expected)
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
        cluster.replicas[0].primaryState.doubt(nil, at: cluster.replicas[0].clock.latest)

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == expected)
    }

    @Test("A poll that rejects the newest value, of a former owner, does not take an older one instead")
    func olderThanFormerOwner() throws {
        let cluster = PlaneCluster(3)
        let key = cluster.key(ownedBy: [0, 1])
        cluster.plant("7", key, at: 1, age: .seconds(60))
        for holder in [0, 2] { cluster.plant("41", key, at: holder, age: .seconds(30)) }
        cluster.evict(key, at: 0)
        cluster.replicas[0].primaryState.doubt(nil, at: cluster.replicas[0].clock.latest)

        cluster.wait(for: incrementing(key), at: 0)

        #expect(cluster.held(key, at: 0) == "1")
    }

    @Test(
        "A poll leaves a former owner a vetoed value, unless that member still serves it",
        arguments: [false, true])
    func formerOwnerKeepsValue(isServed: Bool) {
        let cluster = PlaneCluster(3)
        let key = cluster.key(ownedBy: [0, 1])
        if isServed {
            cluster.place(2, on: 3, replicaCount: 3)
            cluster.settle(2)
        }
        for holder in [0, 2] { cluster.plant("hot", key, at: holder, age: .seconds(30)) }
        cluster.evict(key, at: 0)
        cluster.replicas[0].primaryState.doubt(nil, at: cluster.replicas[0].clock.latest)

        cluster.wait(for: .orderedRead(key: key), at: 0)

        #expect(cluster.held(key, at: 2) == (isServed ? nil : "hot"))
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

extension PlaneCluster {
    /// Member `source` takes `target` to have missed the changes of a key's slot for so long.
    fileprivate func noteMissed(_ key: [UInt8], at source: Int, by target: Int, for time: Duration) throws {
        try #require(replicas[source].ownership.outboxes[target]).noteMissed(
            SlotSet([KeySlot(of: key.span)]),
            since: HybridTimestamp(wall: wire.moment(of: source).wall - time, counter: 0))
    }

    fileprivate func compare(_ key: [UInt8], from source: Int, to target: Int, for reason: RepairReason)
        throws
    {
        let outbox = try #require(replicas[source].ownership.outboxes[target])
        _ = outbox.enqueue(SlotSet([KeySlot(of: key.span)]), for: reason)
        wire.run(source) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        wire.advance(by: .seconds(1))
    }
}
