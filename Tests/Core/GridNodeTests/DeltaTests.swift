import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Data planes: changes of large values")
struct DeltaTests {
    private let cluster = PlaneCluster()
    private let key: [UInt8]
    private let value = String(repeating: "0123456789", count: 20_000)

    init() {
        key = cluster.key(ownedBy: [0, 1])
        cluster.warmUp()
        _ = cluster.write(value, key, .all, at: 0)
    }

    private func editing(_ edit: ValueEdit) -> CacheRequest {
        .update(EntryUpdate(key: key, value: .edit(edit), expiry: .keep), concern: .one)
    }

    @Test(
        "Appending, overwriting and expiring send the change and not the value, through any node",
        arguments: 0..<3)
    func small(entry: Int) {
        let expiry = cluster.wire.moment(of: 0).wall + .seconds(600)
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        for _ in 0..<3 { cluster.wait(for: editing(.append(bytes("ab"))), at: entry) }
        cluster.wait(
            for: .update(
                EntryUpdate(key: key, condition: .ifPresent, value: .keep, expiry: .at(expiry)), concern: .one
            ), at: entry)
        cluster.wait(for: editing(.overwrite(bytes("Z"), offset: 200_007)), at: entry)
        cluster.wire.advance(by: .seconds(1))

        #expect([0, 1].allSatisfy { cluster.held(key, at: $0) == value + "ababab\0Z" })
        #expect(
            cluster.replicas[1].store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.expiry == expiry)
        #expect(byteCount < 3_000)
    }

    @Test("Setting a bit sends the change and not the value, through any node", arguments: 0..<3)
    func bit(entry: Int) {
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        cluster.wait(for: settingBits(at: [100_000]), at: entry)
        cluster.wire.advance(by: .seconds(1))

        #expect([0, 1].allSatisfy { cluster.held(key, at: $0) == value(withBitsAt: [100_000]) })
        #expect(byteCount < 1_000)
    }

    /// Turns the even digits at these offsets into odd ones.
    private func settingBits(at offsets: [Int]) -> CacheRequest {
        let fields = offsets.compactMap { offset in
            var field = BitField(width: 1, isSigned: false, at: UInt32(8 * offset + 7))
            field?.operation = .set
            field?.amount = 1
            return field
        }
        return editing(.editBits(BitEdit(fields).operand))
    }

    private func value(withBitsAt offsets: [Int]) -> String {
        var expected = bytes(value)
        for offset in offsets { expected[offset] |= 1 }
        return String(decoding: expected, as: UTF8.self)
    }

    @Test("Bits that lie far apart travel without the bytes between them", arguments: 0..<3, [false, true])
    func scattered(entry: Int, isOneCommand: Bool) {
        let offsets = [199_990, 0, 100_000, 100_002, 50_000]
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        for part in isOneCommand ? [offsets] : offsets.map({ [$0] }) {
            cluster.wait(for: settingBits(at: part), at: entry)
        }
        if entry == 1 { #expect(cluster.held(key, at: 1) == value(withBitsAt: offsets)) }
        cluster.wire.advance(by: .seconds(1))

        #expect([0, 1].allSatisfy { cluster.held(key, at: $0) == value(withBitsAt: offsets) })
        #expect(byteCount < 3_000)
    }

    @Test("An entry node that lacks another node's edit waits for it, and does not fetch the value")
    func concurrent() {
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        for (entry, offset) in [(2, 0), (2, 10), (1, 150_000)] {
            cluster.wait(for: settingBits(at: [offset]), at: entry)
        }

        #expect(cluster.held(key, at: 1) == value(withBitsAt: [0, 10, 150_000]))
        #expect(byteCount < 3_000)
    }

    private func delta(after offsets: [Int], waiting wait: Duration = .zero) throws
        -> ValueDelta?
    {
        let store = cluster.replicas[0].store
        let held = store.metadata(forKey: key.span, in: KeySlot(of: key.span))
        let base = try #require(held).version
        for offset in offsets { cluster.wait(for: editing(.overwrite(bytes("x"), offset: offset)), at: 0) }
        _ = store.sweep(budget: 1_000_000, at: cluster.wire.moment(of: 0).wall + wait)
        return ValueDelta(
            ofKey: key.span, store.fingerprint(of: key.span), since: base, in: store
        )
    }

    @Test("There is no delta once the journal has lost an edit")
    func lostEdit() throws {
        _ = cluster.write(String(value.prefix(2_000)), key, .all, at: 0)

        #expect(
            try delta(after: Array(repeating: 7, count: 20))?.pieces == [
                ValuePiece(bytes("x"), at: 7)
            ])
        #expect(try delta(after: Array(repeating: 7, count: 500)) == nil)
    }

    @Test("An edit that has waited for seconds is still a delta, but is not remembered for ever")
    func waitingEdit() throws {
        #expect(
            try delta(after: [7], waiting: .seconds(4))?.pieces == [
                ValuePiece(bytes("x"), at: 7)
            ])
        #expect(try delta(after: [8], waiting: .seconds(6)) == nil)
    }

    @Test("A delta is read as it was written, and not when it is cut", arguments: [[], [5], [5, 70_000]])
    func wire(offsets: [Int]) throws {
        let delta = try #require(try delta(after: offsets))
        var writer = WireWriter()
        writer.write(delta)
        let written = writer.takeBytes()
        func read(_ bytes: [UInt8]) -> ValueDelta? {
            var reader = WireReader(bytes.span)
            return try? reader.readDelta()
        }

        #expect(delta.pieces.map(\.offset) == offsets)
        #expect(read(written) == delta)
        #expect(written.indices.allSatisfy { read(Array(written[..<$0])) == nil })
    }

    @Test(
        "An owner that holds another version, or none, gets the whole value", arguments: [false, true],
        [0, 1])
    func lacksBase(isEvicted: Bool, entry: Int) {
        cluster.wire.advance(by: .seconds(1))
        if isEvicted { cluster.evict(key, at: 1) } else { cluster.plant(value + "only here", key, at: 0) }
        cluster.wire.advance(by: .seconds(1))

        cluster.wait(for: editing(.append(bytes("!"))), at: entry)
        cluster.wire.advance(by: .milliseconds(10))

        #expect(cluster.held(key, at: 1) == value + (isEvicted ? "!" : "only here!"))
        cluster.wire.advance(by: DelayedAcknowledgements.maximumDelay)
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test(
        "Random edits through all nodes leave the same value at both owners",
        arguments: 1...8 as ClosedRange<UInt64>)
    func random(seed: UInt64) {
        var (random, expected) = (SeededRandom(seed: seed), bytes(value))
        for step in 0..<40 {
            let (offset, operand) = (
                random.next(below: 4) > 0 ? expected.count : random.next(below: expected.count + 9),
                bytes("<\(step)>")
            )
            expected += Array(repeating: 0, count: max(0, offset + operand.count - expected.count))
            expected.replaceSubrange(offset..<offset + operand.count, with: operand)
            cluster.wait(for: editing(.overwrite(operand, offset: offset)), at: random.next(below: 3))
            if random.next(below: 5) == 0 { cluster.wire.advance(by: .milliseconds(2)) }
        }
        cluster.wire.advance(by: .seconds(1))

        #expect([0, 1].allSatisfy { cluster.held(key, at: $0) == String(decoding: expected, as: UTF8.self) })
        for replica in cluster.replicas { replica.store.checkInvariants() }
    }
}
