import GridCollections
import GridDeterminism
import GridReplication
import Testing

@testable import GridCommands

@Suite("A transaction happens at one instant")
struct TransactionInstantTests {
    private let start = SessionHarness.start

    @Test(
        "A TTL that runs out on the way to the primary lasts for the later commands",
        arguments: [
            (["SET k 0 PX 100 NX", "INCR k", "PTTL k"], "*3\r\n+OK\r\n:1\r\n:100\r\n"),
            (["SET k a", "PEXPIRE k 100", "APPEND k b"], "*3\r\n+OK\r\n:1\r\n:2\r\n"),
            (["SADD k a", "PEXPIRE k 100", "SADD k b", "SCARD k"], "*4\r\n:1\r\n:1\r\n:1\r\n:2\r\n"),
            (["PSETEX k 100 1", "PEXPIRE k 150 GT", "INCR k"], "*3\r\n+OK\r\n:1\r\n:2\r\n"),
            (["HSETEX k PX 100 FIELDS 1 f 5", "HINCRBY k f 1"], "*2\r\n:1\r\n:6\r\n"),
        ], [250, 5_000])
    func lateExpiry(example: (commands: [String], reply: String), delay: Int) throws {
        let client = try LoneNode().connect()
        for command in ["MULTI"] + example.commands { client.command(command) }
        client.interference = { [unowned client, start] _ in client.now = start + .milliseconds(delay) }

        #expect(client.command("EXEC") == example.reply)

        client.interference = nil
        client.now = start + .milliseconds(delay + 200)
        #expect(client.command("GET k") == "$-1\r\n")
    }

    @Test("An expiry in the past deletes the key for the later commands")
    func pastExpiry() throws {
        let client = try LoneNode().connect()
        for command in ["SET k 5", "MULTI", "EXPIRE k 0", "INCR k"] { client.command(command) }

        #expect(client.command("EXEC") == "*2\r\n:1\r\n:1\r\n")
    }

    /// A client whose every request takes `delay`.
    private func slowClient(of node: LoneNode, delay: Duration) throws -> SessionHarness {
        let elapsed = Locked(Duration.zero)
        let timer = LockTimer(writeTimeout: .seconds(60)) { .zero + elapsed.withLock { $0 } }
        let client = try node.connectElsewhere(lockTimer: timer)
        client.interference = { [unowned client] _ in
            elapsed.withLock { $0 += delay }
            client.now = client.now + delay
        }
        return client
    }

    @Test("A script's TTL counts from its run, not from before it has waited for its keys")
    func timeToLive() throws {
        let client = try slowClient(of: LoneNode(), delay: .milliseconds(100))

        client.command("EVAL return·redis.call('set','lock',1,'NX','PX',150) 0")

        client.interference = nil
        #expect(client.command("PTTL lock") == ":50\r\n")
    }

    @Test("The TTLs of a transaction count from when it has its locks")
    func timeToLiveAfterLocks() throws {
        let client = try slowClient(of: LoneNode(), delay: .milliseconds(100))
        for command in ["MULTI", "SET a 1 PX 150", "SET b 1", "PTTL a"] { client.command(command) }

        #expect(client.command("EXEC") == "*3\r\n+OK\r\n+OK\r\n:150\r\n")

        client.interference = nil
        #expect(client.command("PTTL a") == ":50\r\n")
    }

    @Test("A script that is rerun with a key that it has found does not see a stamp from after its TIME")
    func time() throws {
        let node = try LoneNode()
        let (client, rival) = (try slowClient(of: node, delay: .milliseconds(10)), node.connect())
        let delaying = client.interference
        client.interference = { [unowned client] request in
            delaying?(request)
            rival.now = client.now
            rival.command("SET stamp \(client.now.milliseconds)")
        }
        let script =
            "local·t=redis.call('time')·return·t[1]*1000+math.floor(t[2]/1000)-(redis.call('get','stamp')·or·0)"

        #expect(client.command("EVAL \(script) 0") == ":0\r\n")
    }

    @Test("A script that names a key by the time comes to an end")
    func keyOfTime() throws {
        let client = try slowClient(of: LoneNode(), delay: .milliseconds(10))

        #expect(
            client.command("EVAL return·redis.call('incr',table.concat(redis.call('time'))) 0") == ":1\r\n")
        #expect(client.command("DBSIZE") == ":1\r\n")
    }
}
