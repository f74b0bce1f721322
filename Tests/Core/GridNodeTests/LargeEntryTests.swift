import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

/// Node 3 joins three others and becomes the primary of a large entry in place of node 0.
@Suite("Data planes: large entries while slots move")
struct LargeEntryTests {
    enum Kind: CaseIterable { case hash, list, string }

    private static let byteCount = 200_000

    private let cluster = PlaneCluster(4)
    private let key: [UInt8] = {
        let tables = [3, 4].map { makeOwnership(local: 0, count: $0).table }
        let keys = (0..<10_000).lazy.map { bytes("key-\($0)") }
        return keys.first { key in
            tables.map { Array($0.owners(of: KeySlot(of: key.span))) } == [[0, 1], [3, 0]]
        }
            ?? []
    }()

    init() {
        for number in 0..<3 {
            cluster.place(number, on: 3)
            cluster.settle(number)
        }
        cluster.replicas[3].slots.unsettle(.all)
        cluster.replicas[3].primaryState.doubt(nil, at: .zero)
        cluster.warmUp()
    }

    /// Adds elements, or appends to the string, of a thousand bytes or of one.
    private func adding(_ numbers: Range<Int>, to kind: Kind, isLarge: Bool = false) -> CacheRequest {
        let value = [UInt8](repeating: 7, count: isLarge ? 1_000 : 1)
        let update =
            switch kind {
            case .hash:
                EntryUpdate(
                    key: key,
                    numbers.reduce(CollectionOperation(.put, of: .hash)) {
                        $0.appending(bytes("\($1)")).appending(value)
                    })
            case .list:
                EntryUpdate(
                    key: key,
                    numbers.reduce(CollectionOperation(.push, of: .list)) { push, _ in push.appending(value) }
                )
            case .string:
                EntryUpdate(key: key, value: .edit(.append(numbers.flatMap { _ in value })), expiry: .keep)
            }
        return .update(update, concern: .one)
    }

    private func fill(_ kind: Kind) {
        cluster.wait(for: adding(0..<Self.byteCount / 1_000, to: kind, isLarge: true), at: 0)
        cluster.wire.advance(by: .seconds(1))
    }

    /// How many small additions a node holds.
    private func addedCount(_ kind: Kind, at number: Int) -> Int? {
        let held = cluster.replicas[number].answer(
            forKey: key.span, in: KeySlot(of: key.span), extent: .flat)
        guard let form = held.form else { return nil }
        guard let type = form.metadata.collectionKind else { return form.bytes.count - Self.byteCount }
        var copy = CollectionCopy(type, flat: form.bytes)
        let count = copy?.carryOut(CollectionOperation(.count, of: type).bytes, limit: .max / 256).result
            .number
        return count.map { Int($0) - Self.byteCount / 1_000 }
    }

    @Test(
        "Changes travel without the rest, in whichever order the members hear of the join",
        arguments: Kind.allCases, [[0, 1, 2], [2, 1, 0], [1, 0, 2]])
    func changes(kind: Kind, forwarded: [Int]) {
        fill(kind)
        var (byteCount, next) = (0, 1_000)
        cluster.wire.onWritten = { byteCount += $1.count }

        for number in forwarded + [nil] {
            for entry in 0..<12 {
                #expect(
                    cluster.wait(for: adding(next..<next + 1, to: kind), at: entry % 4)?.answer == applied)
                cluster.wire.advance(by: .milliseconds(2))
                next += 1
            }
            if let number { cluster.place(number, on: 4) }
            // Once node 0 has let go, node 3 waits for the other owner and exchanges views with it.
            if number == 0, forwarded.first == 0 { cluster.place(1, on: 4) }
        }
        cluster.wire.advance(by: .seconds(1))

        #expect([3, 0].map { addedCount(kind, at: $0) } == [48, 48])
        // A string has no journal, so node 3 is answered with all of it as long as it gets none of the other changes.
        let roundCount = kind == .string ? (forwarded.firstIndex(of: 0) ?? 0) + 1 : 1
        #expect(byteCount < (1 + 3 * roundCount) * Self.byteCount)
        #expect(cluster.leftovers == [0, 0, 0, 0])
    }

    @Test("A new primary fetches the entry once, however many changes wait for it", arguments: Kind.allCases)
    func fetch(kind: Kind) {
        fill(kind)
        for number in 0..<3 { cluster.place(number, on: 4) }
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        cluster.wire.stations[3].isDeaf = true
        let operations = (1_000..<1_020).map { cluster.begin(adding($0..<$0 + 1, to: kind), at: 2) }
        cluster.wire.undeafen(3)
        cluster.wire.advance(by: .milliseconds(300))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: 2) == applied })
        #expect([3, 0].map { addedCount(kind, at: $0) } == [20, 20])
        #expect(byteCount < Self.byteCount * 3 / 2)
        #expect(cluster.leftovers == [0, 0, 0, 0])
    }

    /// Adds 4 MB, which is sent in 16 parts.
    private func enlarge(_ kind: Kind) {
        for first in stride(from: 2_000, to: 6_000, by: 100) {
            cluster.wait(for: adding(first..<first + 100, to: kind, isLarge: true), at: 0)
        }
        cluster.wire.advance(by: .seconds(1))
    }

    @Test(
        "Changes wait for a collection that comes in parts, even beyond their timeout",
        arguments: [Kind.hash, .list],
        [2, 3])
    func slowTransfer(kind: Kind, entry: Int) {
        fill(kind)
        enlarge(kind)
        for number in 0..<3 { cluster.place(number, on: 4) }
        var (byteCount, longest) = (0, 0)
        cluster.wire.onWritten = { [wire = cluster.wire] in
            (byteCount, longest) = (byteCount + $1.count, max(longest, $1.count))
            if $1.count > 100_000 { wire.stations[3].isDeaf = true }
        }
        defer { cluster.wire.onWritten = nil }

        let operations = (1_000..<1_020).map { cluster.begin(adding($0..<$0 + 1, to: kind), at: entry) }
        var waited = Duration.zero
        while waited < .seconds(20), operations.contains(where: { cluster.answer(to: $0, at: entry) == nil })
        {
            cluster.wire.advance(by: .milliseconds(90))
            cluster.wire.undeafen(3)
            waited += .milliseconds(90)
        }
        cluster.wire.advance(by: .seconds(1))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: entry) == applied })
        #expect([3, 0].map { addedCount(kind, at: $0) } == [4_020, 4_020])
        #expect(waited > .seconds(1) && longest < 400_000 && byteCount < 6_000_000)
        #expect(cluster.leftovers == [0, 0, 0, 0])
    }

    @Test(
        "An owner that is further behind than the journal fetches the parts once",
        arguments: [Kind.hash, .list])
    func beyondJournal(kind: Kind) {
        fill(kind)
        enlarge(kind)
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        cluster.wait(for: adding(7_000..<8_000, to: kind, isLarge: true), at: 0)
        for number in 1_000..<1_050 {
            cluster.wait(for: adding(number..<number + 1, to: kind), at: 0)
            cluster.wire.advance(by: .milliseconds(2))
        }
        cluster.wire.advance(by: .seconds(1))

        #expect(addedCount(kind, at: 1) == 5_050)
        #expect(byteCount < 6_000_000)
        #expect(cluster.leftovers == [0, 0, 0, 0])
    }

    @Test("A diverged copy that had no room is refused for a while, and never confirmed")
    func refusedTransfer() throws {
        fill(.hash)
        enlarge(.hash)
        let (replica, wall) = (cluster.replicas[2], cluster.wire.moment(of: 2).wall)
        let sent = cluster.replicas[0].answer(forKey: key.span, in: KeySlot(of: key.span), extent: .whole)
        let reference = try #require(sent.form)
        guard case .update(let update, _) = adding(9_000..<9_001, to: .hash) else { return }
        _ = try replica.decide(update, at: wall)
        func receipt(after delay: Duration) -> ReplicationReceipt {
            replica.merge(
                key: key.span, metadata: reference.metadata, stored: reference.bytes.span, at: wall + delay)
        }
        try #require(receipt(after: .zero) == .lacksBase)

        EntryMerger(replica: replica).refuse(
            reference.metadata.version, ofKey: key, because: .noRoom(neededByteCount: 2, limitInBytes: 1),
            at: wall)

        #expect([receipt(after: .zero), receipt(after: .seconds(11))] == [.refusedEntries, .lacksBase])
    }

    @Test("A slot of several batches is not synced before its collection has been fetched")
    func handoff() throws {
        let slot = KeySlot(of: key.span)
        fill(.hash)
        enlarge(.hash)
        for number in 0..<100 {
            let name = bytes("{") + key + bytes("}\(number)")
            let value = [UInt8](repeating: 7, count: 20_000)
            cluster.wait(
                for: .update(
                    EntryUpdate(key: name, value: .edit(.append(value)), expiry: .keep), concern: .one), at: 0
            )
        }
        for number in 0..<3 { cluster.place(number, on: 4) }
        cluster.settle(0)
        var wasSyncedEarly = false
        cluster.wire.onWritten = { [joiner = cluster.replicas[3], key] _, _ in
            if joiner.isSynced(slot), joiner.store.metadata(forKey: key.span, in: slot) == nil {
                wasSyncedEarly = true
            }
        }

        let outbox = try #require(cluster.replicas[0].ownership.outboxes[3])
        _ = outbox.enqueue(SlotSet([slot]), for: .handoff)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(2))

        #expect(!wasSyncedEarly && cluster.replicas[3].isSynced(slot))
        #expect(addedCount(.hash, at: 3) == 4_000)
        #expect(outbox.handoffProgress > 16)
    }

    @Test("An owner that is behind is sent the changes that it lacks")
    func catchUp() {
        fill(.hash)
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }
        // Decided without being put into an outbox.
        for number in 1_000..<1_020 {
            guard case .update(let update, _) = adding(number..<number + 1, to: .hash) else { continue }
            _ = try? cluster.replicas[0].decide(
                update, at: cluster.wire.moment(of: 0).wall)
        }

        cluster.wait(for: adding(1_020..<1_021, to: .hash), at: 0)
        cluster.wire.advance(by: .seconds(1))

        #expect(addedCount(.hash, at: 1) == 21)
        #expect(byteCount < 5_000)
    }
}
