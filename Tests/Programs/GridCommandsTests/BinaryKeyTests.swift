import Testing

@testable import GridCommands

@Suite("Keys of database 0 that begin like the names of other databases")
struct BinaryKeyTests {
    private let node: LoneNode

    init() throws {
        node = try LoneNode()
        _ = replies(to: ["SELECT 1", "SET k 100"], of: node.connect())
    }

    /// Sends the commands together; in them and in the replies, `~` stands for the bytes 255 and 1.
    private func replies(to commands: [String], of client: SessionHarness) -> String {
        let requests = commands.flatMap { command in
            SessionHarness.request(
                command.split(separator: "~", omittingEmptySubsequences: false).joined(separator: "~\u{1}"))
        }
        return exchange(requests, with: client)
    }

    private func exchange(_ bytes: [UInt8], with client: SessionHarness) -> String {
        let output = client.send(bytes.map { $0 == UInt8(ascii: "~") ? 0xFF : $0 })
        let text = output.filter { $0 != 1 }.map { $0 == 0xFF ? UInt8(ascii: "~") : $0 }
        return String(decoding: text, as: UTF8.self).split(separator: "\r\n").joined(separator: " ")
    }

    @Test(
        "Commands use the key of database 0, and leave that of database 1 alone",
        arguments: [
            (["GET ~k", "SET ~k 1", "GET ~k", "SETEX ~k 9 2", "INCR ~k"], "$-1 +OK $1 1 +OK :3"),
            (["MSET a 1 ~k 2", "MGET a ~k", "DEL a ~k"], "+OK *2 $1 1 $1 2 :2"),
            (["RPUSH ~k x", "BLPOP ~k 0"], ":1 *2 $3 ~k $1 x"),
            (["MULTI", "INCR ~k", "RENAME ~k a", "EXEC", "GET a"], "+OK +QUEUED +QUEUED *2 :1 +OK $1 1"),
            (["EVAL return·{KEYS[1],redis.call('incr',KEYS[1])} 1 ~k", "GET ~k"], "*2 $3 ~k :1 $1 1"),
            (["SET ~k 7", "RPUSH l k", "SORT l BY nosort GET ~*"], "+OK :1 *1 $1 7"),
            (["SET ~k 1", "MOVE ~k 1", "SELECT 1", "GET ~k"], "+OK :1 +OK $1 1"),
            (["SET ~k 1", "DBSIZE", "RANDOMKEY", "FLUSHDB", "GET ~k"], "+OK :1 $3 ~k +OK $-1"),
        ], [false, true])
    func commands(example: (commands: [String], replies: String), isDirect: Bool) {
        #expect(replies(to: example.commands, of: node.connect(isDirect: isDirect)) == example.replies)
        #expect(replies(to: ["SELECT 1", "GET k"], of: node.connect()) == "+OK $3 100")
    }

    @Test(
        "Patterns match the key, not its name",
        arguments: [
            ("*", true), ("~*", true), ("???", true), ("[^a]?k", true), ("*db0*", false), ("????*", false),
        ])
    func patterns(pattern: String, matches: Bool) {
        let keys = matches ? "*1 $3 ~k" : "*0"

        let output = replies(
            to: ["SET ~k 1", "KEYS \(pattern)", "SCAN 0 MATCH \(pattern) COUNT 99"], of: node.connect())

        #expect(output == "+OK \(keys) *2 $1 0 \(keys)")
    }

    @Test("A client of memcached has the same entry")
    func memcached() {
        let lines = "incr ~\u{1}k 1\r\ngat 0 ~\u{1}k\r\nmg /wFr b v\r\n"
        _ = replies(to: ["SET ~k 1"], of: node.connect())

        let output = exchange(Array(lines.utf8), with: node.connect(dialect: .memcached))

        #expect(output == "2 VALUE ~k 0 1 2 END VA 1 2")
    }
}
