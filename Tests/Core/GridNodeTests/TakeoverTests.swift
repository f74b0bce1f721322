import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

/// Node 3 joins three others, and becomes the primary of a key in place of node 0; they hear of it one after the other.
@Suite("Data planes: a slot gets another primary")
struct TakeoverTests {
    private let cluster = PlaneCluster(4) { $0.batchWindow = .milliseconds(100) }
    private let key = joinKey(from: [0, 1], to: [3, 0])

    init() {
        for number in 0..<3 {
            cluster.place(number, on: 3)
            cluster.settle(number)
        }
        cluster.replicas[3].slots.unsettle(.all)
        cluster.replicas[3].primaryState.doubt(nil, at: .zero)
        for value in ["0", "1"] { _ = cluster.write(value, key, at: 0) }
    }

    @Test("An owner that has not heard of the new primary holds it up, even if the former primary has")
    func stranger() {
        cluster.place(0, on: 4)
        let operation = cluster.begin(incrementing(key), at: 3)
        cluster.wire.advance(by: .milliseconds(50))
        #expect(cluster.answer(to: operation, at: 3) == nil)

        cluster.place(1, on: 4)
        cluster.wire.advance(by: .milliseconds(50))

        #expect(cluster.answer(to: operation, at: 3) == applied)
    }

    @Test(
        "A former primary that is silent for a short time holds the new one up, because it may go on counting",
        arguments: [400, 680], [1, 3])
    func silentFormerPrimary(milliseconds: Int, entry: Int) {
        for number in 1..<3 { cluster.place(number, on: 4) }
        cluster.wire.stations[0].isDeaf = true
        let operation = cluster.begin(incrementing(key), at: entry)
        cluster.wire.advance(by: .milliseconds(milliseconds))
        #expect(cluster.ask(incrementing(key), at: 0) == applied)

        cluster.place(0, on: 4)
        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.answer(to: operation, at: entry) == applied)
        #expect(cluster.held(key, at: 3) == "3")
    }

    @Test(
        "A former primary that stays silent delays only the first write, and fails none", arguments: [1, 3])
    func lostFormerPrimary(entry: Int) throws {
        cluster.wire.advance(by: .seconds(1))
        for number in 1..<3 { cluster.place(number, on: 4) }
        cluster.wire.stations[0].isDeaf = true

        let first = try #require(cluster.wait(for: incrementing(key), at: entry))
        let second = try #require(cluster.wait(for: incrementing(key), at: entry))

        #expect([first.answer, second.answer] == [applied, applied])
        #expect((700..<850).contains(first.milliseconds))
        #expect(second.milliseconds == 0)
    }

    @Test(
        "A former primary that stays silent fails no write of an entry node whose messages are slow",
        arguments: [5, 15, 30, 50, 70], [false, true])
    func lostFormerPrimaryOnSlowLink(oneWayMilliseconds: Int, isBlind: Bool) {
        let (entry, primary) = (1, 3)
        cluster.wire.advance(by: .seconds(1))
        for number in 1..<3 { cluster.place(number, on: 4) }
        cluster.wait(for: setting(key, to: "2"), at: entry)
        cluster.wire.stations[0].isDeaf = true
        (cluster.wire.stations[entry].unheard, cluster.wire.stations[primary].unheard) = ([primary], [entry])

        let operation = cluster.begin(isBlind ? setting(key, to: "3") : incrementing(key), at: entry)
        for hop in 0...1_000 / oneWayMilliseconds {
            let (receiver, sender) = hop % 2 == 0 ? (primary, entry) : (entry, primary)
            cluster.wire.advance(by: .milliseconds(oneWayMilliseconds))
            cluster.wire.stations[receiver].unheard = []
            cluster.wire.undeafen(receiver)
            cluster.wire.stations[receiver].unheard = [sender]
        }

        #expect(cluster.answer(to: operation, at: entry) == applied)
        #expect(cluster.held(key, at: primary) == "3")
    }

    @Test(
        "A primary that another thread deposes in the middle of a request does not stand in for the new one")
    func deposedMeanwhile() async {
        for number in 0..<3 { cluster.place(number, on: 4) }
        let (replica, slot) = (cluster.replicas[0], KeySlot(of: key.span))
        cluster.settle(3)
        let (current, smaller) = (replica.ownership, makeOwnership(local: 0, count: 3).table)
        let ownerships = (0..<200).map { number in
            let (table, count) = number % 2 == 0 ? (smaller, 3) : (current.table, 4)
            return Ownership(
                table: table, localIndex: 0, addresses: Array(current.addresses.prefix(count)),
                outboxes: Array(current.outboxes.prefix(count)))
        }

        await withTaskGroup { group in
            group.addTask { for ownership in ownerships { replica.publish(ownership) } }
            for _ in 0..<20_000 where replica.ownership !== ownerships.last {
                _ = cluster.begin(incrementing(key), at: 0)
            }
        }

        // A stand-in tells the primary, which then doubts the slot.
        #expect(cluster.replicas[3].primaryState.confirmed.contains(slot))
    }

    @Test("A key is listed that only the former owner holds, because the one that stays has evicted it")
    func listing() throws {
        cluster.wire.advance(by: .milliseconds(200))
        cluster.plant("v", bytes("other"), at: 1)
        cluster.evict(bytes("other"), at: 1)
        cluster.evict(key, at: 0)
        for number in 0..<3 { cluster.place(number, on: 4) }
        #expect((0..<4).map { cluster.held(key, at: $0) } == [nil, "1", nil, nil])

        var listed: [[UInt8]] = []
        var cursor: KeyCursor?
        for _ in 0..<100 {
            let page = try #require(cluster.wait(for: .list(from: cursor, limit: 10, matching: nil), at: 2))
            listed += page.keys
            cursor = page.next
            if cursor == nil { break }
        }

        #expect(listed == [key])
    }

    @Test(
        "No increment is lost, in whichever order the members hear of it",
        arguments: [[0, 1, 2], [2, 1, 0], [1, 0, 2]])
    func increments(forwarded: [Int]) {
        for number in forwarded {
            for entry in 0..<4 { #expect(cluster.wait(for: incrementing(key), at: entry)?.answer == applied) }
            cluster.place(number, on: 4)
        }

        cluster.wait(for: incrementing(key), at: 1)

        #expect(cluster.held(key, at: 3) == "14")
    }

    @Test("The new primary asks until the others have delivered everything, and then no more")
    func confirmation() throws {
        cluster.wire.advance(by: .seconds(1))
        for number in 0..<3 { cluster.place(number, on: 4) }
        let slot = KeySlot(of: key.span)
        cluster.replicas[1].store.removeAll(in: SlotSet([slot]))
        cluster.replicas[1].slots.disposed(of: .all)
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[3])
        _ = outbox.enqueue(key.span, in: slot)

        cluster.wait(for: incrementing(key), at: 3)
        #expect(!cluster.replicas[3].primaryState.confirmed.contains(slot))

        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))
        for _ in 0..<2 { cluster.wait(for: incrementing(key), at: 3) }
        #expect(cluster.replicas[3].primaryState.confirmed.contains(slot))
        #expect(cluster.held(key, at: 3) == "4")
    }

    @Test("A former owner is sent the changes of the keys that it still holds")
    func formerOwner() {
        for number in 0..<3 { cluster.place(number, on: 4) }
        cluster.replicas[1].slots.noteStray(in: KeySlot(of: key.span))

        for value in ["new", "newer"] {
            cluster.wait(for: setting(key, to: value), at: 2)
            cluster.wire.advance(by: .seconds(1))
            #expect(cluster.held(key, at: 1) == value)
        }
    }

    @Test("A member that is sent a key by mistake is sent its changes, too")
    func stray() {
        for number in 0..<4 {
            cluster.place(number, on: 4)
            cluster.settle(number)
        }
        cluster.inject(kind: DataKind.replicate, request: 0, at: 2) { writer in
            let (version, value) = (
                Version(timestamp: cluster.replicas[0].clock.latest, origin: OriginTag(rawValue: 9)),
                bytes("stray")
            )
            writer.write(UInt64(0))
            writer.write(marks: [])
            writer.writeBatch(ofKey: key.span, metadata: EntryMetadata(version: version), stored: value.span)
        }
        cluster.wire.advance(by: .seconds(1))

        cluster.wait(for: deleting(key), at: 3)
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.held(key, at: 2) == nil)
    }

    @Test("When two members go on claiming the slot, a write is made after half of its time")
    func lastingDispute() throws {
        cluster.replicas[0].primaryState.doubt(nil, at: HybridTimestamp(packed: .max))

        let result = try #require(cluster.wait(for: incrementing(key), at: 3))

        #expect(result.answer == applied)
        #expect((500..<600).contains(result.milliseconds))
        #expect(cluster.held(key, at: 3) == "2")
    }
}
