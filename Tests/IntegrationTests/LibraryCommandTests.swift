import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite(
        "What session and lock libraries call, in a cluster", .serialized,
        SharedCluster(nodeCount: 3, copyCount: 2))
    struct LibraryCommandTests {
        @Test("WAIT reports the replica once it has the write", arguments: 0..<3)
        func waiting(node: Int) async throws {
            let clients = try await SharedCluster.clients()

            let replies = try clients[node].pipeline([["SET", "awaited", "\(node)"], ["WAIT", "1", "5000"]])

            #expect(replies == [.status("OK"), .integer(1)])
            for client in clients { #expect(try client.call("GET", "awaited") == .bulk("\(node)")) }
        }

        @Test(
            "WAIT counts on a write concern only if all writes of the connection had it", arguments: [0, 1])
        func guaranteed(replicaCount: Int) async throws {
            let client = try await SharedCluster.clients()[0]
            let first = replicaCount == 1 ? ["PING"] : ["SET", "awaited", "0"]

            let replies = try client.pipeline([
                first, ["CONCERN.SET", "ALL"], ["SET", "awaited", "1"], ["WAIT", "0", "0"],
            ])

            #expect(replies.last == .integer(replicaCount))
        }

        @Test(
            "A message to a shard channel reaches only its subscribers, also from a script", arguments: 0..<3)
        func shardChannels(node: Int) async throws {
            let (listener, sender) = (
                try await SharedCluster.clients()[0], try await SharedCluster.clients()[node]
            )
            #expect(
                try listener.call("PSUBSCRIBE", "*")
                    == .array([.bulk("psubscribe"), .bulk("*"), .integer(1)]))
            #expect(
                try listener.call("SSUBSCRIBE", "s")
                    == .array([.bulk("ssubscribe"), .bulk("s"), .integer(1)]))

            _ = try sender.call("SPUBLISH", "s", "one")
            _ = try sender.call("EVAL", "redis.call('SPUBLISH', 's', 'two')", "1", "key")
            _ = try sender.call("PUBLISH", "s", "three")

            #expect(try listener.receive() == .array(["smessage", "s", "one"].map { .bulk($0) }))
            #expect(try listener.receive() == .array(["smessage", "s", "two"].map { .bulk($0) }))
            #expect(try listener.receive() == .array(["pmessage", "*", "s", "three"].map { .bulk($0) }))
        }

        @Test(
            "Commands that store a result publish the events of Redis",
            arguments: [
                (["RENAME", "{e}from", "{e}to"], ["rename_from", "rename_to"]),
                (["RENAME", "{e}from", "far"], ["rename_from", "rename_to"]),
                (["RENAME", "{e}from", "other"], ["rename_from", "rename_to"]),
                (["RENAME", "{e}from", "third"], ["rename_from", "rename_to"]),
                (["COPY", "{e}from", "far", "REPLACE"], ["copy_to"]),
                (["SUNIONSTORE", "far", "{e}from"], ["sunionstore"]),
                (["ZUNIONSTORE", "far", "1", "{e}from"], ["zunionstore"]),
                (["SORT", "{e}from", "STORE", "far"], ["sortstore"]),
            ])
        func events(command: [String], expected: [String]) async throws {
            let (listener, sender) = (
                try await SharedCluster.clients()[0], try await SharedCluster.clients()[0]
            )
            _ = try sender.pipeline([
                ["CONFIG", "SET", "notify-keyspace-events", ""], ["SADD", "{e}from", "1"],
            ])
            _ = try sender.call("CONFIG", "SET", "notify-keyspace-events", "KA")
            _ = try listener.call("PSUBSCRIBE", "__keyspace@0__:*")

            _ = try sender.pipeline([command, ["SET", "end", "1"]])

            var words: [String] = []
            while words.last != "set", case .array(let parts) = try listener.receive(),
                case .bulk(let word?) = parts.last
            {
                words.append(word)
            }
            #expect(Array(words.dropLast()) == expected)
        }
    }
}
