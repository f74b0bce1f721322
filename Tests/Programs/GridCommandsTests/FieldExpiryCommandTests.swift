import GridDeterminism
import GridReplication
import Testing

/// A small hash is copied for a script; a large one stays in the store.
private let sizes = [3, 200]

@Suite("Commands on hashes whose fields expire")
struct FieldExpiryCommandTests {
    enum Route: CaseIterable { case direct, forwarded, elsewhere }

    private let end = SessionHarness.start + .milliseconds(10)

    /// A client with a hash `h` whose fields `f0`, `f1` and so on are 5, and expire at ``end``.
    private func connect(_ route: Route, count: Int) throws -> SessionHarness {
        let node = try LoneNode()
        let client =
            route == .elsewhere ? try node.connectElsewhere() : node.connect(isDirect: route == .direct)
        client.command(
            "HSETEX h PX 10 FIELDS \(count) " + (0..<count).map { "f\($0) 5" }.joined(separator: " "))
        return client
    }

    @Test(
        "A hash whose fields have all expired is absent for every command", arguments: Route.allCases, sizes)
    func absent(route: Route, count: Int) throws {
        let exchanges = [
            ("EXISTS h", ":0"), ("TYPE h", "+none"), ("TTL h", ":-2"), ("GET h", "$-1"), ("STRLEN h", ":0"),
            ("HLEN h", ":0"), ("HGETALL h", "*0"), ("SCARD h", ":0"), ("KEYS *", "*0"), ("DUMP h", "$-1"),
            ("EXPIRE h 9", ":0"), ("PERSIST h", ":0"), ("DEL h", ":0"), ("COPY h g", ":0"),
            ("RENAME h g", "-ERR no such key"), ("SETNX h 1", ":1"), ("APPEND h abc", ":3"), ("INCR h", ":1"),
            ("SADD h a", ":1"), ("RPUSH h a", ":1"), ("HSETEX h NX FIELDS 1 a 1", ":1"),
            ("EVAL return·redis.call('exists',KEYS[1]) 1 h", ":0"),
        ]
        for (command, reply) in exchanges {
            let client = try connect(route, count: count)
            client.now = end

            #expect(client.command(command) == reply + "\r\n", "\(command)")
        }
    }

    @Test("An expired field is absent for every command", arguments: Route.allCases, sizes)
    func absentField(route: Route, count: Int) throws {
        let exchanges = [
            ("HGET h f0", "$-1"), ("HEXISTS h f0", ":0"), ("HSTRLEN h f0", ":0"), ("HLEN h", ":1"),
            ("HKEYS h", "*1\r\n$1\r\na"), ("HRANDFIELD h", "$1\r\na"), ("HTTL h FIELDS 1 f0", "*1\r\n:-2"),
            ("HSCAN h 0 COUNT 999 NOVALUES", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\na"), ("HDEL h f0", ":0"),
            ("HPERSIST h FIELDS 1 f0", "*1\r\n:-2"), ("HGETDEL h FIELDS 1 f0", "*1\r\n$-1"),
            ("HSETNX h f0 1", ":1"), ("HSETEX h FXX FIELDS 1 f0 1", ":0"),
            ("EVAL return·redis.call('hlen',KEYS[1]) 1 h", ":1"),
        ]
        for (command, reply) in exchanges {
            let client = try connect(route, count: count)
            client.command("HSET h a 1")
            client.now = end

            #expect(client.command(command) == reply + "\r\n", "\(command)")
        }
    }

    @Test(
        "What is written over an expired field or hash inherits no TTL",
        arguments: ["HSET h f0 1", "HINCRBY h f0 1", "HSETEX h KEEPTTL FIELDS 1 f0 1"], [false, true])
    func noInheritance(write: String, keepsHash: Bool) throws {
        let client = try connect(.direct, count: 3)
        if keepsHash { client.command("HSET h a 1") }
        client.command("PEXPIRE h 1010")
        client.now = end

        client.command(write)

        #expect(client.command("HGET h f0") == "$1\r\n1\r\n")
        #expect(client.command("HTTL h FIELDS 1 f0") == "*1\r\n:-1\r\n")
        #expect(client.command("PTTL h") == (keepsHash ? ":1000\r\n" : ":-1\r\n"))
    }

    @Test(
        "EXEC runs unless a field of a watched hash has expired since WATCH", arguments: Route.allCases, sizes
    )
    func watched(route: Route, count: Int) throws {
        let before = end - .milliseconds(1)
        for (watchedAt, executedAt, runs) in [(before, before, true), (before, end, false), (end, end, true)]
        {
            for staysHash in [false, true] {
                let client = try connect(route, count: count)
                if staysHash { client.command("HSETEX h PX 500 FIELDS 1 a 1") }
                client.now = watchedAt
                for line in ["WATCH h", "MULTI", "INCR n"] { client.command(line) }
                client.now = executedAt

                #expect(client.command("EXEC") == (runs ? "*1\r\n:1\r\n" : "*-1\r\n"))
            }
        }
    }

    @Test("A field does not expire between two commands of a script", arguments: sizes)
    func frozen(count: Int) throws {
        let client = try connect(.elsewhere, count: count)
        client.command("HSET h a 1")
        var requestCount = 0
        client.interference = { [unowned client, end] _ in
            requestCount += 1
            if requestCount == 3 { client.now = end }
        }

        let reply = client.command(
            "EVAL return·{redis.call('hexists',KEYS[1],'f0'),redis.call('hexists',KEYS[1],'f1')} 1 h")

        #expect(reply == "*2\r\n:1\r\n:1\r\n")
    }

    @Test(
        "A field that a script adds stays, if all others expire while the keys are locked", arguments: sizes)
    func locked(count: Int) throws {
        let client = try connect(.elsewhere, count: count)
        client.interference = { [unowned client, end] request in
            if case .transaction(let transaction, _) = request, transaction.locking?.act == .commit {
                client.now = end
            }
        }

        client.command("EVAL redis.call('incr',KEYS[2])·return·redis.call('hset',KEYS[1],'a',1) 2 h n")

        #expect(client.now == end)
        #expect(client.command("HGETALL h") == "*2\r\n$1\r\na\r\n$1\r\n1\r\n")
    }
}
