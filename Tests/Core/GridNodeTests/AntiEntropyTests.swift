import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Anti-entropy")
struct AntiEntropyTests {
    /// Gives the first owner an entry that the other one may lack, and lets it ask that one, which hears nothing.
    private func repairAtDeafOwner(_ key: [UInt8], _ cluster: PlaneCluster) throws -> Outbox {
        cluster.plant("v", key, at: 0, age: .seconds(60))
        cluster.wire.stations[1].isDeaf = true
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        var slots = SlotSet()
        slots.insert(KeySlot(of: key.span))
        _ = outbox.enqueue(slots, for: .repair)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        return outbox
    }

    private func messageCount(_ cluster: PlaneCluster) -> UInt64 {
        cluster.wire.stations.reduce(0) { $0 + $1.machine.statistics.sentMessageCount }
    }

    private func metadata(_ key: [UInt8], _ cluster: PlaneCluster, at number: Int) -> EntryMetadata? {
        cluster.replicas[number].store.metadata(forKey: key.span, in: KeySlot(of: key.span))
    }

    @Test("Owners that hold the same say so with one message each")
    func equality() {
        let cluster = PlaneCluster(2)
        for number in 0..<50 {
            for member in 0...1 { cluster.plant("v", bytes("key \(number)"), at: member, age: .seconds(1)) }
        }

        cluster.check(from: 0, to: 1)

        #expect(messageCount(cluster) == 2)
        #expect(cluster.wire.stations[0].machine.statistics.differingSlotCount == 0)
    }

    @Test("After a check both owners hold the newest of either, with the stamps that it was given")
    func repair() {
        let cluster = PlaneCluster(2)
        for number in 0..<500 {
            let key = bytes("key \(number)")
            for member in 0...1 { cluster.plant("old", key, at: member, age: .seconds(60)) }
            if number % 7 == 0 { cluster.plant("new", key, at: number % 2, age: .seconds(30)) }
        }
        cluster.plant("mine", bytes("only here"), at: 0, age: .seconds(30))
        cluster.plant("theirs", bytes("only there"), at: 1, age: .seconds(30))

        cluster.check(from: 0, to: 1)

        for number in 0..<500 {
            let key = bytes("key \(number)")
            #expect(cluster.held(key, at: 0) == (number % 7 == 0 ? "new" : "old"))
            #expect(metadata(key, cluster, at: 0) == metadata(key, cluster, at: 1))
        }
        #expect(cluster.held(bytes("only here"), at: 1) == "mine")
        #expect(cluster.held(bytes("only there"), at: 0) == "theirs")
        #expect(cluster.replicas[0].statistics.repairedEntryCount == 74)
        #expect(cluster.leftovers == [0, 0])

        let count = messageCount(cluster)
        cluster.check(from: 0, to: 1)
        #expect(messageCount(cluster) == count + 2)
    }

    @Test("Slots that differ by writes on their way are not compared, and a loss among them is")
    func writesInFlight() throws {
        let cluster = PlaneCluster(2)
        let keys = (0..<200).map { bytes("key \($0)") }
        for key in keys { cluster.plant("v", key, at: 0, age: .seconds(1)) }
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])

        _ = outbox.requestCheck()
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .milliseconds(30))
        for key in keys.dropFirst() { cluster.plant("v", key, at: 1, age: .milliseconds(1_030)) }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.wire.stations[0].machine.statistics.differingSlotCount == 1)
        #expect(cluster.held(keys[0], at: 1) == "v")
    }

    @Test("A deletion that an owner missed reaches it")
    func deletion() throws {
        let cluster = PlaneCluster(2)
        let key = bytes("key")
        for member in 0...1 { cluster.plant("v", key, at: member, age: .seconds(60)) }
        let now = cluster.wire.moment(of: 1)
        let replica = cluster.replicas[1]
        let version = Version(timestamp: replica.clock.stamp(at: now.wall), origin: replica.origin)
        _ = try replica.store.delete(key.span, in: KeySlot(of: key.span), version: version, at: now.wall)

        cluster.check(from: 0, to: 1)

        #expect(metadata(key, cluster, at: 0) == .tombstone(version: version))
    }

    @Test("A deletion that an owner missed reaches it also when both evict")
    func deletionBesideEvictions() throws {
        let cluster = PlaneCluster(2)
        let key = bytes("key")
        for member in 0...1 { cluster.plant("v", key, at: member, age: .seconds(60)) }
        for (member, replica) in cluster.replicas.enumerated() {
            // An entry without room counts as evicted.
            let large = [UInt8](repeating: 7, count: 15 << 20)
            let slot = KeySlot(of: key.span)
            let wall = cluster.wire.moment(of: member).wall
            let version = Version(
                timestamp: HybridTimestamp(wall: wall - .seconds(120), counter: 0), origin: replica.origin)
            _ = replica.store.prepareDigests(at: wall)
            #expect(throws: StoreError.self) {
                try replica.store.merge(
                    large.span, forKey: bytes("{key}large").span, in: slot,
                    metadata: EntryMetadata(version: version), at: wall)
            }
            #expect(replica.store.evictedStamp(in: slot) != 0)
        }
        let replica = cluster.replicas[1]
        let wall = cluster.wire.moment(of: 1).wall
        let version = Version(timestamp: replica.clock.stamp(at: wall), origin: replica.origin)
        _ = try replica.store.delete(key.span, in: KeySlot(of: key.span), version: version, at: wall)

        for _ in 0..<61 { cluster.check(from: 0, to: 1) }

        #expect(metadata(key, cluster, at: 0) == .tombstone(version: version))
    }

    @Test("A member that answers a question about slots like a check does no harm")
    func wrongAnswer() throws {
        let cluster = PlaneCluster(2)
        let key = bytes("key")
        cluster.plant("v", key, at: 0, age: .seconds(60))
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        cluster.wire.stations[1].isDeaf = true
        _ = outbox.enqueue(SlotSet([KeySlot(of: key.span)]), for: .repair)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        #expect(cluster.wire.stations[0].machine.rpc.pendingCount == 1)

        cluster.inject(kind: DataKind.checkAnswer, request: firstRequest, at: 0) {
            $0.write(DigestAnswer.same)
        }
        #expect(cluster.wire.stations[0].machine.rpc.pendingCount == 0)
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .seconds(6))

        #expect(cluster.held(key, at: 1) == "v")
    }

    @Test("An owner that does not answer is asked again, and nothing is forgotten meanwhile")
    func silence() throws {
        let cluster = PlaneCluster(2)
        let key = bytes("key")
        let outbox = try repairAtDeafOwner(key, cluster)

        cluster.wire.advance(by: .seconds(6))
        #expect(outbox.statistics.waitingSlotCount == 1)
        cluster.wire.cut(1)
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .seconds(6))

        #expect(cluster.held(key, at: 1) == "v")
        #expect(outbox.statistics.isEmpty)
    }

    @Test("A question that is lost on a dead connection is asked again after a second")
    func impatience() throws {
        let cluster = PlaneCluster(2)
        _ = try repairAtDeafOwner(bytes("key"), cluster)
        #expect(messageCount(cluster) == 1)

        cluster.wire.advance(by: .seconds(2))

        #expect(messageCount(cluster) == 2)
    }

    @Test("An owner that is not settled yet says that it cannot tell, and nothing is repaired")
    func unsettled() {
        let cluster = PlaneCluster(2, isSynced: false)
        cluster.plant("v", bytes("key"), at: 0, age: .seconds(60))
        cluster.settle(0)
        // The claims for unconfirmed slots are over by then.
        cluster.wire.advance(by: .seconds(3))
        let before = messageCount(cluster)

        cluster.check(from: 0, to: 1)

        #expect(messageCount(cluster) - before == 2)
        #expect(cluster.held(bytes("key"), at: 1) == nil)
    }
}
