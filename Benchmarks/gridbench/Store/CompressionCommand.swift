import GridCommandLine
import GridStore

/// Measures what compression saves and costs for values of the user's own, one in each line of the input.
struct CompressionCommand {
    func run() throws(CommandProblem) {
        let values = Array(AnyIterator { readLine().map { Array($0.utf8) } }.prefix(1_000_000))
        guard !values.isEmpty else { throw CommandProblem(message: "give a value in each line of the input") }
        print("\(values.count) values of \(values.joined().count / values.count) bytes on average")
        print(Table.line("compression", "bytes for each", "ns to write", "ns to read"))
        for (name, threshold, trainsDictionary) in [
            ("none", nil, false), ("usual", 512, false), ("dictionary", 512, true),
        ] {
            let configuration = StoreConfiguration(
                shardCount: 1, memoryLimitInBytes: 4 << 30, compressionThresholdInBytes: threshold,
                trainsDictionary: trainsDictionary, hashSeed: 1)
            try measure(values, in: ShardedStore(configuration), as: name)
        }
    }

    private func measure(_ values: [[UInt8]], in store: ShardedStore, as name: String) throws(CommandProblem)
    {
        let keys = values.indices.map { BenchmarkKey($0) }
        let start = ProcessorTime.now
        for (key, value) in zip(keys, values) { try store.put(value.span, forKey: key.bytes.span, stamp: 1) }
        let middle = ProcessorTime.now
        let foundCount = keys.count {
            store.value(forKey: $0.bytes.span, store.fingerprint(of: $0.bytes.span), at: StoreWorkbench.now)
                != nil
        }
        let times = [middle - start, ProcessorTime.now - middle].map {
            ($0.inSeconds * 1e9 / Double(keys.count)).rounded(to: 0)
        }
        print(Table.line(name, "\(store.statistics.accountedByteCount / foundCount)", times[0], times[1]))
    }
}
