import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning
import Testing

@testable import GridStore

/// Calls `body` with the table of an empty shard of one mebibyte and an evictor for it, and checks both afterwards.
private func withTable(_ body: (inout EntryTable, inout Evictor) -> Void) {
    let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1, maximumValueByteCount: 1_000)
    store.shards[0].withLock { shard in
        var (evictor, byteCounts) = (Evictor(), [Int](repeating: 0, count: KeySpace.count))
        body(&shard.table, &evictor)
        evictor.checkInvariants()
        shard.table.checkInvariants(otherByteCount: evictor.byteCount, keySpaceByteCounts: &byteCounts)
    }
}

extension EntryTable {
    private func fingerprint(_ key: [UInt8]) -> KeyFingerprint {
        settings.fingerprint(of: key.span, in: slot(of: key))
    }

    fileprivate func location(_ number: Int) -> HashIndex.Location? {
        let key = bytes("key \(number)")
        return directory.find(key.span, fingerprint(key))
    }

    /// Adds values of 200 bytes under new keys.
    fileprivate mutating func add(_ numbers: Range<Int>, expiry: WallTime? = nil, _ evictor: inout Evictor) {
        let value = [UInt8](repeating: 1, count: 200)
        for key in numbers.map({ bytes("key \($0)") }) {
            let byteCount = Entry.byteCount(keyByteCount: key.count, storedByteCount: 200, encoding: .raw)
            guard evictor.prepareIndex(forSlot: slot(of: key).index, at: start, &self),
                let place = evictor.allocate(byteCount: byteCount, at: start, &self)
            else {
                Issue.record("there is no room")
                return
            }
            let entry = arena.entry(at: place)
            entry.write(
                key: key.span, slotIndex: slot(of: key).index,
                metadata: EntryMetadata(version: version(0), expiry: expiry), stored: value.span, marks: .held
            )
            insert(entry, at: place, fingerprint(key))
        }
    }
}

@Suite("The table of a shard")
struct EntryTableTests {
    @Test("The index grows and shrinks with the entries, and their pages go when readers have left")
    func growth() {
        withTable { table, evictor in
            table.add(0..<1_000, &evictor)
            let grownCount = table.index.homeCount

            for number in 0..<1_000 {
                if let location = table.location(number) { table.remove(location.reference) }
            }
            table.waitForPlaces()

            let (homeCount, pageByteCount) = (
                table.index.homeCount, table.arena.byteCount - table.arena.tableByteCount
            )
            #expect([grownCount, homeCount, pageByteCount] == [144, 2, 0])
        }
    }

    @Test("A value that becomes a tombstone keeps its version, and moves from one sum to the other")
    func tombstone() {
        withTable { table, evictor in
            table.add(0..<2, &evictor)
            table.beginDigests(evictedStamp: 0)
            _ = table.continueDigests(budget: .max)

            if let old = table.location(0) { _ = table.turnIntoTombstone(old.entry, at: old.reference) }

            let (metadata, sums, liveCount) = (
                table.location(0)?.entry.metadata, table.sums, table.liveEntryCount
            )
            #expect(metadata == .tombstone(version: version(0)))
            #expect(sums == EntryTable.Sums(tombstoneCount: 1, tombstoneByteCount: 48))
            #expect(liveCount == 1)
        }
    }
}

@Suite("The evictor")
struct EvictorTests {
    @Test("It takes memory of its own from the first eviction on, and reports each eviction once")
    func pressure() {
        withTable { table, evictor in
            table.add(0..<100, &evictor)
            #expect(evictor.byteCount == 0)

            table.add(100..<6_000, &evictor)

            let liveCount = table.liveEntryCount
            let rates = (0..<2).map { _ in evictor.takePressure(liveEntryCount: liveCount).evictionRate }
            #expect(evictor.byteCount > 0 && rates[0] > 0 && rates[1] == 0)
            #expect(Int(evictor.counts.evictionCount) + liveCount == 6_000)
        }
    }

    @Test("Values that have expired make room without counting as evicted")
    func expired() {
        withTable { table, evictor in
            table.add(0..<6_000, expiry: start, &evictor)

            #expect(evictor.counts.expirationCount > 0 && evictor.counts.evictionCount == 0)
        }
    }
}

@Suite("The sweep of a shard")
struct ExpirySweepTests {
    @Test("It goes on where its budget ended, and passes over pages on which nothing ends")
    func resumes() {
        withTable { table, evictor in
            table.add(0..<10, expiry: start + .seconds(1), &evictor)
            table.add(10..<1_000, &evictor)
            var (sweep, results) = (ExpirySweep(), [SweepResult(), SweepResult()])

            let hasMore = [4, 100].enumerated().map { index, budget in
                sweep.sweep(
                    budget: budget, at: start + .seconds(2), result: &results[index],
                    &evictor, &table)
            }

            #expect(hasMore == [true, false])
            #expect(results.map(\.expiredCount) == [4, 6])
            #expect(results[1].visitedCount < 20)
        }
    }
}

@Suite("The components of a store")
struct StoreComponentTests {
    @Test("The reader's first look leaves a compressed value to the second, which finds every value")
    func firstLook() throws {
        let store = makeStore(compressionThresholdInBytes: 512)
        for byteCount in [10, 1_000] {
            try store.put(Array(repeating: 1, count: byteCount), bytes("\(byteCount)"), version(0))
        }

        let looks = ["10", "1000"].map(bytes).map { key in
            let fingerprint = store.fingerprint(of: key.span)
            // The second look comes first here, because it registers the thread.
            let second = store.reader.visitEntry(of: key.span, fingerprint, { _ in false }, { _, _ in })
            let first = store.reader.visitLikelyEntry(of: key.span, fingerprint, { _ in false }, { _ in })
            return (first: first, second: second)
        }

        #expect(looks.map(\.second) == [true, true])
        #expect(!looks[1].first)
    }

    @Test("A limit that cannot be divided evenly is accounted for, also while some is set aside")
    func unevenLimit() {
        let store = makeStore(memoryLimitInBytes: 64 << 20 + 3, maximumValueByteCount: 1_000)

        store.memory.checkInvariants()
        store.memory.setAside(byteCount: 1 << 20, at: start)
        store.memory.setLimit(32 << 20 + 1)
        store.memory.evictToLimit(at: start)

        store.memory.checkInvariants()
        #expect([store.memory.limitInBytes, store.memory.greatestLimitInBytes] == [33_554_433, 67_108_867])
    }

    @Test("The sweeper completes a round only when it has been to every shard")
    func round() throws {
        let store = makeStore()
        for number in 0..<100 {
            try store.put([1], bytes("\(number)"), version(0), expiry: start + .seconds(1))
        }
        let sweeper = StoreSweeper()

        let results = [60, 1_000].map {
            sweeper.sweep(store, budget: $0, at: start + .seconds(2))
        }

        #expect(results.map(\.didCompleteRound) == [false, true])
        #expect(results[0].expiredCount + results[1].expiredCount == 100)
    }
}
