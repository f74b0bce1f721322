import Foundation
import GridCommandLine
import GridCommands
import GridIdentity

/// Measures what a join, a leave and a crash cost on large nodes, and what a client notices; Valkey moves as many entries as the join.
struct RebalanceCommand {
    private struct Phase {
        let name: String
        /// Its CPU time without what the servers take at rest, with the client.
        let extraProcessorSeconds: Double
        let seen: PacedClient.Observations

        var latencies: Latencies { Latencies(seen.latencies.isEmpty ? [.zero] : seen.latencies) }
    }

    private static let shape = ClusterShape(nodeCount: 3, copyCount: 2)
    /// Former owners begin their cleanup 11 s after the last handoff; it belongs to the cost of a join.
    private static let cleanupSeconds = 30.0
    private static let restSeconds = 15.0
    private static let limits = (p99InMilliseconds: 5.0, longestInMilliseconds: 100.0)
    /// A write that is in flight to a crashed primary is repeated only when its deadline has passed.
    private static let failoverInMilliseconds = 350.0

    private let keyCount: Int
    private let memoryInMebibytes: Int
    private let options: ServerOptions

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        keyCount = try arguments.number("--keys", in: 100_000...1_000_000_000) ?? 20_000_000
        memoryInMebibytes =
            try arguments.number("--memory", in: 64...1_000_000) ?? ServerKind.defaultMemoryInMebibytes
        options = try ServerOptions(arguments)
    }

    func run() throws(CommandProblem) {
        print("\(keyCount) keys with values of \(options.valueByteCount) bytes, 2 copies, 3 or 4 nodes")
        print(Table.line("step", "seconds", "CPU seconds", "above rest", "p99 ms", "longest ms", "errors"))
        let (phases, movedCount) = try measureNodes()
        let peer = try measurePeer(moving: movedCount)
        let share =
            (phases[0].extraProcessorSeconds + phases[1].extraProcessorSeconds) / peer.extraProcessorSeconds
        print(
            "the join has moved \(movedCount) entries, with its cleanup in \(share.rounded(to: 2)) times the peer's CPU time"
        )
        let problems = phases.compactMap { phase -> String? in
            if let error = phase.seen.errors.first { return "\(phase.name): \(error)" }
            let p99 = Self.limits.p99InMilliseconds
            let longest =
                Self.limits.longestInMilliseconds + (phase.name == "crash" ? Self.failoverInMilliseconds : 0)
            let isSlow =
                phase.latencies.microseconds(atPercentile: 99) > p99 * 1_000
                || phase.latencies.microseconds(atPercentile: 100) > longest * 1_000
            return isSlow ? "\(phase.name): p99 exceeds \(p99) ms, or a request \(longest) ms" : nil
        }
        guard problems.isEmpty else { throw CommandProblem(message: problems.joined(separator: "; ")) }
    }

    private func measureNodes() throws(CommandProblem) -> (phases: [Phase], movedCount: Int) {
        var group = try ServerGroup(
            nodes: Self.shape, path: options.nodePath, threadCount: options.threadCount,
            memoryInMebibytes: memoryInMebibytes)
        try fill(keyCount, through: Routing(slotsFrom: group.entryPort))
        let client = PacedClient(port: group.entryPort, prefix: "paced:")
        defer { client.stop() }
        let rest = loadAtRest(of: group)
        var phases = [
            try measure("join", &group, client, rest) { (group) throws(CommandProblem) in try group.addNode()
            }
        ]
        let movedCount = try group.keyCounts().last ?? 0
        phases.append(
            try measure("cleanup", &group, client, rest) { _ in
                Thread.sleep(forTimeInterval: Self.cleanupSeconds)
            }
        )
        for (name, signal) in [("leave", SIGTERM), ("crash", SIGKILL)] {
            phases.append(
                try measure(name, &group, client, rest) { (group) throws(CommandProblem) in
                    try group.removeNode(by: signal)
                })
        }
        return (phases, movedCount)
    }

    /// One primary of a Valkey Cluster gives all slots but one to another.
    private func measurePeer(moving count: Int) throws(CommandProblem) -> Phase {
        var group = try ServerGroup(
            peerCluster: ClusterShape(nodeCount: 2, copyCount: 1), primaryCount: 1, path: options.peerPath)
        try fill(count, through: Routing(port: group.entryPort))
        // The slot of this tag is 0.
        let client = PacedClient(port: group.entryPort, prefix: "{06S}")
        defer { client.stop() }
        let rest = loadAtRest(of: group)
        return try measure(group.program(), &group, client, rest) { (group) throws(CommandProblem) in
            try group.migrateSlots(1..<KeySlot.count)
        }
    }

    private func fill(_ count: Int, through routing: Routing) throws(CommandProblem) {
        try ClientLoad(
            clientCount: 1, routing: routing,
            form: RequestForm(.redis, valueByteCount: options.valueByteCount),
            ClientWorkload(keyCount: count, seed: 1)
        ).fill()
    }

    /// The CPU seconds that the servers take in a second, once the fill has settled.
    private func loadAtRest(of group: ServerGroup) -> Double {
        Thread.sleep(forTimeInterval: Self.restSeconds)
        let before = group.processorTime
        Thread.sleep(forTimeInterval: Self.restSeconds)
        return (group.processorTime - before).inSeconds / Self.restSeconds
    }

    private func measure(
        _ name: String, _ group: inout ServerGroup, _ client: PacedClient, _ loadAtRest: Double,
        _ action: (inout ServerGroup) throws(CommandProblem) -> Void
    ) throws(CommandProblem) -> Phase {
        _ = client.takeObservations()
        let (start, processorTime) = (ContinuousClock.now, group.processorTime)
        try action(&group)
        let (seconds, spent) = (
            (ContinuousClock.now - start).inSeconds, (group.processorTime - processorTime).inSeconds
        )
        let phase = Phase(
            name: name, extraProcessorSeconds: spent - loadAtRest * seconds, seen: client.takeObservations())
        let milliseconds = [99, 100].map {
            (phase.latencies.microseconds(atPercentile: $0) / 1_000).rounded(to: 1)
        }
        print(
            Table.line(
                name, seconds.rounded(to: 1), spent.rounded(to: 1),
                phase.extraProcessorSeconds.rounded(to: 1), milliseconds[0],
                milliseconds[1], "\(phase.seen.errors.count)"))
        return phase
    }
}
