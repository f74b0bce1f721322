import GridCache
import GridCommandLine

/// Members of one cluster in this process, which talk to each other over loopback.
struct LoopbackCluster {
    let members: [GridCache]

    static func start(_ count: Int, replicaCount: Int, _ change: (inout GridCache.Options) -> Void = { _ in })
        async throws(CommandProblem) -> LoopbackCluster
    {
        var members: [GridCache] = []
        do {
            for _ in 0..<count {
                var options = GridCache.Options()
                options.replicaCount = replicaCount
                options.memoryLimitInBytes = 256 << 20
                options.ioThreadCount = 1
                change(&options)
                if let first = members.first { options.seeds = [first.address] }
                let member = try GridCache(options: options)
                try await member.waitUntilReady()
                members.append(member)
            }
            for _ in 0..<3_000 where !members.allSatisfy({ $0.statistics.liveMemberCount == count }) {
                try await Task.sleep(for: .milliseconds(10))
            }
            // The slots are placed a moment after everybody is known, and then handed over.
            try await Task.sleep(for: .seconds(1))
        } catch {
            throw CommandProblem(message: "the cluster does not start: \(error)")
        }
        return LoopbackCluster(members: members)
    }

    func shutDown() async {
        for member in members { await member.shutdown() }
    }
}
