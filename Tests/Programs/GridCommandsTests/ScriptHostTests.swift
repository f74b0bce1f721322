import GridDeterminism
import GridReplication
import Testing

@testable import GridCommands

@Suite("Scripts at the primary of their keys")
struct ScriptHostTests {
    private let node: LoneNode
    private let client: SessionHarness

    init() throws {
        node = try LoneNode()
        node.facilities.hostScripts(.untimed)
        client = node.connect()
    }

    private func evaluate(_ script: String, _ arguments: String..., by client: SessionHarness? = nil)
        -> String
    {
        let parts = ["EVAL", script] + arguments
        return (client ?? self.client).sendRaw(
            parts.reduce("*\(parts.count)\r\n") { $0 + "$\($1.utf8.count)\r\n\($1)\r\n" })
    }

    /// The messages that were handed to the server.
    private var published: [String] {
        client.administrativeRequests.flatMap { request -> [String] in
            guard case .publishCommitted(let messages) = request else { return [] }
            return messages.map { String(decoding: $0.channel + [32] + $0.content, as: UTF8.self) }
        }
    }

    @Test("A script that reads and writes its keys takes one request")
    func oneRequest() {
        let script = "local n = redis.call('INCR', KEYS[1]) redis.call('RPUSH', KEYS[2], n) return n"

        let replies = (0..<2).map { _ in evaluate(script, "2", "{a}count", "{a}log") }

        #expect(replies == [":1\r\n", ":2\r\n"])
        #expect(client.requests.count == 2)
        #expect(client.command("LRANGE {a}log 0 -1") == "*2\r\n$1\r\n1\r\n$1\r\n2\r\n")
    }

    @Test("A script that uses the keys in a set finds them all in one run")
    func undeclaredKeys() {
        for number in 0..<300 {
            _ = client.command("SET k\(number) v") + client.command("SADD tag k\(number)")
        }
        let script = """
            local n = 0 for _, key in ipairs(redis.call('SMEMBERS', KEYS[1])) do n = n + redis.call('DEL', key) end return n
            """
        let earlierCount = client.requests.count

        #expect(evaluate(script, "1", "tag") == ":300\r\n")
        // At most the primary, the set, its members, all keys, the members again, and the commit.
        #expect(client.requests.count - earlierCount <= 6)
    }

    @Test("A script that is ended by a limit changes and publishes nothing")
    func aborted() {
        let script = "redis.call('SET', KEYS[1], 'v') redis.call('PUBLISH', 'c', 'm') while true do end"

        #expect(evaluate(script, "1", "key").hasPrefix("-ERR"))
        #expect(client.command("EXISTS key") == ":0\r\n")
        #expect(published.isEmpty)
    }

    @Test("A script that has reached a limit runs at the node of its client for ten seconds")
    func demoted() {
        let script = "while ARGV[1] do end return redis.call('INCR', KEYS[1])"
        _ = evaluate(script, "1", "key", "for ever")

        let counts = [9, 1].map { seconds in
            client.now = client.now + .seconds(seconds)
            let earlierCount = client.requests.count
            _ = evaluate(script, "1", "key")
            return client.requests.count - earlierCount
        }

        #expect(counts == [3, 1])
        #expect(client.command("GET key") == "$1\r\n2\r\n")
    }

    @Test("A script with an undeclared key takes effect once, and is not sent again")
    func undeclaredKey() {
        let script =
            "redis.call('INCR', KEYS[1]) redis.call('PUBLISH', 'c', 'm') return redis.call('INCR', 'other')"

        let replies = (0..<2).map { _ in evaluate(script, "1", "key") }

        let sent = client.requests.count {
            if case .transaction(let sent, _) = $0 { sent.script != nil } else { false }
        }
        #expect(replies == [":1\r\n", ":2\r\n"])
        #expect(client.command("GET key") == "$1\r\n2\r\n")
        #expect(published == ["c m", "c m"])
        #expect(sent == 1)
    }

    @Test("Messages are published in their order, after the changes", arguments: ["{job}done", "elsewhere"])
    func publishing(secondKey: String) {
        let script =
            "redis.call('DEL', KEYS[1]) redis.call('PUBLISH', KEYS[2], 'a') return redis.call('PUBLISH', 'c', 'b')"
        client.command("SET job held")
        client.interference = { [unowned client] _ in #expect(client.administrativeRequests.isEmpty) }

        let reply = evaluate(script, "2", "job", secondKey)

        client.interference = nil
        #expect(reply == ":0\r\n")
        #expect(published == ["\(secondKey) a", "c b"])
        #expect(client.command("EXISTS job") == ":0\r\n")
    }

    @Test("A read-only script may not publish")
    func readOnly() {
        let reply = evaluate("#!lua flags=no-writes\nreturn redis.pcall('PUBLISH', 'c', 'm')", "1", "key")

        #expect(reply == "-ERR Write commands are not allowed from read-only scripts.\r\n")
    }

    @Test("A script works on a large collection in one request", arguments: [3, 50, 400])
    func largeCollection(count: Int) {
        for start in stride(from: 0, to: 1_500, by: 100) {
            client.command("ZADD due " + (start..<start + 100).map { "\($0) m\($0)" }.joined(separator: " "))
        }
        let script = """
            for _, member in ipairs(redis.call('ZRANGE', KEYS[1], 0, ARGV[1] - 1)) do
                redis.call('ZREM', KEYS[1], member)
            end
            return redis.call('ZCARD', KEYS[1])
            """
        let earlierCount = client.requests.count

        #expect(evaluate(script, "1", "due", "\(count)") == ":\(1_500 - count)\r\n")
        #expect(client.requests.count == earlierCount + 1)
        #expect(client.command("ZRANK due m\(count)") == ":0\r\n")
    }

    @Test("The database, the protocol and the default TTL are those of the client")
    func context() {
        let client = SessionHarness(
            configuration: SessionConfiguration(defaultTimeToLive: .seconds(90)), facilities: node.facilities)
        client.node = node
        for command in ["HELLO 3", "SELECT 2"] { client.command(command) }

        #expect(evaluate("redis.call('SET', KEYS[1], 'v') return nil", "1", "key", by: client) == "_\r\n")
        #expect(client.command("TTL key") == ":90\r\n")
        #expect(self.client.command("EXISTS key") == ":0\r\n")
    }

    @Test("The rights are those of the client")
    func rights() throws {
        client.session.client.become(try User("user app on nopass ~* &news +@all -del (~tmp:* +del)"))
        let deletion = "return redis.pcall('DEL', KEYS[1])"

        #expect(evaluate(deletion, "1", "key").hasPrefix("-NOPERM"))
        #expect(evaluate(deletion, "1", "tmp:1") == ":0\r\n")
        #expect(evaluate("return redis.pcall('PUBLISH', 'other', 'm')", "1", "key").hasPrefix("-NOPERM"))
        #expect(client.requests.count == 3)
    }

    @Test("A forwarded script arrives whole or not at all")
    func encoding() throws {
        let request = RESPRequest(
            arguments: ["EVAL_RO", "return 1", "1", "k", "", "a"].map { Array($0.utf8) })
        let bytes = try ScriptRequest(request, of: client.session.client).call

        let read = ScriptCall(bytes.span)
        let call = try #require(read)

        var texts = [Array(bytes[call.code])]
        call.forEachText(in: bytes.span) { texts.append(Array(bytes[$1])) }
        #expect(texts == ["return 1", "k", "", "a"].map { Array($0.utf8) })
        #expect(call.isReadOnly && call.keyCount == 1)
        let wholeCount = bytes.indices.count { ScriptCall(bytes.span.extracting(first: $0)) != nil }
        #expect(wholeCount == 0)
    }
}
