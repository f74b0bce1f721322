import GridReplication
import Testing

@testable import GridCommands
@testable import GridNode

@Suite("Transactions whose slots move after the node has found that it is the primary of all")
struct MovedSlotsTests {
    @Test(
        "They go on under key locks",
        arguments: [
            (["MULTI", "INCR a", "INCR b", "EXEC"], "*2\r\n:6\r\n:1\r\n", "$1\r\n1\r\n"),
            (["RENAME a b"], "+OK\r\n", "$1\r\n5\r\n"),
            (["MSETNX b 7 c 8"], ":1\r\n", "$1\r\n7\r\n"),
            (
                ["EVAL return·redis.call('INCRBY',KEYS[2],redis.call('GET',KEYS[1])) 2 a b"], ":5\r\n",
                "$1\r\n5\r\n"
            ),
        ])
    func divided(lines: [String], reply: String, value: String) throws {
        let node = try LoneNode()
        let client = node.connect()
        client.command("SET a 5")
        var refusalCount = 0
        client.interference = { [unowned client] request in
            client.failures = []
            guard case .transaction(let part, _) = request, part.locking == nil, part.slots.count > 1 else {
                return
            }
            client.failures = [(String(decoding: request.key, as: UTF8.self), .notReady)]
            refusalCount += 1
        }

        let replies = lines.map { client.command($0) }

        #expect(replies.last == reply && refusalCount > 0)
        #expect(client.command("GET b") == value && node.replica.locks.isEmpty)
    }

    @Test("A node that is not ready still says so")
    func notReady() throws {
        let client = try LoneNode().connect()
        client.failures = [("a", .notReady), ("b", .notReady)]

        #expect(client.command("RENAME a b").hasPrefix("-LOADING"))
    }
}
