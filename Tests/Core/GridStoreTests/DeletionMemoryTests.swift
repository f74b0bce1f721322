import GridDeterminism
import GridStore
import GridVersioning
import Testing

@Suite("What is remembered of deleted and expired keys")
struct DeletionMemoryTests {
    private let key = bytes("key")

    private func later(_ milliseconds: UInt64) -> WallTime {
        WallTime(milliseconds: start.milliseconds + milliseconds)
    }

    /// The last stamp that is given `milliseconds` after the beginning.
    private func stamp(_ milliseconds: UInt64) -> HybridTimestamp {
        version(milliseconds, counter: .max).timestamp
    }

    @Test("Keys that nobody reads stay while short-lived ones expire in masses")
    func massExpiry() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        for number in 0..<2_000 { try store.put(bytes("v"), bytes("kept \(number)"), version(0)) }

        for second in 0..<40 as Range<UInt64> {
            for number in 0..<1_000 {
                try store.put(
                    bytes("v"), bytes("\(second) \(number)"), version(second * 1_000),
                    expiry: later(second * 1_000 + 1_000), at: later(second * 1_000))
            }
            _ = store.sweep(budget: .max, at: later(second * 1_000 + 1_000))
        }

        #expect(store.liveEntryCount == 2_000)
        #expect(store.statistics.tombstoneCount * 32 <= 1 << 18)
        #expect(store.statistics.evictedTombstoneCount > 0)
        store.checkInvariants()
    }

    @Test("Tombstones beyond their part make room before any live entry does")
    func massDeletion() throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
        for number in 0..<2_000 { try store.put(bytes("v"), bytes("kept \(number)"), version(0)) }

        for number in 0..<60_000 { try store.delete(bytes("deleted \(number)"), version(0)) }

        #expect(store.liveEntryCount == 2_000)
        #expect(store.statistics.evictedTombstoneCount > 20_000)
        store.checkInvariants()
    }

    @Test("Deletions are forgotten by the next sweep once nothing older can come, and only those")
    func forgottenDeletions() throws {
        let store = makeStore(shardCount: 1)
        for number in 0..<100 as Range<UInt64> { try store.delete(bytes("\(number)"), version(number)) }
        #expect(store.sweep(budget: .max, at: later(1_000)).visitedCount == 0)

        store.forgetDeletions(upTo: stamp(49))
        store.forgetDeletions(upTo: stamp(20))

        #expect(store.sweep(budget: .max, at: later(1_000)).collectedTombstoneCount == 50)
        #expect(store.statistics.tombstoneCount == 50)
        #expect(store.sweep(budget: .max, at: later(1_000)).visitedCount == 0)
        store.forgetDeletions(upTo: stamp(50))
        #expect(store.sweep(budget: .max, at: later(1_000)).collectedTombstoneCount == 1)
        store.checkInvariants()
    }

    @Test("An expired value leaves nothing behind when nothing older can come")
    func expiredWithoutTrace() throws {
        let store = makeStore()
        try store.put(bytes("v"), bytes("old"), version(10), expiry: later(100))
        try store.put(bytes("v"), bytes("new"), version(50), expiry: later(100))
        store.forgetDeletions(upTo: stamp(10))

        #expect(store.sweep(budget: .max, at: later(100)).expiredCount == 2)

        #expect(store.metadata(bytes("old")) == nil)
        #expect(store.metadata(bytes("new")) == .tombstone(version: version(50)))
        store.checkInvariants()
    }

    @Test(
        "What is forgotten is not taken in again, which is no eviction, and a store that was emptied knows it"
    )
    func forgottenNews() throws {
        let store = makeStore(shardCount: 1)
        #expect(store.prepareDigests(at: start))
        store.forgetDeletions(upTo: stamp(10))
        store.removeAll()

        #expect(try store.delete(key, version(10), at: later(20)) == .superseded)
        #expect(
            try store.put(bytes("v"), key, version(5), expiry: later(15), at: later(20)) == .superseded)
        #expect(store.metadata(key) == nil)
        #expect(store.evictedStamp(in: slot(of: key)) == 0)
        #expect(try store.delete(key, version(11), at: later(20)) == .applied)
        #expect(try store.put(bytes("v"), bytes("live"), version(5), at: later(20)) == .applied)
    }

    @Test("A clock that is ahead for a moment destroys no value that comes in")
    func clockAhead() throws {
        let store = makeStore()
        let expiry = later(5_000)

        #expect(try store.put(bytes("v"), key, version(0), expiry: expiry, at: later(9_000)) == .applied)
        #expect(try store.put(bytes("v"), key, version(0), expiry: expiry, at: start) == .alreadyHeld)

        #expect(store.get(key, at: start) == bytes("v"))
        #expect(store.get(key, at: later(9_000)) == nil)
    }

    @Test("While offers are awaited, neither a tombstone nor an expired entry below the horizon is forgotten")
    func awaitedOffers() throws {
        let (store, expired, late) = (makeStore(), bytes("expired"), bytes("late"))
        try store.delete(key, version(5))
        try store.put(bytes("v"), expired, version(5), expiry: later(10))
        store.awaitOffers(true)
        store.forgetDeletions(upTo: stamp(50))

        try store.merge(
            bytes("v"), late, EntryMetadata(version: version(5), expiry: later(10)), at: later(99))
        for _ in 0..<2 { _ = store.sweep(budget: .max, at: later(100)) }

        for name in [key, expired, late] {
            #expect(try store.put(bytes("older"), name, version(1), at: later(100)) == .superseded)
        }
        store.awaitOffers(false)
        _ = store.sweep(budget: .max, at: later(100))
        #expect(store.isEmpty)
    }
}
