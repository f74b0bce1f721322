import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@Suite("Listing keys")
struct KeyListingTests {
    private func keys(
        of store: ShardedStore, in part: SlotPart = .all, pageCount: Int = 10, at now: WallTime = start,
        betweenPages: () throws -> Void = {}
    ) throws -> [[UInt8]] {
        var listed: [[UInt8]] = []
        var place: Int? = 0
        while let position = place {
            var count = 0
            place = KeyListing(of: store).visitKeys(in: part, from: position, at: now) { key, slot in
                #expect(slot == KeySlot(of: key))
                listed.append([UInt8](copying: key))
                count += 1
                return count < pageCount
            }
            try betweenPages()
        }
        return listed
    }

    @Test("Every live key is listed once, and nothing that is deleted or expired", arguments: [1, 4, 128])
    func everyKey(shardCount: Int) throws {
        let store = makeStore(memoryLimitInBytes: 256 << 20, shardCount: shardCount)
        for number in 0..<5_000 { try store.put(bytes("v"), bytes("key-\(number)"), version(0)) }
        try store.delete(bytes("key-7"), version(1))
        try store.put(bytes("v"), bytes("key-8"), version(1), expiry: start + .seconds(1))

        let listed = try keys(of: store, at: start + .seconds(1))

        let expected = Set((0..<5_000).map { bytes("key-\($0)") }).subtracting([
            bytes("key-7"), bytes("key-8"),
        ])
        #expect(listed.count == expected.count)
        #expect(Set(listed) == expected)
    }

    @Test("The parts of all slots have every key once", arguments: [1, 4, 128], [2, 64])
    func parts(shardCount: Int, partCount: Int) throws {
        let store = makeStore(memoryLimitInBytes: 256 << 20, shardCount: shardCount)
        for number in 0..<2_000 { try store.put(bytes("v"), bytes("key-\(number)"), version(0)) }
        var listed: [[UInt8]] = []
        var part: SlotPart? = SlotPart(firstOf: partCount)
        var visitedPartCount = 0

        while let present = part {
            listed += try keys(of: store, in: present)
            part = present.next
            visitedPartCount += 1
        }

        #expect(visitedPartCount == partCount)
        #expect(listed.count == 2_000)
        #expect(Set(listed).count == 2_000)
    }

    @Test("Keys that are there throughout are listed while the index grows tenfold")
    func growth() throws {
        let store = makeStore(shardCount: 2)
        for number in 0..<2_000 { try store.put(bytes("v"), bytes("old-\(number)"), version(0)) }
        var writtenCount = 0

        let listed = try keys(of: store, pageCount: 20) {
            guard writtenCount < 20_000 else { return }
            for number in writtenCount..<writtenCount + 200 {
                try store.put(bytes("v"), bytes("new-\(number)"), version(0))
            }
            writtenCount += 200
        }

        let seen = Set(listed)
        #expect((0..<2_000).filter { !seen.contains(bytes("old-\($0)")) } == [])
    }

    @Test("Keys that are there throughout are listed while the index shrinks to a tenth", arguments: [1, 64])
    func shrinking(shardCount: Int) throws {
        let store = makeStore(memoryLimitInBytes: 128 << 20, shardCount: shardCount)
        store.forgetDeletions(upTo: version(0).timestamp)
        for number in 0..<2_000 { try store.put(bytes("v"), bytes("kept-\(number)"), version(0)) }
        for number in 0..<20_000 {
            try store.put(
                bytes("v"), bytes("passing-\(number)"), version(0), expiry: start + .milliseconds(number))
        }
        var now = start

        let listed = try keys(of: store, pageCount: 20) {
            now = now + .milliseconds(200)
            _ = store.sweep(budget: .max, at: now)
        }

        let seen = Set(listed)
        #expect((0..<2_000).filter { !seen.contains(bytes("kept-\($0)")) } == [])
        #expect(store.liveEntryCount == 2_000)
    }

    @Test("Any key can be drawn, also the last one of many")
    func draws() throws {
        let store = makeStore()
        #expect(KeyListing(of: store).anyKey(1, at: start) == nil)
        for number in 0..<3_000 { try store.put(bytes("v"), bytes("key-\(number)"), version(0)) }
        var random = SeededRandom(seed: 1)
        let drawn = Set(
            (0..<2_000).compactMap { _ in KeyListing(of: store).anyKey(random.next(), at: start) })
        #expect(drawn.count > 1_000)

        for number in 1..<3_000 { try store.delete(bytes("key-\(number)"), version(1)) }
        for _ in 0..<10 { #expect(KeyListing(of: store).anyKey(random.next(), at: start) == bytes("key-0")) }
    }
}
