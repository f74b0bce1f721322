import GridDeterminism
import GridIdentity
import GridVersioning
import Testing

@testable import GridStore

@Suite("Counts of some keys")
struct KeyCensusTests {
    private let store = makeStore()
    private let keys = (0..<20).map { bytes("key \($0)") }

    private func delete(_ key: [UInt8]) throws {
        _ = try store.delete(key.span, in: slot(of: key), version: version(3), at: start)
    }

    @Test("Values with an expiry are counted in their key space until they are replaced, deleted or swept")
    func expiring() throws {
        let (census, other) = (KeyCensus(of: store), KeySpace.all[3])
        for key in keys + [other.name(of: keys[0])] {
            _ = try store.put([1], key, version(1), expiry: start + .seconds(1))
        }
        _ = try store.put([1], keys[0], version(2))
        _ = try store.put([1], keys[1], version(2), expiry: start + .seconds(9))
        try delete(keys[2])
        #expect([KeySpace.zero, other].map(census.expiringCount) == [18, 1])

        for _ in 0..<100 where store.sweep(budget: 1_000, at: start + .seconds(2)).didCompleteRound { break }

        #expect([KeySpace.zero, other].map(census.expiringCount) == [1, 0])
    }

    @Test("The count of some slots follows writes and deletions, and a flush before its sweep")
    func slots() throws {
        let (census, slots) = (KeyCensus(of: store), SlotSet(keys.prefix(8).map(slot)))
        for key in keys.dropFirst(3) { _ = try store.put([1], key, version(1)) }
        #expect(census.entryCount(in: slots) == 5)

        for key in keys { _ = try store.put([1], key, version(2)) }
        try delete(keys[0])
        #expect(census.entryCount(in: slots) == 7)

        _ = store.raise(FlushFences(flushing: nil, upTo: version(4).timestamp))
        _ = try store.put([1], keys[1], version(5))
        #expect(census.entryCount(in: slots) == 1)
    }
}
