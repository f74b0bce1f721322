/// Measures what single operations on a filled store take, next to a read of memory and to an ordinary dictionary.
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

    init(_ arguments: ArraySlice<String>) throws(CommandProblem) {
        var rest = arguments
        while let option = rest.popFirst() {
            guard let value = rest.popFirst() else {
                throw CommandProblem(message: "\(option) needs a value, or is not understood")
            }
            switch option {
            case "--keys": keyCount = try Self.number(value, in: Self.keyCounts, option)
            case "--bytes": valueByteCount = try Self.number(value, in: Self.valueByteCounts, option)
            case "--rounds": roundCount = try Self.number(value, in: Self.roundCounts, option)
            case "--magnitude":
                requestCount = 1 << (try Self.number(value, in: Self.requestMagnitudes, option))
            case "--only": try select(value)
            default:
                throw CommandProblem(
                    message:
                        "'\(option)' is not understood; there are --keys, --bytes, --rounds, --magnitude and --only"
                )
            }
        }
    }

    static func number(
        _ text: String, in range: ClosedRange<Int>, _ option: String
    ) throws(CommandProblem) -> Int {
        guard let number = Int(text), range.contains(number) else {
            throw CommandProblem(
                message: "\(option) needs a number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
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
