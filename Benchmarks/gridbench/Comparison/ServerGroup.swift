import Foundation
import GridCommandLine
import GridIdentity

/// The processes that together serve one set of keys: our nodes, a primary and its replicas, or a Valkey Cluster.
struct ServerGroup {
    private static let settlingTimeout = Duration.seconds(600)

    /// Replicas sync at once and without a file, and are not dropped when they lag.
    private static let replication = [
        "--repl-diskless-sync-delay", "0", "--repl-diskless-load", "swapdb", "--client-output-buffer-limit",
        "replica", "0", "0", "0",
    ]

    /// The first is the one that a plain client knows.
    private var servers: [ServerUnderTest] = []
    private let copyCount: Int
    private var node: (path: String, threadCount: Int, memoryInMebibytes: Int) = ("", 0, 0)
    /// Further flags of each node.
    private var nodeArguments: [String] = []
    private var startedCount = 0
    private var folder: TemporaryFolder?
    /// That of the nodes that have ended.
    private var pastProcessorTime = Duration.zero

    /// Starts a cluster of `gridcached`, and returns when all nodes agree on it and have their slots.
    init(
        nodes shape: ClusterShape, path: String, threadCount: Int,
        memoryInMebibytes: Int = ServerKind.defaultMemoryInMebibytes, arguments: [String] = []
    )
        throws(CommandProblem)
    {
        copyCount = shape.copyCount
        (node, nodeArguments) = ((path, threadCount, memoryInMebibytes), arguments)
        for _ in 0..<shape.nodeCount { try startNode() }
        try waitForNodes()
    }

    /// Starts another node, and returns when it has its slots.
    mutating func addNode() throws(CommandProblem) {
        try startNode()
        try waitForNodes()
    }

    /// Ends the second node, and returns when the others have its slots.
    mutating func removeNode(by signal: Int32) throws(CommandProblem) {
        pastProcessorTime += servers.remove(at: 1).stop(by: signal)
        try waitForNodes()
    }

    private mutating func startNode() throws(CommandProblem) {
        let seed = servers.isEmpty ? nil : try Self.fields(of: servers[0])["node_address"]
        let membership =
            ["--replica-count", "\(copyCount)", "--resp-cluster", "true"] + nodeArguments
            + (seed.map { ["--seed-addrs", $0] } ?? [])
        let (node, name) = (node, "node-\(startedCount)")
        servers.append(
            try ServerUnderTest(.gridcached, path: node.path) { port in
                ServerKind.gridcached.arguments(
                    port: port, threadCount: node.threadCount, nodeName: name,
                    memoryInMebibytes: node.memoryInMebibytes)
                    + membership
            })
        startedCount += 1
    }

    private func waitForNodes() throws(CommandProblem) {
        try wait(for: "the nodes to form a cluster") { nodes in
            // A new node is ready before the placement changes, while the others' slots still add up.
            nodes.allSatisfy {
                $0["ready"] == "1" && $0["live_members"] == "\(nodes.count)"
                    && $0["view_hash"] == nodes[0]["view_hash"] && $0["synced_slots"] != "0"
            }
                && nodes.compactMap { $0["synced_slots"].flatMap { Int($0) } }.reduce(0, +) == KeySlot.count
                    * copyCount
        }
    }

    /// Starts a primary of Valkey or Redis and its replicas, and returns when they are in sync.
    init(peerWithCopies copyCount: Int, path: String) throws(CommandProblem) {
        self.copyCount = copyCount
        for _ in 0..<copyCount {
            let role = servers.first.map { ["--replicaof", "127.0.0.1", "\($0.port)"] } ?? []
            servers.append(
                try ServerUnderTest(.redis, path: path) { port in
                    ServerKind.redis.arguments(port: port, threadCount: 1) + Self.replication + role
                })
        }
        try wait(for: "the replicas to sync") {
            $0.dropFirst().allSatisfy { $0["master_link_status"] == "up" }
        }
    }

    /// Starts a Valkey Cluster whose first `primaryCount` servers share the slots; the next ones are their replicas, and the rest is empty.
    init(peerCluster shape: ClusterShape, primaryCount: Int, path: String) throws(CommandProblem) {
        copyCount = shape.copyCount
        let folder = FileManager.default.temporaryDirectory.appending(path: "gridbench-\(UUID())").path
        guard unsafe mkdir(folder, 0o700) == 0 else {
            throw CommandProblem(message: "cannot create \(folder)")
        }
        self.folder = TemporaryFolder(path: folder)
        for index in 0..<shape.nodeCount {
            let bus = try ClientSocket.reservePort()
            defer { close(bus.descriptor) }
            let server = try ServerUnderTest(.redis, path: path) { port in
                ServerKind.redis.arguments(port: port, threadCount: 1) + Self.replication + [
                    "--cluster-enabled", "yes", "--cluster-port", "\(bus.port)", "--cluster-node-timeout",
                    "600000",
                    "--dir", folder, "--cluster-config-file", "\(index).conf",
                ]
            }
            if index < primaryCount {
                let bounds = [index, index + 1].map { $0 * KeySlot.count / primaryCount }
                _ = try ServerReply(
                    to: ["CLUSTER", "ADDSLOTSRANGE", "\(bounds[0])", "\(bounds[1] - 1)"], at: server.port)
            }
            // Gossip alone takes minutes with so long a timeout.
            for other in servers {
                _ = try ServerReply(
                    to: ["CLUSTER", "MEET", "127.0.0.1", "\(server.port)", "\(bus.port)"], at: other.port)
            }
            servers.append(server)
        }
        try wait(for: "the cluster to form", asking: ["CLUSTER", "SHARDS"]) {
            $0.allSatisfy { $0.elements.count == shape.nodeCount }
        }
        for index in primaryCount..<primaryCount * copyCount {
            _ = try ServerReply(
                to: ["CLUSTER", "REPLICATE", try id(of: index % primaryCount)], at: servers[index].port)
        }
        try wait(for: "the cluster to serve", asking: ["CLUSTER", "INFO"]) {
            $0.allSatisfy { $0.fields["cluster_state"] == "ok" }
        }
        try wait(for: "the replicas to sync") {
            $0.allSatisfy { $0["master_link_status", default: "up"] == "up" }
        }
    }

    /// Moves slots from the first server of a Valkey Cluster to the second, and returns when the first has dropped them.
    func migrateSlots(_ slots: Range<Int>) throws(CommandProblem) {
        let keyCount = try keyCounts()[0]
        _ = try ServerReply(
            to: [
                "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "\(slots.lowerBound)", "\(slots.upperBound - 1)",
                "NODE", try id(of: 1),
            ],
            at: entryPort)
        try wait(for: "the slots to move") { Self.keyCount(in: $0[0]) < keyCount / 10 }
    }

    private func id(of index: Int) throws(CommandProblem) -> String {
        try ServerReply(to: ["CLUSTER", "MYID"], at: servers[index].port).text ?? ""
    }

    /// How many keys each server holds.
    func keyCounts() throws(CommandProblem) -> [Int] { try servers.map(Self.fields).map(Self.keyCount) }

    private static func keyCount(in fields: [String: String]) -> Int {
        fields["db0"].flatMap { Int($0.dropFirst("keys=".count).prefix(while: \.isNumber)) } ?? 0
    }

    var entryPort: UInt16 { servers[0].port }

    var ports: [UInt16] { servers.map(\.port) }

    var processIdentifiers: [pid_t] { servers.map(\.processIdentifier) }

    /// A field of `INFO` at each server.
    func values(of field: String) throws(CommandProblem) -> [String?] {
        try servers.map(Self.fields).map { $0[field] }
    }

    /// The most that any one server has had.
    var peakResidentByteCount: Int { servers.map(\.peakResidentByteCount).max() ?? 0 }

    var processorTime: Duration { servers.map(\.processorTime).reduce(pastProcessorTime, +) }

    var residentByteCount: Int { servers.map(\.residentByteCount).reduce(0, +) }

    var mappedResidentByteCount: Int { servers.map(\.mappedResidentByteCount).reduce(0, +) }

    /// The name and version of the program.
    func program() throws(CommandProblem) -> String {
        let fields = try Self.fields(of: servers[0])
        let name = fields["server_name"] ?? "redis"
        return "\(name) \(fields["\(name)_version"] ?? "")"
    }

    /// Returns when the servers hold all copies of `keyCount` keys.
    func waitForCopies(ofKeys keyCount: Int) throws(CommandProblem) {
        try wait(for: "\(copyCount) copies of \(keyCount) keys") { servers in
            servers.map(Self.keyCount).reduce(0, +) == keyCount * copyCount
        }
    }

    /// Throws if a server has exited, because the figures would then be those of a smaller group.
    func checkRunning() throws(CommandProblem) {
        guard servers.allSatisfy(\.isRunning) else { throw CommandProblem(message: "a server has exited") }
    }

    /// Polls `INFO` of all servers until `condition` holds.
    private func wait(for goal: String, until condition: ([[String: String]]) -> Bool) throws(CommandProblem)
    {
        try wait(for: goal, asking: ["INFO"]) { condition($0.map(\.fields)) }
    }

    private func wait(for goal: String, asking command: [String], until condition: ([ServerReply]) -> Bool)
        throws(CommandProblem)
    {
        let end = ContinuousClock.now + Self.settlingTimeout
        // The polls cost the servers CPU time, which a measurement of a long wait would count.
        var pause = 0.1
        while !condition(
            try servers.map { (server) throws(CommandProblem) in try ServerReply(to: command, at: server.port)
            })
        {
            guard ContinuousClock.now < end else {
                throw CommandProblem(message: "timed out waiting for \(goal)")
            }
            Thread.sleep(forTimeInterval: pause)
            pause = min(pause * 1.2, 1)
        }
    }

    private static func fields(of server: ServerUnderTest) throws(CommandProblem) -> [String: String] {
        try ServerReply(to: ["INFO"], at: server.port).fields
    }
}

/// A folder that is removed with this object.
private final class TemporaryFolder {
    private let path: String

    init(path: String) { self.path = path }

    // What cannot be removed stays among the system's temporary files.
    deinit { try? FileManager.default.removeItem(atPath: path) }
}
