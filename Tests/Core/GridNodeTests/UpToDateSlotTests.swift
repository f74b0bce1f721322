import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

/// Node 3 joins three others, whose former copies keep the slots unconfirmed.
@Suite("Data planes: reads from a primary whose slot is unconfirmed")
struct UpToDateSlotTests {
    private let cluster = PlaneCluster(4, readsFromPrimary: true) { $0.batchWindow = .milliseconds(100) }
    /// Node 3 becomes its primary in place of node 0.
    private let moved = joinKey(from: [0, 1], to: [3, 0])
    /// Node 0 stays its primary.
    private let kept = joinKey(from: [0, 1], to: [0, 3])

    init() {
        for number in 0..<3 {
            cluster.place(number, on: 3)
            cluster.settle(number)
        }
        cluster.replicas[3].slots.unsettle(.all)
        cluster.replicas[3].primaryState.doubt(nil, at: .zero)
        cluster.warmUp()
        for key in [moved, kept] { _ = cluster.write("old", key, at: 0) }
        cluster.wire.advance(by: .milliseconds(200))
    }

    private func join(isSynced: Bool = true) {
        for number in 0..<3 { cluster.place(number, on: 4) }
        cluster.plant("old", moved, at: 3, age: .milliseconds(200))
        if isSynced { cluster.replicas[3].slots.settle(.all) }
    }

    /// What node 2 reads, and how many messages that takes, once an earlier read has had its effects.
    private func read(_ key: [UInt8]) -> (value: String?, messageCount: UInt64) {
        let count = { cluster.wire.stations.reduce(0) { $0 + $1.machine.statistics.sentMessageCount } }
        _ = cluster.read(key, at: 2)
        cluster.wire.advance(by: .milliseconds(1))
        let before = count()
        let value = cluster.read(key, at: 2)
        return (value, count() - before)
    }

    private func isUpToDate(_ key: [UInt8], at number: Int) -> Bool {
        cluster.replicas[number].primaryState.upToDate.contains(KeySlot(of: key.span))
    }

    @Test("A primary that stays answers at once")
    func keptPrimary() {
        join()

        #expect(isUpToDate(kept, at: 0))
        #expect(read(kept) == ("old", 2))
    }

    @Test("A new primary asks for the first read alone, and goes on asking for changes")
    func newPrimary() {
        join()

        #expect(read(moved) == ("old", 2))
        #expect(!cluster.replicas[3].primaryState.confirmed.contains(KeySlot(of: moved.span)))
    }

    @Test("A primary that was paused asks for the first read alone")
    func pause() {
        let replica = cluster.replicas[0]
        replica.primaryState.doubt(nil, at: replica.clock.stamp(at: cluster.wire.moment(of: 0).wall))

        #expect(read(kept) == ("old", 2))
    }

    @Test("A new primary goes on asking until it has received the slot")
    func unsynced() {
        join(isSynced: false)

        #expect(read(moved).value == "old")
        #expect(!isUpToDate(moved, at: 3))
    }

    @Test("A new primary goes on asking while a member has the former placement")
    func formerPlacement() {
        cluster.replicas[3].slots.settle(.all)
        _ = cluster.begin(.read(key: moved, level: .one), at: 3)
        cluster.wire.advance(by: .milliseconds(200))

        #expect(cluster.replicas[3].primaryState.upToDate.count == 0)
    }

    @Test(
        "A new primary goes on asking while a change is on its way, as a key or in a slot",
        arguments: [nil, RepairReason.handoff, .repair, .doubt])
    func undelivered(reason: RepairReason?) throws {
        join()
        cluster.plant("new", moved, at: 0)
        let (outbox, slot) = (
            try #require(cluster.replicas[0].ownership.outboxes[3]), KeySlot(of: moved.span)
        )
        _ = reason.map { outbox.enqueue(SlotSet([slot]), for: $0) } ?? outbox.enqueue(moved.span, in: slot)

        #expect(read(moved).value == "new")
        #expect(!isUpToDate(moved, at: 3))
    }

    @Test("A later handoff counts unless it is that of a previous owner", arguments: [1, 2])
    func laterHandoff(sender: Int) throws {
        join()
        let outbox = try #require(cluster.replicas[sender].ownership.outboxes[3])
        _ = outbox.enqueue(SlotSet([KeySlot(of: moved.span)]), for: .laterHandoff)

        _ = read(moved)

        #expect(isUpToDate(moved, at: 3) == (sender == 1))
    }

    @Test("A primary goes on asking while a member may still execute a change as a stand-in")
    func standIn() {
        join()
        cluster.replicas[0].primaryState.noteStandIn(
            until: cluster.wire.moment(of: 0).wall + .milliseconds(50))

        _ = read(moved)
        #expect(!isUpToDate(moved, at: 3))

        cluster.wire.advance(by: .milliseconds(60))
        _ = read(moved)
        #expect(isUpToDate(moved, at: 3))
    }
}

/// A key whose owners change in this way when node 3 joins three others.
func joinKey(from before: [UInt16], to after: [UInt16]) -> [UInt8] {
    let tables = [3, 4].map { makeOwnership(local: 0, count: $0).table }
    for number in 0..<10_000 {
        let key = bytes("key-\(number)")
        if tables.map({ Array($0.owners(of: KeySlot(of: key.span))) }) == [before, after] { return key }
    }
    fatalError("no key goes from \(before) to \(after)")
}
