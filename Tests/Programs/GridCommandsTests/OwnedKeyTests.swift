import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridCommands
@testable import GridNode

/// What a session does whose node owns all keys; the ``KeyspaceModel`` behind it holds nothing.
@Suite("Commands about what the node owns")
struct OwnedKeyTests {
    private let harness = SessionHarness()

    init() throws {
        let replica = try makeLoneReplica()
        let update = EntryUpdate(
            key: Array("key".utf8), value: .store(Array("value".utf8)),
            expiry: .at(SessionHarness.start + .seconds(1)))
        _ = try replica.accept(update, at: SessionHarness.start)
        harness.replica = replica
    }

    @Test(
        "GET is answered without a request to the cache, in any case of letters and in its place among others"
    )
    func answered() {
        let answers = harness.sendRaw("GET key\r\nget other\r\nPING\r\nGet key\r\n")

        #expect(answers == "$5\r\nvalue\r\n$-1\r\n+PONG\r\n$5\r\nvalue\r\n")
        #expect(harness.requests.isEmpty)
        #expect(harness.session.commandCount == 4)
        #expect(harness.command("CLIENT INFO").contains(" cmd=client|info "))
    }

    @Test("Reads that come together are answered in their order, whatever stands between them")
    func series() {
        let value = String(repeating: "v", count: 300)
        harness.command("SET long \(value)")
        let names = ["key", "long", "key", "key", "none", "key", "long", "none", "none"]
        let between = ["PING", "SET key new", "GET"]
        let lines = names.map { "GET \($0)" } + between + names.map { "get \($0)" }
        var answers = ["key": "$5\r\nvalue\r\n", "long": "$300\r\n\(value)\r\n", "none": "$-1\r\n"]
        let first = names.compactMap { answers[$0] }
        answers["key"] = "$3\r\nnew\r\n"
        let last = names.compactMap { answers[$0] }
        let others = ["+PONG\r\n", "+OK\r\n", "-ERR wrong number of arguments for 'get' command\r\n"]

        let answer = harness.send(lines.flatMap(SessionHarness.request))

        #expect(String(decoding: answer, as: UTF8.self) == (first + others + last).joined())
        #expect(harness.requests.isEmpty)
        #expect(harness.session.commandCount == UInt64(1 + lines.count))
        let statistics = harness.replica?.store.statistics
        #expect(statistics?.hitCount == UInt64((first + last).filter { $0 != "$-1\r\n" }.count))
        #expect(statistics?.missCount == UInt64((first + last).filter { $0 == "$-1\r\n" }.count))
    }

    @Test("A client that sends many reads gets no more at once than it is to read first")
    func seriesOfLargeValues() {
        var configuration = SessionConfiguration()
        configuration.outputHighWaterByteCount = 1_000
        let reader = SessionHarness(configuration: configuration)
        reader.replica = harness.replica
        reader.command("SET large \(String(repeating: "v", count: 900))")
        let requests = (0..<12).flatMap { _ in SessionHarness.request("GET large") }

        reader.session.receive(requests.span)
        let counts = (0..<6).map { _ in
            _ = reader.session.next(at: reader.now, using: reader.replica)
            // Who waits for the client to read does not wait for the rest of a request.
            let isWithinRequest = reader.session.isWithinRequest
            #expect(!isWithinRequest)
            return reader.session.takeOutput().count
        }

        // Two replies at a time, each with its header and the end of its line.
        #expect(counts == [Int](repeating: 2 * (900 + 6 + 2), count: 6))
    }

    @Test("SET without options stores without a request to the cache, and GET sees it")
    func stored() {
        let answers = harness.sendRaw("SET key new\r\nset other 2\r\nGET key\r\nGET other\r\n")

        #expect(answers == "+OK\r\n+OK\r\n$3\r\nnew\r\n$1\r\n2\r\n")
        #expect(harness.requests.isEmpty)
        #expect(harness.session.commandCount == 4)
        #expect(harness.session.wokenOutboxes.isEmpty)
        harness.now = SessionHarness.start + .seconds(2)
        #expect(harness.command("GET key") == "$3\r\nnew\r\n")
        #expect(harness.command("CLIENT INFO").contains(" cmd=client|info "))
    }

    @Test(
        "A value with a life time is stored without a request to the cache, and ends on time",
        arguments: ["SET key new EX 12", "set key new px 12000", "SetEx key 12 new"])
    func expiring(command: String) {
        #expect(harness.command(command) == "+OK\r\n")

        harness.now = SessionHarness.start + .milliseconds(11_999)
        #expect(harness.command("GET key") == "$3\r\nnew\r\n")
        harness.now = SessionHarness.start + .seconds(12)
        #expect(harness.command("GET key") == "$-1\r\n")
        #expect(harness.requests.isEmpty)
    }

    @Test(
        "A request with any bit flipped, in two pieces or in one, is answered as it is the usual way",
        arguments: ["GET k", "SET k 0123456789", "SET k v EX 1", "SETEX k 10 v"])
    func damaged(command: String) throws {
        let request = SessionHarness.request(command)
        for bit in 0..<request.count * 8 {
            var sent = request
            sent[bit / 8] ^= 1 << (bit % 8)
            let (whole, cut) = (SessionHarness(), SessionHarness())
            (whole.replica, cut.replica) = (harness.replica, harness.replica)
            let expected = SessionHarness().send(sent)

            #expect(whole.send(sent) == expected, "bit \(bit)")
            #expect(
                cut.send(Array(sent[..<(bit / 8)])) + cut.send(Array(sent[(bit / 8)...])) == expected,
                "bit \(bit)")
        }
    }

    @Test("Reads and writes that alternate see each other, across the groups in which they are prefetched")
    func alternating() {
        let lines = (10..<50).flatMap { ["SET key \($0)", "GET key"] }

        let answer = harness.send(lines.flatMap(SessionHarness.request))

        #expect(
            String(decoding: answer, as: UTF8.self) == (10..<50).map { "+OK\r\n$2\r\n\($0)\r\n" }.joined())
        #expect(harness.session.commandCount == 80)
    }

    @Test("A value that is too large is refused as by the cache, and the old one stays")
    func refusedValue() {
        let value = String(repeating: "x", count: 1_025)

        #expect(harness.command("SET key \(value)").hasPrefix("-ERR "))
        #expect(harness.requests.isEmpty)
        #expect(harness.command("GET key") == "$5\r\nvalue\r\n")
    }

    @Test("The other owner gets what is stored, and its outbox is to be woken once")
    func otherOwner() throws {
        let identities = ["solo", "other"].map { NodeID(name: $0, epoch: 1) }
        let addresses = try [7_000, 7_001].map { port in
            try #require(NodeAddress(host: "10.0.0.1", port: port))
        }
        let table = PlacementTable(
            members: identities.map { RingMember(id: $0) },
            configuration: PlacementConfiguration(replicaCount: 2))
        let local = try #require(table.members.firstIndex { $0.id == identities[0] })
        let outbox = Outbox(peer: identities[1], address: addresses[1], number: 0)
        let outboxes = local == 0 ? [nil, outbox] : [outbox, nil]
        harness.replica?.publish(
            Ownership(table: table, localIndex: UInt16(local), addresses: addresses, outboxes: outboxes))

        let replica = try #require(harness.replica)
        replica.primaryState.confirm(.all, by: replica.ownership, delivered: .zero)

        harness.sendRaw("SET key new\r\nSET other 2\r\n")

        #expect(harness.requests.isEmpty)
        #expect(outbox.statistics.waitingKeyCount == 2)
        #expect(harness.session.wokenOutboxes.map(\.number) == [0])
    }

    @Test("An expired value is missing")
    func expired() {
        harness.now = SessionHarness.start + .seconds(2)

        #expect(harness.command("GET key") == "$-1\r\n")
        #expect(harness.requests.isEmpty)
    }

    @Test(
        "Other commands on keys are answered without a request to the cache, too, in every database",
        arguments: [0, 1])
    func keyed(database: Int) {
        let lines = [
            "SELECT \(database)", "EXISTS key", "MSET a 1 b 2", "INCR a", "APPEND b c", "EXPIRE b 9", "TTL b",
            "MGET a b", "DEL a c",
        ]

        let replies = String(decoding: harness.send(lines.flatMap(SessionHarness.request)), as: UTF8.self)

        #expect(
            replies
                == "+OK\r\n:\(1 - database)\r\n+OK\r\n:2\r\n:2\r\n:1\r\n:9\r\n*2\r\n$1\r\n2\r\n$2\r\n2c\r\n:1\r\n"
        )
        #expect(harness.requests.isEmpty)
    }

    @Test(
        "Whoever wants more than the value has it done by the cache",
        arguments: ["CLIENT TRACKING on", "MULTI"], ["GET key", "SET key new"])
    func usualWay(preparation: String, command: String) {
        harness.command("HELLO 3")
        harness.command(preparation)
        harness.command(command)
        if preparation == "MULTI" { for line in ["GET key", "EXEC"] { harness.command(line) } }

        #expect(!harness.requests.isEmpty || !harness.trackedKeys.isEmpty)
    }

    @Test("A node that does not serve its users any more answers nothing by itself")
    func refusing() {
        harness.replica?.refuseRequests()

        harness.command("GET key")
        harness.command("SET key new")

        #expect(harness.requests.map(\.isUpdate) == [false, true])
    }
}
