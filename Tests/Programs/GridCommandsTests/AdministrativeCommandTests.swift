import GridCollections
import GridDeterminism
import GridReplication
import Testing

@testable import GridCommands

@Suite("Commands about the whole server")
struct AdministrativeCommandTests {
    @Test("INFO names its sections in lower case and is answered with text")
    func info() {
        let harness = SessionHarness()

        #expect(harness.command("INFO Server CLIENTS") == "$18\r\n# server+clients\r\n\r\n")
        harness.command("HELLO 3")
        #expect(harness.command("INFO") == "=8\r\ntxt:# \r\n\r\n")
        #expect(
            harness.administrativeRequests
                == [.describe(sections: ["server", "clients"]), .describe(sections: [])])
    }

    @Test("CONFIG GET hands over its patterns and is answered with a map")
    func configGet() {
        let harness = SessionHarness()

        #expect(harness.command("CONFIG GET SAVE") == "*2\r\n$4\r\nsave\r\n$0\r\n\r\n")
        #expect(harness.command("CONFIG GET nosuch") == "*0\r\n")
        harness.command("HELLO 3")
        #expect(
            harness.command("CONFIG GET max* s?ve")
                == "%2\r\n$9\r\nmaxmemory\r\n$1\r\n0\r\n$4\r\nsave\r\n$0\r\n\r\n")
        #expect(
            harness.administrativeRequests.last
                == .listSettings(
                    matching: ["max*", "s?ve"].map { GlobPattern(Array($0.utf8), ignoringCase: true) })
        )
    }

    @Test("CONFIG SET hands over names and values")
    func configSet() {
        let harness = SessionHarness()

        #expect(harness.command("CONFIG SET MaxClients 5 save ") == "+OK\r\n")
        #expect(
            harness.administrativeRequests == [
                .changeSettings([.init(name: "maxclients", value: "5"), .init(name: "save", value: "")])
            ])
        #expect(
            harness.command("CONFIG SET save")
                == "-ERR wrong number of arguments for 'config|set' command\r\n")
    }

    @Test("FLUSHALL and FLUSHDB remove every entry")
    func flush() {
        for command in ["FLUSHALL", "flushdb", "FLUSHALL SYNC"] {
            let harness = SessionHarness()
            harness.command("MSET a 1 b 2")
            #expect(harness.command("DBSIZE") == ":2\r\n")
            #expect(harness.command(command) == "+OK\r\n", "\(command)")
            #expect(harness.command("DBSIZE") == ":0\r\n")
        }
    }

    @Test("A node that is not alone deletes all keys, those of every key space")
    func flushOfCluster() {
        let harness = SessionHarness()
        harness.command("MSET a 1 b 2")
        harness.command("SELECT 3")
        harness.command("SET a 3")
        harness.administrativeAnswer = .sharesEntries

        #expect(harness.command("FLUSHALL") == "+OK\r\n")
        #expect(harness.command("EXISTS a") == ":0\r\n")
        harness.command("SELECT 0")
        #expect(harness.command("EXISTS a b") == ":0\r\n")
    }

    @Test("Commands that had to wait long are told by SLOWLOG, the latest first")
    func slowCommands() {
        let harness = SessionHarness()
        for command in ["GET fast", "GET slow", "SET slower \(String(repeating: "x", count: 200))", "PING"] {
            harness.interference = { [harness] request in
                if request.key != Array("fast".utf8) { harness.now = harness.now + .milliseconds(12) }
            }
            harness.command(command)
        }

        #expect(harness.command("SLOWLOG LEN") == ":2\r\n")
        let reply = harness.command("SLOWLOG GET 1")
        #expect(
            reply.hasPrefix(
                "*1\r\n*6\r\n:1\r\n:1700000000\r\n:12000\r\n*3\r\n$3\r\nSET\r\n$6\r\nslower\r\n$128\r\nxxx"))
        #expect(harness.command("SLOWLOG RESET") == "+OK\r\n")
        #expect(harness.command("SLOWLOG GET") == "*0\r\n")
    }

    @Test("SLOWLOG counts neither the time between commands nor one that takes several steps twice")
    func slowSteps() {
        let harness = SessionHarness()
        harness.command("SET a 1")
        harness.command("PING")
        harness.now = harness.now + .seconds(5)
        harness.command("PING")
        harness.interference = { [harness] _ in harness.now = harness.now + .milliseconds(12) }
        harness.command("RENAME a b")

        #expect(harness.command("SLOWLOG LEN") == ":1\r\n")
    }

    @Test("With a threshold of 0, SLOWLOG tells every command")
    func allCommands() {
        let facilities = ClientFacilities()
        facilities.slowLog.thresholdInMicroseconds = 0
        let harness = SessionHarness(facilities: facilities)
        for command in ["PING", "GET a", "NONSENSE"] { harness.command(command) }

        #expect(harness.command("SLOWLOG LEN") == ":2\r\n")
    }

    @Test("No password is told to others")
    func passwords() throws {
        let users = try UserDirectory("user default on >planted allkeys allcommands")
        let facilities = ClientFacilities(users: users)
        facilities.slowLog.thresholdInMicroseconds = 0
        let harness = SessionHarness(facilities: facilities)
        for command in ["AUTH planted", "auth default planted", "HELLO 3 AUTH default planted SETNAME me"] {
            #expect(!harness.command(command).hasPrefix("-"))
        }

        let reply = harness.command("SLOWLOG GET")

        #expect(!reply.contains("planted"), "\(reply)")
        #expect(reply.contains("(redacted)") && reply.contains("SETNAME"))
    }

    @Test("Of a transaction SLOWLOG tells the command that took long")
    func slowCommandOfTransaction() {
        let harness = SessionHarness()
        for command in ["MULTI", "GET a", "INFO slow"] { harness.command(command) }
        harness.administration = { [harness] in harness.now = harness.now + .milliseconds(12) }
        harness.command("EXEC")

        #expect(harness.command("SLOWLOG GET").contains("*2\r\n$4\r\nINFO\r\n$4\r\nslow\r\n"))
        #expect(harness.command("SLOWLOG LEN") == ":1\r\n")
    }

    @Test("LATENCY tells how long commands took, once it has a threshold")
    func latencies() {
        let facilities = ClientFacilities()
        let harness = SessionHarness(facilities: facilities)
        var delay = Duration.milliseconds(30)
        harness.interference = { [harness] _ in harness.now = harness.now + delay }
        harness.command("GET a")
        #expect(harness.command("LATENCY LATEST") == "*0\r\n")

        facilities.latencies.thresholdInMilliseconds = 20
        harness.command("GET a")
        delay = .milliseconds(1_040)
        harness.command("GET a")
        delay = .milliseconds(25)
        harness.command("GET a")
        delay = .milliseconds(5)
        harness.command("GET a")

        #expect(
            harness.command("LATENCY LATEST")
                == "*1\r\n*4\r\n$7\r\ncommand\r\n:1700000001\r\n:1040\r\n:1040\r\n")
        #expect(
            harness.command("LATENCY HISTORY command")
                == "*2\r\n*2\r\n:1700000000\r\n:30\r\n*2\r\n:1700000001\r\n:1040\r\n")
        #expect(harness.command("LATENCY HISTORY fork") == "*0\r\n")
        #expect(harness.command("LATENCY RESET fork") == ":0\r\n")
        #expect(harness.command("LATENCY RESET") == ":1\r\n")
        #expect(harness.command("LATENCY LATEST") == "*0\r\n")
    }

    @Test("MONITOR is told what others ask, but neither passwords nor what administrators do")
    func monitor() {
        let facilities = ClientFacilities()
        let lines = Locked<[String]>([])
        facilities.monitor.insert(1) { line in lines.withLock { $0.append(line) } }
        let harness = SessionHarness(facilities: facilities)

        for command in ["SET a ·\"¶é", "AUTH secret", "CONFIG GET save", "SELECT 2", "get b"] {
            harness.command(command)
        }
        facilities.monitor.remove(1)
        harness.command("GET c")

        let start = "1700000000.000000 [0 192.0.2.1:50000] "
        #expect(
            lines.withLock { $0 } == [
                start + #""SET" "a" " \"\r\n\xc3\xa9""#, start + #""SELECT" "2""#,
                start.replacing("[0", with: "[2") + #""get" "b""#,
            ])
        #expect(harness.command("MONITOR") == "+OK\r\n")
        #expect(harness.isMonitoring)
    }

    @Test(
        "CLIENT KILL selects connections as it is told",
        arguments: [
            ("CLIENT KILL 192.0.2.1:50000", true), ("CLIENT KILL 192.0.2.1:50001", false),
            ("CLIENT KILL ID 7", false), ("CLIENT KILL MAXAGE 86400 SKIPME no", false),
            ("CLIENT KILL ID 7 SKIPME no", true), ("CLIENT KILL TYPE pubsub SKIPME no", false),
            ("CLIENT KILL USER default LADDR 192.0.2.2:6379 SKIPME no", true),
        ])
    func clientKill(command: String, includesSelf: Bool) throws {
        let harness = SessionHarness()
        harness.command(command)

        guard case .endClients(let selection) = harness.administrativeRequests.first else {
            return #expect(Bool(false), "nobody was selected")
        }
        #expect(harness.session.isIncluded(in: selection) == includesSelf)
    }

    @Test("A failure of the server is an error, and the connection goes on")
    func failure() {
        let harness = SessionHarness()
        harness.administrativeAnswer = .failed(.shuttingDown)

        #expect(
            harness.command("FLUSHALL") == "-CLUSTERDOWN this node is shutting down; nothing was done\r\n")
        #expect(harness.command("PING") == "+PONG\r\n")
    }
}
