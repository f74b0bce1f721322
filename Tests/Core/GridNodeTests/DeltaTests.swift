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
    func bit(entry: Int) throws {
        var field = try #require(BitField(width: 1, isSigned: false, at: 8 * 100_000 + 7))
        (field.operation, field.amount) = (.set, 1)
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        cluster.wait(for: editing(.editBits(BitEdit([field]).operand)), at: entry)
        cluster.wire.advance(by: .seconds(1))

        let expected = String(value.prefix(100_000)) + "1" + value.dropFirst(100_001)
        #expect([0, 1].allSatisfy { cluster.held(key, at: $0) == expected })
        #expect(byteCount < 1_000)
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
