import GridDeterminism
import GridStore
import GridVersioning
import Testing

/// With values of up to 64 KiB, a collection grows in place from 8 KiB on, and a part has about 4 KiB.
@Suite("Collections that exceed the largest value")
struct LargeCollectionTests {
    private static let memoryLimit = 2 << 20

    private let key = bytes("key")
    private let primary = Self.make()
    private let other = Self.make()

    private static func make(memoryLimit: Int = memoryLimit) -> ShardedStore {
        let store = makeStore(memoryLimitInBytes: memoryLimit, shardCount: 2, maximumValueByteCount: 64 << 10)
        CollectionEntries(of: store).note(hasPeers: true)
        return store
    }

    private func fill(
        _ kind: CollectionKind, _ numbers: Range<Int>, key: [UInt8]? = nil, at stamp: UInt64 = 1
    )
        throws
    {
        for first in stride(from: numbers.lowerBound, to: numbers.upperBound, by: 100) {
            let addition = CollectionOperation.adding(
                members(first..<first + 100), to: kind, number: first % 7)
            let result = try primary.operate(addition, key ?? self.key, version(stamp))
            try #require(result.status == .done)
        }
    }

    private func elements(of store: ShardedStore, _ kind: CollectionKind) throws -> [[UInt8]: [UInt8]] {
        let flat = try #require(store.sent(key, .flat)).stored
        var copy = try #require(CollectionCopy(kind, flat: flat))
        return table(
            copy.carryOut(CollectionOperation.listing(kind).bytes, limit: 1 << 30).result.copiedItems,
            of: kind)
    }

    /// Fetches the primary's collection, and calls `between` after each part; returns how often the transfer began.
    @discardableResult
    private func transfer(between: () throws -> Void = {}) throws -> Int {
        var (cursor, assembly, startCount) = (
            CollectionPart.Cursor(version: nil), CollectionAssembly?.none, 0
        )
        for _ in 0..<10_000 {
            let found = CollectionPart(ofKey: key.span, at: cursor, in: primary)
            let part = try #require(found)
            let records = part.records
            if part.changes == nil {
                assembly = try CollectionAssembly(
                    ofKey: key.span, part.metadata, records: records.span, in: other, at: start)
                startCount += 1
            } else {
                try assembly?.add(part, at: start)
            }
            guard let next = part.next else { break }
            cursor = .init(version: part.metadata.version, position: next)
            try between()
        }
        while assembly?.compare(withCopyOf: key.span) == true {}
        _ = try CollectionEntries(of: other).merge(
            try #require(assembly), forKey: key.span, despiteEvictionsUpTo: .zero, at: start)
        return startCount
    }

    @Test(
        "It grows to a fifth of the memory, in pages that are at least half full",
        arguments: CollectionKind.allCases)
    func limit(kind: CollectionKind) throws {
        var (count, result) = (0, CollectionResult())
        while result.status == .done, count < 100_000 {
            result = try primary.operate(.adding(members(count..<count + 200), to: kind), key, version(1))
            if result.status == .done { count += 200 }
        }

        let byteCount = try primary.operate(CollectionOperation(.count, of: kind, .withValues), key).number
        #expect(result.status == .tooManyBytes && result.number == Self.memoryLimit / 5)
        #expect(byteCount > Self.memoryLimit / 6 && primary.statistics.arenaByteCount < byteCount * 5 / 2)
        #expect(try primary.operate(CollectionOperation(.count, of: kind), key).number == count)
        primary.checkInvariants()
    }

    @Test("It stays within a message while a member cannot fetch parts")
    func olderMember() throws {
        CollectionEntries(of: primary).note(areTransferredInParts: false)
        try fill(.set, 0..<1_200)

        let result = try primary.operate(.adding(members(2_000..<3_000), to: .set), key, version(2))

        #expect(result.status == .tooManyBytes)
        #expect(primary.sent(key) == primary.sent(key, .flat))
    }

    @Test("Random operations have the results of a model", arguments: CollectionKind.allCases)
    func model(kind: CollectionKind) throws {
        var model = CollectionModel(kind, seed: 5)
        for number in 1...1_200 as ClosedRange<UInt64> {
            model.isGrowing = number % 400 < 300
            let step = model.nextStep()
            let result = try primary.operate(step.operation, key, version(number))
            let isPresent = step.number != nil || step.items != nil || model.remove(drawn: result.copiedItems)
            try #require(isPresent, "step \(number)")
            try #require(step.number.map { $0 == result.number } ?? true, "step \(number)")
            try #require(step.items.map { $0 == result.copiedItems } ?? true, "step \(number)")
        }

        #expect(try elements(of: primary, kind) == model.elements)
        primary.checkInvariants()
    }

    @Test(
        "Its memory is reused while elements come and go, and is freed with it",
        arguments: CollectionKind.allCases)
    func churn(kind: CollectionKind) throws {
        CollectionEntries(of: primary).note(isSoleCopy: true)
        try fill(kind, 0..<2_000)
        let byteCount = primary.statistics.arenaByteCount

        for first in stride(from: 0, to: 6_000, by: 100) {
            try primary.operate(.removing(members(first..<first + 100), from: kind), key, version(2))
            try fill(kind, first + 2_000..<first + 2_100, at: 2)
        }

        #expect(try elements(of: primary, kind).count == 2_000)
        #expect(primary.statistics.arenaByteCount < 2 * byteCount)
        primary.removeAll()
        #expect(primary.statistics.arenaByteCount < 16 << 10)
        primary.checkInvariants()
    }

    @Test(
        "A reply that would exceed the largest value is refused before anything is removed",
        arguments: [
            CollectionOperation(.range, of: .sortedSet, .removes, second: -1),
            CollectionOperation(.draw, of: .set, .removes, first: 3_000),
            CollectionOperation(.list, of: .hash),
            CollectionOperation(.range, of: .list, .removes, second: -1),
            CollectionOperation(.export, of: .set),
        ])
    func longReply(operation: CollectionOperation) throws {
        let operand = operation.bytes
        let head = OperationHead(operand.span)
        let kind = try #require(head).kind
        try fill(kind, 0..<3_000)

        #expect(try primary.operate(operation, key, version(2)).status == .tooManyBytes)
        #expect(try elements(of: primary, kind).count == 3_000)
    }

    @Test(
        "A transfer yields an exact copy although the collection changes meanwhile",
        arguments: CollectionKind.allCases)
    func changing(kind: CollectionKind) throws {
        try fill(kind, 0..<3_000)
        var (model, number) = (CollectionModel(kind, seed: 7), UInt64(1))
        let reference = try #require(primary.sent(key))
        #expect(try other.merge(reference.stored, key, reference.metadata) == .lacksBase)

        let startCount = try transfer {
            for _ in 0..<3 {
                number += 1
                model.isGrowing = number % 20 < 10
                try primary.operate(model.nextStep().operation, key, version(number))
            }
        }

        #expect(startCount == 1 && number > 60)
        #expect(other.metadata(key) == primary.metadata(key))
        #expect(try elements(of: other, kind) == elements(of: primary, kind))
        if kind == .sortedSet {
            let top = CollectionOperation(.range, of: kind, .withValues, second: 500)
            #expect(try other.operate(top, key) == primary.operate(top, key))
        }
        other.checkInvariants()
    }

    @Test(
        "A transfer starts again after a change that exceeds the journal", arguments: CollectionKind.allCases)
    func restart(kind: CollectionKind) throws {
        try fill(kind, 0..<3_000)
        var isChanged = false

        let startCount = try transfer {
            guard !exchange(&isChanged, with: true) else { return }
            try primary.operate(.adding(members(5_000..<6_000), to: kind), key, version(2))
        }

        #expect(startCount == 2)
        #expect(try elements(of: other, kind) == elements(of: primary, kind))
        other.checkInvariants()
    }

    @Test("A copy takes little more memory than its records", arguments: [CollectionKind.hash, .set, .list])
    func compactCopy(kind: CollectionKind) throws {
        try fill(kind, 0..<8_000)
        let flat = try #require(primary.sent(key, .flat))

        try other.merge(flat.stored, key, flat.metadata)

        #expect(other.statistics.arenaByteCount < flat.stored.count * 3 / 2)
    }

    @Test("A long range of a sorted set is removed exactly, and stays removed at an owner that had it")
    func longRange() throws {
        let (primary, other) = (Self.make(memoryLimit: 16 << 20), Self.make(memoryLimit: 16 << 20))
        let names = (0..<10_400).map { bytes("\(100_000 + $0)") }
        for first in stride(from: 0, to: names.count, by: 400) {
            let addition = CollectionOperation.adding(
                Array(names[first..<first + 400]), to: .sortedSet, number: first / 4_000)
            try primary.operate(addition, key, version(1))
        }
        let before = try #require(primary.sent(key, .flat))
        try other.merge(before.stored, key, before.metadata)

        let removal = CollectionOperation(
            .range, of: .sortedSet, [.removes, .countsOnly], first: 100, second: -101)
        #expect(try primary.operate(removal, key, version(2)).number == 10_200)
        let after = try #require(primary.delivered(key, .changes(since: version(1))))
        try other.merge(after.stored, key, after.metadata)

        for store in [primary, other] {
            let listing = CollectionOperation(.range, of: .sortedSet, second: -1)
            #expect(try store.operate(listing, key).copiedItems == names.prefix(100) + names.suffix(100))
            #expect(try store.operate(CollectionOperation(.count, of: .sortedSet), key).number == 200)
            store.checkInvariants()
        }
    }

    @Test("A node that may not evict reports a collection that is too large for it as a lack of memory")
    func refusedCopy() throws {
        try fill(.set, 0..<8_000)
        let (reference, small) = (try #require(primary.sent(key)), Self.make(memoryLimit: 640 << 10))
        small.setEvictionPolicy(.noEviction)

        #expect(throws: StoreError.outOfMemory) { try small.merge(reference.stored, key, reference.metadata) }
    }

    @Test("The expiries of fields are transferred")
    func fieldExpiries() throws {
        try fill(.hash, 0..<3_000)
        try primary.operate(.expiring(members(0..<500), at: start + .seconds(5)), key, version(2))

        try transfer()

        let count = CollectionOperation(.count, of: .hash)
        #expect(
            try [start, start + .seconds(6)].map { try other.operate(count, key, at: $0).number } == [
                3_000, 2_500,
            ])
    }

    @Test("Copies that have diverged merge, whichever is newer", arguments: [2, 1_000] as [UInt64])
    func diverged(stamp: UInt64) throws {
        try fill(.set, 0..<3_000)
        try transfer()
        try other.operate(.adding(members([9_000]), to: .set), key, version(stamp, origin: 2))
        try primary.operate(.removing(members([0, 1]), from: .set), key, version(500))
        let reference = try #require(primary.sent(key))
        #expect(try other.merge(reference.stored, key, reference.metadata) == .lacksBase)

        try transfer()

        #expect(try Set(elements(of: other, .set).keys) == Set(members(2..<3_000) + members([9_000])))
        other.checkInvariants()
    }

    @Test(
        "Elements that an older copy has removed go, whether or not it has forgotten the removal",
        arguments: [false, true])
    func olderRemoval(isForgotten: Bool) throws {
        try fill(.set, 0..<3_000)
        try transfer()
        CollectionEntries(of: other).note(isSoleCopy: isForgotten)
        try other.operate(.removing(members(0..<2_000), from: .set), key, version(2, origin: 2))
        try primary.operate(.adding(members([9_000]), to: .set), key, version(500))

        try transfer()

        #expect(try Set(elements(of: other, .set).keys) == Set(members(2_000..<3_000) + members([9_000])))
    }

    @Test("A copy that is only behind takes the newer one's version")
    func behind() throws {
        try fill(.sortedSet, 0..<3_000)
        try transfer()
        try primary.operate(.removing(members(0..<500), from: .sortedSet), key, version(2))
        try fill(.sortedSet, 2_500..<4_000, at: 3)

        try transfer()

        #expect(other.metadata(key) == primary.metadata(key))
        #expect(try elements(of: other, .sortedSet) == elements(of: primary, .sortedSet))
    }

    @Test("Its flat form, as in a snapshot, is merged whole or refused", arguments: CollectionKind.allCases)
    func flat(kind: CollectionKind) throws {
        try fill(kind, 0..<4_000)
        let (flat, small) = (try #require(primary.sent(key, .flat)), Self.make(memoryLimit: 320 << 10))

        #expect(throws: StoreError.self) { try other.merge(flat.stored.dropLast(), key, flat.metadata) }
        #expect(throws: StoreError.self) { try small.merge(flat.stored, key, flat.metadata) }
        #expect(try other.merge(flat.stored, key, flat.metadata) == .applied)

        #expect(try elements(of: other, kind) == elements(of: primary, kind))
        for store in [other, small] { store.checkInvariants() }
    }

    @Test(
        "A list in use outlasts other keys in use, and an idle one gives way to them",
        arguments: [true, false])
    func flood(isUsed: Bool) throws {
        try fill(.list, 0..<5_000)

        for number in 0..<12_000 {
            try primary.put(noise(byteCount: 1_500, seed: 1), bytes("\(number)"), version(2))
            _ = primary.get(bytes("\(number)"))
            if isUsed { try primary.operate(CollectionOperation(.count, of: .list), key, countsAsRead: true) }
        }

        #expect((primary.metadata(key) != nil) == isUsed)
        #expect(primary.statistics.arenaByteCount <= Self.memoryLimit)
        primary.checkInvariants()
    }

    @Test("Too many of them evict each other, and so does a lower limit")
    func crowd() throws {
        for number in 0..<14 { try fill(.set, 0..<3_000, key: bytes("\(number)")) }
        #expect((Self.memoryLimit / 4...Self.memoryLimit).contains(primary.statistics.arenaByteCount))
        primary.checkInvariants()

        #expect(primary.setMemoryLimit(1 << 20, at: start))

        #expect(primary.statistics.arenaByteCount <= 1 << 20)
        primary.checkInvariants()
    }
}
