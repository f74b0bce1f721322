import GridDeterminism
import GridNode
import GridReplication
import Testing

@testable import GridCommands

@Suite("Pipelined scripts for other nodes")
struct PipelinedScriptTests {
    private static let increment = "return·redis.call('incr',KEYS[1])"
    private static let incrementOfArgument = "return·redis.call('incr',ARGV[1])"

    private let node: LoneNode
    private let client: SessionHarness

    init() throws {
        node = try LoneNode()
        node.facilities.hostScripts(SessionConfiguration())
        client = node.connectThroughSidecar()
        client.holdsAnswers = true
    }

    /// Has a script run once on a key of its own.
    private func prove(_ script: String) {
        #expect(client.pipeline(["EVAL \(script) 1 first first"]) + client.drain() == ":1\r\n")
    }

    @Test(
        "Scripts of different keys are under way together once the script has kept to its key, with one request each"
    )
    func together() {
        client.pipeline(["a", "b", "c", "b"].map { "EVAL \(Self.increment) 1 \($0)" })
        #expect(client.keysUnderWay == ["a"])

        client.answerDispatched(at: 0)
        #expect(client.wait(.zero) == ":1\r\n")
        #expect(client.keysUnderWay == ["b", "c"])

        #expect(client.drain { $0 - 1 } == ":1\r\n:1\r\n:2\r\n")
        #expect(client.requests.count == 4)
    }

    @Test("A script runs beside earlier commands, and any later command but a script waits for it")
    func barrier() {
        prove(Self.increment)

        client.pipeline(["SET a 5", "EVAL \(Self.increment) 1 b", "EVAL \(Self.increment) 1 a", "GET c"])

        #expect(client.keysUnderWay == ["a", "b"])
        #expect(client.drain { $0 - 1 } == "+OK\r\n:1\r\n:6\r\n$-1\r\n")
    }

    @Test("A script sees what an earlier one did to a key that it had not declared")
    func undeclaredKey() {
        prove(Self.increment)

        client.pipeline([
            "EVAL \(Self.increment) 1 {t}a", "EVAL return·redis.call('incrby','{t}c',10) 1 {t}b",
            "EVAL \(Self.increment) 1 {t}c",
        ])

        #expect(client.drain { $0 - 1 } == ":1\r\n:10\r\n:11\r\n")
    }

    @Test(
        "A script that first leaves its key beside others is refused only if a later one has used the key that it needs",
        arguments: [("other", ":1"), ("b", "-BUSY")])
    func overtaken(needed: String, reply: String) {
        prove(Self.incrementOfArgument)

        client.pipeline(["a \(needed)", "b b", "a a"].map { "EVAL \(Self.incrementOfArgument) 1 \($0)" })

        let replies = client.drain { $0 - 1 }.split(separator: "\r\n").map { $0.prefix { $0 != " " } }
        #expect(replies == [reply[...], ":1", ":1"])
        // From now on it runs alone.
        #expect(
            client.pipeline(["a b", "b b"].map { "EVAL \(Self.incrementOfArgument) 1 \($0)" })
                + client.drain()
                == ":2\r\n:3\r\n")
    }

    @Test("Messages are published in the order of their scripts")
    func publishing() {
        let script = "redis.call('publish','c',KEYS[1])·return·redis.call('incr',KEYS[1])"
        prove(script)

        client.pipeline(["a", "b", "a"].map { "EVAL \(script) 1 \($0)" })

        #expect(client.drain { $0 - 1 } == ":1\r\n:1\r\n:2\r\n")
        let published = client.administrativeRequests.flatMap { request -> [String] in
            guard case .publishCommitted(let messages) = request else { return [] }
            return messages.map { String(decoding: $0.content, as: UTF8.self) }
        }
        #expect(published == ["first", "a", "b", "a"])
    }

    @Test("A failure is the reply of its own script alone")
    func failure() {
        prove(Self.increment)
        client.failures = [("b", .notReady)]

        client.pipeline(["a", "b", "c"].map { "EVAL \(Self.increment) 1 \($0)" })

        #expect(client.drain().split(separator: "\r\n").map { $0.prefix(1) } == [":", "-", ":"])
    }

    @Test(
        "In whatever order answers come, the replies are those of one command after the other",
        arguments: 1...12 as ClosedRange<UInt64>)
    func anyOrder(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        // Without an interpreter the primary declines every script.
        if seed.isMultiple(of: 4) { node.replica.clients.scriptRunner = nil }
        let forms = [
            "GET K", "SET K 7", "DEL K K", "EVAL \(Self.increment) 1 K", "EVAL \(Self.increment) 1 K",
            "EVAL_RO return·redis.call('get',KEYS[1]) 1 K", "EVAL return·redis.call('lpush',KEYS[1],1) 1 K",
            "EVAL return·redis.call('del',KEYS[1]) 1 K", "EVAL return·redis.call('incr','{t}other') 1 K",
            "EVAL \(Self.increment) 2 K K", "EVALSHA 0 1 K", "SELECT 1", "SELECT 0",
        ]
        let lines = (0..<200).map { _ in
            forms[random.next(below: forms.count)].split(separator: " ")
                .map { $0 == "K" ? "{t}\(random.next(below: 6))" : String($0) }.joined(separator: " ")
        }
        let (direct, sequential) = (try LoneNode(), try LoneNode().connect())
        direct.facilities.hostScripts(SessionConfiguration())

        let replies = client.pipeline(lines) + client.drain { random.next(below: $0) }

        let expected = lines.map(sequential.command).joined()
        #expect(replies == expected)
        #expect(
            direct.connect(isDirect: true).send(lines.flatMap(SessionHarness.request)) == Array(expected.utf8)
        )
    }
}
