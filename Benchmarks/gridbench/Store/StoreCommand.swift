import GridCommandLine

/// Measures what single operations on a filled store take, next to a read of memory and to an ordinary dictionary.
///
/// Keys have 16 bytes and are generated for each request. The baselines are a dependent read of memory, and
/// 64 Swift dictionaries with a lock each.
struct StoreCommand {
    private var keyCount = 1_000_000
    private var valueByteCount = 100
    private var roundCount = 5
    private var requestCount = 1 << 20
    private var operations = StoreOperation.all

    private static let keyCounts = 1_000...10_000_000
    private static let valueByteCounts = 1...65_536
    private static let roundCounts = 1...1_000
    /// Binary logarithms of how many requests there may be in a round.
    private static let requestMagnitudes = 4...24

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        keyCount = try arguments.number("--keys", in: Self.keyCounts) ?? keyCount
        valueByteCount = try arguments.number("--bytes", in: Self.valueByteCounts) ?? valueByteCount
        roundCount = try arguments.number("--rounds", in: Self.roundCounts) ?? roundCount
        if let magnitude = try arguments.number("--magnitude", in: Self.requestMagnitudes) {
            requestCount = 1 << magnitude
        }
        for text in arguments.values(of: "--only") { try select(text) }
    }

    private mutating func select(_ text: String) throws(CommandProblem) {
        operations.removeAll { !$0.name.contains(text) && !$0.isReference }
        guard !operations.contains(where: { $0.name.contains(text) }) else { return }
        throw CommandProblem(message: "no operation has '\(text)' in its name")
    }

    /// In turn, because a machine is not equally fast all the time: what is compared ran at about the same time.
    func run() throws(CommandProblem) {
        let bench = try StoreWorkbench(
            keyCount: keyCount, valueByteCount: valueByteCount, requestCount: requestCount)
        print("\(keyCount) keys of 16 bytes, values of \(valueByteCount) bytes")
        print(bench.footprint.line)
        var times = [[Double]](repeating: [], count: operations.count)
        for _ in 0..<roundCount {
            for (index, operation) in operations.enumerated() {
                times[index].append(operation.nanoseconds(on: bench))
            }
        }
        let memoryRead = times[0].min() ?? 1
        print(StoreOperation.heading)
        for (operation, times) in zip(operations, times) {
            print(operation.line(times: times.sorted(), memoryRead: memoryRead))
        }
        guard operations.count == StoreOperation.all.count else { return }
        print("\nhow many times as fast, as the median of the rounds")
        for (title, faster, slower) in StoreOperation.comparisons {
            let rates = [faster, slower].flatMap { name in
                zip(operations, times).filter { $0.0.name == name }.map { operation, times in
                    times.map { Double(operation.threadCount) / $0 }
                }
            }
            print("\(zip(rates[0], rates[1]).map { $0 / $1 }.median.rounded(to: 2))  \(title)")
        }
        print("\n" + bench.latencyLine())
    }
}
