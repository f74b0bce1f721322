import GridDeterminism
import GridMonitoring
import GridReplication
import Synchronization
import Testing

@testable import GridCommands

@Suite("What is counted of commands")
struct CommandTallyTests {
    /// A clock that goes on by 100 ns whenever somebody looks at it.
    private final class Ticker: Sendable {
        private let reading = Atomic<UInt64>(0)

        func read() -> Instant {
            Instant(nanoseconds: reading.wrappingAdd(100, ordering: .relaxed).newValue)
        }

        func goOn(_ nanoseconds: UInt64) { reading.wrappingAdd(nanoseconds, ordering: .relaxed) }
    }

    private func harness(_ ticker: Ticker = Ticker()) -> SessionHarness {
        SessionHarness(tally: CommandTally(for: .redis, clock: ticker.read))
    }

    private func counts(_ command: String, in harness: SessionHarness) -> CommandCounts? {
        var counts = harness.session.tally.statistics.commands[command]
        counts?.nanoseconds = 0
        return counts
    }

    @Test("Calls are counted by command, apart from those that were refused, and failures are among them")
    func outcomes() {
        let harness = harness()
        for line in ["SET a x", "INCR a", "INCR b", "INCR", "CLIENT ID", "CLIENT NOSUCH", "NOSUCH", "EXEC"] {
            harness.command(line)
        }

        #expect(counts("set", in: harness) == CommandCounts(callCount: 1))
        #expect(counts("incr", in: harness) == CommandCounts(callCount: 2, rejectedCount: 1, failedCount: 1))
        #expect(counts("client|id", in: harness) == CommandCounts(callCount: 1))
        #expect(counts("exec", in: harness) == CommandCounts(callCount: 1, failedCount: 1))
        let statistics = harness.session.tally.statistics
        #expect(statistics.commands.count == 4)
        #expect(statistics.errors == ["ERR": 5])
    }

    @Test("What a node answers by itself is counted like everything else")
    func ownedKeys() throws {
        let harness = harness()
        harness.replica = try makeLoneReplica()
        harness.sendRaw("SET a 1\r\nGET a\r\nGET b\r\n")
        harness.command("SET a \(String(repeating: "x", count: 1_025))")

        #expect(harness.requests.isEmpty)
        #expect(counts("get", in: harness) == CommandCounts(callCount: 2))
        #expect(counts("set", in: harness) == CommandCounts(callCount: 2, failedCount: 1))
    }

    @Test("The last command of a connection is counted, and so is an error that ends it")
    func ends() {
        let harness = harness()
        harness.sendRaw("*1\r\n:4\r\n")
        #expect(harness.isClosed)
        #expect(harness.session.tally.statistics.errors == ["ERR": 1])

        let other = SessionHarness(tally: harness.session.tally)
        other.command("QUIT")
        #expect(other.isClosed)
        #expect(counts("quit", in: harness) == CommandCounts(callCount: 1))
    }

    @Test(
        "Commands of a transaction count when they are queued, and their errors are their own",
        arguments: ["SET a y", "COPY a {a}c", "SET b y"])
    func transactions(other: String) {
        let harness = harness()
        for line in ["SET a x", "MULTI", "INCR a", "INCR a", other, "EXEC"] { harness.command(line) }

        #expect(counts("incr", in: harness) == CommandCounts(callCount: 2, failedCount: 2))
        #expect(counts("exec", in: harness) == CommandCounts(callCount: 1))
        #expect(harness.session.tally.statistics.errors == ["ERR": 2])
    }

    @Test(
        "The kind of an error is its first word, as Redis finds it, also when a script has made it up",
        arguments: [
            ("FOO·bar", "FOO"), ("a:b,c=d·e", "a_b,c=d"), ("\(String(repeating: "x", count: 40))·y", "ERR"),
        ])
    func kinds(message: String, kind: String) {
        let harness = harness()
        harness.command("EVAL return·redis.error_reply('\(message)') 0")
        harness.command("EVAL redis.pcall('INCR')·return·1 0")

        #expect(harness.session.tally.statistics.errors == [kind: 1])
        #expect(counts("eval", in: harness) == CommandCounts(callCount: 2, failedCount: 1))
    }

    @Test("Of any number of kinds 128 are told apart")
    func manyKinds() {
        var statistics = CommandStatistics()
        for number in 0..<200 { statistics.addErrors(1, of: "E\(number)") }
        statistics.addErrors(1, of: "E7")

        #expect(statistics.errors.count == 129)
        #expect(statistics.errors["E7"] == 2)
        #expect(statistics.errors["ERRORSTATS_OVERFLOW"] == 72)
        #expect(statistics.errorCount == 201)
    }

    @Test(
        "Of what a node reads by itself the first call in a millisecond is measured, and those after it count as much",
        arguments: [(true, 700), (false, 1_100)])
    func samples(isOwner: Bool, time: UInt64) throws {
        let ticker = Ticker()
        let harness = harness(ticker)
        if isOwner { harness.replica = try makeLoneReplica() }
        harness.sendRaw("GET a\r\nGET a\r\nGET a\r\nPING\r\n")
        #expect(harness.session.tally.statistics.commands["get"]?.nanoseconds == 300)

        harness.now = harness.now + .milliseconds(1)
        harness.sendRaw("GET a\r\n")

        #expect(harness.session.tally.statistics.commands["get"]?.nanoseconds == 400)
        #expect(ticker.read() == Instant(nanoseconds: time))
    }

    @Test("Every call and every error counts for its family, and a reset takes none of them away")
    func families() throws {
        let harness = harness()
        harness.replica = try makeLoneReplica()
        for line in ["SET a x", "GET a", "GET a", "INCR a", "PING", "NOSUCH"] { harness.command(line) }
        harness.session.tally.reset()
        for line in ["GET a", "GET a"] { harness.command(line) }

        let families = harness.session.tally.families
        #expect(families[.string]?.callCounts.reduce(0, +) == 6)
        #expect(families[.string]?.errorCounts == [.request: 1])
        #expect(families[.other]?.callCounts.reduce(0, +) == 1)
        #expect(families[.hash] == FamilyCounts())
    }

    @Test("One slow sample does not make the calls after it slow")
    func slowSample() {
        let (table, place) = (
            CommandTable.standard, CommandTable.standard.place(of: PlainRequest.Command.get)
        )
        var ledger = FamilyLedger(of: table, in: .redis)

        ledger.addCalls(1, of: place, nanoseconds: 40_000_000, after: 0)

        let counts = ledger.totals { $0 == Int(place.number) ? 100 : 0 }[.string]?.callCounts
        #expect(counts == [0, 0, 0, 99, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0])
    }

    @Test(
        "A slow command that the node answers by itself is in SLOWLOG each time, also within one millisecond",
        arguments: [
            "SMEMBERS s", "SINTERCARD 2 s s", "EVAL return·1 0", "EVAL return·1 1 s", "BITCOUNT a", "KEYS *",
        ])
    func slowLocalCommand(line: String) throws {
        let ticker = Ticker()
        let tally = CommandTally(for: .redis) {
            ticker.goOn(20_000_000)
            return ticker.read()
        }
        let harness = SessionHarness(tally: tally)
        harness.replica = try makeLoneReplica()

        for _ in 0..<3 { harness.command(line) }

        #expect(harness.command("SLOWLOG LEN") == ":3\r\n")
    }

    @Test("SLOWLOG keeps 32 arguments of a large command, and 128 bytes of each")
    func slowLargeCommand() throws {
        let ticker = Ticker()
        let tally = CommandTally(for: .redis) {
            ticker.goOn(20_000_000)
            return ticker.read()
        }
        let harness = SessionHarness(tally: tally)
        harness.replica = try makeLoneReplica()
        let value = String(repeating: "v", count: 2_000)

        harness.command("MSET " + (10..<30).map { "k\($0) \(value)" }.joined(separator: " "))

        let pairs = (10..<25).map { "$3\r\nk\($0)\r\n$128\r\n\(value.prefix(128))\r\n" }
        let expected = "*32\r\n$4\r\nMSET\r\n" + pairs.joined() + "$3\r\nk25\r\n"
        #expect(harness.command("SLOWLOG GET 1").contains(expected))
    }

    @Test("The time in which a command waits belongs to it")
    func waiting() {
        let ticker = Ticker()
        let harness = harness(ticker)
        harness.command("DBSIZE")
        harness.session.receive(SessionHarness.request("DBSIZE").span)
        let step = harness.session.next(at: harness.now)
        #expect(step == .clusterQuery(.count))

        ticker.goOn(5_000)
        harness.session.resume(with: .success(ClusterQueryResults(keyCount: 1)))
        harness.command("DBSIZE")

        // Three calls of 100 ns, and what one of them had to wait.
        let nanoseconds: UInt64? = harness.session.tally.statistics.commands["dbsize"]?.nanoseconds
        #expect(nanoseconds == 5_300)
    }

    @Test("After a reset everything is counted from zero")
    func reset() {
        let harness = harness()
        harness.command("INCR")
        harness.command("PING")

        harness.session.tally.reset()
        #expect(harness.session.tally.statistics == CommandStatistics())
        harness.command("PING")

        #expect(counts("ping", in: harness) == CommandCounts(callCount: 1))
    }
}
