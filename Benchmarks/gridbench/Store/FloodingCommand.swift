import GridCommandLine
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// Measures a store whose keys were chosen to collide, by somebody who knows everything but its seed.
struct FloodingCommand {
    private static let keyCount = 100_000

    /// Keys that all have one hash when the seed is zero: their first word is the secret that it is combined with, so a factor is zero.
    private static var chosenKeys: [[UInt8]] {
        let secret = StableHash.mix(
            StableHash.mix(StableHash.mix(0) ^ 0x5851_F42D_4C95_7F2D) &+ 0x9E37_79B9_7F4A_7C15)
        let prefix = (0..<8).map { UInt8(truncatingIfNeeded: secret >> ($0 * 8)) }
        return (0..<keyCount).map { prefix + BenchmarkKey($0).text.utf8.suffix(8) }
    }

    func run() throws(CommandProblem) {
        let (usual, chosen) = ((0..<Self.keyCount).map { Array(BenchmarkKey($0).text.utf8) }, Self.chosenKeys)
        var ratios: [Double] = []
        for seed in UInt64(1)...15 { ratios.append(try time(usual, seed: seed) / time(chosen, seed: seed)) }
        let betrayed = try time(usual, seed: 0) / time(chosen, seed: 0)
        print(
            "\(Self.keyCount) keys that were chosen to collide are written and read, in % of the usual speed")
        print(Table.line("seed is secret", "seed is known"))
        print(Table.line((ratios.median * 100).rounded(to: 0), (betrayed * 100).rounded(to: 1)))
    }

    private func time(_ keys: [[UInt8]], seed: UInt64) throws(CommandProblem) -> Double {
        let store = ShardedStore(StoreConfiguration(memoryLimitInBytes: 256 << 20, hashSeed: seed))
        let start = ProcessorTime.now
        for key in keys { try store.put(key.span, forKey: key.span, stamp: 1) }
        for key in keys
        where store.value(forKey: key.span, store.fingerprint(of: key.span), at: StoreWorkbench.now) != key {
            throw CommandProblem(message: "a value is not what was stored")
        }
        return (ProcessorTime.now - start).inSeconds
    }
}
