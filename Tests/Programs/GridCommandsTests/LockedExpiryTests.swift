import GridDeterminism
import GridReplication
import Testing

@Suite("Keys that expire while a transaction over several primaries has locked them")
struct LockedExpiryTests {
    private let harness: SessionHarness

    init() throws {
        harness = try LoneNode(maximumValueByteCount: 1 << 20).connectElsewhere(primaryCount: 16)
        harness.interference = { [unowned harness] request in
            guard case .transaction(let transaction, _) = request, transaction.locking?.act == .commit else {
                return
            }
            harness.now = SessionHarness.start + .milliseconds(20)
        }
    }

    @Test("EXEC answers from the watched value")
    func watchedValue() {
        for line in ["SET a 41 PX 10", "WATCH a", "MULTI", "INCR a", "INCR b"] { harness.command(line) }

        #expect(harness.command("EXEC") == "*2\r\n:42\r\n:1\r\n")

        #expect(harness.now > SessionHarness.start)
        #expect(harness.command("EXISTS a") == ":0\r\n")
    }

    @Test("A long string whose TTL a script has extended stays, with all its bytes")
    func renewedString() {
        for line in ["SETRANGE a 100000 end", "PEXPIRE a 10"] { harness.command(line) }
        let script =
            "redis.call('incr',KEYS[2])·redis.call('append',KEYS[1],'!')·return·redis.call('persist',KEYS[1])"

        #expect(harness.command("EVAL \(script) 2 a b") == ":1\r\n")

        #expect(harness.now > SessionHarness.start)
        #expect(harness.command("GETRANGE a -4 -1") == "$4\r\nend!\r\n")
    }

    @Test("A collection whose TTL a script has extended stays, with all its members", arguments: [1, 2])
    func renewedCollection(addedMember: Int) {
        for line in ["SADD a 0 1", "PEXPIRE a 10"] { harness.command(line) }
        let script =
            "redis.call('incr',KEYS[2])·redis.call('sadd',KEYS[1],ARGV[1])·return·redis.call('persist',KEYS[1])"

        #expect(harness.command("EVAL \(script) 2 a b \(addedMember)") == ":1\r\n")

        #expect(harness.now > SessionHarness.start)
        #expect(harness.command("SCARD a") == ":\(addedMember + 1)\r\n")
    }
}
