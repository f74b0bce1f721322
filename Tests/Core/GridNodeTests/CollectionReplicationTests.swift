import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

private func adding(_ numbers: some Sequence<Int>, to key: [UInt8], _ concern: WriteConcern = .one)
    -> CacheRequest
{
    let operation = numbers.reduce(CollectionOperation(.put, of: .set)) {
        $0.appending(bytes("member \($1) of a set that is large enough to be paged"))
    }
    return .update(EntryUpdate(key: key, operation), concern: concern)
}

extension PlaneCluster {
    /// How many members a client of one node is told that the set has.
    fileprivate func count(_ key: [UInt8], _ concern: WriteConcern = .one, at number: Int) -> Int64? {
        let counting = EntryUpdate(key: key, CollectionOperation(.count, of: .set))
        guard case .updated(let result)? = wait(for: .update(counting, concern: concern), at: number)?.answer
        else { return nil }
        return result.collection?.number
    }

    /// How many members the set has in the store of one node.
    fileprivate func heldCount(_ key: [UInt8], at number: Int) -> Int64? {
        let form = replicas[number].answer(forKey: key.span, in: KeySlot(of: key.span), extent: .whole).form
        var copy = form.flatMap { CollectionCopy(.set, flat: $0.bytes) }
        return copy?.carryOut(CollectionOperation(.count, of: .set).bytes, limit: 100).result.number
    }

    fileprivate func heldVersion(_ key: [UInt8], at number: Int) -> Version? {
        replicas[number].store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version
    }
}

@Suite("Data planes: collections")
struct CollectionReplicationTests {
    /// Four members, of which the first three own a set of 200 members; batches wait for half a second.
    private func filled() -> (PlaneCluster, key: [UInt8]) {
        let cluster = PlaneCluster(4, replicaCount: 3) { $0.batchWindow = .milliseconds(500) }
        let key = cluster.key(ownedBy: [0, 1, 2])
        cluster.warmUp()
        cluster.wait(for: adding(0..<200, to: key, .all), at: 0)
        cluster.wire.advance(by: .seconds(2))
        return (cluster, key)
    }

    @Test(
        "A change of a large collection is sent without the rest, and confirmed by as many owners as was asked",
        arguments: [(WriteConcern.one, 1), (.quorum, 2), (.all, 3)])
    func patches(concern: WriteConcern, ownerCount: Int) {
        let (cluster, key) = filled()
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        for (number, entry) in zip(201...203, [0, 1, 3]) {
            #expect(cluster.wait(for: adding([number], to: key, concern), at: entry)?.answer == applied)
            #expect((0..<3).count { cluster.heldCount(key, at: $0) == Int64(number) } >= ownerCount)
        }
        cluster.wire.advance(by: .seconds(2))

        #expect((0..<3).allSatisfy { cluster.heldCount(key, at: $0) == 203 })
        #expect(byteCount < 8_000)
        #expect(cluster.leftovers == [0, 0, 0, 0])
    }

    @Test(
        "An entry node that is an owner reads its own change, however far its copy was behind",
        arguments: [0, 2, 30])
    func ownChange(missedCount: Int) {
        let (cluster, key) = filled()
        for number in 0..<missedCount { cluster.wait(for: adding([300 + number], to: key), at: 0) }

        #expect(cluster.wait(for: adding([200], to: key), at: 1)?.answer == applied)

        #expect(cluster.count(key, .local, at: 1) == Int64(201 + missedCount))
    }

    @Test(
        "An owner that has lost its copy gets the whole collection", arguments: [WriteConcern.one, .all],
        [0, 1])
    func lacksBase(concern: WriteConcern, entry: Int) {
        let (cluster, key) = filled()
        cluster.evict(key, at: 1)

        #expect(cluster.wait(for: adding([200], to: key, concern), at: entry)?.answer == applied)
        if concern == .one { cluster.wire.advance(by: .seconds(2)) }

        #expect((0..<3).map { cluster.heldCount(key, at: $0) } == [201, 201, 201])
    }

    @Test("What one owner has joined reaches the others", arguments: 0..<2)
    func joined(owner: Int) throws {
        let (cluster, key) = filled()
        let apart = PlaneCluster(1, replicaCount: 1)
        apart.wire.advance(by: .seconds(1))
        apart.wait(for: adding(200..<210, to: key), at: 0)
        let form = try #require(apart.replicas[0].answer(forKey: key.span, in: KeySlot(of: key.span)).form)

        _ = cluster.replicas[owner].merge(
            key: key.span, metadata: form.metadata, stored: form.bytes.span,
            at: cluster.wire.moment(of: owner).wall)
        cluster.wire.run(owner) { $0.reachedDeadline(at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(2))

        #expect((0..<3).map { cluster.heldCount(key, at: $0) } == [210, 210, 210])
        #expect(Set((0..<3).map { cluster.heldVersion(key, at: $0) }).count == 1)
    }
}
