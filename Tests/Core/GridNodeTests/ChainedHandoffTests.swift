import GridIdentity
import GridReplication
import Testing

@testable import GridNode

@Suite("A handoff from a node that is still receiving the slot")
struct ChainedHandoffTests {
    private let cluster = PlaneCluster(2) { $0.handoffBytesPerSecond = 1 << 20 }
    private let slot = KeySlot(of: bytes("{t}").span)
    /// Its handoff takes seconds, and the news that other slots are complete waits behind it.
    private let largeSlot = KeySlot(of: bytes("{large}").span)

    private var syncedAtNewOwner: [KeySlot] { cluster.replicas[1].slots.synced(among: .all).sorted }

    init() {
        let value = String(repeating: "x", count: 64 << 10)
        for number in 0..<64 { cluster.plant(value, bytes("{large}\(number)"), at: 0) }
        cluster.replicas[0].slots.unsettle(SlotSet([slot]))
        cluster.replicas[1].slots.unsettle(.all)
    }

    @Test(
        "A key that reaches the sender after the comparison is no miss at the new owner",
        arguments: [[], [0], [0, 1]])
    func lateKey(holders: [Int]) throws {
        for number in holders { cluster.plant("early", bytes("{t}early\(number)"), at: number) }
        try beginHandoff(of: largeSlot)
        try beginHandoff(of: slot)

        receiveRest()
        cluster.wire.advance(by: .seconds(5))

        #expect(syncedAtNewOwner == [largeSlot])
        #expect(cluster.read(bytes("{t}late"), at: 1) == "late")
    }

    @Test("The next handoff syncs the slot once the sender has all of it")
    func nextHandoff() throws {
        try beginHandoff(of: slot)
        receiveRest()

        try beginHandoff(of: slot)

        #expect(syncedAtNewOwner == [slot])
        #expect(cluster.held(bytes("{t}late"), at: 1) == "late")
    }

    @Test("Another comparison does not make the result of the earlier one count")
    func overlappingComparisons() throws {
        try beginHandoff(of: largeSlot)
        try beginHandoff(of: slot)
        receiveRest()

        try beginHandoff(of: KeySlot(of: bytes("{other}").span))
        cluster.wire.advance(by: .seconds(5))

        #expect(cluster.read(bytes("{t}late"), at: 1) == "late")
    }

    private func beginHandoff(of slot: KeySlot) throws {
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(SlotSet([slot]), for: .handoff)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .milliseconds(100))
    }

    private func receiveRest() {
        cluster.plant("late", bytes("{t}late"), at: 0)
        cluster.replicas[0].slots.settle(SlotSet([slot]))
    }
}
