import GridCache
import GridCommandLine

/// Measures what an app pays for reads and writes of keys that its own member holds, through the library's interface.
struct EmbeddedCommand {
    private enum Call: String, CaseIterable {
        case copyLocalValue
        case withLocalValue
        case ownedValue
        case get
        case set
    }

    private let keys = (0..<1_000).map { BenchmarkKey($0).text }
    private let value = [UInt8](repeating: 7, count: 100)
    private static let passCount = 100

    func run() async throws(CommandProblem) {
        let cluster = try await LoopbackCluster.start(1, replicaCount: 1)
        var times = [[Double]](repeating: [], count: Call.allCases.count)
        do throws(GridCacheError) {
            _ = try await nanoseconds(of: .set, in: cluster.members[0])
            for _ in 0..<9 {
                for (index, call) in Call.allCases.enumerated() {
                    times[index].append(try await nanoseconds(of: call, in: cluster.members[0]))
                }
            }
        } catch {
            throw CommandProblem(message: "\(error)")
        }
        await cluster.shutDown()
        print("a thousand keys that are strings of 16 bytes, values of 100 bytes that expire in an hour")
        print(Table.line("call", "best ns", "median ns"))
        for (call, times) in zip(Call.allCases, times) {
            print(Table.line(call.rawValue, (times.min() ?? 0).rounded(to: 0), times.median.rounded(to: 0)))
        }
    }

    private func nanoseconds(of call: Call, in cache: GridCache) async throws(GridCacheError) -> Double {
        var buffer = value
        var byteCount = 0
        let start = ProcessorTime.now
        for _ in 0..<Self.passCount {
            for key in keys {
                switch call {
                case .copyLocalValue:
                    var target = buffer.mutableSpan
                    if case .copied(let count) = cache.copyLocalValue(forKey: key, into: &target) {
                        byteCount += count
                    }
                case .withLocalValue: _ = cache.withLocalValue(forKey: key) { byteCount += $0.count }
                case .ownedValue:
                    if let found = try await cache.ownedValue(forKey: key) { byteCount += found.count }
                case .get: byteCount += try await cache.get(key)?.count ?? 0
                case .set:
                    try await cache.set(key, to: value, expiring: .after(.seconds(3_600)))
                    byteCount += value.count
                }
            }
        }
        let callCount = Self.passCount * keys.count
        precondition(byteCount == callCount * value.count, "a value is not what was stored")
        return (ProcessorTime.now - start).inSeconds * 1e9 / Double(callCount)
    }
}
