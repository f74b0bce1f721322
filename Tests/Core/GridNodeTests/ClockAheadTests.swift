import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: a wall clock that has jumped an hour ahead of its node's stamps")
struct ClockAheadTests {
    /// A cluster with a key whose primary is member 0, and which is live there.
    private func makeCluster(ahead: Int, isBatched: Bool) -> (PlaneCluster, key: [UInt8]) {
        let cluster = PlaneCluster(readsFromPrimary: true) { $0.batchesRequests = isBatched }
        for number in 0..<3 where number != ahead { cluster.wire.stations[number].clockLag = .seconds(3_600) }
        let trusted = cluster.wire.moment(of: ahead).wall - .seconds(3_600)
        cluster.replicas[ahead].clock.limit(to: trusted)
        cluster.warmUp()
        let key = cluster.key(ownedBy: [0, 1])
        let expiry = cluster.wire.moment(of: 0).wall + .seconds(600)
        let update = EntryUpdate(key: key, value: .store(bytes("v")), expiry: .at(expiry))
        cluster.wait(for: .update(update, concern: .one), at: 0)
        return (cluster, key)
    }

    @Test("The node answers the reads of others as their primary", arguments: [true, false], [1, 2])
    func atPrimary(isBatched: Bool, reader: Int) {
        let (cluster, key) = makeCluster(ahead: 0, isBatched: isBatched)

        #expect(cluster.read(key, at: reader) == "v")
    }

    @Test("The node misses a value that has expired by its clock", arguments: [true, false], [1, 2])
    func atReader(isBatched: Bool, reader: Int) {
        let (cluster, key) = makeCluster(ahead: reader, isBatched: isBatched)

        #expect(cluster.read(key, at: reader) == "missing")
    }
}
