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
        node.facilities.hostScripts(.untimed)
        client = node.connectThroughSidecar()
        client.holdsAnswers = true
    }

    @Test("Scripts of different keys run one after the other, with one request each")
    func inTurn() {
        client.pipeline(["a", "b", "c", "b"].map { "EVAL \(Self.increment) 1 \($0)" })

        #expect(client.keysUnderWay == ["a"])
        #expect(client.drain { $0 - 1 } == ":1\r\n:1\r\n:1\r\n:2\r\n")
        #expect(client.requests.count == 4)
    }

    @Test("A script waits for earlier commands, and later ones wait for it")
    func barrier() {
        client.pipeline([
            "SET a 5", "EVAL \(Self.increment) 1 b", "GET c", "EVAL \(Self.incrementOfArgument) 1 d d",
            "GET e",
        ])

        #expect(client.keysUnderWay == ["a"])
        #expect(client.drain { $0 - 1 } == "+OK\r\n:1\r\n$-1\r\n:1\r\n$-1\r\n")

        client.pipeline(["SET a 5", "EVAL \(Self.increment) 1 a"])

        #expect(client.keysUnderWay == ["a"])
        #expect(client.drain { $0 - 1 } == "+OK\r\n:6\r\n")
    }

    @Test("After a script, only commands for its own key go with it")
    func confinement() {
        client.takesChains = true
        let script = "EVAL \(Self.incrementOfArgument) 1 a a"

        client.pipeline([script, script, "GET a", "GET b", "GET a"])

        #expect(client.chains.map(\.count) == [3])
    }

    @Test("A script sees what an earlier one did to a key that it had not declared")
    func undeclaredKey() {
        client.pipeline([
            "EVAL \(Self.increment) 1 {t}a", "EVAL return·redis.call('incrby','{t}c',10) 1 {t}b",
            "EVAL \(Self.increment) 1 {t}c",
        ])

        #expect(client.drain { $0 - 1 } == ":1\r\n:10\r\n:11\r\n")
    }

    @Test("A script that has kept to its key so far may leave it for that of a later script")
    func straying() {
        client.pipeline(["a a", "a b", "b b", "a a"].map { "EVAL \(Self.incrementOfArgument) 1 \($0)" })

        #expect(client.drain { $0 - 1 } == ":1\r\n:1\r\n:2\r\n:2\r\n")
    }

    @Test("Messages are published in the order of their scripts")
    func publishing() {
        let script = "redis.call('publish','c',KEYS[1])·return·redis.call('incr',KEYS[1])"
        client.pipeline(["a", "b", "a"].map { "EVAL \(script) 1 \($0)" })

        #expect(client.drain { $0 - 1 } == ":1\r\n:1\r\n:2\r\n")
        let published = client.administrativeRequests.flatMap { request -> [String] in
            guard case .publishCommitted(let messages) = request else { return [] }
            return messages.map { String(decoding: $0.content, as: UTF8.self) }
        }
        #expect(published == ["a", "b", "a"])
    }

    @Test("A failure is the reply of its own script alone")
    func failure() {
        client.failures = [("b", .notReady)]

        client.pipeline(["a", "b", "c"].map { "EVAL \(Self.increment) 1 \($0)" })

        #expect(client.drain().split(separator: "\r\n").map { $0.prefix(1) } == [":", "-", ":"])
    }

    @Test(
        "A script that only reads leaves no write in doubt",
        arguments: [("EVAL", "-TIMEOUT"), ("EVAL_RO", "-TRYAGAIN")])
    func timeout(command: String, word: String) {
        client.failures = [("k", .timedOut(answered: 0, required: 1, silent: []))]

        client.pipeline(["\(command) return·redis.call('get',KEYS[1]) 1 k"])

        #expect(client.drain().hasPrefix(word))
    }

    @Test(
        "In whatever order answers come, the replies are those of one command after the other",
        arguments: 1...12 as ClosedRange<UInt64>, [false, true])
    func anyOrder(seed: UInt64, takesChains: Bool) throws {
        client.takesChains = takesChains
        var random = SeededRandom(seed: seed)
        // Without an interpreter the primary declines every script.
        if seed.isMultiple(of: 4) { node.replica.clients.scriptRunner = nil }
        let forms = [
            "GET K", "SET K 7", "DEL K K", "EVAL \(Self.increment) 1 K", "EVAL \(Self.increment) 1 K",
            "EVAL_RO return·redis.call('get',KEYS[1]) 1 K", "EVAL return·redis.call('lpush',KEYS[1],1) 1 K",
            "EVAL return·redis.call('del',KEYS[1]) 1 K", "EVAL return·redis.call('incr','{t}other') 1 K",
            "EVAL \(Self.increment) 2 K K", "EVAL \(Self.incrementOfArgument) 1 K K", "EVALSHA 0 1 K",
            "SELECT 1", "SELECT 0",
        ]
        let lines = (0..<200).map { _ in
            forms[random.next(below: forms.count)].split(separator: " ")
                .map { $0 == "K" ? "{t}\(random.next(below: takesChains ? 2 : 6))" : String($0) }.joined(
                    separator: " ")
        }
        let (direct, sequential) = (try LoneNode(), try LoneNode().connect())
        direct.facilities.hostScripts(.untimed)

        let replies = client.pipeline(lines) + client.drain(by: &random)

        let expected = lines.map(sequential.command).joined()
        #expect(replies == expected)
        #expect(
            direct.connect(isDirect: true).send(lines.flatMap(SessionHarness.request)) == Array(expected.utf8)
        )
    }
}
