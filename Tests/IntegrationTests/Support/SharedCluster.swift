import Foundation
import GridTestSupport
import Testing

/// A trait that starts one settled cluster for all tests of a suite, and ends it afterwards.
struct SharedCluster: SuiteTrait, TestScoping {
    /// The nodes of the current suite.
    @TaskLocal static var nodes: [ServerProcess] = []

    let nodeCount: Int
    let copyCount: Int
    var flags: [String] = []

    /// A new connection to each node of the current suite.
    static func clients() async throws -> [SocketClient] {
        var clients: [SocketClient] = []
        for node in nodes { clients.append(try await node.connect()) }
        return clients
    }

    func provideScope(
        for test: Test, testCase: Test.Case?,
        performing function: @concurrent @Sendable () async throws -> Void
    ) async throws {
        let nodes = try await start()
        try await Self.$nodes.withValue(nodes) { try await function() }
    }

    /// Starts the nodes, and waits until each has received all slots that it owns.
    func start() async throws -> [ServerProcess] {
        var nodes = [try node(0, joining: [])]
        let seed = try await nodes[0].peerAddress()
        nodes += try (1..<nodeCount).map { try node($0, joining: ["--seed-addrs", seed]) }
        var isSynced = false
        for _ in 0..<600 where !isSynced {
            try await Task.sleep(for: .milliseconds(100))
            var counts: [Int] = []
            for node in nodes { counts.append(try await syncedSlotCount(at: node)) }
            isSynced = !counts.contains(0) && counts.reduce(0, +) == 16_384 * copyCount
        }
        try #require(isSynced, "the log is:\n\(nodes[0].log)")
        return nodes
    }

    /// The timeouts are long, so that a busy machine does not count as a fault.
    private func node(_ number: Int, joining: [String]) throws -> ServerProcess {
        try ServerProcess(
            [
                "--local-node-id", "node-\(number)", "--local-address", "127.0.0.1:0",
                "--resp-bind-addr", "127.0.0.1:0", "--http-bind-addr", "127.0.0.1:0",
                "--virtual-nodes", "16",
                "--replica-count", "\(copyCount)", "--gossip-interval", "50ms", "--suspect-timeout", "20s",
                "--read-timeout", "8s", "--write-timeout", "8s",
            ] + joining + flags)
    }

    /// Zero while the node misses a member or a slot.
    private func syncedSlotCount(at node: ServerProcess) async throws -> Int {
        let lines = await GridcachedTests.ask(try await node.httpAddress() + "/metrics").text
            .split(separator: "\n")
        func number(_ name: String) -> Int {
            lines.first { $0.hasPrefix("gridcache_\(name) ") }?.split(separator: " ").last
                .flatMap { Int($0) } ?? 0
        }
        let isComplete =
            number(#"members{state="alive"}"#) == nodeCount
            && number("owned_slots") == number("synced_slots")
        return isComplete ? number("synced_slots") : 0
    }
}
