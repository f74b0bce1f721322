import GridCache
import GridCommandLine
import GridDeterminism
import GridRuntime

/// Shows what a member does while millions of its entries expire within a minute: how soon their memory is free, and how long
/// reads of others take.
struct ExpiryCommand {
    private static let entryCounts = 1_000...100_000_000
    private static let lifetime = Duration.seconds(60)
    /// How long one write may take at the most.
    private static let timeForWrite = Duration.microseconds(4)
    private static let quietTime = Duration.seconds(5)
    private static let readKeyCount = 10_000

    private var entryCount = 10_000_000
    private let clock = SystemClock()

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        entryCount = try arguments.number("--entries", in: Self.entryCounts) ?? entryCount
    }

    func run() async throws(CommandProblem) {
        var options = GridCache.Options()
        options.replicaCount = 1
        options.memoryLimitInBytes = max(256 << 20, entryCount * 400)
        do {
            let cache = try GridCache(options: options)
            try await cache.waitUntilReady()
            try await measure(cache)
            await cache.shutdown()
        } catch {
            throw CommandProblem(message: "\(error)")
        }
    }

    private func measure(_ cache: GridCache) async throws {
        let value = [UInt8](repeating: 7, count: 100)
        for number in 0..<Self.readKeyCount { try await cache.set(BenchmarkKey(-1 - number).text, to: value) }
        let emptyByteCount = cache.statistics.memoryByteCount
        let firstExpiry = clock.wall + Self.timeForWrite * entryCount + Self.quietTime
        try await fill(cache, with: value, from: firstExpiry)
        let fullByteCount = cache.statistics.memoryByteCount

        print("\(entryCount) entries that expire within a minute, and reads of others meanwhile")
        print(Table.line("second", "not expired", "still there", "MiB", "99 % of reads, ns"))
        while clock.wall < firstExpiry - Self.quietTime { try await Task.sleep(for: .milliseconds(10)) }
        for second in stride(from: 0, through: 60, by: 10) {
            let readTime = readTime(of: cache, until: firstExpiry + .seconds(second))
            let statistics = cache.statistics
            print(
                Table.line(
                    "\(second)", "\(entryCount * (60 - second) / 60)",
                    "\(statistics.entryCount - Self.readKeyCount)",
                    "\(statistics.memoryByteCount >> 20)", "\(readTime)"))
        }
        let lastExpiry = firstExpiry + Self.lifetime
        while cache.statistics.memoryByteCount > emptyByteCount + fullByteCount / 100 {
            guard clock.wall < lastExpiry + .seconds(60) else {
                throw CommandProblem(message: "the memory does not come back")
            }
            try await Task.sleep(for: .milliseconds(10))
        }
        let time = clock.wall.elapsed(since: lastExpiry)
        print("99 % of the memory was free \(time.wholeMilliseconds) ms after the last had expired")
    }

    /// Writes entries whose times end evenly over a minute.
    private func fill(
        _ cache: GridCache, with value: [UInt8], from firstExpiry: WallTime
    ) async throws {
        var random = SeededRandom(seed: 1)
        for number in 0..<entryCount {
            let expiry = firstExpiry + .milliseconds(random.next(below: 60_000))
            try await cache.set(
                BenchmarkKey(number).text, to: value,
                expiring: .at(millisecondsSince1970: Int(expiry.milliseconds)))
        }
        guard clock.wall < firstExpiry - Self.quietTime else {
            throw CommandProblem(message: "the entries were not written before the first of them expired")
        }
    }

    /// Reads until `end`; returns the nanoseconds that 99 of 100 reads took at the most.
    private func readTime(of cache: GridCache, until end: WallTime) -> UInt32 {
        var times: [UInt32] = []
        var key = 0
        while clock.wall < end {
            for number in 0..<1_000 {
                key = (key + 7_919) % Self.readKeyCount
                let name = BenchmarkKey(-1 - key).text
                let start = clock.monotonic
                let found = cache.withLocalValue(forKey: name) { $0.count }
                let time = clock.monotonic.elapsed(since: start)
                guard case .hit(100) = found else { preconditionFailure("a key that lives was not found") }
                if number % 16 == 0 { times.append(UInt32(clamping: time.wholeNanoseconds)) }
            }
        }
        times.sort()
        return times[times.count * 99 / 100]
    }
}
