import GridDeterminism
import GridStore
import GridVersioning
import Testing

/// A store of one shard, and the size of the value that each key was last given.
private struct SizedValues {
    static let limitInBytes = 16 << 20
    private static let content = noise(byteCount: 40_000, seed: 1)

    let store = makeStore(memoryLimitInBytes: limitInBytes, shardCount: 1, maximumValueByteCount: 1 << 20)
    private(set) var sizes: [Int] = []
    private var random = SeededRandom(seed: 1)
    private var clock: UInt64 = 0

    /// A size whose logarithm is spread about evenly over so many doublings from `least`.
    mutating func size(from least: Int, doublingCount: Int) -> Int {
        let floor = least << random.next(below: doublingCount)
        return floor + random.next(below: floor)
    }

    mutating func anyKey() -> Int { random.next(below: sizes.count) }

    mutating func put(_ size: Int, under number: Int) throws {
        if number == sizes.count { sizes.append(size) } else { sizes[number] = size }
        clock += 1
        try store.put(Self.value(number, size), bytes("\(number)"), version(clock))
    }

    /// Writes new keys, with `percentage` of the limit in all.
    mutating func add(percentage: Int, _ size: (inout Self) -> Int) throws {
        var missing = Self.limitInBytes / 100 * percentage
        while missing > 0 {
            let next = size(&self)
            try put(next, under: sizes.count)
            missing -= next
        }
    }

    mutating func delete(_ numbers: some Sequence<Int>) throws {
        clock += 1
        for number in numbers { try store.delete(bytes("\(number)"), version(clock)) }
    }

    /// The bytes of the values that are held, each of which has to be intact.
    var heldByteCount: Int {
        store.checkInvariants()
        return sizes.indices.reduce(0) { sum, number in
            guard let held = store.stored(bytes("\(number)")), !held.metadata.isTombstone else { return sum }
            #expect(held.stored == Self.value(number, sizes[number]))
            return sum + sizes[number]
        }
    }

    /// How much of the counted memory is values.
    var percentage: Int { heldByteCount * 100 / store.statistics.accountedByteCount }

    private static func value(_ number: Int, _ size: Int) -> [UInt8] {
        Array(content[(number % 1_000)...].prefix(size))
    }
}

@Suite("Values of mixed sizes")
struct MixedSizeTests {
    @Test(
        "They take little more than their bytes, in a store that is nearly empty or full",
        arguments: [25, 200])
    func dense(percentage: Int) throws {
        var values = SizedValues()

        try values.add(percentage: percentage) { $0.size(from: 64, doublingCount: 8) }

        #expect(values.percentage >= 92)
    }

    @Test("Overwrites with other sizes leave few gaps in a full store")
    func overwrites() throws {
        var values = SizedValues()
        try values.add(percentage: 120) { $0.size(from: 64, doublingCount: 8) }

        for _ in 0..<2 * values.sizes.count {
            try values.put(values.size(from: 64, doublingCount: 8), under: values.anyKey())
        }

        #expect(values.percentage >= 92)
    }

    @Test("When all values come to have one size, the gaps of the former ones go", arguments: [1_000, 6_600])
    func oneSize(size: Int) throws {
        var values = SizedValues()
        try values.add(percentage: 100) { $0.size(from: 256, doublingCount: 5) }

        for number in values.sizes.indices.reversed() { try values.put(size, under: number) }
        try values.add(percentage: 100) { _ in size }

        #expect(values.percentage >= 92)
    }

    @Test(
        "Gaps that are shorter than every value are used before anything is evicted or refused",
        arguments: [EvictionPolicy.standard, .noEviction])
    func shortGaps(policy: EvictionPolicy) throws {
        var values = SizedValues()
        values.store.setEvictionPolicy(policy)
        try values.add(percentage: 78) {
            ($0.sizes.count.isMultiple(of: 2) ? 1_000 : 3_000) + $0.size(from: 512, doublingCount: 1)
        }
        try values.delete(stride(from: 0, to: values.sizes.count, by: 2))
        let kept = values.heldByteCount

        try values.add(percentage: 27) { _ in 20_000 }

        #expect(values.heldByteCount >= kept + SizedValues.limitInBytes / 100 * 27)
        #expect(values.store.statistics.accountedByteCount <= SizedValues.limitInBytes)
    }

    @Test("The sweep frees the memory between the values that deletions have left")
    func deletions() throws {
        var values = SizedValues()
        try values.add(percentage: 80) { $0.size(from: 256, doublingCount: 5) }
        try values.delete(values.sizes.indices.filter { !$0.isMultiple(of: 10) })

        for _ in 0..<2 { values.store.sweepRound(at: start) }

        #expect(values.percentage >= 55)
    }
}
