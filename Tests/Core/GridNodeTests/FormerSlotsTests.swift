import GridDeterminism
import GridIdentity
import Testing

@testable import GridNode

@Suite("Slots that others have owned for long")
struct FormerSlotsTests {
    private func slots(_ indexes: UInt16...) -> SlotSet { SlotSet(indexes.map(KeySlot.init(index:))) }
    private func time(_ seconds: Int) -> Instant { .zero + .seconds(seconds) }

    @Test("The old copies of a slot go a little more than their age after it was lost, and again later")
    func overdue() {
        var former = FormerSlots(oldAge: .seconds(80))
        former.doubt(slots(1), at: time(0))
        former.doubt(slots(1, 2), at: time(10))

        let overdue = [89, 90, 100, 109, 110].map { former.takeOverdue(owning: slots(), at: time($0)) }

        #expect(overdue == [slots(), slots(1), slots(2), slots(), slots(1)])
    }

    @Test("Owning a slot again puts that off, and only catching up with it ends it")
    func regained() {
        var former = FormerSlots(oldAge: .seconds(80))
        former.doubt(slots(1, 2), at: time(0))

        #expect(former.takeOverdue(owning: slots(1, 2), at: time(100)).isEmpty)
        former.clear(slots(2))
        #expect(former.takeOverdue(owning: slots(), at: time(101)) == slots(1))
    }

    @Test("Who loses a slot again while it catches up has time to hand it over")
    func lostAgain() {
        var former = FormerSlots(oldAge: .seconds(80))
        former.doubt(slots(1, 2), at: time(0))
        former.postpone(slots(1, 3), at: time(89))

        #expect(former.takeOverdue(owning: slots(), at: time(128)) == slots(2))
        #expect(former.takeOverdue(owning: slots(), at: time(129)) == slots(1))
    }
}
