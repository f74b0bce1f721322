import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

/// The first of two members, whose peer never answers by itself.
private final class Bench {
    let replica = makeReplica(0)
    let configuration = DataPlaneConfiguration()
    let outbox: Outbox
    var rpc: PeerRPC
    var now = Moment(instant: .zero + .seconds(1), wall: WallTime(milliseconds: 1_000_000_000_000))

    init() throws {
        replica.publish(makeOwnership(local: 0, count: 2))
        replica.slots.settleEverything()
        outbox = try #require(replica.ownership.outboxes[1])
        rpc = PeerRPC(local: identity(0), clock: replica.clock, configuration: configuration)
    }

    func write(_ key: String) throws {
        _ = try replica.write([1], forKey: bytes(key), .local, at: now.wall)
    }

    /// Removes the one request that is pending.
    func takeRequest() throws -> PeerRequest.Key {
        let keys = rpc.requests { _ in true }
        try #require(keys.count == 1)
        rpc.take(keys[0])
        return keys[0]
    }
}

@Suite("The sender of batches")
struct ReplicationSenderTests {
    @Test("The first change goes at once, and the next one waits for company")
    func window() throws {
        let bench = try Bench()
        var sender = ReplicationSender(replica: bench.replica, configuration: bench.configuration)

        for key in ["a", "b"] {
            try bench.write(key)
            sender.wake(bench.outbox, over: &bench.rpc, at: bench.now)
        }

        sender.checkInvariants(over: bench.rpc)
        #expect(bench.rpc.statistics.sentBatchCount == 1)
        #expect(sender.nextDeadline == bench.now.instant + .milliseconds(1))
    }

    @Test(
        "A batch is forgotten only when the owner has dealt with it",
        arguments: [
            (ReplicationReceipt.merged, 0), (.refusedEntries, 0), (.evicted, 0), (.clockTooFarAhead, 1),
            (.tooOld, 1),
            (.unreachable, 1),
        ])
    func receipts(receipt: ReplicationReceipt, waitingCount: Int) throws {
        let bench = try Bench()
        var sender = ReplicationSender(replica: bench.replica, configuration: bench.configuration)
        try bench.write("a")
        sender.wake(bench.outbox, over: &bench.rpc, at: bench.now)

        let batch = try bench.takeRequest()
        sender.receive(
            BatchAnswer(receipt: receipt), to: batch, of: bench.outbox, isIndirect: false,
            sentAt: bench.now.instant, over: &bench.rpc, at: bench.now)

        sender.checkInvariants(over: bench.rpc)
        #expect(bench.outbox.statistics.waitingKeyCount == waitingCount)
        #expect(bench.outbox.statistics.batchesInFlight == 0)
    }
}

@Suite("The receiver of batches")
struct ReplicationReceiverTests {
    @Test("Entries are merged unless the sender's clock is too far ahead", arguments: [true, false])
    func merging(isClockAcceptable: Bool) throws {
        let (source, target) = (try Bench(), try Bench())
        try source.write("a")
        var writer = WireWriter()
        writer.write(source.replica.ownership.table.fingerprint)
        writer.write(marks: [])
        _ = source.outbox.writeBatch(1, from: source.replica.store, byteLimit: 1_000, into: &writer) { $0 }
        let batch = writer.takeBytes()
        var reader = WireReader(batch.span)
        var receiver = ReplicationReceiver(replica: target.replica, configuration: target.configuration)
        let message = PeerMessage(
            kind: DataKind.replicate, header: DataHeader(request: 1, clock: .zero), link: LinkID(rawValue: 0),
            isClockAcceptable: isClockAcceptable)

        try receiver.serveBatch(message, &reader, from: identity(1).node, over: &target.rpc, at: target.now)

        #expect(target.replica.store.liveEntryCount == (isClockAcceptable ? 1 : 0))
        // A batch that was refused will come again, so the handoff is not over.
        #expect(target.replica.slots.latestHandoffAt == (isClockAcceptable ? .zero : target.now.instant))
    }
}

@Suite("The scheduler of comparisons")
struct RepairSchedulerTests {
    @Test(
        "One question is open at a time, and its slots wait again when the answer does not fit",
        arguments: [RepairScheduler.Answer?.none, .check(.same)])
    func unfit(answer: RepairScheduler.Answer?) throws {
        let bench = try Bench()
        var repair = RepairScheduler(
            for: bench.outbox, replica: bench.replica, configuration: bench.configuration)
        let slots = SlotSet([KeySlot(index: 7)])
        _ = bench.outbox.enqueue(slots, for: .repair)
        for _ in 0..<2 { _ = repair.advance(over: &bench.rpc, at: bench.now) }
        repair.checkInvariants(over: bench.rpc)
        _ = try bench.takeRequest()

        let isTaken = repair.receive(answer, sentAt: bench.now.instant, over: &bench.rpc, at: bench.now)

        #expect(!isTaken)
        #expect(!repair.isUnderWay)
        #expect(bench.outbox.beginComparison()?.slots == slots)
    }

    @Test("Of an owner that says that its copy is the same nothing more is asked")
    func same() throws {
        let bench = try Bench()
        var repair = RepairScheduler(
            for: bench.outbox, replica: bench.replica, configuration: bench.configuration)
        _ = bench.outbox.requestCheck()
        _ = repair.advance(over: &bench.rpc, at: bench.now)
        _ = try bench.takeRequest()

        let isTaken = repair.receive(
            .check(.same), sentAt: bench.now.instant, over: &bench.rpc, at: bench.now)

        #expect(isTaken)
        #expect(bench.rpc.statistics.checkCount == 1)
        #expect(!bench.outbox.needsComparison)
    }
}

@Suite("Questions to all members")
struct ClusterQueriesTests {
    @Test("A survey beyond the limit is refused, until one has ended")
    func limit() throws {
        let bench = try Bench()
        var configuration = bench.configuration
        configuration.maximumOperationCount = 1
        var queries = ClusterQueries(replica: bench.replica, configuration: configuration)
        queries.begin(ClusterQueryID(rawValue: 1), .count, over: &bench.rpc, at: bench.now)
        queries.checkInvariants()
        #expect(throws: OperationFailure.overloaded(pending: 1, maximum: 1)) {
            try queries.checkCapacity(for: .count)
        }

        let request = try #require(bench.rpc.requests { _ in true }.first.flatMap { bench.rpc.take($0) })
        if case .clusterQuery(let key) = request.purpose {
            queries.receive(.counted(0), for: key, over: &bench.rpc, at: bench.now)
        }

        try queries.checkCapacity(for: .count)
        #expect(bench.rpc.effects.completedQueries.map(\.clusterQuery) == [ClusterQueryID(rawValue: 1)])
    }
}
