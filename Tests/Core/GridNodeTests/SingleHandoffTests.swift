import GridDeterminism
import GridIdentity
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

@Suite("A long handoff sends each slot once")
struct SingleHandoffTests {
    private let cluster = PlaneCluster(3, replicaCount: 3) { $0.handoffBytesPerSecond = 1 << 20 }
    private let slot = KeySlot(of: bytes("{t}").span)

    /// Member 0 begins to send member 1 a slot that takes about five seconds.
    private func beginHandoff() throws -> Outbox {
        let value = String(repeating: "x", count: 64 << 10)
        for number in 0..<96 { cluster.plant(value, bytes("{t}\(number)"), at: 0) }
        cluster.replicas[1].slots.unsettle(SlotSet([slot]))
        cluster.warmUp()
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(SlotSet([slot]), for: .handoff)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        return outbox
    }

    @Test(
        "Another former owner waits until it is over, unless that one is leaving", arguments: [false, true])
    func secondSender(isLeaving: Bool) throws {
        let second = try #require(cluster.replicas[2].ownership.outboxes[1])
        if isLeaving { cluster.replicas[2].slots.advance(by: .beginLeaving) }
        _ = try beginHandoff()
        cluster.wire.advance(by: .seconds(3))

        _ = second.enqueue(SlotSet([slot]), for: .laterHandoff)
        cluster.wire.run(2) { $0.outboxWoke(second, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))
        #expect(second.hasDelivered(before: second.mark) == isLeaving)

        cluster.wire.advance(by: .seconds(8))
        #expect(second.hasDelivered(before: second.mark))
    }

    @Test("The cleanup of the sender waits until it is over")
    func cleanup() throws {
        var slotCleanup = SlotCleanup(upkeep: cluster.replicas[0].upkeep)
        let outbox = try beginHandoff()

        cluster.wire.advance(by: .seconds(2))
        let waitsMeanwhile = slotCleanup.awaitsHandoff(through: [outbox], at: .zero)
        cluster.wire.advance(by: .seconds(8))
        let waitsAfterwards = slotCleanup.awaitsHandoff(through: [outbox], at: .zero)

        #expect(waitsMeanwhile && !waitsAfterwards)
    }
}
