import GridCollections
import GridDeterminism
import GridVersioning
import Testing

@testable import GridSidecar

@Suite("The way from a change to its invalidation")
struct InvalidationTests {
    private func version(_ stamp: UInt64) -> Version {
        Version(timestamp: HybridTimestamp(packed: stamp), origin: OriginTag(rawValue: 1))
    }

    private func change(_ stamp: UInt64) -> WriteEchoes.Change {
        WriteEchoes.Change(hash: 1, version: version(stamp))
    }

    @Test("A broadcast has one message for each prefix with each key once; otherwise each key has a message")
    func grouping() {
        let keys: [[UInt8]] = [[1, 1], [2, 1], [1, 2], [1, 1]]

        #expect(ClientTracking.group(keys, by: [[1], [2], [3]]) == [[[1, 1], [1, 2]], [[2, 1]]])
        #expect(ClientTracking.group(keys, by: []) == keys.map { [$0] })
    }

    @Test(
        "The invalidation for a write through this node is dropped, whether it comes before or after the answer"
    )
    func echo() {
        var echoes = WriteEchoes()
        echoes.beginWrite(of: 1)

        let early = echoes.admits(change(5))
        let released = echoes.endWrite(of: 1, as: version(5))
        let late = [5, 6].map { echoes.admits(change($0)) }

        #expect(!early)
        #expect(released == nil)
        #expect(late == [false, true])
    }

    @Test("A sweep between an echo and its answer does not report the write")
    func echoInSweep() {
        var echoes = WriteEchoes()
        echoes.beginWrite(of: 1)
        _ = echoes.admits(change(5))

        let swept = echoes.age()
        let released = echoes.endWrite(of: 1, as: version(5))

        #expect(swept.isEmpty && released == nil)
    }

    @Test("The invalidation for another write waits no longer than the answer, or the second sweep")
    func otherWrite() {
        var echoes = WriteEchoes()
        echoes.beginWrite(of: 1)
        _ = echoes.admits(change(6))
        let answered = echoes.endWrite(of: 1, as: version(5))
        echoes.beginWrite(of: 1)
        _ = echoes.admits(change(7))
        var swept = echoes.age()
        echoes.beginWrite(of: 1)
        swept += echoes.age()

        #expect(answered == change(6))
        #expect(swept == [change(7)])
    }

    @Test("A tracker wakes its connection once, and gives up the single keys when they are too many")
    func overflow() {
        let wakeCount = Locked(0)
        let tracker = Tracker { wakeCount.withLock { $0 += 1 } }

        for _ in 0..<2 { tracker.tell(Tracker.Notice(key: [UInt8](repeating: 1, count: 600_000))) }
        let backlog = tracker.takeBacklog()

        #expect(wakeCount.withLock { $0 } == 1)
        #expect(backlog.isOfEverything && backlog.notices.isEmpty)
    }

    @Test("A lower limit ends the keys that are too many, and refuses further ones")
    func limit() {
        let (table, tracker) = (TrackingTable(), Tracker {})
        for hash: UInt64 in 0..<40 {
            _ = table.insert(.init(tracker: tracker, name: [UInt8(hash)]), for: hash)
        }

        table.maximumKeyCount = 3

        #expect(table.removeEnded(at: WallTime(milliseconds: 0)).count == 37)
        #expect(!table.insert(.init(tracker: tracker, name: [99]), for: 99))
        #expect(table.statistics.keyCount == 3)
    }
}
