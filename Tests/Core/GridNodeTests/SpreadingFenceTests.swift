import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: a flush or an invalidation that has reached the entry node, but not the primary")
struct SpreadingFenceTests {
    enum Fence: CaseIterable {
        case flush, tag
    }

    private let cluster = PlaneCluster(readsFromPrimary: true)
    private let tag = TagID(tag: bytes("tag").span)
    private let key: [UInt8]

    init() {
        key = cluster.key(ownedBy: [0, 1])
        let update = EntryUpdate(
            key: key, value: bytes("old"), behind: EntryLabel(tags: [tag]), expiry: .never)
        cluster.warmUp()
        cluster.wait(for: .update(update, concern: .all), at: 2)
    }

    private func raise(_ fence: Fence, at number: Int) {
        let (replica, wall) = (cluster.replicas[number], cluster.wire.moment(of: number).wall)
        let stamp = replica.clock.stamp(at: wall)
        switch fence {
        case .flush: #expect(replica.raise(FlushFences(flushing: nil, upTo: stamp), at: wall))
        case .tag: #expect(replica.tags.fences.raise(TagFences.Fence(tag: tag.rawValue, stamp: stamp)))
        }
    }

    @Test(
        "A read at the primary misses the key only once the primary does", arguments: Fence.allCases,
        [false, true])
    func read(fence: Fence, isOrdered: Bool) {
        raise(fence, at: 2)

        let operation = cluster.begin(
            isOrdered ? .orderedRead(key: key) : .read(key: key, level: .one), at: 2)
        cluster.wire.advance(by: .milliseconds(5))
        #expect(cluster.answer(to: operation, at: 2) == nil)
        raise(fence, at: 0)
        cluster.wire.advance(by: .milliseconds(20))

        #expect(cluster.answer(to: operation, at: 2) == .missing)
    }

    @Test("A primary that never learns of it does not bring the value back", arguments: Fence.allCases)
    func missed(fence: Fence) {
        raise(fence, at: 2)

        #expect(cluster.wait(for: .read(key: key, level: .one), at: 2)?.answer == .missing)
    }

    @Test("A watch that began before it reached the primary fails afterwards", arguments: Fence.allCases)
    func watch(fence: Fence) throws {
        raise(fence, at: 2)

        let answer = try #require(cluster.wait(for: .orderedRead(key: key, watches: true), at: 2)).answer
        raise(fence, at: 0)

        let version: Version? = if case .found(let entry) = answer { entry.version } else { nil }
        let check = SlotTransaction(requiring: [.init(key: key, version: version)], steps: [.read(key: key)])
        #expect(cluster.wait(for: .transaction(check, concern: .one), at: 2)?.answer == .decided(nil))
    }
}
