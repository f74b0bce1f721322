import Foundation
import GridCommandLine
import GridIdentity

/// The processes that together serve one set of keys: our nodes, or a primary and its replicas.
struct ServerGroup {
    private static let settlingTimeout = Duration.seconds(120)

    /// The first is the one that a plain client knows.
    private var servers: [ServerUnderTest] = []
    private let copyCount: Int

    /// Starts a cluster of `gridcached`, and returns when all nodes agree on it and have their slots.
    init(nodes shape: ClusterShape, path: String, threadCount: Int) throws(CommandProblem) {
        copyCount = shape.copyCount
        for index in 0..<shape.nodeCount {
            let seed = index == 0 ? nil : try Self.fields(of: servers[0])["node_address"]
            let membership =
                ["--replica-count", "\(copyCount)", "--resp-cluster", "true"]
                + (seed.map { ["--seed-addrs", $0] } ?? [])
            servers.append(
                try ServerUnderTest(.gridcached, path: path) { port in
                    ServerKind.gridcached.arguments(
                        port: port, threadCount: threadCount, nodeName: "node-\(index)") + membership
                })
        }
        try wait(for: "the nodes to form a cluster") { nodes in
            nodes.allSatisfy {
                $0["ready"] == "1" && $0["live_members"] == "\(nodes.count)"
                    && $0["view_hash"] == nodes[0]["view_hash"]
            }
                && nodes.compactMap { $0["settled_slots"].flatMap { Int($0) } }.reduce(0, +) == KeySlot.count
                    * copyCount
        }
    }

    /// Starts a primary of Valkey or Redis and its replicas, and returns when they are in sync.
    init(peerWithCopies copyCount: Int, path: String) throws(CommandProblem) {
        self.copyCount = copyCount
        // Replicas sync at once and without a file, and are not dropped when they lag.
        let replication = [
            "--repl-diskless-sync-delay", "0", "--repl-diskless-load", "swapdb",
            "--client-output-buffer-limit", "replica", "0", "0", "0",
        ]
        for _ in 0..<copyCount {
            let role = servers.first.map { ["--replicaof", "127.0.0.1", "\($0.port)"] } ?? []
            servers.append(
                try ServerUnderTest(.redis, path: path) { port in
                    ServerKind.redis.arguments(port: port, threadCount: 1) + replication + role
                })
        }
        try wait(for: "the replicas to sync") {
            $0.dropFirst().allSatisfy { $0["master_link_status"] == "up" }
        }
    }

    var entryPort: UInt16 { servers[0].port }

    var processorTime: Duration { servers.map(\.processorTime).reduce(.zero, +) }

    var residentByteCount: Int { servers.map(\.residentByteCount).reduce(0, +) }

    /// The name and version of the program.
    func program() throws(CommandProblem) -> String {
        let fields = try Self.fields(of: servers[0])
        let name = fields["server_name"] ?? "redis"
        return "\(name) \(fields["\(name)_version"] ?? "")"
    }

    /// Returns when the servers hold all copies of `keyCount` keys.
    func waitForCopies(ofKeys keyCount: Int) throws(CommandProblem) {
        try wait(for: "\(copyCount) copies of \(keyCount) keys") { servers in
            let counts = servers.compactMap { $0["db0"]?.dropFirst("keys=".count).prefix(while: \.isNumber) }
            return counts.compactMap { Int($0) }.reduce(0, +) == keyCount * copyCount
        }
    }

    /// Throws if a server has exited, because the figures would then be those of a smaller group.
    func checkRunning() throws(CommandProblem) {
        guard servers.allSatisfy(\.isRunning) else { throw CommandProblem(message: "a server has exited") }
    }

    /// Polls `INFO` of all servers until `condition` holds.
    private func wait(for goal: String, until condition: ([[String: String]]) -> Bool) throws(CommandProblem)
    {
        let end = ContinuousClock.now + Self.settlingTimeout
        while !condition(try servers.map(Self.fields)) {
            guard ContinuousClock.now < end else {
                throw CommandProblem(message: "timed out waiting for \(goal)")
            }
            Thread.sleep(forTimeInterval: 0.1)
        }
    }

    private static func fields(of server: ServerUnderTest) throws(CommandProblem) -> [String: String] {
        try ServerReply(to: ["INFO"], at: server.port).fields
    }
}
