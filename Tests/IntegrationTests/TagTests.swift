import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("Tags and changes in a cluster", .serialized, SharedCluster(nodeCount: 3, copyCount: 2))
    struct TagTests {
        private func gridctl(_ arguments: String..., at node: Int) async throws -> ExternalProgram {
            try ExternalProgram(
                Built.program("gridctl").path,
                arguments + ["--address", try await SharedCluster.nodes[node].httpAddress()])
        }

        @Test("Tags that are set by RESP or HTTP are invalidated by RESP, HTTP or gridctl", arguments: 0..<3)
        func invalidation(way: Int) async throws {
            let (clients, address) = (
                try await SharedCluster.clients(), try await SharedCluster.nodes[1].httpAddress()
            )
            #expect(
                try clients[0].call("TAG.SET", "a", "1", "EX", "90", "TAGS", "x", "team/7") == .status("OK"))
            #expect(try clients[1].call("TAG.SET", "a", "2", "NX", "TAGS", "x") == .bulk(nil))
            #expect(try clients[2].call("INCR", "a") == .integer(2))
            #expect(await ask("\(address)/v1/keys/b?tags=y,team%2F7", by: "PUT", body: "v").status == 204)
            #expect(
                try clients[0].pipeline([["MULTI"], ["TAG.SET", "c", "v", "TAGS", "y"], ["EXEC"]]).last
                    == .array([.status("OK")]))
            for client in clients {
                #expect(
                    try await eventually(within: .seconds(10)) {
                        try client.call("MGET", "a", "b", "c")
                            == .array([.bulk("2"), .bulk("v"), .bulk("v")])
                    })
            }

            switch way {
            case 0: #expect(try clients[2].call("TAG.INVALIDATE", "team/7", "unused") == .status("OK"))
            case 1: #expect(await ask("\(address)/v1/tags/team%2F7", by: "DELETE").status == 204)
            default: _ = try await gridctl("invalidate", "team/7", at: 0).finish()
            }

            for client in clients {
                #expect(
                    try client.call("MGET", "a", "b", "c") == .array([.bulk(nil), .bulk(nil), .bulk("v")]))
            }
        }

        @Test("Tags follow a value through copies, scripts and transactions, at every node", arguments: 0..<3)
        func tagsFollowValues(node: Int) async throws {
            let client = try await SharedCluster.clients()[node]
            let script = "return redis.call(unpack(ARGV))"
            let commands: [[String]] = [
                ["TAG.SET", "{k}a", "1", "TAGS", "t"], ["COPY", "{k}a", "{k}copy"],
                ["COPY", "{k}a", "far copy"],
                ["COPY", "{k}a", "{k}b"], ["RENAME", "{k}b", "{k}renamed"],
                ["COPY", "{k}a", "{k}b"], ["RENAME", "{k}b", "far renamed"],
                ["COPY", "{k}a", "{k}edited"],
                ["EVAL", script, "2", "{k}edited", "{k}a", "INCR", "{k}edited"],
                ["EVAL", script, "1", "scripted", "TAG.SET", "scripted", "1", "TAGS", "t"],
                ["MULTI"], ["TAG.SET", "{k}queued", "1", "TAGS", "t"], ["INCR", "{k}queued"], ["EXEC"],
                ["COPY", "{k}a", "{k}plain"],
                ["EVAL", "redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], 'kept')", "1", "{k}plain"],
            ]
            for command in commands { _ = try client.pipeline([command]) }
            let keys = [
                "{k}a", "{k}copy", "far copy", "{k}renamed", "far renamed", "{k}edited", "scripted",
                "{k}queued",
                "{k}plain",
            ]
            #expect(
                try client.pipeline([["MGET"] + keys])
                    == [.array(["1", "1", "1", "1", "1", "2", "1", "2", "kept"].map { .bulk($0) })])

            _ = try client.call("TAG.INVALIDATE", "t")

            #expect(
                try client.pipeline([["MGET"] + keys])
                    == [.array(Array(repeating: .bulk(nil), count: 8) + [.bulk("kept")])])
        }

        @Test("Every way to delete a missing key is a change")
        func deletesOfNothing() async throws {
            let client = try await SharedCluster.nodes[1].connect()
            let watcher = try await gridctl("watch", "d/", "--count", "5", at: 0)
            _ = try await watcher.word(after: "watching")

            let replies = try client.pipeline([
                ["DEL", "d/1"], ["EXPIRE", "d/2", "0"],
                ["EVAL", "return redis.call('DEL', KEYS[1])", "1", "d/3"],
                ["EVAL", "return redis.call('UNLINK', KEYS[1], KEYS[2])", "2", "d/{4}a", "d/{4}b"],
            ])

            #expect(replies == Array(repeating: .integer(0), count: 4))
            let lines = try await watcher.finish().split(separator: "\n").dropFirst().map {
                $0.drop { $0 != " " }
            }
            #expect(lines.sorted() == ["1", "2", "3", "{4}a", "{4}b"].map { " deleted \"d/\($0)\"" })
        }

        @Test("gridctl watch prints the changes as text, and resumes at another node")
        func watch() async throws {
            let client = try await SharedCluster.nodes[2].connect()
            let watcher = try await gridctl("watch", "w/", "--values", "--count", "2", at: 0)
            let start = try await watcher.word(after: "watching")

            _ = try client.pipeline([["SET", "w/a", "\u{1B}[2J\n"], ["SET", "other", "v"], ["DEL", "w/a"]])

            let lines = try await watcher.finish().split(separator: "\n").dropFirst().map {
                $0.drop { $0 != " " }
            }
            #expect(lines == [#" stored "w/a" "\u001b[2J\n""#, #" deleted "w/a""#])
            let resumed = try await gridctl(
                "watch", "w/", "--from", String(start), "--count", "1", "-o", "json", at: 1)
            #expect(try await resumed.finish().contains(#"{"kind": "stored", "key": "w/a", "version": "#))
        }

        @Test("Wrong requests are refused with the reason")
        func refusals() async throws {
            let (client, address) = (
                try await SharedCluster.nodes[0].connect(), try await SharedCluster.nodes[0].httpAddress()
            )

            #expect(
                try client.call("TAG.SET", "k", "v", "TAGS", "")
                    == .error("ERR a tag must have 1 to 1024 bytes, not 0"))
            #expect(try client.call("TAG.SET", "k", "v", "EX", "TAGS", "t") == .error("ERR syntax error"))
            for path in ["changes", "changes?key=a&prefix=b", "changes?key=a&from=nonsense"] {
                #expect(await ask("\(address)/v1/\(path)").status == 400)
            }
            #expect(await ask("\(address)/v1/keys/k?tags=%FF", by: "PUT", body: "v").status == 400)
            #expect(try client.call("EXISTS", "k") == .integer(0))
        }
    }
}
