import GridCommandLine
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// Counts how often a store that is too small has what is asked for, next to other caches of as many entries.
struct EvictionCommand {
    private static let memoryLimitInBytes = 4 << 20
    /// About how many entries of the benchmark that is.
    private static let capacity = 26_000

    func run() throws(CommandProblem) {
        print("requests of a hundred that find their key")
        print(line("", "entries", "store", "LRU", "optimum", "store - LRU"))
        for trace in RequestTrace.all(capacity: Self.capacity) {
            let (hitCount, entryCount) = try Self.replay(trace)
            let references = ReferencePolicies(trace: trace, capacity: entryCount)
            let leastRecentlyUsed = references.leastRecentlyUsedHitCount()
            let counts = [hitCount, leastRecentlyUsed, references.optimalHitCount()]
            let shares = counts.map { Double($0) * 100 / Double(trace.keys.count) }
            print(
                line(
                    trace.name, "\(entryCount)", shares[0].rounded(to: 1), shares[1].rounded(to: 1),
                    shares[2].rounded(to: 1), (shares[0] - shares[1]).rounded(to: 1)))
        }
    }

    /// Asks a store for the keys, and stores the missing ones; returns how many it had, and how many entries it holds.
    private static func replay(_ trace: RequestTrace) throws(CommandProblem) -> (Int, Int) {
        let store = ShardedStore(
            StoreConfiguration(
                memoryLimitInBytes: memoryLimitInBytes, compressionThresholdInBytes: nil, hashSeed: 1))
        let value = [UInt8](repeating: 1, count: 100)
        var key = BenchmarkKey(0)
        var hitCount = 0
        do throws(StoreError) {
            for number in trace.keys {
                key.set(to: Int(number))
                let fingerprint = store.fingerprint(of: key.bytes.span)
                if store.visitValue(forKey: key.bytes.span, fingerprint, hasPassed: { _ in false }, { _ in })
                    == .found
                {
                    hitCount += 1
                } else {
                    _ = try store.store(
                        value.span, forKey: key.bytes.span, in: fingerprint.slot, version: Version(stamp: 1),
                        at: StoreWorkbench.now)
                }
            }
        } catch {
            throw CommandProblem(message: "the store does not take its entries: \(error)")
        }
        return (hitCount, store.liveEntryCount)
    }

    private func line(_ name: String, _ columns: String...) -> String {
        name + String(repeating: " ", count: max(0, 26 - name.count))
            + columns.map { String(repeating: " ", count: max(1, 12 - $0.count)) + $0 }.joined()
    }
}
