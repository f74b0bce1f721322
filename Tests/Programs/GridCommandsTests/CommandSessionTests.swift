import GridDeterminism
import GridReplication
import Testing

@testable import GridCommands

@Suite("CommandSession")
struct CommandSessionTests {
    @Test("Pipelined commands are answered in order, whether they need the cache or not")
    func pipeline() {
        let harness = SessionHarness()
        let lines = ["PING a", "SET k v", "GET k", "ECHO b", "NOSUCH", "MGET k x", "DBSIZE", "PING c"]
        let expected =
            "$1\r\na\r\n+OK\r\n$1\r\nv\r\n$1\r\nb\r\n"
            + "-ERR unknown command 'NOSUCH', with args beginning with: \r\n*2\r\n$1\r\nv\r\n$-1\r\n:1\r\n$1\r\nc\r\n"

        let output = harness.send(lines.flatMap(SessionHarness.request))

        #expect(String(decoding: output, as: UTF8.self) == expected)
        let commandCount = harness.session.commandCount
        #expect(commandCount == 8)
    }

    @Test("The answers do not depend on how the requests are cut", arguments: [1, 2, 3, 5, 7, 11, 64])
    func chunking(byteCount: Int) {
        let bytes = recordedConversations.filter { $0.name != "The connection" }
            .flatMap { $0.exchanges.flatMap { SessionHarness.request($0.command) } }
        let whole = SessionHarness().send(bytes)
        let harness = SessionHarness()
        var pieces: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: byteCount) {
            pieces += harness.send(Array(bytes[start..<min(start + byteCount, bytes.count)]))
        }

        #expect(pieces == whole)
        #expect(whole.count > 5000)
    }

    @Test("Known commands with random arguments never trap", arguments: 0..<20 as Range<UInt64>)
    func randomCommands(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let commands = CommandTable.standard.commands.flatMap { [$0] + $0.subcommands }
        let names =
            recordedConversations.flatMap { $0.exchanges.map { $0.command } }
            + commands.map { $0.name.replacing("|", with: " ") }
        let words = [
            "", "k", "NX", "XX", "GET", "EX", "PXAT", "KEEPTTL", "PERSIST", "0", "-1", "9223372036854775807",
            "-9223372036854775808", "9223372036854775", "1700000000", "AUTH", "SETNAME", "ID", "TYPE",
            "FILTERBY", "ON", "OPTIN", "1", "2",
        ]
        let harness = SessionHarness()
        harness.command(seed % 2 == 0 ? "HELLO 2" : "HELLO 3")
        for _ in 0..<400 {
            var arguments = names[random.next(below: names.count)].split(separator: " ").map(String.init)
            arguments.removeLast(random.next(below: arguments.count + 1))
            if arguments.isEmpty { arguments = ["SET"] }
            for _ in 0..<random.next(below: 5) { arguments.append(words[random.next(below: words.count)]) }
            let line = arguments.joined(separator: " ")
            // Nothing is answered after these, or for a while.
            if ["QUIT", "CLIENT REPLY", "CLIENT PAUSE"].contains(where: line.uppercased().hasPrefix) {
                continue
            }
            var reply = harness.command(line)
            if harness.blocking != nil { reply += harness.wake(by: .timeout) }
            #expect(reply.hasSuffix("\r\n"), "seed \(seed): \(line)")
        }
    }

    @Test("A damaged request is answered after those before it, and the connection closed")
    func protocolError() {
        let harness = SessionHarness()

        #expect(
            harness.sendRaw("PING\r\n*1\r\n:4\r\nPING\r\nPING\r\n")
                == "+PONG\r\n-ERR Protocol error: expected '$', got ':'\r\n")
        #expect(harness.isClosed)
        #expect(harness.sendRaw("PING\r\n") == "")
    }

    @Test("QUIT is answered; what follows it is not")
    func quit() {
        let harness = SessionHarness()

        #expect(harness.sendRaw("QUIT\r\nPING\r\n") == "+OK\r\n")
        #expect(harness.isClosed)
    }

    @Test("HELLO introduces the server in the version that it switches to")
    func hello() {
        let harness = SessionHarness()
        let body =
            "$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.4.0\r\n$5\r\nproto\r\n:3\r\n$2\r\nid\r\n:7\r\n"
            + "$4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n$7\r\nmodules\r\n*0\r\n"

        #expect(harness.command("HELLO 3 AUTH default x SETNAME me") == "%7\r\n" + body)
        #expect(harness.command("CLIENT GETNAME") == "$2\r\nme\r\n")
        #expect(harness.command("HELLO") == "%7\r\n" + body)
        #expect(harness.command("HELLO 2") == "*14\r\n" + body.replacing(":3\r\n", with: ":2\r\n"))
    }

    @Test("A HELLO that is refused changes nothing")
    func refusedHello() {
        let harness = SessionHarness()
        harness.command("HELLO 3 SETNAME me FOO")
        harness.command("HELLO 3 SETNAME me AUTH nobody x")

        #expect(harness.command("CLIENT GETNAME") == "$-1\r\n")
    }

    @Test("RESET goes back to version 2 and forgets the name")
    func reset() {
        let harness = SessionHarness()
        harness.command("HELLO 3 SETNAME me")

        #expect(harness.command("RESET") == "+RESET\r\n")
        #expect(harness.command("CLIENT GETNAME") == "$-1\r\n")
    }

    @Test("There are 16 key spaces, for clients of Redis Cluster one")
    func select() {
        #expect(SessionHarness().command("SELECT 15") == "+OK\r\n")
        #expect(SessionHarness().command("SELECT 16") == "-ERR DB index is out of range\r\n")
        let harness = SessionHarness(configuration: SessionConfiguration(isCluster: true))
        #expect(harness.command("SELECT 0") == "+OK\r\n")
        #expect(harness.command("SELECT 1") == "-ERR SELECT is not allowed in cluster mode\r\n")
    }

    @Test("MOVE takes a key to another key space, unless it is there already")
    func move() {
        let harness = SessionHarness()
        harness.command("SET a 1 EX 100")

        #expect(harness.command("MOVE a 2") == ":1\r\n")
        #expect(harness.command("MOVE a 2") == ":0\r\n")
        harness.command("SET a 2")
        #expect(harness.command("MOVE a 2") == ":0\r\n")
        #expect(harness.command("GET a") == "$1\r\n2\r\n")
        harness.command("SELECT 2")
        #expect(harness.command("GET a") == "$1\r\n1\r\n")
        #expect(harness.command("TTL a") == ":100\r\n")
        #expect(harness.command("MOVE a 2") == "-ERR source and destination objects are the same\r\n")
        #expect(harness.command("MOVE a 16") == "-ERR DB index is out of range\r\n")
    }

    @Test("A key space may have a time to live of its own, or none")
    func timesToLive() {
        var configuration = SessionConfiguration(defaultTimeToLive: .seconds(60))
        configuration.keySpaceTimesToLive = [1: .seconds(5), 2: nil]
        let harness = SessionHarness(configuration: configuration)

        for (number, expected) in [(0, 60), (1, 5), (2, -1), (3, 60)] {
            harness.command("SELECT \(number)")
            harness.command("SET k v")
            #expect(harness.command("TTL k") == ":\(expected)\r\n", "key space \(number)")
        }
    }

    @Test("The connection describes itself, with what the client said about its library")
    func clientInfo() {
        let harness = SessionHarness()
        harness.command("CLIENT SETINFO LIB-NAME redis-py")
        harness.command("client setinfo lib-ver 5.0.1")
        harness.command("CLIENT SETNAME me")
        harness.now = SessionHarness.start + .seconds(9)
        let line =
            "id=7 addr=192.0.2.1:50000 laddr=192.0.2.2:6379 fd=-1 name=me age=9 idle=0 flags=N db=0 sub=0 psub=0 "
            + "ssub=0 multi=-1 qbuf=26 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=0 "
            + "tot-mem=26 events=r cmd=client|info user=default redir=-1 resp=2 lib-name=redis-py lib-ver=5.0.1\n"

        #expect(harness.command("CLIENT INFO") == "$\(line.utf8.count)\r\n\(line)\r\n")
        #expect(harness.command("CLIENT ID") == ":7\r\n")
    }

    @Test("Library attributes are checked")
    func clientSetInfo() {
        let harness = SessionHarness()

        #expect(harness.command("CLIENT SETINFO FOO x") == "-ERR Unrecognized option 'FOO'\r\n")
        #expect(
            harness.command("CLIENT SETINFO LIB-VER two·words")
                == "-ERR lib-ver cannot contain spaces, newlines or special characters.\r\n")
        #expect(
            harness.command("CLIENT SETINFO LIB-NAME")
                == "-ERR wrong number of arguments for 'client|setinfo' command\r\n")
        #expect(harness.command("CLIENT NO-TOUCH on") == "+OK\r\n")
        #expect(harness.command("CLIENT NO-TOUCH x") == "-ERR syntax error\r\n")
    }

    @Test("A client that wants no replies gets its messages all the same, those during a command after it")
    func mutedReplies() {
        let harness = SessionHarness()
        harness.command("HELLO 3")
        harness.command("SUBSCRIBE a")
        harness.command("CLIENT REPLY OFF")
        harness.interference = { [harness] _ in
            harness.session.push(ChannelMessage(channel: [97], content: [98]), matching: nil)
        }

        #expect(harness.command("GET k") == ">3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nb\r\n")
    }

    @Test("SET compares the value that is there with that which the client expects")
    func comparedValues() {
        let harness = SessionHarness()
        #expect(harness.command("SET k new IFEQ old") == "$-1\r\n")
        harness.command("SET k old EX 100")
        #expect(harness.command("SET k new IFEQ other") == "$-1\r\n")
        #expect(harness.command("SET k new IFEQ other GET") == "$3\r\nold\r\n")
        #expect(harness.command("SET k new IFEQ old KEEPTTL") == "+OK\r\n")
        #expect(harness.command("SET k newer GET IFEQ new KEEPTTL") == "$3\r\nnew\r\n")
        #expect(harness.command("TTL k") == ":100\r\n")
        for options in ["IFEQ", "IFEQ newer NX", "XX IFEQ newer", "IFEQ newer IFEQ newer"] {
            #expect(harness.command("SET k x \(options)") == "-ERR syntax error\r\n")
        }

        harness.interference = { [harness] request in
            guard request.isUpdate else { return }
            harness.interference = nil
            let other = EntryUpdate(key: Array("k".utf8), value: .store(Array("theirs".utf8)))
            _ = harness.keyspace.answer(.update(other, concern: .one), at: harness.now)
        }
        #expect(harness.command("SET k mine IFEQ newer") == "$-1\r\n")
        #expect(harness.command("GET k") == "$6\r\ntheirs\r\n")
    }

    @Test("Remaining times are told at the time of the command")
    func remainingTimes() {
        let harness = SessionHarness()
        harness.command("SET k v PX 10000")

        #expect(harness.command("PTTL k") == ":10000\r\n")
        harness.now = SessionHarness.start + .milliseconds(8501)
        #expect(harness.command("PTTL k") == ":1499\r\n")
        #expect(harness.command("TTL k") == ":1\r\n")
        harness.now = SessionHarness.start + .milliseconds(10000)
        #expect(harness.command("PTTL k") == ":-2\r\n")
        #expect(harness.command("GET k") == "$-1\r\n")
    }

    @Test("TIME tells seconds and microseconds")
    func time() {
        let harness = SessionHarness()
        harness.now = SessionHarness.start + .milliseconds(7)

        #expect(harness.command("TIME") == "*2\r\n$10\r\n1700000000\r\n$4\r\n7000\r\n")
    }
}
