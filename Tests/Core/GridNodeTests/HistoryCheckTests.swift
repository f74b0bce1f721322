import GridDeterminism
import GridIdentity
import GridReplication
import Testing

@testable import GridNode

@Suite("Old entries of another lineage")
struct HistoryCheckTests {
    private let cluster = PlaneCluster(2)
    private let old = bytes("old")
    private let young = bytes("young")

    init() {
        cluster.replicas[0].historyCheck.marks = [1, 2]
        cluster.replicas[1].historyCheck.marks = [3, 4]
        cluster.plant("value", old, at: 0, age: .seconds(13 * 3_600))
        cluster.plant("value", young, at: 0, age: .seconds(11 * 3_600))
    }

    @Test("They are not taken from a batch until the two have a generation in common")
    func batch() throws {
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        for key in [old, young] { _ = outbox.enqueue(key.span, in: KeySlot(of: key.span)) }
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }

        cluster.wire.advance(by: .seconds(60))
        #expect([old, young].map { cluster.held($0, at: 1) } == [nil, "value"])

        cluster.replicas[1].historyCheck.marks = [2, 5]
        cluster.wire.advance(by: .seconds(3))
        #expect(cluster.held(old, at: 1) == "value")
    }

    @Test("They are no answer to a read, and repair nothing")
    func read() {
        #expect(cluster.read(young, .all, at: 1) == "value")
        #expect(cluster.read(old, .all, at: 1)?.hasPrefix("failed") == true)
        #expect(cluster.held(old, at: 1) == nil)
    }
}
