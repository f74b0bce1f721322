import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import Testing

@testable import GridNode

@Suite("Pacing")
struct PacingTests {
    @Test(
        "The time that an owner is given comes to rest where one in twenty answers takes longer",
        arguments: [1, 2])
    func answerTime(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var time = AnswerTime()
        var longerCount = 0
        for number in 0..<20_000 {
            let answer = Duration.microseconds(100 + random.next(below: 900))
            if number >= 10_000, let bound = time.bound, answer > bound { longerCount += 1 }
            time.add(answer)
        }

        #expect((300...800).contains(longerCount), "seed \(seed): \(longerCount)")
    }

    @Test("The time follows an owner that becomes ten times as slow within some dozens of answers")
    func slowerOwner() throws {
        var time = AnswerTime()
        for _ in 0..<1_000 { time.add(.milliseconds(1)) }
        for _ in 0..<60 { time.add(.milliseconds(10)) }

        #expect(try #require(time.bound) >= .milliseconds(10))
    }

    @Test("A limit lets its number pass at once, and then one after the other")
    func rateLimit() {
        var limit = RateLimit(countPerSecond: 10)
        let atOnce = (0..<20).count { _ in limit.take(at: Instant(nanoseconds: 5)) }
        let later = (1...100).count { step in
            limit.take(at: Instant(nanoseconds: 5 + UInt64(step) * 20_000_000))
        }

        #expect(atOnce == 10)
        #expect(later == 20)
    }

    @Test("What costs more than there is happens all the same, and is paid for before the next")
    func debt() {
        var limit = RateLimit(countPerSecond: 100)
        let start = Instant(nanoseconds: 0)
        #expect(limit.pause(at: start) == nil)
        limit.spend(300)

        let pause = limit.pause(at: start)
        let isFreeAgain = limit.pause(at: start + .milliseconds(2_001)) == nil

        #expect(pause == .nanoseconds(2_000_000_001))
        #expect(isFreeAgain)
    }

    @Test("Slots are handed over no faster than allowed, and single changes do not wait for them")
    func handoff() throws {
        let cluster = PlaneCluster(2) { $0.handoffBytesPerSecond = 1 << 20 }
        let slot = KeySlot(of: bytes("{t}").span)
        let large = String(repeating: "x", count: 64 << 10)
        for number in 0..<64 { cluster.plant(large, bytes("{t}\(number)"), at: 0) }
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        #expect(outbox.enqueue(SlotSet([slot]), for: .handoff) == .wakesFlusher)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }

        cluster.wire.advance(by: .milliseconds(500))
        #expect(cluster.write("new", bytes("key"), .local, at: 0) == applied)
        cluster.wire.advance(by: .milliseconds(10))
        #expect(cluster.held(bytes("key"), at: 1) == "new")
        #expect((8...40).contains(cluster.replicas[1].store.liveEntryCount))

        cluster.wire.advance(by: .seconds(5))
        #expect(cluster.replicas[1].store.liveEntryCount == 65)
    }

    @Test(
        "A slot that is handed to its future owner does not travel back to the present ones",
        arguments: [Duration.seconds(5), .zero])
    func handoffAhead(age: Duration) throws {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 2])
        cluster.warmUp()
        for owner in [0, 2] {
            cluster.plant(String(repeating: "x", count: 100_000), key, at: owner, age: age)
        }
        cluster.place(0, on: 2)
        var byteCount = 0
        cluster.wire.onWritten = { byteCount += $1.count }

        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(SlotSet([KeySlot(of: key.span)]), for: .handoff)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        let state = cluster.replicas[1].slots.state(of: KeySlot(of: key.span))
        #expect(cluster.held(key, at: 1)?.count == 100_000 && state == .draining)
        #expect(byteCount < 110_000)
    }

    @Test("A present owner that lacks a large value which was written just now gets it from the future one")
    func offerAhead() throws {
        let cluster = PlaneCluster()
        let key = cluster.key(ownedBy: [0, 2])
        cluster.warmUp()
        cluster.plant(String(repeating: "x", count: 100_000), key, at: 0)
        cluster.place(0, on: 2)

        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(key.span, in: KeySlot(of: key.span))
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.held(key, at: 2)?.count == 100_000)
    }

    @Test(
        "Batches of slots grow on a link of any latency, and shrink when a queue forms", arguments: [5, 200])
    func window(latency: Int) {
        var window = HandoffWindow()
        window.sentSlots(byteCount: 10, in: .init(rawValue: 1), at: .zero)

        let limits = ([0, 5] + Array(repeating: 0, count: 14) + [50, 50, 50, 50, 50, 0]).map { delay in
            window.confirmed(after: .milliseconds(latency + delay), at: .zero)
            return window.byteLimit(atMost: 80)
        }
        window.confirmed(after: .milliseconds(latency), at: .zero + .seconds(5))

        #expect(limits == Array(stride(from: 10, through: 80, by: 5)) + [80, 40, 20, 10, 5, 5, 10])
        #expect(window.byteLimit(atMost: 80) == 5)
    }

    @Test("A large entry of a handoff is confirmed before the next is sent, and single changes do not wait")
    func largeEntries() throws {
        let cluster = PlaneCluster(2)
        let large = String(repeating: "x", count: 1 << 20)
        for number in 0..<6 { cluster.plant(large, bytes("\(number)"), at: 0) }
        var byteCount = 0
        cluster.wire.onWritten = { [wire = cluster.wire] in
            byteCount += $1.count
            if byteCount > 1 << 20 { wire.stations[1].isDeaf = true }
        }
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(.all, for: .handoff)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }

        cluster.wire.advance(by: .milliseconds(20))
        #expect(byteCount >> 20 == 1)
        _ = cluster.write("new", bytes("key"), .local, at: 0)
        cluster.wire.advance(by: .milliseconds(5))
        #expect(outbox.statistics.waitingKeyCount == 0 && byteCount >> 20 == 1)

        cluster.wire.onWritten = { _, _ in }
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .seconds(1))
        #expect(cluster.replicas[1].store.liveEntryCount == 7)
    }

    @Test("A new owner pulls no faster than allowed, however many members have slots for it")
    func pull() throws {
        let cluster = PlaneCluster(4, replicaCount: 4) {
            ($0.handoffBytesPerSecond, $0.batchByteLimit) = (1 << 20, 16 << 10)
        }
        for member in 1...3 {
            for number in 0..<256 {
                cluster.plant(
                    String(repeating: "x", count: 16 << 10), bytes("\(member) \(number)"), at: member)
            }
            let outbox = try #require(cluster.replicas[member].ownership.outboxes[0])
            _ = outbox.enqueue(.all, for: .handoff)
            cluster.wire.run(member) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        }

        // A second that was saved up, two that have passed, and four batches of each.
        cluster.wire.advance(by: .seconds(2))
        #expect((180...216).contains(cluster.replicas[0].store.liveEntryCount))
        cluster.wire.advance(by: .seconds(10))
        #expect(cluster.replicas[0].store.liveEntryCount == 768)
    }

    @Test("Slots do not travel for free with a stream of single changes")
    func handoffUnderLoad() throws {
        let cluster = PlaneCluster(2) { $0.handoffBytesPerSecond = 1 << 20 }
        let large = String(repeating: "x", count: 64 << 10)
        for number in 0..<128 { cluster.plant(large, bytes("{t}\(number)"), at: 0) }
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(SlotSet([KeySlot(of: bytes("{t}").span)]), for: .handoff)
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }

        for _ in 0..<2_000 {
            _ = cluster.write("new", bytes("key"), .local, at: 0)
            cluster.wire.advance(by: .milliseconds(1))
        }

        #expect(cluster.wire.stations[0].machine.sender.deadlineCount == 1)
        // A second that was saved up, two that have passed, and a batch.
        #expect((48...64).contains(cluster.replicas[1].store.liveEntryCount))
    }

    @Test("Keys that an owner did not take at first are sent no faster than slots")
    func hints() throws {
        let cluster = PlaneCluster(2) { $0.handoffBytesPerSecond = 1 << 20 }
        let outbox = try #require(cluster.replicas[0].ownership.outboxes[1])
        cluster.replicas[1].historyCheck.marks = [1]
        for key in (0..<64).map({ bytes("\($0)") }) {
            cluster.plant(String(repeating: "x", count: 64 << 10), key, at: 0, age: .seconds(50_000))
            _ = outbox.enqueue(key.span, in: KeySlot(of: key.span))
        }
        cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        cluster.replicas[0].historyCheck.marks = [1]

        cluster.wire.advance(by: .seconds(3))
        #expect((16...40).contains(cluster.replicas[1].store.liveEntryCount))
        cluster.wire.advance(by: .seconds(3))
        #expect(cluster.replicas[1].store.liveEntryCount == 64)
    }

    @Test("A limit of zero lets nothing pass")
    func nothing() {
        var limit = RateLimit(countPerSecond: 0)
        let isLetThrough = limit.take(at: Instant(nanoseconds: 1_000_000_000_000))
        #expect(!isLetThrough)
    }

    @Test("On a short link batches shrink at a queue of more than a millisecond")
    func shortLink() {
        var window = HandoffWindow()
        window.sentSlots(byteCount: 10, in: .init(rawValue: 1), at: .zero)

        let limits = [200, 200, 1_200, 1_300].map {
            window.confirmed(after: .microseconds($0), at: .zero)
            return window.byteLimit(atMost: 80)
        }

        #expect(limits == [10, 15, 20, 10])
    }

    @Test(
        "The planes of a node share one limit on the entries that it sends, and one on those that it calls for"
    )
    func entries() {
        let pace = EntryPace()
        for _ in 0..<2 { pace.addPlane(entriesPerSecond: 500) }
        let start = Instant.zero + .seconds(1)

        pace.noteSent(300, at: start)

        #expect([199, 201].map { pace.maySend(at: start + .milliseconds($0)) } == [false, true])
        #expect([50, 150].map { pace.pause(afterPulling: $0, at: start)?.wholeMilliseconds } == [nil, 100])
    }
}
