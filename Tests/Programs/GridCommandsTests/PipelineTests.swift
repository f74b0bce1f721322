import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridCommands
@testable import GridNode

/// What a session does whose node owns no key; the ``KeyspaceModel`` stands for the others.
@Suite("Pipelined commands for other nodes")
struct PipelineTests {
    private static let increment = "return·redis.call('incr',KEYS[1])"

    private let harness = SessionHarness()
    private let replica = Replica(
        node: NodeID(name: "entry", epoch: 1),
        store: ShardedStore(
            StoreConfiguration(
                shardCount: 1, memoryLimitInBytes: 16 << 20, maximumValueByteCount: 1_024, hashSeed: 7)),
        clock: HybridLogicalClock(maximumOffset: .milliseconds(500)))

    init() {
        harness.replica = replica
        harness.holdsAnswers = true
    }

    @Test(
        "Commands for different keys are under way together, and a change waits for what came before on its key"
    )
    func together() {
        harness.pipeline(["GET a", "GET a", "SET b 1", "SET a 2", "GET b", "MGET c d"])

        #expect(harness.keysUnderWay == ["a", "a", "b", "c", "d"])
    }

    @Test("An update takes the later commands of its key along")
    func chains() {
        harness.takesChains = true

        harness.pipeline((0..<50).flatMap { ["SADD a \($0)", "INCR b", "EXPIRE a 9"] } + ["GET b"])

        #expect(harness.chains.map(\.count) == [100, 51])
    }

    @Test("Few followers are offered while they are all deferred")
    func vainFollowers() {
        harness.takesChains = true
        harness.pipeline(Array(repeating: "INCR a", count: 200))

        _ = harness.answerChain(at: 0, count: 1)

        #expect(harness.chains.map(\.count) == [2])
    }

    @Test("A tracking client's writes of one key form a chain, and its other commands wait")
    func tracking() {
        harness.takesChains = true
        harness.command("CLIENT TRACKING on")

        harness.pipeline(["INCR a", "INCR a", "INCR a", "INCR b", "INCR b", "GET b", "DEL c d", "INCR c"])
        let first = harness.chains.map(\.count)
        let replies = harness.answerChain(at: 0)

        #expect([first, harness.chains.map(\.count)] == [[3], [2]])
        #expect(
            replies + harness.answerChain(at: 0) == ":1\r\n:2\r\n:3\r\n:1\r\n:2\r\n$1\r\n2\r\n:0\r\n:1\r\n")
        #expect(harness.requests.count == 4)
    }

    @Test("The request line of HTTP is no pipelined memcached read")
    func memcachedHTTP() {
        var configuration = SessionConfiguration.untimed
        configuration.dialect = .memcached
        let harness = SessionHarness(configuration: configuration)
        harness.replica = replica

        harness.sendRaw("GET /a HTTP/1.1\r\nset a 0 0 1\r\nx\r\n")

        #expect(harness.isAborted && harness.requests.isEmpty)
    }

    @Test("A postponed change is offered again before the next one of its key")
    func postponedChange() {
        harness.pipeline(["INCR a", "SET a 7", "GET a"])
        harness.failures = [("a", .postponed(RequestSize(byteCount: 0)))]
        harness.answerDispatched(at: 0)
        harness.failures = []

        #expect(harness.wait(.zero) + harness.drain() == ":1\r\n+OK\r\n$1\r\n7\r\n")
    }

    @Test("A session whose time slice is over takes no more requests until it gets another")
    func yielding() {
        let harness = SessionHarness()
        harness.session.slice = TimeSlice { SessionHarness.start + .milliseconds(3) }

        let first = harness.send(Array("PING\r\nPING\r\n".utf8))
        harness.session.slice.renew()

        #expect([String(decoding: first, as: UTF8.self), harness.wait(.zero)] == ["+PONG\r\n", "+PONG\r\n"])
    }

    @Test("A postponed read is offered again with its size, and its reply keeps its place")
    func postponed() {
        harness.pipeline(["GET a", "SET a 1"])
        let size = RequestSize(byteCount: 300_000)
        harness.failures = [("a", .postponed(size))]
        harness.answerDispatched(at: 0)
        harness.failures = []
        var offered: [RequestSize] = []

        harness.session.offerRequests { request, _, _, _ in
            offered.append(request.size)
            return false
        }
        harness.session.isThrottled = false

        #expect(offered == [size])
        #expect(harness.wait(.zero) + harness.drain() == "$-1\r\n+OK\r\n")
    }

    @Test("A frugal session has one large write under way at a time")
    func frugal() {
        harness.session.isFrugal = true

        harness.pipeline(["a", "b", "c"].map { "SET \($0) " + String(repeating: "x", count: 20_000) })

        #expect(harness.keysUnderWay == ["a"])
        #expect(harness.drain() == "+OK\r\n+OK\r\n+OK\r\n")
    }

    @Test("Any other command waits for all before it, and holds back all behind it")
    func barrier() {
        let early = harness.pipeline(["SET a 1", "PING", "GET b"])

        #expect(early.isEmpty)
        #expect(harness.keysUnderWay == ["a"])
        #expect(harness.drain() == "+OK\r\n+PONG\r\n$-1\r\n")
    }

    @Test("A write with another concern does not overtake an earlier one")
    func concern() {
        harness.pipeline(["SET a 1", "CONCERN.SET local", "SET b 2"])

        #expect(harness.keysUnderWay == ["a"])
        #expect(harness.drain() == "+OK\r\n+OK\r\n+OK\r\n")
        let concerns = harness.requests.map {
            if case .update(_, let concern) = $0 { concern } else { WriteConcern.all }
        }
        #expect(concerns == [.one, .local])
    }

    @Test(
        "In whatever order answers come, the replies are those of one command after the other",
        arguments: 1...20 as ClosedRange<UInt64>, [false, true])
    func anyOrder(seed: UInt64, takesChains: Bool) {
        harness.takesChains = takesChains
        var random = SeededRandom(seed: seed)
        let forms = [
            "GET K", "SET K 7", "INCR K", "APPEND K 1", "DEL K L", "MGET K L K", "MSET K 1 L 2", "EXISTS K",
            "STRLEN K", "GETRANGE K 1 2",
            "EVAL \(Self.increment) 1 K", "EVAL \(Self.increment) 1 K", "EVAL \(Self.increment) 1 K",
            "EVAL return·redis.call('get',KEYS[1]) 1 K", "EVAL return·redis.call('incr',ARGV[1]) 1 K L",
            "EVAL \(Self.increment) 2 K", "EXPIRE K 100", "TTL K", "GETDEL K", "INCRBY K x", "SETNX K a",
            "PING", "RENAME K L",
        ]
        let lines = (0..<400).map { _ in
            forms[random.next(below: forms.count - (seed.isMultiple(of: 2) ? 4 : 0))].split(separator: " ")
                .map { $0 == "K" || $0 == "L" ? "{t}\(random.next(below: 12))" : String($0) }.joined(
                    separator: " ")
        }
        let sequential = SessionHarness()

        let replies = harness.pipeline(lines) + harness.drain(by: &random)

        #expect(replies == lines.map(sequential.command).joined())
    }

    @Test("A failure is the reply of its own command alone")
    func failure() {
        harness.failures = [("b", .notReady)]

        let replies = (harness.pipeline(["SET a 1", "GET b", "GET a"]) + harness.drain { $0 - 1 }).split(
            separator: "\r\n")

        #expect(replies.map { $0.prefix(1) } == ["+", "-", "$", "1"])
    }

    @Test("Few reads are under way while values are large")
    func largeValues() {
        let large = EntryUpdate(key: Array("large".utf8), value: .store(Array(repeating: 7, count: 1 << 20)))
        _ = harness.keyspace.answer(.update(large, concern: .one), at: harness.now)
        harness.pipeline(["GET large"])
        _ = harness.drain()

        harness.pipeline(Array(repeating: "GET large", count: 100))

        #expect(harness.dispatched.count == 4)
        #expect(harness.drain { $0 - 1 }.utf8.count == 100 * ((1 << 20) + 12))
    }

    @Test("A node that ceases to serve replies to what was done, and closes without a reply to the rest")
    func shutdown() {
        harness.pipeline(["INCR a", "INCR a"])
        harness.answerDispatched(at: 0)
        replica.refuseRequests()
        harness.failures = [("a", .shuttingDown)]

        let replies = harness.wait(.zero) + harness.drain()

        #expect(replies == ":1\r\n")
        #expect(harness.isClosed)
    }
}
