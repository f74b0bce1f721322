import GridDeterminism
import GridIdentity
import GridReplication
import Testing

@testable import GridNode

@Suite("Data planes: delayed acknowledgements")
struct DelayedAcknowledgementTests {
    private let cluster = PlaneCluster(2)
    private let key: [UInt8]
    private let outbox: Outbox

    init() throws {
        key = cluster.key(ownedBy: [0, 1])
        outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        cluster.warmUp()
        cluster.wire.advance(by: .seconds(1))
    }

    /// Writes every 2 ms; returns how many batches were unconfirmed just before the next write.
    private func write(times count: Int, padding: Int = 0) -> [Int] {
        (0..<count).map { number in
            let value = "\(number)" + String(repeating: "x", count: padding)
            _ = cluster.write(value, key, at: 0)
            cluster.wire.advance(by: .milliseconds(2))
            #expect(cluster.held(key, at: 1) == value)
            return outbox.statistics.batchesInFlight
        }
    }

    @Test("The first batch after a pause is acknowledged at once, and then three large ones at a time")
    func steadyWrites() {
        var writeCount = 0
        cluster.wire.onWritten = { station, _ in if station == 0 { writeCount += 1 } }

        #expect(write(times: 4, padding: 3_000) == [0, 1, 2, 0])
        #expect(writeCount == 2)
    }

    @Test("Seventeen small batches are acknowledged at a time")
    func smallBatches() {
        #expect(write(times: 18) == Array(0...16) + [0])
    }

    @Test(
        "A change is sent at once although earlier acknowledgements are delayed, and leaves no timer for the next"
    )
    func sparseWrites() {
        for number in 0..<4 {
            cluster.wire.advance(by: .milliseconds(20))
            _ = cluster.write("\(number)", key, at: 0)

            #expect(cluster.held(key, at: 1) == "\(number)")
            #expect(outbox.statistics.batchesInFlight == number)
            #expect(cluster.wire.stations[0].machine.sender.deadlineCount == 0)
        }
    }

    @Test("Whoever begins to wait for deliveries gets the delayed acknowledgements at once", arguments: 0..<2)
    func prompt(waiter: Int) {
        #expect(write(times: 3) == [0, 1, 2])

        if waiter == 0 {
            _ = cluster.wire.run(0) { $0.begin(.visibility, at: $1, into: &$2) }
        } else {
            _ = cluster.begin(.boundedRead(key: key, maximumStaleness: .zero), at: 1)
        }

        #expect(outbox.statistics.batchesInFlight == 0)
    }

    @Test("An acknowledgement waits for 200 ms at most, and does not count as lag")
    func lastBatch() {
        #expect(write(times: 2) == [0, 1])
        let lag = outbox.statistics.lag

        cluster.wire.advance(by: .milliseconds(198))

        #expect(outbox.statistics.isEmpty && outbox.statistics.lag == lag)
    }

    @Test("An acknowledgement goes along with other traffic")
    func otherTraffic() {
        #expect(write(times: 2) == [0, 1])

        _ = cluster.write("v", cluster.key(ownedBy: [1, 0]), at: 0)

        #expect(outbox.statistics.batchesInFlight == 0)
    }

    @Test("None is delayed while somebody waits for deliveries, nor that of a write with confirmed copies")
    func awaited() {
        #expect(write(times: 1) == [0])
        #expect(cluster.write("v", key, .all, at: 0) == applied)

        _ = outbox.mark

        #expect(write(times: 4) == [0, 0, 0, 0])
    }
}
