import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import Testing

@testable import GridNode

@Suite("Data planes: overload")
struct OverloadTests {
    private let cluster = PlaneCluster()
    private let key: [UInt8]

    init() {
        cluster.warmUp()
        key = cluster.key(ownedBy: [0, 1])
    }

    private func plant(byteCount: Int) {
        for owner in 0..<2 { cluster.plant(String(repeating: "x", count: byteCount), key, at: owner) }
    }

    private func read(_ size: RequestSize, _ level: ReadLevel = .one, at entry: Int = 2) -> BegunOperation {
        cluster.wire.run(entry) { $0.begin(.read(key: key, level: level), size: size, at: $1, into: &$2) }
    }

    private func byteCount(of operation: BegunOperation, at entry: Int = 2) -> Int? {
        if case .found(let found) = cluster.answer(to: operation, at: entry) {
            found.value.count
        } else {
            nil
        }
    }

    @Test(
        "A large value travels only when its reader has been told its size",
        arguments: [(ReadLevel.one, 2), (.all, 2), (.all, 1)])
    func largeValue(level: ReadLevel, entry: Int) {
        plant(byteCount: 300_000)
        var sentByteCount = 0
        cluster.wire.onWritten = { sentByteCount += $1.count }

        let first = cluster.answer(to: read(.unknown, level, at: entry), at: entry)

        #expect(first == .failed(.postponed(RequestSize(byteCount: 300_000))))
        #expect(sentByteCount < 400)
        #expect(byteCount(of: read(RequestSize(byteCount: 300_000), level, at: entry), at: entry) == 300_000)
        #expect(byteCount(of: read(.ignored, level, at: entry), at: entry) == 300_000)
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("A read that arrives after its timeout gets no value", arguments: [ReadLevel.one, .all])
    func lateRead(level: ReadLevel) {
        plant(byteCount: 3_000)
        cluster.wire.stations[0].isDeaf = true
        _ = read(.unknown, level)
        cluster.wire.advance(by: .milliseconds(600))
        var sentByteCount = 0
        cluster.wire.onWritten = { if $0 == 2 { sentByteCount += $1.count } }

        cluster.wire.undeafen(0)

        #expect((1..<200).contains(sentByteCount))
    }

    @Test("A change that arrives late is postponed instead of made, and is made once at its second attempt")
    func lateChange() {
        func increment(_ size: RequestSize) -> BegunOperation {
            cluster.wire.run(2) { $0.begin(incrementing(key), size: size, at: $1, into: &$2) }
        }
        cluster.plant("1", key, at: 0)
        // A stall would have the batch handed over.
        cluster.wire.stations[2].clockLag = .milliseconds(300)
        cluster.wire.advance(by: .seconds(1))

        let first = cluster.answer(to: increment(.unknown), at: 2)
        let second = cluster.answer(to: increment(RequestSize(byteCount: 0)), at: 2)

        #expect(first == .failed(.postponed(RequestSize(byteCount: 0))))
        #expect(second == applied)
        #expect(cluster.text(cluster.answer(to: read(.ignored), at: 2)) == "2")
    }

    @Test("A read that only seems late by a wrong clock is answered at its second attempt")
    func wrongClock() {
        plant(byteCount: 10)
        cluster.wire.stations[2].clockLag = .seconds(5)

        let first = cluster.answer(to: read(.unknown), at: 2)

        #expect(first == .failed(.postponed(RequestSize(byteCount: 10))))
        #expect(byteCount(of: read(RequestSize(byteCount: 10))) == 10)
    }

    @Test(
        "Few reads are hedged while their owner may be merely busy, and all once it has stalled",
        arguments: [true, false])
    func hedges(areBatched: Bool) {
        let cluster = PlaneCluster { $0.batchesRequests = areBatched }
        cluster.warmUp()
        cluster.plant("v", key, at: 1)
        (cluster.wire.stations[0].isDeaf, cluster.holdsBatches) = (true, true)
        let operations = (0..<2_000).map { _ in cluster.begin(.read(key: key, level: .one), at: 2) }
        cluster.sendRequestBatches(at: 2)

        cluster.wire.advance(by: .milliseconds(140))
        let hedgedCount = operations.count { cluster.answer(to: $0, at: 2) != nil }
        cluster.wire.advance(by: .milliseconds(40))

        #expect((200...400).contains(hedgedCount))
        #expect(operations.allSatisfy { cluster.text(cluster.answer(to: $0, at: 2)) == "v" })
    }

    @Test("A member that is late by less than a CPU quota's period keeps getting batches")
    func busyOwner() {
        (cluster.wire.stations[0].isDeaf, cluster.holdsBatches) = (true, true)
        let keys = (0..<20).map { cluster.key(ownedBy: [0, 1], "k\($0)") }
        var operations: [BegunOperation] = []
        for part in [keys.prefix(10), keys.suffix(10)] {
            operations += part.map { cluster.begin(incrementing($0), at: 2) }
            cluster.sendRequestBatches(at: 2)
            cluster.wire.advance(by: .milliseconds(60))
        }
        #expect(cluster.wire.stations[2].machine.rpc.pendingCount == 2)

        cluster.wire.undeafen(0)

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: 2) == applied })
    }

    @Test("A read does not ask a stalled owner at all")
    func stalledOwner() {
        plant(byteCount: 1)
        cluster.wire.stations[0].isDeaf = true
        _ = read(.unknown)
        cluster.wire.advance(by: .milliseconds(160))
        let before = cluster.wire.stations[2].machine.statistics.sentMessageCount

        let operation = read(.unknown)

        #expect(byteCount(of: operation) == 1)
        #expect(cluster.wire.stations[2].machine.statistics.sentMessageCount == before + 1)
    }
}

@Suite("The retry budget")
struct RetryBudgetTests {
    private let start = Instant(nanoseconds: 1_000_000_000_000)

    private func drain(
        _ budget: inout RetryBudget, by number: Int = 1, afterRequests count: UInt64, at now: Instant
    ) -> Int {
        let member = identity(number).node
        return (0..<10_000).prefix { _ in
            let isAllowed = budget.allowsRetry(causedBy: member, afterRequests: count, at: now)
            if isAllowed { budget.spend(retryCount: 1, causedBy: member) }
            return isAllowed
        }.count
    }

    @Test("A slow member leaves retries for the others, and all together get no more per second")
    func slowMember() {
        var budget = RetryBudget()

        #expect((1...3).map { drain(&budget, by: $0, afterRequests: 0, at: start) } == [256, 128, 64])
        let later = (1...100).flatMap { second in
            (1...3).map { drain(&budget, by: $0, afterRequests: 0, at: start + .seconds(second)) }
        }
        #expect(later.reduce(0, +) <= 100 * 100)
    }

    @Test("After its reserve it allows a tenth of the requests, and a hundred retries in a second")
    func rates() {
        var budget = RetryBudget()

        #expect(drain(&budget, afterRequests: 0, at: start) == 256)
        #expect(drain(&budget, afterRequests: 500, at: start) == 50)
        #expect(drain(&budget, afterRequests: 500, at: start + .seconds(1)) == 100)
    }

    @Test("A large answer that nobody has waited for stops retries for a few seconds")
    func waste() {
        var budget = RetryBudget()
        _ = budget.allowsRetry(causedBy: nil, afterRequests: 0, at: start)

        budget.spend(wastedByteCount: 12 << 20, causedBy: identity(1).node)

        #expect(drain(&budget, afterRequests: 0, at: start + .seconds(2)) == 0)
        #expect(drain(&budget, afterRequests: 0, at: start + .seconds(3)) == 44)
    }
}
