import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import Testing

@testable import GridNode

@Suite("Data planes: polls that share a message")
struct SharedPollTests {
    private let cluster: PlaneCluster
    private let keys: [[UInt8]]

    /// The primary of the keys has evicted the first, which the other owner holds as "41".
    init() { (cluster, keys) = Self.make() }

    private static func make() -> (PlaneCluster, [[UInt8]]) {
        let cluster = PlaneCluster()
        let keys = (0..<10).map { cluster.key(ownedBy: [0, 1], "k\($0)") }
        cluster.warmUp()
        for owner in 0..<2 { cluster.plant("41", keys[0], at: owner, age: .seconds(5)) }
        cluster.evict(keys[0], at: 0)
        cluster.holdsBatches = true
        return (cluster, keys)
    }

    private func send(_ requests: [CacheRequest], through entry: Int) -> [BegunOperation] {
        defer {
            cluster.holdsBatches = false
            cluster.sendRequestBatches(at: entry)
        }
        return requests.map { cluster.begin($0, at: entry) }
    }

    @Test("New counters cost the other owner one message, through any entry node", arguments: [0, 2])
    func newKeys(entry: Int) {
        let operations = send(keys.dropFirst().map(incrementing), through: entry)

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: entry) == applied })
        #expect(keys.dropFirst().allSatisfy { cluster.held($0, at: 0) == "1" })
        // The first changes may have been replicated already.
        #expect(cluster.wire.stations[1].machine.statistics.receivedMessageCount <= 2)
    }

    @Test("Each request gets its own answer, and an evicted key is found", arguments: [0, 1, 2])
    func mixed(entry: Int) {
        cluster.plant("found", keys[1], at: 0)
        cluster.plant("found", keys[1], at: 1)
        let operations = send(
            [
                deleting(keys[2]), .read(key: keys[1], level: .one), incrementing(keys[0]),
                setting(keys[3], to: "lock", .ifAbsent), setting(keys[3], to: "twice", .ifAbsent),
                .read(key: keys[4], level: .one),
            ], through: entry)
        cluster.wire.advance(by: .seconds(1))

        let answers = operations.map { cluster.answer(to: $0, at: entry) }
        #expect([answers[0], answers[2], answers[3], answers[4]] == [skipped, applied, applied, skipped])
        #expect([answers[1], answers[5]].map(cluster.text) == ["found", "missing"])
        #expect([cluster.held(keys[0], at: 0), cluster.held(keys[3], at: 0)] == ["42", "lock"])
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("An owner that answers late is waited for", arguments: [0, 2], [20, 100, 250])
    func lateOwner(entry: Int, milliseconds: Int) {
        cluster.wire.stations[1].isDeaf = true
        let operations = send(keys.map(incrementing), through: entry)

        cluster.wire.advance(by: .milliseconds(milliseconds))
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .seconds(1))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: entry) == applied })
        #expect(keys.map { cluster.held($0, at: 0) } == ["42"] + Array(repeating: "1", count: 9))
        #expect(cluster.leftovers == [0, 0, 0])
    }

    @Test("A silent owner fails no request", arguments: [0, 2])
    func silentOwner(entry: Int) {
        cluster.wire.stations[1].isDeaf = true
        let operations = send(keys.dropFirst().map(incrementing), through: entry)

        cluster.wire.advance(by: .milliseconds(500))

        #expect(operations.allSatisfy { cluster.answer(to: $0, at: entry) == applied })
    }

    @Test("A key that is written and evicted during the poll is not taken for new")
    func evictedMeanwhile() {
        cluster.wire.stations[0].isDeaf = true
        let operation = send([incrementing(keys[1])], through: 0)[0]
        cluster.wire.advance(by: .milliseconds(2))
        for owner in 0..<2 { cluster.plant("41", keys[1], at: owner) }
        cluster.evict(keys[1], at: 0)

        cluster.wire.undeafen(0)
        cluster.wire.advance(by: .milliseconds(10))

        #expect(cluster.answer(to: operation, at: 0) == applied)
        #expect(cluster.held(keys[1], at: 0) == "42")
    }
}
