import Foundation
import GridTestSupport
import Testing

/// What a cluster of real processes promises while its members reach each other.
///
/// Reads are local, so that reads through all nodes show every copy.
@Suite("A healthy cluster", .serialized, .timeLimit(.minutes(3)))
struct OrderingTests {
    @Suite("With room", SharedCluster(nodeCount: 5, copyCount: 2, flags: ["--read-from-primary", "false"]))
    struct RoomyTests {
        @Test("DEL through one node removes what SET has just stored through another")
        func deleteAfterSet() async throws {
            let (clients, keys) = (try await SharedCluster.clients(), numbered("deleted", count: 200))
            var deletedCount = 0

            for (turn, key) in keys.enumerated() {
                try #require(try clients[turn % 5].call("SET", key, "stale") == .status("OK"))
                if try clients[(turn + 1) % 5].call("DEL", key) == .integer(1) { deletedCount += 1 }
            }

            #expect(deletedCount == 200)
            #expect(try await lastingDifferences(from: nil, of: keys, at: clients) == 0)
        }

        @Test("EXPIRE through one node keeps what SET has just stored through another")
        func expireAfterSet() async throws {
            let (clients, keys) = (try await SharedCluster.clients(), numbered("renewed", count: 200))
            try clients[0].store("old", under: keys)
            try #require(try await lastingDifferences(from: "old", of: keys, at: clients) == 0)

            for (turn, key) in keys.enumerated() {
                try #require(try clients[turn % 5].call("SET", key, "new", "EX", "600") == .status("OK"))
                try #require(try clients[(turn + 2) % 5].call("EXPIRE", key, "900") == .integer(1))
            }

            #expect(try await lastingDifferences(from: "new", of: keys, at: clients) == 0)
        }

        @Test(
            "EXEC fails when a watched key was absent, and others have set and deleted it",
            arguments: [
                ["SET", "{w}a", "1"], ["GETDEL", "{w}a"], ["EVAL", "return 1", "1", "{w}a"],
                ["SET", "elsewhere", "1"], ["PING"],
            ])
        func watchedAbsence(command: [String]) async throws {
            let clients = try await SharedCluster.clients()
            let key = "{w}" + command.joined()

            for (turn, client) in clients.enumerated() {
                for changes in [[], [["DEL", key]], [["SET", key, "x"], ["DEL", key], ["DEL", key]]] {
                    try #require(try client.call("WATCH", key) == .status("OK"))
                    for change in changes { _ = try clients[(turn + 1) % 5].pipeline([change]) }
                    let reply = try client.pipeline([["MULTI"], command, ["EXEC"]])[2]
                    #expect((reply == .bulk(nil)) == (changes.count == 3), "\(changes) at \(turn): \(reply)")
                }
            }
        }

        @Test("Of three writes in turn through three nodes the last one stays")
        func lastWrite() async throws {
            let (clients, keys) = (try await SharedCluster.clients(), numbered("rewritten", count: 300))

            for (turn, key) in keys.enumerated() {
                for (step, value) in ["first", "second", "last"].enumerated() {
                    let client = clients[(turn + step * (1 + turn / 5 % 4)) % 5]
                    try #require(try client.call("SET", key, value) == .status("OK"))
                }
            }

            #expect(try await lastingDifferences(from: "last", of: keys, at: clients) == 0)
        }

        @Test("Every connection of a pool reads what another one has written through the same node")
        func pool() async throws {
            let pool = try await SharedCluster.nodes[0].connect(count: 4)
            var staleCount = 0

            for (turn, key) in numbered("pooled", count: 200).enumerated() {
                let (writer, reader) = (pool[turn % 4], pool[(turn + 1) % 4])
                let steps: [(change: [String], value: String?)] = [
                    (["SET", key, "1"], "1"), (["INCR", key], "2"), (["DEL", key], nil),
                ]
                for step in steps {
                    _ = try writer.pipeline([step.change])
                    if try reader.call("GET", key) != .bulk(step.value) { staleCount += 1 }
                }
            }

            #expect(staleCount == 0)
        }

        @Test("A connection reads none of the thousands of keys that it has just deleted")
        func ownDeletions() async throws {
            let (clients, keys) = (try await SharedCluster.clients(), numbered("own", count: 6_000))
            try clients[0].store("stale", under: keys)
            try #require(try await lastingDifferences(from: "stale", of: keys, at: clients) == 0)
            let groups = stride(from: 0, to: keys.count, by: 200).map { keys[$0..<$0 + 200] }

            let replies = try clients[0].pipeline(
                groups.flatMap { [["DEL"] + $0, ["MGET"] + $0.reversed()] })

            let expected: [SocketClient.Reply] = [
                .integer(200), .array(Array(repeating: .bulk(nil), count: 200)),
            ]
            #expect(replies.indices.count { replies[$0] != expected[$0 % 2] } == 0)
        }
    }

    @Suite(
        "With full memory",
        SharedCluster(
            nodeCount: 3, copyCount: 3,
            flags: [
                "--storage-max-memory-mb", "16", "--storage-max-value-mb", "1", "--storage-compression",
                "false", "--read-from-primary", "false",
            ]))
    struct FullTests {
        /// Overfills the cluster while only `reader` reads `keys`, so that the other owners evict them.
        private func keepHot(_ keys: [String], at reader: SocketClient) throws {
            let filler = String(repeating: "f", count: 8_000)
            try reader.store("old", under: keys)
            for turn in 0..<40 {
                _ = try reader.differences(from: "old", of: keys)
                try reader.store(filler, under: numbered("\(keys[0]):cold:\(turn)", count: 100))
            }
            guard case .bulk(let text?) = try reader.call("INFO", "stats") else {
                throw SocketClient.Failure("asking for statistics", code: 0)
            }
            try #require(!text.contains("evicted_keys:0\r\n"))
            try #require(try reader.differences(from: nil, of: keys) > keys.count / 2)
        }

        @Test("After DEL no node serves a key, whichever owners had evicted it")
        func deletion() async throws {
            let (clients, keys) = (try await SharedCluster.clients(), numbered("deleted", count: 150))
            try keepHot(keys, at: clients[0])

            for (turn, key) in keys.enumerated() { _ = try clients[turn % 3].call("DEL", key) }

            #expect(try await lastingDifferences(from: nil, of: keys, at: clients) == 0)
        }

        @Test("After FLUSHALL no node serves a key, whichever owners had evicted it")
        func flush() async throws {
            let (clients, keys) = (try await SharedCluster.clients(), numbered("flushed", count: 150))
            try keepHot(keys, at: clients[0])

            #expect(try clients[0].call("FLUSHALL") == .status("OK"))

            #expect(try clients[0].differences(from: nil, of: keys) == 0)
            #expect(try await lastingDifferences(from: nil, of: keys, at: clients) == 0)
        }
    }

    @Test("An MSET succeeds that sends a peer more than the 16 MiB of its outbox")
    func largeWrite() async throws {
        let cluster = SharedCluster(nodeCount: 2, copyCount: 1, flags: ["--storage-compression", "false"])
        let nodes = try await cluster.start()
        defer { withExtendedLifetime(nodes) {} }
        let (client, keys) = (try await nodes[0].connect(), numbered("large", count: 224))

        try client.store(String(repeating: "v", count: 256 << 10), under: keys)

        let lengths = try client.pipeline(keys.map { ["STRLEN", $0] })
        #expect(lengths.count { $0 == .integer(256 << 10) } == 224)
    }
}

private func numbered(_ prefix: String, count: Int) -> [String] { (0..<count).map { "\(prefix):\($0)" } }

/// How many reads at all nodes still differ from `value` once replication has had its time.
private func lastingDifferences(
    from value: String?, of keys: [String], at clients: [SocketClient]
) async throws -> Int {
    var count = 0
    try await eventually(within: .seconds(8)) {
        count = try clients.map { try $0.differences(from: value, of: keys) }.reduce(0, +)
        return count == 0
    }
    return count
}

extension SocketClient {
    fileprivate func store(_ value: String, under keys: [String]) throws {
        let replies = try pipeline([["MSET"] + keys.flatMap { [$0, value] }])
        try #require(replies == [.status("OK")])
    }

    fileprivate func differences(from value: String?, of keys: [String]) throws -> Int {
        guard case .array(let found) = try pipeline([["MGET"] + keys])[0] else { return keys.count }
        return found.count { $0 != .bulk(value) }
    }
}
