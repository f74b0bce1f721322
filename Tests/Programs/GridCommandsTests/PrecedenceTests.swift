import GridDeterminism
import GridNode
import GridReplication
import Testing

@testable import GridCommands

@Suite("The order of a pipeline across keys")
struct PrecedenceTests {
    private let node: LoneNode
    private let client: SessionHarness
    /// Another connection, as of a pool.
    private let other: SessionHarness

    init() throws {
        node = try LoneNode()
        node.facilities.hostScripts(.untimed)
        (client, other) = (node.connectThroughSidecar(), node.connect())
        client.holdsAnswers = true
    }

    /// Answers all requests except those for `key`, the latest first.
    private func answerAll(except key: String) {
        for _ in 0..<100 {
            guard let index = client.keysUnderWay.lastIndex(where: { $0 != key }) else { return }
            client.answerDispatched(at: index)
            _ = client.wait(.zero)
        }
    }

    @Test(
        "A change of a lock waits for the earlier commands of other keys",
        arguments: [
            "DEL lock", "UNLINK lock", "GETDEL lock", "PEXPIRE lock 0", "SET lock free", "GETSET lock free",
            "DELIFEQ lock mine", "DEL lock more", "EVAL return·redis.call('del',KEYS[1]) 1 lock",
        ], ["SET data 1", "GET data"])
    func release(command: String, earlier: String) {
        other.command("SET lock mine NX")

        client.pipeline([earlier, command])
        answerAll(except: "data")
        let before = other.command("GET lock")
        let replies = client.drain()

        #expect(before == "$4\r\nmine\r\n")
        #expect(other.command("GET lock") != before)
        #expect(!replies.contains("\r\n-"))
    }

    @Test(
        "A key is a lock however it was taken and renewed",
        arguments: [
            ["SETNX lock 1", "EXPIRE lock 9"], ["SET lock 1 NX EX 9", "SET lock 2 XX EX 9"],
            ["SETNX lock 1", "GETSET lock 2"], ["MSETNX lock 1 more 1"], ["MULTI", "SETNX lock 1", "EXEC"],
            ["EVAL return·redis.call('set',KEYS[1],1,'NX','PX',9000) 1 lock"],
        ])
    func taking(commands: [String]) {
        for command in commands { other.command(command) }

        client.pipeline(["SET data 1", "DEL lock"])
        answerAll(except: "data")

        #expect(other.command("EXISTS lock") == ":1\r\n")
        #expect(client.drain() == "+OK\r\n:1\r\n")
    }

    @Test("Plain changes of different keys overlap, with one request each")
    func plain() {
        other.command("MSET b 1 c 1 d 1")

        client.pipeline(["DEL d", "SET a 1", "SET b 2", "EXPIRE c 9", "HSET e f 1", "SADD g 1", "LPOP h"])

        #expect(client.keysUnderWay == ["d", "a", "b", "c", "e", "g", "h"])
        #expect(client.drain { $0 - 1 } == ":1\r\n+OK\r\n+OK\r\n:1\r\n:1\r\n:1\r\n$-1\r\n")
        #expect(client.requests.count == 7)
    }

    @Test(
        "Removals wait for the other changes before them, and then overlap",
        arguments: ["DEL x", "HDEL x f", "SREM x f", "ZREM x f"])
    func removal(command: String) {
        client.pipeline(["SET a 1", command, "SET b 1", "DEL y"])
        #expect(client.keysUnderWay == ["a", "b"])

        var replies = ""
        for _ in 0..<2 {
            client.answerDispatched(at: 0)
            replies += client.wait(.zero)
        }

        #expect(client.keysUnderWay == ["x", "y"])
        #expect(replies + client.drain() == "+OK\r\n:0\r\n+OK\r\n:0\r\n")
    }

    @Test(
        "A push waits for the commands before it, and later ones pass it",
        arguments: ["RPUSH q 1", "LPUSH q 1", "ZADD q 1 a", "ZINCRBY q 1 a"])
    func push(command: String) {
        client.pipeline(["SET a 1", command, "SET b 1"])
        let first = client.keysUnderWay
        client.answerDispatched(at: 0)
        _ = client.wait(.zero)

        #expect([first, client.keysUnderWay] == [["a", "b"], ["b", "q"]])
    }

    @Test("The pushes of a producer form one chain once their payloads are stored")
    func producer() {
        client.takesChains = true
        client.pipeline((0..<3).flatMap { ["SET p\($0) x", "RPUSH q \($0)"] })

        for index in (0..<3).reversed() { _ = client.answerChain(at: index) }

        #expect(client.chains.map(\.count) == [3])
    }

    @Test("A push does not join a chain ahead of another key's change")
    func chainEnd() {
        client.takesChains = true

        client.pipeline(["RPUSH q 0", "SET p x", "RPUSH q 1"])

        #expect(client.chains.map(\.count) == [1, 1])
    }

    @Test(
        "Nothing runs before an attempt to take a lock",
        arguments: ["SET lock 1 NX PX 900", "SETNX lock 1", "HSETNX lock f 1", "EVAL return·1 1 lock"])
    func attempt(command: String) {
        client.pipeline([command, "GET data", "SET more 1"])
        let first = client.keysUnderWay
        client.answerDispatched(at: 0)
        _ = client.wait(.zero)

        #expect([first, client.keysUnderWay] == [["lock"], ["data", "more"]])
    }

    @Test(
        "In whatever order answers come, the replies are those of one command after the other",
        arguments: 1...8 as ClosedRange<UInt64>, [false, true])
    func anyOrder(seed: UInt64, takesChains: Bool) throws {
        var random = SeededRandom(seed: seed)
        let forms = ["SETNX k", "SET k", "SET k", "GETSET k", "APPEND k", "RPUSH q", "EXPIRE k", "LREM q 0"]
        let lines = (0..<300).map { _ in
            let words = forms[random.next(below: forms.count)].split(separator: " ").map(String.init)
            return ([words[0], words[1] + "\(random.next(below: 4))"] + words[2...] + ["7"]).joined(
                separator: " ")
        }
        client.takesChains = takesChains

        let replies = client.pipeline(lines) + client.drain(by: &random)

        #expect(replies == lines.map(try LoneNode().connect().command).joined())
    }
}
