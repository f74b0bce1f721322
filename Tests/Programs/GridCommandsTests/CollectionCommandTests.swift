import GridDeterminism
import GridReplication
import Testing

@testable import GridCommands

extension SessionHarness {
    @discardableResult
    fileprivate func evaluate(_ script: String, _ keys: String...) -> String {
        let source = String(script.map { $0 == " " || $0 == "\n" ? "·" : $0 })
        return command((["EVAL", source, "\(keys.count)"] + keys).joined(separator: " "))
    }

    /// Makes a hash `h`, a set `s`, a sorted set `z` and a list `l` of the members `m0`, `m1` and so on.
    fileprivate func fill(count: Int) {
        for (name, form) in [("HSET h", "m# #"), ("SADD s", "m#"), ("ZADD z", "# m#"), ("RPUSH l", "m#")] {
            command(([name] + (0..<count).map { form.replacing("#", with: "\($0)") }).joined(separator: " "))
        }
    }
}

/// A small collection is copied for a script; a large one stays in the store.
private let sizes = [3, 200]

@Suite("Commands on collections")
struct CollectionCommandTests {
    private let node: LoneNode
    private let client: SessionHarness

    init() throws {
        node = try LoneNode()
        client = node.connect()
    }

    @Test(
        "They are answered as Redis answers them, in both versions of the protocol",
        arguments: recordedCollections, [(2, false), (2, true), (3, true)])
    func recorded(conversation: RecordedConversation, way: (version: Int, isDirect: Bool)) {
        let client = node.connect(isDirect: way.isDirect)
        client.command("HELLO \(way.version)")

        for exchange in conversation.exchanges {
            let expected = way.version == 2 ? exchange.reply : exchange.replyOfVersion3
            #expect(client.command(exchange.command) == expected, "\(exchange.command)")
        }
    }

    @Test(
        "Within a transaction they are answered as outside of one", arguments: recordedCollections.prefix(6))
    func recordedInTransaction(conversation: RecordedConversation) {
        let exchanges = conversation.exchanges.filter { !$0.reply.hasPrefix("-ERR wrong number") }
        client.command("MULTI")
        for exchange in exchanges { client.command(exchange.command) }

        #expect(client.command("EXEC") == "*\(exchanges.count)\r\n" + exchanges.map(\.reply).joined())
    }

    @Test("MEMORY USAGE counts the elements of a large collection, also where they are not read along")
    func memoryUsage() throws {
        client.fill(count: 2_000)

        for reader in [client, node.connect(isDirect: true)] {
            let byteCount = try #require(Int(reader.command("MEMORY USAGE l").dropFirst().dropLast()))
            #expect((10_000...20_000).contains(byteCount))
        }
    }

    @Test("A change beyond the limit on bytes is refused, and nothing of it is made")
    func limit() {
        let half = String(repeating: "x", count: 40_000)
        let count = (0..<1_000).prefix { _ in client.command("RPUSH l \(half)").hasPrefix(":") }.count

        #expect(client.command("RPUSH l a \(half)").hasPrefix("-ERR "))
        #expect(count > 0 && client.command("LLEN l") == ":\(count)\r\n")
    }

    // MARK: Scripts and transactions

    @Test(
        "A script and a transaction see their own changes, and leave them behind", arguments: sizes,
        [false, true])
    func ownChanges(count: Int, isScript: Bool) {
        client.fill(count: count)
        let commands = [
            "HINCRBY h m2 5", "HINCRBY h m2 5", "SREM s m0 x", "SCARD s", "ZADD z -1 x", "ZRANK z m1",
            "LPUSH l x", "LREM l 0 m1", "LPOS l m2",
        ]
        let calls = commands.map { "redis.call('\($0.replacing(" ", with: "','"))')" }
        if !isScript { for command in ["MULTI"] + commands { client.command(command) } }

        let reply =
            isScript
            ? client.evaluate("return {\(calls.joined(separator: ","))}", "h", "s", "z", "l")
            : client.command("EXEC")

        #expect(
            reply == "*9\r\n" + [7, 12, 1, count - 1, 1, 2, count + 1, 1, 2].map { ":\($0)\r\n" }.joined())
        #expect(
            ["HGET h m2", "SISMEMBER s m0", "ZCARD z", "LRANGE l 0 1"].map(client.command) == [
                "$2\r\n12\r\n", ":0\r\n", ":\(count + 1)\r\n", "*2\r\n$1\r\nx\r\n$2\r\nm0\r\n",
            ])
    }

    @Test("A script with many operations on one collection makes them all", arguments: sizes)
    func manyOperations(count: Int) {
        client.fill(count: count)

        let reply = client.evaluate(
            "for i = 1, 20 do redis.call('hincrby', 'h', 'm1', 1) end return redis.call('hlen', 'h')", "h")

        #expect(reply == ":\(count)\r\n" && client.command("HGET h m1") == "$2\r\n21\r\n")
    }

    @Test("What a script pops at random is what is gone afterwards", arguments: sizes)
    func randomPop(count: Int) {
        client.fill(count: count)

        client.evaluate("for i = 1, 2 do redis.call('sadd', 't', redis.call('spop', 's')) end", "s", "t")

        #expect(
            ["SCARD s", "SCARD t", "SINTERCARD 2 s t"].map(client.command) == [
                ":\(count - 2)\r\n", ":2\r\n", ":0\r\n",
            ])
    }

    @Test(
        "Intersections and differences are right whichever keys are too large to be listed",
        arguments: [3, 300], [400, 700])
    func largeOperands(smallCount: Int, largeCount: Int) {
        client.fill(count: largeCount)
        client.command("SADD few other " + (0..<smallCount).map { "m\($0)" }.joined(separator: " "))
        client.command("SET text v")
        let (common, sum) = (":\(smallCount)\r\n", "$1\r\n5\r\n")

        #expect(client.command("SINTERCARD 2 s few") == common)
        #expect(client.command("SINTERCARD 2 s s") == ":\(largeCount)\r\n")
        #expect(client.command("SINTERCARD 2 s absent") == ":0\r\n")
        #expect(client.command("SDIFF few s") == "*1\r\n$5\r\nother\r\n")
        #expect(client.command("SDIFFSTORE t s few") == ":\(largeCount - smallCount)\r\n")
        #expect(client.command("ZINTERSTORE t 3 z few s WEIGHTS 1 1 2") == common)
        #expect(client.command("ZSCORE t m2") == sum)
        #expect(client.evaluate("return #redis.call('zinter', 2, 'z', 'few')", "z", "few") == common)
        #expect(
            ["SINTER few z", "ZINTER 2 z text"].map(client.command).allSatisfy { $0.hasPrefix("-WRONGTYPE") })
    }

    @Test("An intersection asks a large set only for the members of the small one")
    func smallIntersection() {
        client.fill(count: 2_000)
        client.command("SADD few m1 other")
        var requestCount = 0
        client.interference = { _ in requestCount += 1 }

        #expect(client.command("SINTER s few") == "*1\r\n$2\r\nm1\r\n")
        // Two short listings, and the lookup.
        #expect(requestCount == 3)
    }

    @Test("A script runs again when somebody changes its collection meanwhile", arguments: sizes, 2...3)
    func conflict(count: Int, requestNumber: Int) {
        client.fill(count: count)
        let other = node.connect()
        var requestCount = 0
        client.interference = { _ in
            requestCount += 1
            if requestCount == min(requestNumber, count - 1) { other.command("HSET h m1 50") }
        }

        client.evaluate("redis.call('hset', 'h', 'm1', redis.call('hget', 'h', 'm1') + 1)", "h")

        #expect(other.command("HGET h m1") == "$2\r\n51\r\n")
    }

    @Test("A script within a transaction hears only the replies to its own calls")
    func scriptInTransaction() {
        for command in ["MULTI", "SADD s a b"] { client.command(command) }
        client.evaluate("return redis.call('scard', 's') + 1", "s")

        #expect(client.command("EXEC") == "*2\r\n:2\r\n:3\r\n")
    }

    @Test("A change of a watched collection aborts the transaction", arguments: sizes)
    func watch(count: Int) {
        client.fill(count: count)
        for command in ["WATCH s", "MULTI", "SADD s mine"] { client.command(command) }

        node.connect().command("SADD s other")

        #expect(client.command("EXEC") == "*-1\r\n" && client.command("SISMEMBER s mine") == ":0\r\n")
    }

    @Test("A script finds the keys that it has not declared, in a loop over a set")
    func undeclaredKeys() {
        for number in 0..<30 {
            for command in ["SET k\(number) v", "SADD tag k\(number)"] { client.command(command) }
        }

        let reply = client.evaluate(
            """
            local n = 0
            for _, key in ipairs(redis.call('smembers', KEYS[1])) do n = n + redis.call('del', key) end
            return n + redis.call('del', KEYS[1])
            """, "tag")

        #expect(reply == ":31\r\n" && client.command("KEYS *") == "*0\r\n")
    }

    @Test(
        "A script's listing shows its own changes",
        arguments: ["redis.call('keys', 'p*')", "redis.call('scan', 0, 'match', 'p*')[2]"])
    func listingOwnChanges(listing: String) {
        client.command("SET p1 v")
        client.command("SADD p2 a")
        let changes =
            "redis.call('del', 'p1') redis.call('srem', 'p2', 'a') redis.call('mset', 'p3', 1, 'q', 1)"

        #expect(client.evaluate("\(changes) return \(listing)") == "*1\r\n$2\r\np3\r\n")
    }

    @Test(
        "A script clears a prefix with KEYS or SCAN",
        arguments: [
            "for _, key in ipairs(redis.call('keys', 'p:*')) do redis.call('del', key) end",
            """
            local cursor = '0'
            repeat
            local page = redis.call('scan', cursor, 'match', 'p:*', 'count', 4)
            for _, key in ipairs(page[2]) do redis.call('del', key) end
            cursor = page[1]
            until cursor == '0'
            """,
        ])
    func listing(script: String) {
        for number in 0..<10 { client.command("SADD p:\(number) a") }
        client.command("SET q v")

        #expect(client.evaluate(script) == "$-1\r\n")
        #expect(client.command("KEYS *") == "*1\r\n$1\r\nq\r\n")
    }

    @Test("A script scans more pages than it may be run times")
    func longListing() {
        for number in 0..<300 { client.command("SET p:\(number) v") }

        let reply = client.evaluate(
            """
            local cursor, n = '0', 0
            repeat
            local page = redis.call('scan', cursor, 'match', 'p:*', 'count', 1)
            for _, key in ipairs(page[2]) do n = n + redis.call('del', key) end
            cursor = page[1]
            until cursor == '0'
            return n
            """)

        #expect(reply == ":300\r\n" && client.command("KEYS *") == "*0\r\n")
    }

    // MARK: Keys

    @Test(
        "SCAN tells the keys of one type",
        arguments: [("hash", "h"), ("set", "s"), ("ZSET", "z"), ("list", "l"), ("string", "k")])
    func scanType(type: String, key: String) {
        client.fill(count: 3)
        client.command("SET k v")

        #expect(client.command("SCAN 0 COUNT 100 TYPE \(type)") == "*2\r\n$1\r\n0\r\n*1\r\n$1\r\n\(key)\r\n")
    }

    @Test(
        "RENAME, COPY and MOVE take all elements and the TTL along, and leave nothing of the target",
        arguments: sizes,
        [("h", "HLEN"), ("s", "SCARD"), ("z", "ZCARD"), ("l", "LLEN")])
    func moving(count: Int, collection: (key: String, counting: String)) {
        let (key, counting) = collection
        client.fill(count: count)
        for command in ["EXPIRE \(key) 100", "SADD copy old", "HSET new old 1"] { client.command(command) }

        let replies = ["COPY \(key) copy REPLACE", "RENAME \(key) new", "MOVE new 1", "EXISTS \(key) new"]
            .map(client.command)

        #expect(replies == [":1\r\n", "+OK\r\n", ":1\r\n", ":0\r\n"])
        #expect(
            ["\(counting) copy", "TTL copy", "SELECT 1", "\(counting) new", "TTL new"].map(client.command)
                == [
                    ":\(count)\r\n", ":100\r\n", "+OK\r\n", ":\(count)\r\n", ":100\r\n",
                ])
    }

    @Test(
        "Changes are told as the events of Redis",
        arguments: [
            ("HSET h a 1", "hset"), ("HINCRBY h m1 1", "hincrby"), ("HDEL h m0 m1 m2", "hdel del"),
            ("SADD s a", "sadd"), ("SREM s x", ""), ("SPOP s", "spop"), ("ZINCRBY z 1 m0", "zincr"),
            ("ZREMRANGEBYSCORE z 0 1", "zremrangebyscore"), ("ZPOPMAX z", "zpopmax"), ("LPUSH l a", "lpush"),
            ("LTRIM l 1 0", "ltrim del"), ("RPOPLPUSH l l", "lpush rpop"), ("LRANGE l 0 -1", ""),
        ])
    func events(command: String, words: String) throws {
        client.fill(count: 3)
        node.facilities.keyEvents.selection = try #require(KeyEventSelection("Kglshz"))

        client.command(command)

        let messages = node.facilities.keyEvents.takeMessages { _ in true }
        #expect(
            messages.map { String(decoding: $0.message.content, as: UTF8.self) }.joined(separator: " ")
                == words)
    }

    @Test(
        "Each type has its own letter among the events",
        arguments: [("h", "hset"), ("s", "sadd"), ("z", "zadd"), ("l", "rpush")])
    func letters(letter: String, word: String) throws {
        node.facilities.keyEvents.selection = try #require(KeyEventSelection("K" + letter))

        client.fill(count: 1)

        #expect(
            node.facilities.keyEvents.takeMessages { _ in true }.map(\.message.content) == [Array(word.utf8)])
    }

    @Test(
        "A client of memcached misses a collection, cannot edit it, and may replace it", arguments: sizes,
        [false, true])
    func memcached(count: Int, isDirect: Bool) {
        client.fill(count: count)
        let other = node.connect(isDirect: isDirect, dialect: .memcached)

        #expect(
            ["get s\r\n", "gets s\r\n", "gat 0 s\r\n"].map(other.sendRaw) == [
                "END\r\n", "END\r\n", "END\r\n",
            ])
        #expect(other.sendRaw("mg s v\r\n") == "EN\r\n")
        #expect(other.sendRaw("append s 0 0 1\r\nx\r\n") != "STORED\r\n")
        #expect(other.sendRaw("incr s 1\r\n").first?.isNumber == false)
        #expect(client.command("SCARD s") == ":\(count)\r\n")
        #expect(
            other.sendRaw("set s 0 0 1\r\nx\r\n") == "STORED\r\n" && client.command("GET s") == "$1\r\nx\r\n")
    }

    // MARK: Blocking

    @Test(
        "A blocked command waits until there is an element, and the commands behind it wait, too",
        arguments: [
            ("BLPOP a b 5", "RPUSH b x y", "*2\r\n$1\r\nb\r\n$1\r\nx\r\n"),
            ("BRPOP b 5", "RPUSH b x y", "*2\r\n$1\r\nb\r\n$1\r\ny\r\n"),
            ("BLMOVE b a LEFT LEFT 5", "RPUSH b x y", "$1\r\nx\r\n"),
            ("BLMPOP 5 1 b RIGHT", "RPUSH b x y", "*2\r\n$1\r\nb\r\n*1\r\n$1\r\ny\r\n"),
            ("BZPOPMIN b 5", "ZADD b 1 x", "*3\r\n$1\r\nb\r\n$1\r\nx\r\n$1\r\n1\r\n"),
        ])
    func blocking(command: String, push: String, reply: String) {
        #expect(client.sendRaw("\(command)\r\nPING\r\n") == "")
        #expect(client.wake(after: .seconds(1)) == "")
        #expect(client.blocking?.keys.last == Array("b".utf8))
        #expect(client.blocking?.end == SessionHarness.start + .seconds(5))

        node.connect().command(push)

        #expect(client.wake() == reply + "+PONG\r\n")
    }

    @Test("A blocked command ends with its timeout, and not before")
    func timeout() {
        client.command("BLPOP l 0.25")

        #expect(client.wake(after: .milliseconds(249)) == "")
        #expect(client.wake(after: .milliseconds(1)) == "*-1\r\n")
    }

    @Test(
        "Without a timeout only another client ends it",
        arguments: [
            (Interruption.timeout, "*-1\r\n"), (.error, "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n"),
        ])
    func interruption(interruption: Interruption, reply: String) {
        client.command("BLPOP l 0")

        #expect(client.wake(after: .seconds(86_400)) == "" && client.blocking?.end == nil)
        #expect(client.wake(by: interruption) == reply)
    }
}
