import Foundation
import GridTestSupport
import Testing

/// Beside ``GridcachedTests``, because processes that wait for each other leave half of the machine idle.
@Suite("Several nodes", .serialized, .timeLimit(.minutes(2)))
struct ClusterTests {
    @Test("What is written through one node is read through the others", arguments: Proof.Kind.allCases)
    func replication(kind: Proof.Kind) async throws {
        let proof = try await Proof(kind)
        let nodes = try await Self.cluster(proving: proof, writeTimeout: Self.burstTimeout)
        defer { withExtendedLifetime(nodes) {} }
        let clients = try await Self.clients(of: nodes)
        let keys = (0..<300).map { "key:\($0)" }

        let writes = try clients[0].pipeline(keys.map { ["SET", $0, $0] })
        #expect(writes == Array(repeating: .status("OK"), count: keys.count))
        for client in clients { #expect(try await Self.holds(keys, client)) }

        let deletion = try clients[1].call("DEL", keys[0])
        #expect(deletion == .integer(1))
        let isGone = try await eventually(within: .seconds(10)) {
            try clients[2].call("GET", keys[0]) == .bulk(nil)
        }
        #expect(isGone)
        #expect(try clients[0].call("FLUSHALL") == .status("OK"))
        let isEmpty = try await eventually(within: .seconds(10)) {
            try clients.allSatisfy { try $0.call("EXISTS", keys[1], keys[299]) == .integer(0) }
        }
        #expect(isEmpty)
    }

    @Test(
        "Nothing acknowledged is lost when a node is killed, and it gets its data back when it restarts",
        arguments: Proof.Kind.allCases)
    func crash(kind: Proof.Kind) async throws {
        let proof = try await Proof(kind)
        var nodes = try await Self.cluster(proving: proof)
        defer { withExtendedLifetime(nodes) {} }
        let writer = Writer(to: try await nodes[0].clientPort(), prefix: "load")
        #expect(await eventually(within: .seconds(20)) { writer.acknowledgedCount > 200 })

        nodes[2].send(SIGKILL)
        try await nodes[0].waitFor("member.died", "member=gamma")
        let countAtDeath = writer.acknowledgedCount
        #expect(await eventually(within: .seconds(20)) { writer.acknowledgedCount > countAtDeath + 200 })
        let keys = await writer.stop()

        for client in try await Self.clients(of: Array(nodes[..<2])) {
            #expect(try await Self.holds(keys, client))
        }

        nodes[2] = try ServerProcess.node(
            "gamma", seeds: [try await nodes[0].peerAddress()], proving: proof)
        try await nodes[2].waitFor("node.ready", within: .seconds(30))
        let client = try await nodes[2].connect()
        #expect(try await Self.holds(keys, client))
        // Each of three owns everything, so the restarted node has a copy of each key of its own in the end.
        let hasAll = try await eventually(within: .seconds(30)) {
            guard case .bulk(let text?) = try client.call("INFO", "keyspace") else { return false }
            return text.contains("keys=\(keys.count),")
        }
        #expect(hasAll)
    }

    @Test(
        "A node that is told to stop answers its clients until it leaves the cluster, and their writes stay",
        arguments: Proof.Kind.allCases)
    func leave(kind: Proof.Kind) async throws {
        let proof = try await Proof(kind)
        let nodes = try await Self.cluster(proving: proof, writeTimeout: Self.burstTimeout)
        defer { withExtendedLifetime(nodes) {} }
        let clients = try await Self.clients(of: nodes)
        let keys = (0..<200).map { "last:\($0)" }
        #expect(
            try clients[1].pipeline(keys.map { ["SET", $0, $0] }) == keys.map { _ in .status("OK") })
        let writer = Writer(to: try await nodes[1].clientPort(), prefix: "later")
        #expect(await eventually(within: .seconds(20)) { writer.acknowledgedCount > 200 })

        nodes[1].send(SIGTERM)

        #expect(try await nodes[1].waitForExit() == 0)
        let laterKeys = await writer.stop()
        #expect(writer.refusals == [])
        for other in [nodes[0], nodes[2]] {
            try await other.waitFor("member.left", "member=beta")
            #expect(other.line("member.died", ["member=beta"]) == nil)
        }
        for client in [clients[0], clients[2]] {
            #expect(try await Self.holds(keys + laterKeys, client))
        }
    }

    @Test(
        "A rolling restart loses nothing, even with one copy of each key", arguments: Proof.Kind.allCases)
    func rollingRestart(kind: Proof.Kind) async throws {
        let proof = try await Proof(kind)
        var nodes = try await Self.cluster(copies: 1, proving: proof, writeTimeout: Self.burstTimeout)
        defer { withExtendedLifetime(nodes) {} }
        let keys = (0..<500).map { "rolling:\($0)" }
        let writer = try await nodes[0].connect()
        let failure = try writer.pipeline(keys.map { ["SET", $0, $0] }).first { $0 != .status("OK") }
        #expect(failure == nil)

        for (index, name) in ["alpha", "beta", "gamma"].enumerated() {
            nodes[index].send(SIGTERM)
            #expect(try await nodes[index].waitForExit() == 0)

            let other = nodes[(index + 1) % 3]
            let client = try await other.connect()
            #expect(try await Self.holds(keys, client), "after \(name) left")
            nodes[index] = try ServerProcess.node(
                name, seeds: [try await other.peerAddress()], proving: proof, "--replica-count", "1")
            try await nodes[index].waitFor("node.ready", within: .seconds(30))
            try await other.waitFor("member.replaced", "member=\(name)")
        }
        for client in try await Self.clients(of: nodes) { #expect(try await Self.holds(keys, client)) }
    }

    @Test("A rolling restart of five nodes under load loses no write, and no read misses")
    func rollingRestartUnderLoad() async throws {
        let names = ["alpha", "beta", "gamma", "delta", "epsilon"]
        var nodes = try await Self.cluster(names, writeTimeout: Self.burstTimeout)
        defer { withExtendedLifetime(nodes) {} }
        let known = (0..<200).map { "known:\($0)" }
        let stored = try await nodes[0].connect().pipeline(known.map { ["SET", $0, $0] })
        try #require(stored.first { $0 != .status("OK") } == nil)
        for client in try await Self.clients(of: nodes) { try #require(try await Self.holds(known, client)) }
        var written = known

        for (index, name) in names.enumerated() {
            let other = nodes[(index + 1) % names.count]
            let (writer, reader) = (
                Writer(to: try await other.clientPort(), prefix: name), try await other.connect()
            )
            func read(until isDone: () -> Bool) async throws -> Bool {
                try await eventually(within: .seconds(30)) {
                    let replies = try reader.pipeline(known.map { ["GET", $0] })
                    let missed = zip(known, replies).filter { $1 == .bulk(nil) }.map(\.0)
                    try #require(missed == [], "while \(name) restarts; the log is:\n\(other.log)")
                    return isDone()
                }
            }
            nodes[index].send(SIGTERM)
            try #require(try await read { nodes[index].exitStatus == 0 })
            nodes[index] = try ServerProcess.node(name, seeds: [try await other.peerAddress()])
            try #require(try await read { nodes[index].line("node.ready", []) != nil })
            written += await writer.stop()
        }

        #expect(written.count > known.count)
        #expect(try await Self.holds(written, nodes[0].connect()))
    }

    @Test("A client that knows the owners is redirected once when it reads, if the operator wants that")
    func redirection() async throws {
        func start(_ name: String, seeds: [String]) throws -> ServerProcess {
            try ServerProcess.node(
                name, seeds: seeds, "--replica-count", "1", "--resp-cluster", "true",
                "--resp-cluster-redirect", "true")
        }
        let first = try start("alpha", seeds: [])
        let second = try start("beta", seeds: [try await first.peerAddress()])
        try await second.waitFor("node.ready", "members=2")
        let (client, port) = (try await second.connect(), try await first.clientPort())
        func redirections(_ command: String, _ rest: String...) throws -> [String] {
            try (0..<50).flatMap { try client.pipeline([[command, "key:\($0)"] + rest]) }.compactMap {
                reply in
                if case .error(let text) = reply, text.hasPrefix("MOVED ") { text } else { nil }
            }
        }

        #expect(try redirections("GET") == [])
        _ = try client.call("CLUSTER", "NODES")
        #expect(try redirections("SET", "value") + redirections("WATCH") == [])
        #expect(try redirections("GET").map { $0.hasSuffix(" 127.0.0.1:\(port)") } == [true])
    }

    @Test("Of two processes with one name the one that started later wins, and the other one ends")
    func duplicateName() async throws {
        let nodes = try await Self.cluster()
        defer { withExtendedLifetime(nodes) {} }
        let rival = try ServerProcess.node("beta", seeds: [try await nodes[0].peerAddress()])
        try await rival.waitFor("node.ready", within: .seconds(30))

        #expect(try await nodes[1].waitForExit(within: .seconds(40)) == 3)

        let line = try #require(nodes[1].line("node.replaced", ["error", "node=beta"]))
        #expect(try line.field("winner_address") == (try await rival.peerAddress()))
        #expect(rival.exitStatus == nil)
    }

    @Test("A node of another cluster is turned away, and the log says so")
    func otherCluster() async throws {
        let node = try ServerProcess.node("solo")
        try await node.waitFor("node.ready")

        let stranger = try ServerProcess.node(
            "stranger", seeds: [try await node.peerAddress()], "--cluster-name", "elsewhere")

        try await node.waitFor(
            "link.refused", "reason=other_cluster", "node=stranger", "cluster=elsewhere")
        try await stranger.waitFor("node.refused", within: .seconds(30))
        #expect(stranger.line("node.ready", []) == nil)
        #expect(node.line("member.joined", []) == nil)
    }

    // MARK: Support

    /// The writes of a pipeline share one timeout, and debug builds on a busy machine take a second for some hundred.
    private static let burstTimeout = "5s"

    /// Starts nodes and waits until each knows all.
    private static func cluster(
        _ names: [String] = ["alpha", "beta", "gamma"], copies: Int = 3, proving proof: Proof? = nil,
        writeTimeout: String = "1s"
    ) async throws -> [ServerProcess] {
        func start(_ name: String, seeds: [String]) throws -> ServerProcess {
            try ServerProcess.node(
                name, seeds: seeds, proving: proof, "--replica-count", "\(copies)", "--write-timeout",
                writeTimeout)
        }
        let first = try start(names[0], seeds: [])
        let seed = try await first.peerAddress()
        let nodes = try [first] + names.dropFirst().map { try start($0, seeds: [seed]) }
        for node in nodes {
            try await node.waitFor("node.ready", within: .seconds(30))
            let client = try await node.connect()
            let knowsAll = try await eventually(within: .seconds(30)) {
                guard case .bulk(let text?) = try client.call("INFO", "gridcache") else { return false }
                return text.contains("live_members:\(names.count)\r\n")
            }
            try #require(knowsAll, "the log is:\n\(node.log)")
        }
        return nodes
    }

    private static func clients(of nodes: [ServerProcess]) async throws -> [SocketClient] {
        var clients: [SocketClient] = []
        for node in nodes { clients.append(try await node.connect()) }
        return clients
    }

    /// Whether a node gives each key its own name as value, now or soon.
    private static func holds(_ keys: [String], _ client: SocketClient) async throws -> Bool {
        try await eventually(within: .seconds(20)) {
            try client.pipeline(keys.map { ["GET", $0] }) == keys.map { .bulk($0) }
        }
    }
}
