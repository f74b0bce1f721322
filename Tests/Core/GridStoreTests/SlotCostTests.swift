import GridDeterminism
import GridIdentity
import GridVersioning
import Testing

@testable import GridStore

@Suite("The cost of work on a slot")
struct SlotCostTests {
    enum Work: CaseIterable {
        case listing, paging, sending, walking, dropping, droppingOld
    }

    private static let tag = "{a}"
    private let own = slot(of: bytes(tag))

    /// A store of the default size with 100 keys in one slot, and 50 in each of the other slots of its shard.
    private func crowded() throws -> ShardedStore {
        let store = makeStore(memoryLimitInBytes: 1 << 30, shardCount: 32)
        for number in 0..<100 { try store.put([1], bytes("\(Self.tag)\(number)"), version(0)) }
        for index in stride(from: own.index % 32, to: 16_384, by: 32) where index != own.index {
            for number in 0..<50 {
                let key = bytes("\(index) \(number)")
                _ = try store.store(
                    key.span, forKey: key.span, in: KeySlot(index: index), version: version(0), expiry: nil,
                    at: start)
            }
        }
        return store
    }

    /// Returns with how many entries it has dealt.
    private func perform(_ work: Work, in store: ShardedStore) -> Int {
        var count = 0
        switch work {
        case .listing: count = store.keyVersions(of: own, asOf: start, limit: .max)?.count ?? 0
        case .paging: count = VersionPage(of: own, from: .start, asOf: start, in: store).items.count
        case .sending:
            var cursor: ScanCursor? = .start
            while let position = cursor {
                cursor = store.scan(slot: own, from: position) { _, _, _ in count += 1 }
            }
        case .walking:
            var walk = SlotRangeWalk(through: SlotSet([own]), of: store)
            while !walk.isOver { walk.step(byteLimit: .max) { _, _, _, _ in count += 1 } }
        case .dropping, .droppingOld:
            count = store.liveEntryCount
            store.removeAll(in: SlotSet([own]), stampedBefore: work == .dropping ? nil : start + .seconds(1))
            count -= store.liveEntryCount
        }
        return count
    }

    @Test("It touches the slot's own entries, and the buckets of sixteen slots")
    func visits() throws {
        let store = try crowded()

        for work in Work.allCases {
            for number in 0..<100 { try store.put([1], bytes("\(Self.tag)\(number)"), version(0)) }
            let before = ScanEffort(of: store)

            let count = perform(work, in: store)

            #expect(count == 100, "\(work)")
            #expect(ScanEffort(of: store).entryCount - before.entryCount == 100, "\(work)")
            // 850 entries at seven to a bucket; the shard has 25,650.
            #expect(ScanEffort(of: store).bucketCount - before.bucketCount <= 122, "\(work)")
        }
        #expect(KeyCensus(of: store).entryCount(in: SlotSet([KeySlot(index: own.index ^ 32)])) == 50)
    }

    @Test("Digests that are added up step by step, while entries come, go and move, are right in the end")
    func digestsInSteps() throws {
        let stores = (0..<2).map { _ in
            makeStore(memoryLimitInBytes: 4 << 20, shardCount: 1, maximumValueByteCount: 1_000)
        }
        _ = stores[1].prepareDigests(at: start)
        var (random, stepCount) = (SeededRandom(seed: 1), UInt64(0))
        func write(_ number: UInt64, expiry: WallTime?) throws {
            for store in stores {
                try store.put(
                    noise(byteCount: 100, seed: number), bytes("\(number)"), version(stepCount),
                    expiry: expiry)
            }
        }
        for number in 0..<UInt64(4_000) {
            try write(number, expiry: number % 4 == 0 ? nil : start + .seconds(1))
        }

        while !stores[0].prepareDigests(entryBudget: 100, at: start) {
            stepCount += 1
            for _ in 0..<20 { try write(random.next() % 5_000, expiry: nil) }
            // It leaves pages a quarter full, whose entries then move.
            _ = stores[0].sweep(budget: 150, at: start + .seconds(7_200))
        }

        #expect(stepCount > 10)
        stores[0].checkInvariants()
        #expect(
            stores[0].digests(asOf: start + .seconds(7_200))
                == stores[1].digests(asOf: start + .seconds(7_200)))
    }
}
