import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import Testing

@Suite("Delivery by an outbox")
struct OutboxDeliveryTests {
    let store = makeStore()
    let outbox = makeOutbox()
    let a = bytes("{t}a")
    let b = bytes("{t}b")
    let commonSlot = slot(of: bytes("{t}"))

    @Test("What was put in before a mark is delivered once it is confirmed, whatever came later")
    func mark() throws {
        try store.put(bytes("1"), a, version(1))
        try store.put(bytes("2"), b, version(2))
        _ = outbox.enqueue(a.span, in: commonSlot)
        let mark = outbox.mark
        #expect(!outbox.hasDelivered(before: mark))

        _ = try outbox.takeBatch(1, from: store)
        _ = outbox.enqueue(b.span, in: commonSlot)
        #expect(!outbox.hasDelivered(before: mark))

        outbox.confirm(1, at: start)
        #expect(outbox.hasDelivered(before: mark))
        #expect(!outbox.hasDelivered(before: outbox.mark))
    }

    @Test(
        "What was lost on its way is delivered when it has arrived after all, with what joined it meanwhile")
    func loss() throws {
        try store.put(bytes("1"), a, version(1))
        _ = outbox.enqueue(a.span, in: commonSlot)
        _ = try outbox.takeBatch(1, from: store)
        let mark = outbox.mark
        _ = outbox.enqueue(a.span, in: commonSlot)

        outbox.retry(1)
        #expect(!outbox.hasDelivered(before: mark))
        _ = try outbox.takeBatch(2, from: store)
        #expect(!outbox.hasDelivered(before: mark))
        outbox.confirm(2, at: start)

        #expect(outbox.hasDelivered(before: mark))
    }

    @Test("A slot that is handed over is delivered when the new owner knows that it has all of it")
    func handoff() throws {
        try store.put(bytes("1"), a, version(1))
        _ = outbox.enqueue(SlotSet([commonSlot]), for: .handoff)
        let mark = outbox.mark

        #expect(outbox.beginComparison()?.reason == .handoff)
        #expect(!outbox.hasDelivered(before: mark))
        outbox.finishComparison(of: commonSlot, isHandoff: true, lacking: .nothing)
        #expect(!outbox.hasDelivered(before: mark))
        #expect(try outbox.takeBatch(1, from: store)?.completeSlots == [commonSlot])
        #expect(!outbox.hasDelivered(before: mark))

        outbox.confirm(1, at: start)
        #expect(outbox.hasDelivered(before: mark))
    }

    @Test(
        "A handoff that is cancelled sends nothing, however far it has come, and a later one does",
        arguments: 0...2)
    func cancelled(stepCount: Int) throws {
        try store.put(bytes("1"), a, version(1))
        _ = outbox.enqueue(SlotSet([commonSlot]), for: .handoff)
        if stepCount > 0 { _ = outbox.beginComparison() }
        if stepCount == 2 { outbox.finishComparison(of: commonSlot, isHandoff: true, lacking: .everything) }

        outbox.cancelHandoffs()
        if stepCount == 1 { outbox.finishComparison(of: commonSlot, isHandoff: true, lacking: .everything) }

        #expect(outbox.hasDelivered(before: outbox.mark))
        _ = outbox.enqueue(SlotSet([commonSlot]), for: .handoff)
        #expect(try outbox.takeBatch(1, from: store)?.keys == [a])
    }

    @Test("A handoff goes on in the slots that the member still owns")
    func partlyCancelled() throws {
        try store.put(bytes("1"), a, version(1))
        let other = KeySlot(index: commonSlot.index ^ 1)
        _ = outbox.enqueue(SlotSet([commonSlot, other]), for: .handoff)
        _ = outbox.beginComparison()

        outbox.cancelHandoffs(except: SlotSet([commonSlot]))
        outbox.abandonComparison()

        #expect(outbox.beginComparison()?.slots == SlotSet([commonSlot]))
    }

    @Test("The news that a new owner has all of some slots is told again when it was lost")
    func lostNews() throws {
        _ = outbox.enqueue(SlotSet([commonSlot]), for: .handoff)
        let empty = try #require(outbox.beginComparison()).slots
        outbox.finishComparison(ofEmpty: empty, isHandoff: true)
        #expect(try outbox.takeBatch(1, from: store)?.completeSlots == [commonSlot])

        outbox.retry(1)

        let again = try #require(outbox.beginComparison())
        #expect(again.slots == empty)
        #expect(again.reason == .handoff)
    }

    @Test("The lag of a batch is the time since its oldest change was accepted")
    func lag() throws {
        try store.put(bytes("1"), a, version(10))
        try store.put(bytes("2"), b, version(30))
        _ = outbox.enqueue(b.span, in: commonSlot)
        _ = outbox.enqueue(a.span, in: commonSlot)
        _ = try outbox.takeBatch(1, from: store)
        outbox.confirm(1, at: start + .milliseconds(110))
        outbox.noteArrival(of: version(100), at: start + .milliseconds(101))

        let lag = outbox.statistics.lag
        #expect(lag.count == 2)
        #expect(lag.longest == .milliseconds(100))
        #expect(lag.percentile(50) == .milliseconds(2))
        #expect(lag.percentile(99) == .milliseconds(100))
    }

    @Test("What is sent because a slot was handed over, or sent again, has no lag, however old it is")
    func oldEntries() throws {
        try store.put(bytes("1"), a, version(1))
        _ = outbox.enqueue(SlotSet([commonSlot]), for: .handoff)
        #expect(try outbox.takeBatch(1, from: store)?.keys == [a])
        outbox.confirm(1, at: start + .seconds(1_000))
        _ = outbox.enqueue(a.span, in: commonSlot, isRepetition: true)
        #expect(try outbox.takeBatch(2, from: store)?.keys == [a])
        outbox.retry(2)
        #expect(try outbox.takeBatch(3, from: store)?.keys == [a])
        outbox.confirm(3, at: start + .seconds(1_000))
        #expect(outbox.statistics.lag == LagDistribution())

        // A change that joins it has one.
        _ = outbox.enqueue(a.span, in: commonSlot, isRepetition: true)
        _ = outbox.enqueue(a.span, in: commonSlot)
        _ = try outbox.takeBatch(4, from: store)
        outbox.confirm(4, at: start + .seconds(1))
        #expect(outbox.statistics.lag.count == 1)
    }
}

@Suite("Distributions of lags")
struct LagDistributionTests {
    @Test("A percentile is rounded up to a power of two of a millisecond, but not beyond the longest lag")
    func percentiles() {
        var lags = LagDistribution()
        for milliseconds in 1...100 { lags.add(.milliseconds(milliseconds)) }

        #expect(lags.percentile(50) == .milliseconds(64))
        #expect(lags.percentile(100) == .milliseconds(100))
        #expect(lags.count == 100)
        #expect(LagDistribution().percentile(99) == .zero)
    }

    @Test("A lag of hours counts as the longest")
    func hours() {
        var lags = LagDistribution()
        lags.add(.seconds(7_200))

        #expect(lags.percentile(50) == .seconds(7_200))
        #expect(lags.longest == .seconds(7_200))
    }
}
