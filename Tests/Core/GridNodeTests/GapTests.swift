import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Gaps in slots from which entries are evicted")
struct GapTests {
    private let cluster = PlaneCluster(3, replicaCount: 3)
    private let keys = (0..<300).map { bytes("key \($0)") }

    /// The third owner evicts from the slots of all keys, and has missed what the second one holds.
    init() {
        let (store, wall) = (cluster.replicas[2].store, cluster.wire.moment(of: 2).wall)
        let version = Version(
            timestamp: HybridTimestamp(wall: wall - .seconds(120), counter: 0), origin: OriginTag(rawValue: 1)
        )
        let large = [UInt8](repeating: 7, count: 15 << 20)
        _ = store.prepareDigests(at: wall)
        for key in keys {
            // An entry without room counts as evicted.
            _ = try? store.merge(
                large.span, forKey: key.span, in: KeySlot(of: key.span),
                metadata: EntryMetadata(version: version), at: wall)
            cluster.plant("old", key, at: 2, age: .seconds(60))
            cluster.plant("new", key, at: 1, age: .seconds(30))
        }
    }

    private var repairedCount: Int { keys.count { cluster.held($0, at: 2) == "new" } }

    @Test("Without a reason for haste a check takes up a sixtieth of such slots")
    func byTurns() {
        cluster.check(from: 2, to: 1)

        #expect(repairedCount == 5)
    }

    @Test(
        "An owner that hears that changes were evicted before they were sent gets them from another one with its next check"
    )
    func evictedHints() throws {
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[2])
        for key in keys { _ = outbox.enqueue(key.span, in: KeySlot(of: key.span)) }
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }

        cluster.check(from: 2, to: 1)

        #expect(repairedCount == 300)
    }

    @Test("An owner that gets entries by a repair passes them on with its next check")
    func repairedElsewhere() throws {
        let outbox = try #require(cluster.replicas[1].ownership.outboxes[0])
        for key in keys { _ = outbox.enqueue(.everything, of: KeySlot(of: key.span)) }
        cluster.wire.run(1) { $0.outboxWoke(outbox, at: $1, into: &$2) }

        cluster.check(from: 0, to: 2)

        #expect(repairedCount == 300)
    }

    @Test("Who knows of gaps asks although it is the other one's turn")
    func asking() {
        let ownership = cluster.replicas[2].ownership
        var schedule = CheckSchedule(interval: .seconds(10))
        schedule.ownershipChanged(at: .zero)
        func askedCount(after seconds: Int) -> Int {
            schedule.takeDue(
                at: .zero + .seconds(seconds), from: ownership.outboxes.compactMap { $0 },
                local: identity(2).node
            ).count
        }

        #expect(askedCount(after: 1) == 0)
        ownership.suspect(.all)
        #expect(askedCount(after: 11) == 2)
    }

    @Test("What a former owner offers does not take the place of what an owner has evicted")
    func offer() {
        let key = bytes("{key 0} evicted")
        cluster.plant("outdated", key, at: 0, age: .seconds(200))

        let ownership = cluster.replicas[0].ownership
        for outbox in ownership.enqueue(ownership.shares(of: SlotSet([KeySlot(of: key.span)])), for: .doubt) {
            cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.held(key, at: 1) == "outdated")
        #expect(cluster.held(key, at: 2) == nil)
    }
}
