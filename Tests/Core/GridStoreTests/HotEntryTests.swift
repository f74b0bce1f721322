import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Testing

@Suite("Entries that every owner keeps")
struct HotEntryTests {
    private let store = makeStore(memoryLimitInBytes: 1 << 20, shardCount: 1)
    private let value = noise(byteCount: 400, seed: 1)
    private var entries: HotEntries { HotEntries(of: store) }

    init() { entries.note(areReplicated: true) }

    /// Writes new keys, and reads each so often.
    private func add(_ numbers: Range<Int>, readCount: Int) throws {
        for number in numbers {
            try store.put(value, bytes("\(number)"), version(UInt64(number)))
            for _ in 0..<readCount { _ = store.get(bytes("\(number)")) }
        }
    }

    @Test("A key is reported once, at its fourth read, and not again after a rewrite")
    func report() throws {
        try add(0..<1, readCount: 3)
        #expect(entries.takeReports().isEmpty)

        for _ in 0..<10 { _ = store.get(bytes("0")) }
        #expect(entries.takeReports() == [bytes("0")])

        try store.put(value, bytes("0"), version(1))
        for _ in 0..<10 { _ = store.get(bytes("0")) }
        #expect(entries.takeReports().isEmpty)
    }

    @Test("A store without other owners reports nothing")
    func alone() throws {
        entries.note(areReplicated: false)

        try add(0..<10, readCount: 2_000)

        #expect(!entries.hasReports)
    }

    @Test("A marked entry outlasts a scan and used entries of its age, and goes once it is marked no more")
    func marked() throws {
        let hot = bytes("hot")
        var isHeld: Bool { store.metadata(forKey: hot.span, in: slot(of: hot)) != nil }
        try store.put(value, hot, version(0))
        entries.mark(hot.span, in: slot(of: hot))

        try add(0..<20_000, readCount: 0)
        try add(20_000..<21_000, readCount: 1)
        #expect(isHeld)

        try add(21_000..<40_000, readCount: 1)
        #expect(!isHeld)
        store.checkInvariants()
    }

    @Test("When most entries get a few reads, few of them are reported, but one with many reads still is")
    func threshold() throws {
        try add(0..<10_000, readCount: 4)
        _ = entries.takeReports()

        try add(10_000..<20_000, readCount: 4)
        #expect(entries.takeReports().count < 1_000)

        try add(20_000..<20_001, readCount: 300)
        #expect(entries.takeReports().contains(bytes("20000")))
    }

    @Test(
        "An evicted entry is taken back only with a stamp that covers the slot's evictions",
        arguments: [4, 6])
    func takenBack(provenStamp: UInt64) throws {
        let key = bytes("key")
        _ = store.prepareDigests(at: start)
        try store.put(value, key, version(5))
        store.evict(key.span, upTo: version(5))

        let outcome = try store.merge(
            value.span, forKey: key.span, in: slot(of: key), metadata: EntryMetadata(version: version(3)),
            despiteEvictionsUpTo: version(provenStamp).timestamp, at: start)

        #expect(outcome == (provenStamp == 6 ? .applied : .superseded))
    }
}
