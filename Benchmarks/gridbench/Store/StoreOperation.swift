import GridCollections
import GridIdentity
import GridStore

#if canImport(Dispatch)
    import Dispatch
#endif

/// One thing that is done with a store, again and again.
struct StoreOperation {
    let name: String
    /// How many threads do it at the same time.
    let threadCount: Int
    /// Does it many times; returns how often.
    private let perform: @Sendable (_ bench: StoreWorkbench, _ thread: Int) -> Int

    private init(
        _ name: String, threadCount: Int = 1, _ perform: @escaping @Sendable (StoreWorkbench, Int) -> Int
    ) {
        self.name = name
        self.threadCount = threadCount
        self.perform = perform
    }

    /// What the others are compared with.
    var isReference: Bool { name == Self.all[0].name }

    static let all = [
        StoreOperation("dependent read of memory") { bench, _ in bench.readMemory() },
        StoreOperation("get, uniform") { bench, _ in bench.get(bench.uniform) },
        StoreOperation("get, not counted") { bench, _ in bench.getUncounted(bench.uniform) },
        StoreOperation("get, zipf") { bench, _ in bench.get(bench.skewed) },
        StoreOperation("get, 1,000 hot keys") { bench, _ in bench.get(bench.hot) },
        StoreOperation("get by 16, uniform") { bench, _ in bench.getTogether(bench.uniform) },
        StoreOperation("get a new array, hot") { bench, _ in bench.getArrays(bench.hot) },
        StoreOperation("borrow, hot") { bench, _ in bench.borrow(bench.hot) },
        StoreOperation("get of a missing key") { bench, _ in bench.miss() },
        StoreOperation("overwrite, uniform") { bench, _ in bench.overwrite(bench.uniform) },
        StoreOperation("overwrite, zipf") { bench, _ in bench.overwrite(bench.skewed) },
        StoreOperation("overwrite, hot") { bench, _ in bench.overwrite(bench.hot) },
        StoreOperation("YCSB A: 50 % writes") { $0.mix($0.skewed, from: $1, writeEvery: 2) },
        StoreOperation("YCSB B: 5 % writes") { $0.mix($0.skewed, from: $1, writeEvery: 20) },
        StoreOperation("YCSB A, 2 threads", threadCount: 2) { $0.mix($0.skewed, from: $1, writeEvery: 2) },
        StoreOperation("YCSB B, 2 threads", threadCount: 2) { $0.mix($0.skewed, from: $1, writeEvery: 20) },
        StoreOperation("YCSB C, 2 threads", threadCount: 2) { $0.get($0.skewed, from: $1) },
        StoreOperation("YCSB D: latest, 5 % new") { bench, _ in bench.readLatest() },
        StoreOperation("YCSB F: 50 % modified") { bench, _ in bench.readAndModify(bench.skewed) },
        StoreOperation("get, uniform, 2 threads", threadCount: 2) { $0.get($0.uniform, from: $1) },
        StoreOperation("95 % get") { $0.mix($0.uniform, from: $1, writeEvery: 20) },
        StoreOperation("95 % get, 2 threads", threadCount: 2) {
            $0.mix($0.uniform, from: $1, writeEvery: 20)
        },
        StoreOperation("50 % get") { $0.mix($0.uniform, from: $1, writeEvery: 2) },
        StoreOperation("50 % get, 2 threads", threadCount: 2) { $0.mix($0.uniform, from: $1, writeEvery: 2) },
        StoreOperation("dictionary: get, uniform") { bench, _ in bench.getFromDictionary(bench.uniform) },
        StoreOperation("dictionary: overwrite") { bench, _ in bench.overwriteInDictionary(bench.uniform) },
    ]

    /// Which operations are compared, by their names.
    static let comparisons = [
        ("get, against the dictionary", "get, uniform", "dictionary: get, uniform"),
        ("overwrite, against the dictionary", "overwrite, uniform", "dictionary: overwrite"),
        ("get by 16, against one by one", "get by 16, uniform", "get, uniform"),
        ("get without statistics and hot keys", "get, not counted", "get, uniform"),
        ("two threads against one, all get", "get, uniform, 2 threads", "get, uniform"),
        ("two threads against one, 95 % get", "95 % get, 2 threads", "95 % get"),
        ("two threads against one, 50 % get", "50 % get, 2 threads", "50 % get"),
    ]

    /// The time that a thread spends on one of them.
    func nanoseconds(on bench: StoreWorkbench) -> Double {
        guard threadCount > 1 else {
            let start = ProcessorTime.now
            let count = perform(bench, 0)
            return (ProcessorTime.now - start).inSeconds * 1e9 / Double(count)
        }
        // Time spent waiting for another thread counts too, so this takes a clock on the wall.
        let start = ContinuousClock.now
        DispatchQueue.concurrentPerform(iterations: threadCount) { thread in _ = perform(bench, thread) }
        return (ContinuousClock.now - start).inSeconds * 1e9 / Double(bench.uniform.count)
    }

    static let heading = "                             best ns  median ns  × memory read"

    func line(times: [Double], memoryRead: Double) -> String {
        name + String(repeating: " ", count: max(0, 26 - name.count)) + column(times[0].rounded(to: 1), 10)
            + column(times[times.count / 2].rounded(to: 1), 11)
            + column((times[0] / memoryRead).rounded(to: 2), 15)
    }

    private func column(_ text: String, _ width: Int) -> String {
        String(repeating: " ", count: max(1, width - text.utf8.count)) + text
    }
}
