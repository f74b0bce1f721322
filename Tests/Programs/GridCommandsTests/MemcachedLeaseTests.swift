import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore
import Testing

@testable import GridCommands

@Suite("CAS tokens, leases and stale items of memcached")
struct MemcachedLeaseTests {
    private let client: ItemHarness
    private let rival: ItemHarness
    private let key = Array("a".utf8)

    init() throws {
        client = try ItemHarness()
        rival = try ItemHarness(sharing: client)
    }

    /// Has the rival send `lines` just before the client's next change that stores or keeps a value.
    private func letRivalOvertake(with lines: String) {
        client.interference = { [unowned client, rival] request in
            guard case .update(let update, _) = request, update.value != .delete else { return }
            client.interference = nil
            rival.ask(lines)
        }
    }

    @Test("The version is one that libmemcached accepts")
    func version() {
        #expect(
            client.ask("version", "stats")
                == "VERSION 1.6.18|STAT version 1.6.18|STAT gridcache_version 0.1.0|END")
    }

    // MARK: Tokens

    @Test("A touch leaves the CAS token", arguments: ["touch a 100", "gat 100 a", "gats 100 a", "mg a T100"])
    func touching(command: String) throws {
        client.ask("set a 5 0 1", "x")
        let token = try client.token(of: "a")

        client.ask(command)
        #expect(client.ask("mg a t c") == "HD t100 c\(token)")
        #expect(client.ask("gats 200 a", "mg a t c") == "VALUE a 5 1 \(token)|x|END|HD t200 c\(token)")
        #expect(client.ask("cas a 0 0 1 \(token)", "y", "cas a 0 0 1 \(token)", "z") == "STORED|EXISTS")
    }

    @Test(
        "Every write after a touch changes the token, also one that leaves the same value",
        arguments: ["set a 0 0 1\r\n1", "replace a 0 0 1\r\n1", "append a 0 0 0\r\n", "incr a 0", "md a I"])
    func writing(command: String) throws {
        client.ask("set a 0 0 1", "1", "touch a 100")
        let token = try client.token(of: "a")

        client.ask(command)
        #expect(try client.token(of: "a") > token)
    }

    @Test("Other clients read the plain value of a touched item, and their edits change its token")
    func otherClients() throws {
        client.ask("set a 0 0 1", "1", "touch a 100")
        let token = try client.token(of: "a")

        #expect(client.answer(.read(key: key, level: .one)).entry?.value == Array("1".utf8))
        client.answer(.update(EntryUpdate(key: key, value: .edit(.add(0)), expiry: .keep), concern: .one))
        #expect(try client.token(of: "a") > token)
    }

    @Test("A touch never undoes a write that overtakes it")
    func overtakenTouch() {
        client.ask("set a 0 50 1", "1")

        letRivalOvertake(with: "incr a 1")
        #expect(client.ask("mg a v T100", "mg a t") == "VA 1|2|HD t100")
        letRivalOvertake(with: "set a 0 70 1\r\n3")
        #expect(client.ask("mg a v T200", "mg a v t") == "VA 1|2|VA 1 t70|3")
    }

    @Test(
        "A touched item that is live by the primary's clock keeps its data, whatever the client's node thinks"
    )
    func skewedClock() {
        client.ask("set a 0 0 1", "x", "touch a 10")
        let start = client.now

        client.now = start + .seconds(10)
        client.interference = { [unowned client] _ in client.now = start }
        #expect(client.ask("append a 0 0 1", "y", "get a") == "STORED|VALUE a 0 2|xy|END")
    }

    @Test("An item without room for a mark is still touched, and deleted instead of marked as stale")
    func longestItem() {
        client.ask("set a 0 0 1024", String(repeating: "x", count: 1_024))

        #expect(client.ask("touch a 10", "mg a t R30", "md a I", "mg a") == "TOUCHED|HD t10|HD|EN")
    }

    // MARK: Leases

    @Test("The first miss wins the lease, and its token stores the value")
    func leaseOnMiss() throws {
        #expect(client.ask("mg a v t N30") == "VA 0 t30 W")
        #expect(rival.ask("mg a v t N30", "get a") == "VA 0 t30 Z|END")

        let token = try client.token(of: "a", "N30")
        #expect(client.ask("ms a 1 C\(token + 1)", "x", "ms a 1 T60 C\(token)", "y") == "EX|HD")
        #expect(rival.ask("mg a v t N30") == "VA 1 t60|y")
    }

    @Test(
        "Of two clients that claim at once only one wins",
        arguments: [
            ("mn", "mg a N30", "HD Z"), ("ms a 1 T10\r\nx", "mg a R30", "HD Z"),
            ("ms a 1\r\nx\r\nmd a I", "mg a", "HD Z X"),
        ])
    func race(preparation: String, claim: String, reply: String) {
        client.ask(preparation)

        letRivalOvertake(with: claim)
        #expect(client.ask(claim) == reply)
    }

    @Test("A deletion ends a lease, and its holder stores nothing")
    func deletedLease() throws {
        let token = try client.token(of: "a", "N30")

        #expect(rival.ask("md a") == "HD")
        #expect(client.ask("ms a 1 C\(token)", "x") == "NF")
        #expect(rival.ask("mg a N30") == "HD W")
        #expect(client.ask("ms a 1 C\(token)", "x") == "EX")
    }

    @Test(
        "A lease passes on when its time is over, after an hour at most", arguments: [(30, 30), (0, 3_600)])
    func lapsedLease(asked: Int, seconds: Int) {
        client.ask("mg a N\(asked)")

        client.now = client.now + .seconds(seconds - 1)
        #expect(client.ask("mg a N30") == "HD Z")
        client.now = client.now + .seconds(1)
        #expect(client.ask("mg a N30") == "HD W")
    }

    @Test("A loader waits for the lease of a memcached client")
    func loader() {
        client.ask("mg a N30")

        var claim = LeaseClaim(
            of: key, tags: [], staleWindow: .zero, for: .seconds(5), at: client.replica, wall: client.now)
        let answer = client.answer(.update(LeaseClaim.look(at: key), concern: .one))
        let step = claim.receive(answer, at: client.now) { _ in false }
        if case .busy = step {} else { Issue.record("the loader's next step is \(step)") }
    }

    @Test("One client refreshes an item that is about to expire; the token and the lease outlast a touch")
    func earlyRefresh() throws {
        client.ask("ms a 1 T100", "x")
        let token = try client.token(of: "a")

        #expect(client.ask("mg a R30", "mg a T200 R150", "mg a c R300 T400") == "HD|HD|HD c\(token) W")
        #expect(rival.ask("mg a v t R500") == "VA 1 t400 Z|x")
        #expect(client.ask("ms a 1 C\(token)", "y", "mg a v R500") == "HD|VA 1|y")
    }

    @Test("A hit, and an item that another client is loading, take no change")
    func plainReads() {
        rival.ask("ms a 1 T100", "x", "ms b 1", "x", "md b I", "mg b")

        #expect(client.ask("mg a N30 R30", "mg b N30") == "HD|HD Z X")
        #expect(client.updateCount == 0)
    }

    // MARK: Stale items

    @Test("An invalidated item is served as stale until it is written, and one client is to write it")
    func invalidation() {
        #expect(client.ask("md a I", "ms a 1 F3", "x", "md a I T30") == "NF|HD|HD")

        #expect(client.ask("mg a v f t") == "VA 1 f3 t30 X W|x")
        #expect(rival.ask("mg a v", "get a") == "VA 1 Z X|x|VALUE a 3 1|x|END")
        #expect(rival.ask("md a I q", "mg a t", "ms a 1", "y", "mg a v") == "HD t30 X W|HD|VA 1|y")
    }

    @Test("With I an outdated token stores a stale item, which keeps the expiry and the lease")
    func outdatedStore() throws {
        client.ask("ms a 1 T100", "x")
        let token = try client.token(of: "a")
        rival.ask("md a I", "mg a")

        #expect(client.ask("ms a 1 C\(token)", "y", "ms a 1 I C\(UInt64.max)", "y") == "EX|EX")
        #expect(client.ask("ms a 1 I T500 C\(token)", "y", "mg a v t") == "HD|VA 1 t100 Z X|y")
    }
}
