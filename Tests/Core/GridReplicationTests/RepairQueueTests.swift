import GridDeterminism
import GridIdentity
import Testing

@testable import GridReplication

@Suite("The queue of slots to compare")
struct RepairQueueTests {
    private func slots(_ indexes: UInt16...) -> SlotSet { SlotSet(indexes.map(KeySlot.init(index:))) }

    /// Takes and finishes batches until none is left.
    private func drain(_ queue: inout RepairQueue, isSending: Bool = false) -> [String] {
        RepairReason.allCases.compactMap { _ in
            guard let batch = queue.take(isSending: isSending) else { return nil }
            queue.finish(batch.slots)
            return "\(batch.reason) \(batch.slots.sorted.map(\.index))"
        }
    }

    @Test(
        "Handoffs come before repairs, and those before doubts; suspicions and gaps are not compared from here"
    )
    func priority() {
        var queue = RepairQueue()
        for reason in RepairReason.allCases.reversed() {
            queue.insert(slots(UInt16(reason.rawValue)), for: reason)
        }

        #expect(drain(&queue) == ["handoff [0]", "handoff [1]", "repair [2]", "doubt [3]"])
        #expect(queue.takeGaps() == slots(5))
        #expect(queue.hasSuspicions)
    }

    @Test("A handoff that is another member's does not keep repairs waiting")
    func later() {
        var queue = RepairQueue()
        queue.insert(slots(1), for: .laterHandoff)
        queue.insert(slots(2), for: .repair)

        #expect(drain(&queue, isSending: true) == ["repair [2]"])
        #expect(drain(&queue) == ["handoff [1]"])
    }

    @Test("A slot that is handed over is not compared again for a lesser doubt")
    func once() {
        var queue = RepairQueue()
        queue.insert(slots(1), for: .handoff)
        queue.insert(slots(1, 2), for: .laterHandoff)
        queue.insert(slots(1, 2, 3), for: .doubt)

        #expect(drain(&queue) == ["handoff [1]", "handoff [2]", "doubt [3]"])
    }

    @Test("What was being compared waits again, for the same reason")
    func abandoned() {
        var queue = RepairQueue()
        queue.insert(slots(1, 2), for: .doubt)
        _ = queue.take(isSending: false)
        queue.finish(KeySlot(index: 1))
        queue.abandon()

        #expect(queue.missingCount == 0)
        #expect(drain(&queue) == ["doubt [2]"])
    }

    @Test("Sixty checks take up every slot with evictions once")
    func turns() {
        var queue = RepairQueue()
        let evicted = (1...120).map { KeySlot(index: $0) }

        let taken = (0..<60).flatMap { _ in
            queue.finishCheck(differing: SlotSet(), evicted: evicted, at: WallTime(milliseconds: 0)).due
                .sorted
        }

        #expect(taken == evicted)
    }

    @Test("A check that passes a differing slot over counts only as of that slot's last comparison")
    func pause() {
        var queue = RepairQueue()
        queue.pause(
            ComparisonPause(of: KeySlot(index: 7), keyCount: 50_000, comparedAt: WallTime(milliseconds: 1)))

        let times = (0..<3).map { _ in
            queue.finishCheck(differing: slots(7), evicted: [], at: WallTime(milliseconds: 9)).comparedAt
        }

        #expect(times.map(\.milliseconds) == [1, 1, 9])
        #expect(drain(&queue) == ["repair [7]"])
    }

    @Test("A suspected slot does not wait for its turn, once a check has begun after the suspicion")
    func suspicion() {
        var queue = RepairQueue()
        let evicted = (1...60).map { KeySlot(index: $0) }
        queue.insert(slots(40), for: .suspicion)
        #expect(
            queue.finishCheck(differing: SlotSet(), evicted: evicted, at: WallTime(milliseconds: 0)).due
                == slots(1))

        queue.requestCheck()
        _ = queue.takeCheck()

        #expect(
            queue.finishCheck(differing: slots(99), evicted: evicted, at: WallTime(milliseconds: 0)).due
                == slots(2, 40))
        #expect(drain(&queue) == ["repair [1, 2, 40, 99]"])
        #expect(!queue.hasSuspicions)
    }
}
