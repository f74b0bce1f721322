import Testing

@testable import GridCommands

@Suite("Keys that clients keep in their own memory")
struct TrackingTests {
    private let harness = SessionHarness()

    init() { harness.command("HELLO 3") }

    /// What a client is told when `key` has changed.
    private func invalidation(of key: String) -> String {
        ">2\r\n$10\r\ninvalidate\r\n*1\r\n$\(key.utf8.count)\r\n\(key)\r\n"
    }

    private func tracked(by commands: String...) -> [String] {
        let count = harness.trackedKeys.count
        for command in commands { harness.command(command) }
        return harness.trackedKeys[count...].map { String(decoding: $0.key, as: UTF8.self) }
    }

    @Test("From CLIENT TRACKING ON on, the keys of commands that read are tracked")
    func everything() {
        #expect(tracked(by: "GET a") == [])
        #expect(harness.command("CLIENT TRACKING ON") == "+OK\r\n")
        #expect(tracked(by: "GET a", "MGET b c", "SET d 1", "PING") == ["a", "b", "c"])
        #expect(tracked(by: "EVAL return·redis.call('get',KEYS[1]) 1 e") == ["e"])
        #expect(tracked(by: "MULTI", "GET f", "INCR g", "EXEC") == ["f"])
        #expect(tracked(by: "CLIENT TRACKING OFF", "GET a") == [])
    }

    @Test("A client chooses for each command what it keeps, or what not")
    func choices() {
        #expect(
            tracked(by: "CLIENT TRACKING ON OPTIN", "GET a", "CLIENT CACHING YES", "GET b", "GET c") == ["b"])
        harness.command("CLIENT TRACKING OFF")
        #expect(
            tracked(by: "CLIENT TRACKING ON OPTOUT", "GET a", "CLIENT CACHING NO", "GET b", "GET c") == [
                "a", "c",
            ])
    }

    @Test("The key is tracked under its name in the cluster, and told as the client names it")
    func keySpaces() {
        for command in ["CLIENT TRACKING ON", "SELECT 3", "GET a"] { harness.command(command) }

        #expect(harness.trackedKeys == [TrackedKey(name: [0xFF, 3, 0x61])])
        #expect(harness.trackedKeys.map(\.key) == [[0x61]])
    }

    @Test("What changes while a command waits is told after its reply, which may be older")
    func order() {
        harness.command("CLIENT TRACKING ON")
        harness.command("SET a 1")
        harness.interference = { [harness] _ in harness.session.push(Invalidation(of: [Array("a".utf8)])) }

        #expect(harness.command("GET a") == "$1\r\n1\r\n" + invalidation(of: "a"))
    }

    @Test("A client that keeps nothing, or cannot tell a message from a reply, is told nothing")
    func silence() {
        harness.session.push(Invalidation(of: [Array("a".utf8)]))
        #expect(harness.command("PING") == "+PONG\r\n")
        for command in ["CLIENT TRACKING ON", "HELLO 2"] { harness.command(command) }
        harness.session.push(Invalidation(of: nil))
        #expect(harness.command("PING") == "+PONG\r\n")
    }

    @Test("When everything may have changed, all is to be forgotten")
    func everythingChanged() {
        harness.command("CLIENT TRACKING ON")
        harness.session.push(Invalidation(of: nil))

        #expect(harness.command("PING") == ">2\r\n$10\r\ninvalidate\r\n_\r\n+PONG\r\n")
    }

    @Test("Prefixes add up, and the server is told all of them")
    func prefixes() {
        #expect(
            tracked(by: "CLIENT TRACKING ON BCAST PREFIX a", "CLIENT TRACKING ON BCAST PREFIX b", "GET a")
                == [])

        #expect(harness.administrativeRequests == [.changeTracking, .changeTracking])
        #expect(harness.session.tracking.prefixes == [[0x61], [0x62]])
    }

    @Test(
        "Without being switched off, tracking changes its mode except to or from BCAST and between OPTIN and OPTOUT",
        arguments: [
            ("NOLOOP", "OPTIN", true), ("OPTOUT", "NOLOOP", true), ("OPTIN", "OPTOUT", false),
            ("NOLOOP", "BCAST", false), ("BCAST", "NOLOOP", false),
        ])
    func switching(first: String, second: String, isTaken: Bool) {
        harness.command("CLIENT TRACKING ON \(first)")

        #expect(
            harness.command("CLIENT TRACKING ON \(second)").hasPrefix(
                isTaken ? "+OK" : "-ERR You can't switch"))
    }

    @Test("A choice is for the next command only, even if that reads nothing, or for the next transaction")
    func extentOfChoice() {
        harness.command("CLIENT TRACKING ON OPTOUT")

        #expect(tracked(by: "CLIENT CACHING NO", "PING", "GET a") == ["a"])
        #expect(tracked(by: "CLIENT CACHING NO", "CLIENT GETNAME", "GET b") == [])
        #expect(tracked(by: "CLIENT CACHING NO", "MULTI", "GET c", "GET d", "EXEC", "GET e") == ["e"])
    }

    @Test(
        "A script or a transaction leaves the keys tracked that it has not written since it read them",
        arguments: [
            (["SET a 1", "GET a"], ["a"], false), (["GET a", "SET a 1"], [], true),
            (["GET a", "SET a 1", "GET a"], ["a"], true), (["SET a 1", "GET a", "DEL a"], [], true),
            (["SET a 1", "GET a", "SETNX a 2"], ["a"], false), (["HSET a f 1", "HGET a f"], ["a"], false),
            (["SET a 1"], [], false),
        ] as [([String], [String], Bool)], [false, true])
    func readsAndWrites(example: (commands: [String], keys: [String], isTold: Bool), isScript: Bool) throws {
        let client = try LoneNode().connect()
        let calls = example.commands.map {
            "redis.call('\($0.split(separator: " ").joined(separator: "','"))')"
        }
        // The last read keeps the transaction from being a list of steps, whose keys are tracked in advance.
        let commands =
            isScript
            ? ["EVAL \(calls.joined(separator: "·")) 1 a"]
            : ["MULTI", "DEL b", "GET b"] + example.commands + ["EXEC"]

        let output = (["HELLO 3", "CLIENT TRACKING ON"] + commands).map { client.command($0) }.joined()

        #expect(client.trackedKeys.map(\.key).filter { $0 != [0x62] } == example.keys.map { Array($0.utf8) })
        #expect(output.hasSuffix(invalidation(of: "a")) == example.isTold)
    }

    @Test("A script that reads has its declared keys tracked, and those that it reads without declaring them")
    func scriptKeys() {
        harness.command("CLIENT TRACKING ON")

        #expect(tracked(by: "EVAL return·redis.call('get','{t}c') 2 {t}a {t}b") == ["{t}a", "{t}b", "{t}c"])
        #expect(tracked(by: "EVAL return·1 1 d") == [])
    }

    @Test(
        "A change between the commit of a script and the start of its tracking is told",
        arguments: [false, true])
    func changeInBetween(isChanged: Bool) throws {
        let node = try LoneNode()
        let (client, rival) = (node.connect(), node.connect())
        for command in ["HELLO 3", "CLIENT TRACKING ON NOLOOP"] { client.command(command) }
        client.interference = { [unowned client] _ in
            if isChanged, !client.trackedKeys.isEmpty { rival.command("SET a 2") }
        }

        let output = client.command("EVAL redis.call('set','a',1)·return·redis.call('get','a') 1 a")

        #expect(output == "$1\r\n1\r\n" + (isChanged ? invalidation(of: "a") : ""))
    }

    @Test(
        "Options that do not go together are refused as by Redis",
        arguments: [
            ("PREFIX a", "PREFIX option requires BCAST"),
            ("BCAST OPTIN", "OPTIN and OPTOUT are not compatible"), ("BCAST PREFIX", "syntax"),
            ("BCAST PREFIX a PREFIX ab", "Prefix 'a' overlaps"), ("REDIRECT 99", "The client ID you want"),
        ])
    func mistakes(options: String, error: String) {
        #expect(harness.command("CLIENT TRACKING ON \(options)").hasPrefix("-ERR \(error)"))
        #expect(harness.command("CLIENT GETREDIR") == ":-1\r\n")
    }

    @Test("A client hears that the connection is gone which was to be told for it")
    func brokenRedirection() {
        let trackers = harness.session.client.facilities.trackers
        trackers[9] = { _ in }
        harness.command("CLIENT TRACKING ON REDIRECT 9")
        trackers[9] = nil

        harness.session.push(Invalidation(of: nil))

        #expect(harness.command("PING") == ">2\r\n$21\r\ntracking-redir-broken\r\n:9\r\n+PONG\r\n")
    }

    @Test("When very much changes while a command waits, the client is told to forget everything")
    func flood() {
        harness.command("CLIENT TRACKING ON")
        harness.interference = { [harness] _ in
            for _ in 0...256 { harness.session.push(Invalidation(of: [[0x61]])) }
        }

        #expect(harness.command("GET a") == "_\r\n>2\r\n$10\r\ninvalidate\r\n_\r\n" + invalidation(of: "a"))
    }

    @Test("A connection is told only for connections of the same user", arguments: ["default", "other"])
    func strangers(user: String) {
        harness.session.push(Invalidation(of: [[0x61]], redirectingUser: user))

        #expect(harness.command("PING") == (user == "default" ? invalidation(of: "a") : "") + "+PONG\r\n")
    }
}
