import GridCommandLine
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning
import Synchronization

/// Reads a store without a lock while it is overwritten, grows and shrinks, and counts what is wrong.
///
/// It is meant to run under the thread sanitizer, too.
struct TearingCommand {
    /// So many keys always have a value.
    private static let keptKeyCount = 1_000
    /// So many more come and go, which splits and merges buckets.
    private static let passingKeyCount = 10_000

    /// Whether the reader is done.
    private final class Signal: Sendable {
        let isSet = Atomic(false)
    }

    private var readCount = 100_000_000
    private let store = ShardedStore(
        StoreConfiguration(shardCount: 2, memoryLimitInBytes: 8 << 20, hashSeed: 1))
    /// All bytes of a value are its length, so a mixture of two shows.
    private let values = (8..<72).map { [UInt8](repeating: UInt8($0), count: $0) }
    private let end = Signal()

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        readCount = try arguments.number("--reads", in: 1...100_000_000_000) ?? readCount
    }

    func run() async throws(CommandProblem) {
        for number in 0..<Self.keptKeyCount { try write(number, stamp: 1) }
        async let changes = Result { () throws(CommandProblem) in try change() }
        let (tornCount, missCount) = read()
        end.isSet.store(true, ordering: .relaxed)
        let writeCount = try await changes.get()
        store.checkInvariants()
        print(Table.line("reads", "writes", "torn values", "false misses"))
        print(Table.line("\(readCount)", "\(writeCount)", "\(tornCount)", "\(missCount)"))
        guard tornCount + missCount == 0 else { throw CommandProblem(message: "reads have gone wrong") }
    }

    private func read() -> (tornCount: Int, missCount: Int) {
        var (key, tornCount, missCount) = (BenchmarkKey(0), 0, 0)
        let keys = (0..<Self.keptKeyCount).map { BenchmarkKey($0) }
        let fingerprints = keys.map { store.fingerprint(of: $0.bytes.span) }
        for number in 0..<readCount {
            key = keys[number % keys.count]
            let visit = store.visitValue(
                forKey: key.bytes.span, fingerprints[number % keys.count], hasPassed: { _ in false }
            ) {
                if $0[0] != $0.count || $0[$0.count / 2] != $0.count || $0[$0.count - 1] != $0.count {
                    tornCount += 1
                }
            }
            if visit != .found { missCount += 1 }
        }
        return (tornCount, missCount)
    }

    /// Returns how many values it has written.
    private func change() throws(CommandProblem) -> UInt64 {
        var stamp: UInt64 = 1
        while !end.isSet.load(ordering: .relaxed) {
            for number in 0..<Self.passingKeyCount {
                stamp += 1
                try write(number % Self.keptKeyCount, stamp: stamp)
                try write(Self.keptKeyCount + number, stamp: stamp, expiry: StoreWorkbench.now + .seconds(1))
                let key = BenchmarkKey(Self.keptKeyCount + number / 2)
                // A deletion that is refused leaves a value that expires.
                _ = try? store.delete(
                    key.bytes.span, in: KeySlot(of: key.bytes.span), version: Version(stamp: stamp),
                    at: StoreWorkbench.now)
            }
            _ = store.sweep(budget: .max, at: StoreWorkbench.now + .seconds(1))
        }
        return 2 * stamp
    }

    private func write(_ number: Int, stamp: UInt64, expiry: WallTime? = nil) throws(CommandProblem) {
        let (key, value) = (BenchmarkKey(number), values[Int(stamp) % values.count])
        try store.put(value.span, forKey: key.bytes.span, stamp: stamp, expiry: expiry)
    }
}
