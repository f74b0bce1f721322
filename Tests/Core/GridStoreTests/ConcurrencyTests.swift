import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@Suite("The store under concurrent use")
struct ConcurrencyTests {
    /// A value whose bytes all follow from its first, so that a mixture of two values shows.
    private static func uniform(_ byte: UInt8) -> [UInt8] {
        [UInt8](repeating: byte, count: 20 + Int(byte) * 3)
    }

    @Test("Readers never see parts of two values while writers overwrite, delete and evict")
    func noTornValues() async throws {
        let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 2)
        let operationCount = 60_000
        await withTaskGroup(of: Int.self) { group in
            for writer in 0..<2 {
                group.addTask {
                    var random = SeededRandom(seed: UInt64(writer))
                    for operation in 0..<operationCount {
                        let key = bytes("key-\(random.next(below: 4_000))")
                        let stamp = version(UInt64(operation), origin: UInt32(writer))
                        if random.next(below: 10) == 0 {
                            _ = try? store.delete(key, stamp)
                        } else {
                            _ = try? store.put(Self.uniform(UInt8(random.next(below: 256))), key, stamp)
                        }
                    }
                    return 0
                }
            }
            for reader in 0..<2 {
                group.addTask {
                    var random = SeededRandom(seed: UInt64(reader + 10))
                    var tornCount = 0
                    for operation in 0..<operationCount {
                        guard let value = store.get(bytes("key-\(random.next(below: 4_000))")) else {
                            continue
                        }
                        if value != Self.uniform(value[0]) { tornCount += 1 }
                        if operation % 1_000 == 0 { _ = store.sweep(budget: 100, at: start) }
                    }
                    return tornCount
                }
            }
            for await tornCount in group { #expect(tornCount == 0) }
        }
        store.checkInvariants()
    }

    @Test(
        "Whoever reads without a lock finds every key that is there, while the store grows, shrinks and is emptied"
    )
    func readersAmongChanges() async throws {
        // Small pages, so that some of the index come and go.
        let store = makeStore(memoryLimitInBytes: 2 << 20, shardCount: 1)
        store.forgetDeletions(upTo: version(0).timestamp)
        let expiry = WallTime(milliseconds: start.milliseconds + 1)
        let kept = (0..<200).map { bytes("kept-\($0)") }
        for (number, key) in kept.enumerated() { try store.put(Self.uniform(UInt8(number)), key, version(0)) }
        await withTaskGroup(of: Int.self) { group in
            group.addTask {
                for operation in 0..<20_000 {
                    // New keys split buckets; what expires is swept, which merges them, moves entries and gives pages back.
                    let key = bytes("passing-\(operation)")
                    _ = try? store.put(
                        Self.uniform(UInt8(operation & 255)), key, version(0), expiry: expiry)
                    let number = operation % kept.count
                    _ = try? store.put(
                        Self.uniform(UInt8(number)), kept[number], version(UInt64(operation + 1)))
                    if operation % 1_000 == 999 { _ = store.sweep(budget: .max, at: expiry) }
                }
                return 0
            }
            group.addTask {
                let other = makeStore(memoryLimitInBytes: 1 << 20)
                for _ in 0..<50 {
                    for number in 0..<100 { _ = try? other.put(bytes("v"), bytes("\(number)"), version(0)) }
                    other.removeAll()
                }
                return other.liveEntryCount
            }
            for reader in 0..<2 {
                group.addTask {
                    var wrongCount = 0
                    var batch: [[UInt8]] = []
                    for operation in 0..<40_000 {
                        let number = (operation + reader * 100) % kept.count
                        let key = kept[number]
                        if store.get(key) != Self.uniform(UInt8(number)) { wrongCount += 1 }
                        batch.append(key)
                        guard batch.count == 20 else { continue }
                        wrongCount += store.getTogether(batch).count { $0 == nil || $0?.first != $0?.last }
                        batch.removeAll()
                    }
                    return wrongCount
                }
            }
            for await wrongCount in group { #expect(wrongCount == 0) }
        }
        store.checkInvariants()
        #expect(store.statistics.evictionCount == 0)
    }

    @Test("Concurrent updates of one counter lose no increment")
    func atomicUpdates() async throws {
        let store = makeStore()
        let key = bytes("counter")
        await withTaskGroup(of: Void.self) { group in
            for _ in 0..<4 {
                group.addTask {
                    for _ in 0..<5_000 {
                        _ = try? store.update(
                            forKey: key.span, store.fingerprint(of: key.span), at: start, newValue: Span()
                        ) {
                            held, _ in
                            let next = (held?.version.timestamp.packed ?? 0) + 1
                            return .store(
                                version: Version(
                                    timestamp: HybridTimestamp(packed: next), origin: OriginTag(rawValue: 1)),
                                expiry: nil)
                        }
                    }
                }
            }
        }
        #expect(store.metadata(key)?.version.timestamp.packed == 20_000)
    }

    @Test("Whoever changes keys of many shards together finds them as others have left them together")
    func changesTogether() async {
        let store = makeStore(shardCount: 64)
        let keys = (0..<8).map { bytes("key-\($0)") }
        await withTaskGroup(of: Int.self) { group in
            for worker in 0..<4 {
                group.addTask {
                    // Some begin with the key that others end with.
                    let updates = (worker % 2 == 0 ? keys : keys.reversed()).map {
                        PlannedUpdate(key: $0)
                    }
                    var mixtureCount = 0
                    for _ in 0..<2_000 {
                        var stamps: Set<UInt64> = []
                        _ = JointUpdate(of: store).make(updates, at: start) { _, held, _ in
                            let next = (held?.version.timestamp.packed ?? 0) + 1
                            stamps.insert(next)
                            return .store(
                                version: Version(
                                    timestamp: HybridTimestamp(packed: next), origin: OriginTag(rawValue: 1)),
                                expiry: nil)
                        }
                        if stamps.count != 1 { mixtureCount += 1 }
                    }
                    return mixtureCount
                }
            }
            for await mixtureCount in group { #expect(mixtureCount == 0) }
        }
        #expect(keys.allSatisfy { store.metadata($0)?.version.timestamp.packed == 8_000 })
        store.checkInvariants()
    }

    @Test(
        "A reader sees neither an intermediate value of a joint update, nor one of its keys ahead of another")
    func readsBesideJointUpdates() async {
        let store = makeStore(shardCount: 64)
        let (first, second) = (bytes("first"), bytes("second"))
        let clock = HybridLogicalClock(maximumOffset: .zero)
        await withTaskGroup(of: Int.self) { group in
            group.addTask {
                for round in 1...20_000 {
                    let updates = [(first, "draft"), (first, "\(round)"), (second, "\(round)")].map {
                        PlannedUpdate(key: $0, newValue: bytes($1), isBlind: true)
                    }
                    _ = JointUpdate(of: store).make(updates, at: start) { _, _, _ in
                        let stamp = clock.stamp(at: start)
                        return .store(
                            version: Version(timestamp: stamp, origin: OriginTag(rawValue: 1)), expiry: nil)
                    }
                }
                return 0
            }
            group.addTask {
                var wrongCount = 0
                for _ in 0..<1_000_000 {
                    let rounds = [first, second].map { key in
                        store.get(key).map { Int(String(decoding: $0, as: UTF8.self)) ?? .max } ?? 0
                    }
                    if rounds[0] > rounds[1] { wrongCount += 1 }
                    if rounds[1] == 20_000 { break }
                }
                return wrongCount
            }
            for await wrongCount in group { #expect(wrongCount == 0) }
        }
    }

    @Test("So many shards as the stack has no room for are not locked at a time")
    func lockLimit() {
        let store = makeStore(memoryLimitInBytes: 1 << 31, shardCount: 2_048)

        #expect(JointUpdate(of: store).canLock(slotCount: 1_024))
        #expect(!JointUpdate(of: store).canLock(slotCount: 1_025))
        #expect(JointUpdate(of: makeStore(shardCount: 64)).canLock(slotCount: 16_384))
    }
}
