import GridDeterminism
import GridReplication
import Testing

@testable import GridNode

@Suite("Data planes: entries that are larger than a batch")
struct SendWindowTests {
    private static let byteCount = 20_000

    private let cluster = PlaneCluster(3) { $0.batchByteLimit = 1_000 }

    init() { cluster.warmUp() }

    private var keys: [[UInt8]] { (0..<6).map { cluster.key(ownedBy: [0, 1], "large\($0)") } }

    /// Writes all keys at node 0; returns how many of the values it has then sent.
    private func sentValueCount() -> Int {
        var (random, sentByteCount) = (SeededRandom(seed: 1), 0)
        cluster.wire.onWritten = { sentByteCount += $1.count }
        for key in keys {
            let value = (0..<Self.byteCount).map { _ in UInt8(random.next(below: 256)) }
            _ = cluster.ask(.update(EntryUpdate(key: key, value: .store(value)), concern: .local), at: 0)
        }
        cluster.wire.advance(by: .milliseconds(100))
        return sentByteCount / Self.byteCount
    }

    @Test("Only one waits in a connection that does not drain, and the others follow when it does")
    func slowConnection() {
        cluster.wire.stations[1].isDeaf = true

        #expect(sentValueCount() == 1)

        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .milliseconds(100))
        #expect(keys.allSatisfy { cluster.held($0, at: 1) != nil })
    }

    @Test("A connection that drains carries four before the first acknowledgement")
    func lateAcknowledgements() {
        cluster.wire.stations[0].isDeaf = true

        #expect(sentValueCount() == 4)
    }
}
