import GridCache
import GridCommandLine

/// Repeats a loader's local hit, or a plain read of the same bytes, for counting what one takes.
struct LoadingCommand {
    private static let calls = ["plain get", "loader hit"]
    private static let callsPerRound = 16_384

    private let calls: [String]
    private let roundCount: Int

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        calls = Self.calls.filter { $0 == arguments["--only"] ?? $0 }
        roundCount = try arguments.number("--rounds", in: 1...10_000) ?? 100
        guard !calls.isEmpty else { throw .misuse("--only takes 'plain get' or 'loader hit'") }
    }

    func run() async throws(CommandProblem) {
        let cluster = try await LoopbackCluster.start(1, replicaCount: 1)
        do {
            for call in calls {
                print(
                    Table.line(
                        call, try await nanoseconds(of: call, in: cluster.members[0]).rounded(to: 0), "ns"))
            }
        } catch {
            throw CommandProblem(message: "\(error)")
        }
        await cluster.shutDown()
    }

    private func nanoseconds(of call: String, in cache: GridCache) async throws -> Double {
        let (keys, value) = ((0..<1_024).map { BenchmarkKey($0).text }, [UInt8](repeating: 7, count: 100))
        let (expiry, isPlain) = (Expiry.after(.seconds(3_600)), call == Self.calls[0])
        let namespace = cache.namespace("users", of: [UInt8].self, expiring: expiry)
        for key in keys {
            if isPlain {
                try await cache.set(key, to: value, expiring: expiry)
            } else {
                try await namespace.set(key, to: value, tags: ["team"])
            }
        }
        try await cache.invalidate(tag: "another team")
        var byteCount = 0
        let start = ProcessorTime.now
        for _ in 0..<roundCount * Self.callsPerRound / keys.count {
            if isPlain {
                for key in keys { byteCount += try await cache.get(key)?.count ?? 0 }
            } else {
                for key in keys { byteCount += try await namespace.get(key, tags: ["team"]) { [] }.count }
            }
        }
        let callCount = roundCount * Self.callsPerRound
        precondition(byteCount == callCount * value.count, "a value is not what was stored")
        return (ProcessorTime.now - start).inSeconds * 1e9 / Double(callCount)
    }
}
