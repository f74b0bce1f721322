import GridCommands
import GridReplication
import Testing

@Suite("Transactions")
struct TransactionTests {
    private let harness = SessionHarness()

    /// Lets another client write a key just before this one's first change is decided.
    private func interfere(with key: String) {
        harness.interference = { [harness] request in
            guard request.isUpdate else { return }
            harness.interference = nil
            let other = EntryUpdate(key: Array(key.utf8), value: .store(Array("other".utf8)))
            _ = harness.keyspace.answer(.update(other, concern: .one), at: harness.now)
        }
    }

    @Test("More commands than a transaction has steps are still carried out at once")
    func manyCommands() {
        let count = SlotTransaction.maximumStepCount + 1
        harness.sendRaw("MULTI\r\n" + String(repeating: "INCR a\r\n", count: count))

        #expect(harness.command("EXEC").hasSuffix(":\(count)\r\n"))
        #expect(harness.requests.count(where: \.isUpdate) == 1)
    }

    @Test("WAIT does not wait within a transaction, which stays atomic")
    func waitingWithin() {
        for command in ["MULTI", "SET {t}a 1", "WAIT 1 0", "SET {t}b 1"] { harness.command(command) }

        #expect(harness.command("EXEC") == "*3\r\n+OK\r\n:0\r\n+OK\r\n")
        #expect(harness.requests.count == 1)
    }

    @Test(
        "Of two clients that read, compute and write one key, one succeeds",
        arguments: ["SET a 2", "DEL a", "INCR a", "SET a 2 XX"])
    func conflict(change: String) {
        harness.command("SET a 1")
        harness.command("WATCH a")
        harness.command("MULTI")
        harness.command("GET a")
        harness.command(change)
        harness.command("SET b 1")
        interfere(with: "a")

        #expect(harness.command("EXEC") == "*-1\r\n")

        #expect(harness.command("GET a") == "$5\r\nother\r\n")
        #expect(harness.command("EXISTS b") == ":0\r\n")
    }

    @Test("A watched key that did not exist must not have come into being")
    func conflictOfNewKey() {
        harness.command("WATCH a")
        harness.command("MULTI")
        harness.command("SET a 1")
        interfere(with: "a")

        #expect(harness.command("EXEC") == "*-1\r\n")
        #expect(harness.command("GET a") == "$5\r\nother\r\n")
    }

    @Test("A transaction whose primary cannot be reached fails as a whole")
    func failure() {
        harness.failures = [("a", .ownersUnreachable(answered: 0, required: 1, unreachable: []))]
        for command in ["MULTI", "GET a", "SET b 1"] { harness.command(command) }

        #expect(harness.command("EXEC").hasPrefix("-TIMEOUT "))
        #expect(harness.command("EXISTS b") == ":0\r\n")
    }

    @Test("Commands about keys of one slot are carried out by one owner, together")
    func together() {
        harness.command("WATCH {t}a")
        harness.command("MULTI")
        for command in ["SET {t}a 1", "INCRBY {t}b 5", "MGET {t}a {t}b", "PING"] { harness.command(command) }

        #expect(harness.command("EXEC") == "*4\r\n+OK\r\n:5\r\n*2\r\n$1\r\n1\r\n$1\r\n5\r\n+PONG\r\n")
        // One to watch, one for everything.
        #expect(harness.requests.count == 2)
    }

    @Test(
        "A watched key of the same slot that somebody changes at the last moment stops all of it",
        arguments: [["SET {t}b 1"], ["GET {t}a"], ["SET {t}b 1", "SET {t}a 1"], ["RENAME {t}c {t}d"]])
    func lateConflict(commands: [String]) {
        harness.command("SET {t}c 1")
        harness.command("WATCH {t}a")
        harness.command("MULTI")
        for command in commands { harness.command(command) }
        harness.interference = { [harness] request in
            harness.interference = nil
            let other = EntryUpdate(key: Array("{t}a".utf8), value: .store(Array("other".utf8)))
            _ = harness.keyspace.answer(.update(other, concern: .one), at: harness.now)
        }

        #expect(harness.command("EXEC") == "*-1\r\n")
        #expect(harness.command("MGET {t}a {t}b {t}c") == "*3\r\n$5\r\nother\r\n$-1\r\n$1\r\n1\r\n")
    }

    @Test(
        "Commands that look before they write are carried out together, too, again after a change of others")
    func optimisticTransaction() {
        harness.command("SET {t}a 1")
        harness.command("MULTI")
        for command in [
            "RENAME {t}a {t}b", "COPY {t}b {t}c", "MSETNX {t}c 2 {t}d 2", "INCR {t}c", "OBJECT ENCODING {t}c",
        ] {
            #expect(harness.command(command) == "+QUEUED\r\n")
        }
        var requestCount = 0
        harness.interference = { [harness] request in
            requestCount += 1
            guard requestCount == 2 else { return }
            let other = EntryUpdate(key: Array("{t}a".utf8), value: .store(Array("7".utf8)))
            _ = harness.keyspace.answer(.update(other, concern: .one), at: harness.now)
        }

        #expect(harness.command("EXEC") == "*5\r\n+OK\r\n:1\r\n:0\r\n:8\r\n$3\r\nint\r\n")
        #expect(requestCount == 4)
        #expect(harness.command("MGET {t}a {t}b {t}c {t}d") == "*4\r\n$-1\r\n$1\r\n7\r\n$1\r\n8\r\n$-1\r\n")
    }

    @Test("A node that decides about all keys carries out what is in several slots together, too")
    func severalSlots() throws {
        let harness = SessionHarness(facilities: ClientFacilities(replica: try makeLoneReplica()))
        harness.command("WATCH a")
        harness.command("MULTI")
        for command in ["SET a 1", "INCRBY b 5", "MGET a b"] { harness.command(command) }
        #expect(harness.command("EXEC") == "*3\r\n+OK\r\n:5\r\n*2\r\n$1\r\n1\r\n$1\r\n5\r\n")
        #expect(harness.requests.count == 2)

        #expect(harness.command("MSETNX c 1 d 2") == ":1\r\n")
        #expect(harness.requests.count == 3)

        harness.command("MULTI")
        for command in ["RENAME a e", "COPY b f"] { harness.command(command) }
        #expect(harness.command("EXEC") == "*2\r\n+OK\r\n:1\r\n")
        // One to look at the keys, one to change them.
        #expect(harness.requests.count == 5)
    }

    @Test("MSETNX of one slot is one request, and stores nothing when one of its keys is there")
    func storingManyIfAbsent() {
        #expect(harness.command("MSETNX {t}a 1 {t}b 2") == ":1\r\n")
        #expect(harness.command("MSETNX {t}c 1 {t}b 2") == ":0\r\n")
        #expect(harness.requests.count == 2)
        #expect(harness.command("EXISTS {t}a {t}b {t}c") == ":2\r\n")
    }

    @Test("A transaction has a limited length, and is not carried out in part")
    func limit() {
        var configuration = SessionConfiguration()
        configuration.limits.maximumRequestByteCount = 1_000
        let harness = SessionHarness(configuration: configuration)
        harness.command("MULTI")
        for _ in 0..<2 { harness.command("SET a \(String(repeating: "x", count: 400))") }

        #expect(
            harness.command("SET a \(String(repeating: "x", count: 400))")
                == "-ERR the transaction is too long: its commands may have 1000 bytes together\r\n")
        #expect(harness.command("EXEC").hasPrefix("-EXECABORT "))
        #expect(harness.requests.isEmpty)
    }
}
