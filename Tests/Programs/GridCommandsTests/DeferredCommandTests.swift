import GridReplication
import GridVersioning
import Testing

@testable import GridCommands

@Suite("Transactions with commands that do more than use keys")
struct DeferredCommandTests {
    private static let others = [
        "PUBLISH news x", "SELECT 0", "KEYS *", "DBSIZE", "RANDOMKEY", "SCAN 0", "TIME", "INFO", "UNWATCH",
        "CLIENT SETNAME app", "CONFIG GET save", "SUBSCRIBE news", "OBJECT FREQ a", "SCRIPT LOAD return·1",
    ]

    private func execute(_ commands: [String], by client: SessionHarness) -> String {
        for command in ["MULTI"] + commands { client.command(command) }
        return client.command("EXEC")
    }

    @Test("A watched key that changes at the last moment stops all of it", arguments: others, [1, 16])
    func watched(other: String, primaryCount: Int) throws {
        let node = try LoneNode()
        let (client, rival) = (try node.connectElsewhere(primaryCount: primaryCount), node.connect())
        for command in ["SET a 1", "WATCH a"] { client.command(command) }
        client.interference = { [unowned client] _ in
            client.interference = nil
            rival.command("SET a 7")
        }

        #expect(execute(["SET audit 1", other, "SET a 2"], by: client) == "*-1\r\n")

        #expect(client.command("MGET a audit") == "*2\r\n$1\r\n7\r\n$-1\r\n")
        #expect(client.administrativeRequests.isEmpty)
        #expect(client.command("CLIENT GETNAME") == "$-1\r\n")
    }

    @Test("All changes are made in one request", arguments: others)
    func oneRequest(other: String) throws {
        let client = try LoneNode().connect()

        let reply = execute(["INCR a", other, "INCR b", "INCR a"], by: client)

        #expect(reply.hasPrefix("*4\r\n:1\r\n"))
        #expect(reply.hasSuffix("\r\n:1\r\n:2\r\n"))
        #expect(client.requests.count(where: \.isUpdate) == 1)
    }

    @Test(
        "SELECT applies to the later commands, and stays",
        arguments: ["SET a two", "EVAL redis.call('set','a','two') 0"])
    func selection(write: String) throws {
        let client = try LoneNode().connectElsewhere(primaryCount: 16)

        let reply = execute(["SET a zero", "SELECT 2", write, "SELECT 99", "GET a"], by: client)

        #expect(reply.hasPrefix("*5\r\n+OK\r\n+OK\r\n"))
        #expect(reply.hasSuffix("\r\n-ERR DB index is out of range\r\n$3\r\ntwo\r\n"))
        #expect(client.sendRaw("GET a\r\nSELECT 0\r\nGET a\r\n") == "$3\r\ntwo\r\n+OK\r\n$4\r\nzero\r\n")
    }

    @Test("Listings and counts see the changes before them, and not those after them")
    func listings() throws {
        let client = try LoneNode().connect()
        client.command("SET old 1")

        let reply = execute(
            ["DEL old", "RANDOMKEY", "SET new 1", "KEYS *", "DBSIZE", "RANDOMKEY", "SET late 1"], by: client)

        #expect(reply == "*7\r\n:1\r\n$-1\r\n+OK\r\n*1\r\n$3\r\nnew\r\n:1\r\n$3\r\nnew\r\n+OK\r\n")
    }

    @Test(
        "A listing names a key that its run has found, once, whatever the members say",
        arguments: [nil, 0, 1])
    func foundKey(namingPage: Int?) throws {
        let (key, cursor) = (Array("a".utf8), try #require(KeyCursor(rawValue: 1 << 16 | 1)))
        let version = Version(timestamp: HybridTimestamp(packed: 1), origin: OriginTag(rawValue: 1))
        let copy = EntryCopy(
            FoundEntry(value: [], version: version, expiry: nil), ofKey: key, keepsEdits: false)
        var (listings, listed) = (KeyListings(), [[UInt8]]())

        for page in 0..<2 {
            var found = ClusterQueryResults(
                keys: page == namingPage ? [key] : [], next: page == 0 ? cursor : nil)
            _ = listings.amend(
                &found, of: .list(from: page == 0 ? nil : cursor, limit: 10), by: [copy], of: [key]
            ) { _ in 0 }
            listed += found.keys
        }

        #expect(listed == [key])
    }

    @Test("Messages are published in their order, also around a script")
    func messageOrder() throws {
        let client = try LoneNode().connect()

        _ = execute(["PUBLISH c 1", "EVAL redis.call('publish','c','2') 0", "PUBLISH c 3"], by: client)

        let contents = client.administrativeRequests.flatMap { request -> [ChannelMessage] in
            if case .publishCommitted(let messages) = request { return messages }
            return if case .publish(let message) = request { [message] } else { [] }
        }.map { String(decoding: $0.content, as: UTF8.self) }
        #expect(contents == ["1", "2", "3"])
    }

    @Test(
        "What cannot be atomic is refused before anything changes",
        arguments: [
            ["SET a 2", "FLUSHDB"], ["FLUSHALL", "SET a 2"], ["SET a 2", "TAG.INVALIDATE t"],
            ["FLUSHDB", "SELECT 1", "FLUSHDB"], ["CONCERN.SET ALL", "SET a 2"], ["HELLO 3", "SET a 2"],
        ])
    func refusal(commands: [String]) throws {
        let client = try LoneNode().connect()
        client.command("SET a 1")

        #expect(execute(commands, by: client).hasPrefix("-EXECABORT Transaction discarded because of: '"))

        #expect(client.command("GET a") == "$1\r\n1\r\n")
    }

    @Test(
        "A transaction that is committed after its client has gone still has its messages",
        arguments: ["PUBLISH c 1", "EVAL redis.call('publish','c','1') 0"])
    func owedMessages(command: String) throws {
        let node = try LoneNode()
        let client = node.connect()
        for line in ["MULTI", "DEL a", command] { client.command(line) }
        let exec = SessionHarness.request("EXEC")
        client.session.receive(exec.span)

        var messages: [ChannelMessage] = []
        for _ in 0..<2 where messages.isEmpty {
            guard case .performAll(let requests) = client.session.next(at: client.now) else { break }
            client.session.resume(with: requests.map { node.answer($0, at: client.now) })
            messages = client.session.takeOwedMessages()
        }

        #expect(messages.map(\.content) == [Array("1".utf8)])
    }

    @Test("A flush is executed if it is the only change")
    func flush() throws {
        let client = try LoneNode().connect()
        client.command("SET a 1")

        #expect(execute(["FLUSHDB", "DBSIZE", "PUBLISH c x"], by: client) == "*3\r\n+OK\r\n:0\r\n:0\r\n")
    }
}
