import GridCollections
import GridCommandLine
import GridDeterminism
import GridIdentity
import GridSimulatedCluster
import GridSimulator
import GridStore
import GridVersioning
import Synchronization

/// A filled store, what it is compared with, and the orders in which its keys are asked for.
final class StoreWorkbench: Sendable {
    static let now = WallTime(milliseconds: 1_000_000_000_000)

    let keyCount: Int
    let store: ShardedStore
    let value: [UInt8]
    /// What filling the store took.
    let footprint: StoreFootprint
    /// Every key about once, in no order; keys that are asked for as often as Zipf's law says; a thousand keys.
    let uniform: [UInt32]
    let skewed: [UInt32]
    let hot: [UInt32]
    /// How popular the key is that is asked for, zero for the most popular one, as often as Zipf's law says.
    let ranks: [UInt32]
    let memory: MemoryWalk
    let dictionary = ShardedDictionary()
    private let latestStamp = Atomic<UInt64>(1)
    /// How many keys have been added since the store was filled.
    private let addedCount = Atomic<Int>(0)

    /// Makes a store, and orders that name `requestCount` keys each.
    ///
    /// - Precondition: `requestCount` is a power of two.
    init(keyCount: Int, valueByteCount: Int, requestCount: Int) throws(CommandProblem) {
        self.keyCount = keyCount
        value = (0..<valueByteCount).map { UInt8(truncatingIfNeeded: $0 &* 167) }
        store = ShardedStore(limitInBytes: max(1 << 26, keyCount * (valueByteCount + 100) * 2))
        footprint = try StoreFootprint(filling: store, keyCount: keyCount, with: value)
        var random = SeededRandom(seed: 1)
        uniform = (0..<requestCount).map { _ in UInt32(random.next(below: keyCount)) }
        hot = uniform.map { $0 % 1_000 }
        let zipf = ZipfTable(count: keyCount, skewPartsPerMillion: 990_000)
        var stream = KeyedRandom(seed: 1).stream(.request)
        // Ranks are spread over the keys, or neighbours in memory would be equally popular.
        let scattered = (0..<keyCount).map { UInt32($0) }.shuffled(using: &random)
        ranks = (0..<requestCount).map { _ in UInt32(zipf.draw(&stream)) }
        skewed = ranks.map { scattered[Int($0)] }
        // Made last, so that the footprint is that of the store alone.
        memory = MemoryWalk(lineCount: 1 << 22)
        for number in 0..<keyCount { dictionary.set(BenchmarkKey(number).text, to: value) }
    }

    /// The stamp after which the writes of one order count on.
    ///
    /// Threads that begin together use the same ones, so that neither is always too late.
    func firstStamp() -> UInt64 { latestStamp.load(ordering: .relaxed) }

    /// Makes the writes of the next round newer than all before.
    func finishRound() { latestStamp.add(UInt64(uniform.count), ordering: .relaxed) }

    /// The number of a key that is not there yet.
    func nextNewKey() -> Int { keyCount + addedCount.add(1, ordering: .relaxed).oldValue }

    /// The number of the latest key.
    var latestKey: Int { keyCount + addedCount.load(ordering: .relaxed) - 1 }
}

extension ShardedStore {
    /// A store as members make it who are told nothing but the limit, without compression.
    convenience init(limitInBytes: Int) {
        let shardCount = StoreConfiguration.shardCount(
            memoryLimitInBytes: limitInBytes, maximumValueByteCount: 16 << 20)
        self.init(
            StoreConfiguration(
                shardCount: shardCount, memoryLimitInBytes: limitInBytes, compressionThresholdInBytes: nil,
                hashSeed: 1))
    }

    /// Stores a value as the `stamp`-th write.
    func put(
        _ value: Span<UInt8>, forKey key: Span<UInt8>, stamp: UInt64, expiry: WallTime? = nil
    ) throws(CommandProblem) {
        do throws(StoreError) {
            _ = try store(
                value, forKey: key, in: KeySlot(of: key), version: Version(stamp: stamp), expiry: expiry,
                at: StoreWorkbench.now)
        } catch {
            throw CommandProblem(message: "the store does not take its entries: \(error)")
        }
    }
}

extension Version {
    /// The version of a write that is the `stamp`-th.
    init(stamp: UInt64) {
        self.init(timestamp: HybridTimestamp(packed: stamp), origin: OriginTag(rawValue: 1))
    }
}

/// Sixteen bytes that are made from a number whenever they are needed, as programs make their keys.
struct BenchmarkKey {
    private(set) var bytes = InlineArray<16, UInt8>(repeating: UInt8(ascii: "k"))

    init(_ number: Int) { set(to: number) }

    @inline(__always)
    mutating func set(to number: Int) {
        // A letter for each four bits, written as one word. A processor cannot read a word from single bytes that it has yet to
        // write, and would wait for the end of the request before.
        var letters = UInt64(UInt32(truncatingIfNeeded: number))
        letters = (letters | letters << 16) & 0x0000_FFFF_0000_FFFF
        letters = (letters | letters << 8) & 0x00FF_00FF_00FF_00FF
        letters = (letters | letters << 4) & 0x0F0F_0F0F_0F0F_0F0F
        // The second half of the bytes.
        unsafe withUnsafeMutableBytes(of: &bytes) {
            unsafe $0.storeBytes(
                of: (letters &+ 0x6161_6161_6161_6161).bigEndian, toByteOffset: 8, as: UInt64.self)
        }
    }

    /// The same bytes as text; they are letters.
    var text: String { String(copying: unsafe UTF8Span(unchecked: bytes.span, isKnownASCII: true)) }
}
