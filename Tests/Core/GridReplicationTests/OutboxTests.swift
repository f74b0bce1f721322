import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@Suite("Outbox")
struct OutboxTests {
    let store = makeStore()
    let a = bytes("{t}a")
    let b = bytes("{t}b")
    var slotOfAll: KeySlot { slot(of: a) }

    var wholeSlot: SlotSet {
        var slots = SlotSet()
        slots.insert(slotOfAll)
        return slots
    }

    @Test(
        "An outbox is at rest once everything is confirmed and its flusher has looked, until something is added"
    )
    func rest() throws {
        let outbox = makeOutbox()
        #expect(outbox.isAtRest)
        try store.put(bytes("1"), a, version(1))

        #expect(outbox.enqueue(a.span, in: slotOfAll) == .wakesFlusher)
        #expect(!outbox.isAtRest)
        var batch = WireWriter()
        _ = outbox.writeBatch(1, from: store, byteLimit: 1_000, into: &batch) { $0 }
        #expect(!outbox.rest(isComparing: false))
        #expect(!outbox.isAtRest)
        outbox.confirm(1, at: start)

        #expect(outbox.isAtRest)
        #expect(outbox.enqueue(a.span, in: slotOfAll) == .wakesFlusher)
    }

    // MARK: Order and coalescing

    @Test("Changed keys are sent in the order in which they changed first, each with its present value")
    func coalescing() throws {
        let outbox = makeOutbox()
        try store.put(bytes("1"), a, version(1))
        try store.put(bytes("2"), b, version(2))
        _ = outbox.enqueue(a.span, in: slotOfAll)
        _ = outbox.enqueue(b.span, in: slotOfAll)
        try store.put(bytes("3"), a, version(3))
        _ = outbox.enqueue(a.span, in: slotOfAll)

        let batch = try outbox.takeBatch(1, from: store)

        #expect(
            batch?.entries == [
                SentEntry(key: a, value: bytes("3"), version: version(3)),
                SentEntry(key: b, value: bytes("2"), version: version(2)),
            ])
        #expect(try outbox.takeBatch(2, from: store) == nil)
    }

    @Test("Of two carried entries of a key the newer is sent, in whichever order they came")
    func newestCarried() throws {
        for order in [[1, 2], [2, 1]] as [[UInt64]] {
            let outbox = makeOutbox()
            for stamp in order { _ = outbox.enqueue(a, in: slotOfAll, carrying: form(stamp)) }

            #expect(try outbox.takeBatch(1, from: store)?.entries.map(\.version) == [version(2)])
        }
    }

    @Test("A carried entry is not forgotten when the node has come to hold the key itself")
    func carriedAndHeld() throws {
        for isHeldFirst in [true, false] {
            let outbox = makeOutbox()
            try store.put(bytes("old"), a, version(3))
            if isHeldFirst { _ = outbox.enqueue(a.span, in: slotOfAll) }
            _ = outbox.enqueue(a, in: slotOfAll, carrying: form(5, "new"))
            if !isHeldFirst { _ = outbox.enqueue(a.span, in: slotOfAll) }

            let batch = try outbox.takeBatch(1, from: store)

            #expect(batch?.entries.map(\.version).max() == version(5), "held first: \(isHeldFirst)")
            #expect(batch?.entries.map(\.version).contains(version(3)) == true)
            #expect(outbox.statistics.carriedByteCount == 0)
        }
    }

    @Test("A key whose entry is gone is sent as nothing, and is not an error")
    func vanishedEntry() throws {
        let outbox = makeOutbox()
        _ = outbox.enqueue(a.span, in: slotOfAll)

        #expect(try outbox.takeBatch(1, from: store) == SentBatch())
        outbox.confirm(1, at: start)
        #expect(outbox.statistics.isEmpty)
    }

    @Test("A batch ends at its size limit, and the rest follows in order")
    func byteLimit() throws {
        let outbox = makeOutbox()
        let keys = (0..<10).map { bytes("{t}\($0)") }
        for (index, key) in keys.enumerated() {
            try store.put([UInt8](repeating: 7, count: 100), key, version(UInt64(index)))
            _ = outbox.enqueue(key.span, in: slotOfAll)
        }

        var received: [[UInt8]] = []
        var sizes: [Int] = []
        var number: UInt64 = 0
        while let batch = try outbox.takeBatch(number, from: store, byteLimit: 250) {
            received += batch.keys
            sizes.append(batch.entries.count)
            number += 1
        }

        #expect(received == keys)
        #expect(sizes == [3, 3, 3, 1])
    }

    // MARK: Limits

    @Test(
        "More keys than the limits become slots, and every entry is sent all the same",
        arguments: [(keyCount: 3, byteCount: 1_000), (keyCount: 100, byteCount: 17)])
    func overflow(keyCount: Int, byteCount: Int) throws {
        let outbox = makeOutbox {
            $0.keyCount = keyCount
            $0.keyByteCount = byteCount
        }
        let keys = (0..<20).map { bytes("key-\($0)") }
        for (index, key) in keys.enumerated() {
            try store.put(bytes("v"), key, version(UInt64(index)))
            _ = outbox.enqueue(key.span, in: slot(of: key))
        }

        #expect(outbox.statistics.waitingKeyCount == 3)
        #expect(outbox.statistics.overflowCount == 17)
        var received: [[UInt8]] = []
        while let batch = try outbox.takeBatch(1, from: store) { received += batch.keys }
        #expect(received.count == 20)
        #expect(keys.allSatisfy { received.contains($0) })
    }

    @Test("Carried entries are refused above their limit, and the bytes are given back when they are sent")
    func carriedLimit() throws {
        let outbox = makeOutbox { $0.carriedByteCount = 4_000 }
        let value = String(repeating: "x", count: 1_000)
        var admitted = 0
        while admitted < 10,
            outbox.enqueue(bytes("{t}\(admitted)"), in: slotOfAll, carrying: form(1, value)) != .full
        {
            admitted += 1
        }

        #expect(admitted == 3)
        #expect(try outbox.takeBatch(1, from: store)?.entries.count == 3)
        #expect(outbox.statistics.carriedByteCount == 0)
        outbox.retry(1)
        #expect(outbox.statistics.carriedByteCount > 3_000)
        #expect(outbox.enqueue(a, in: slotOfAll, carrying: form(1, value)) == .full)
    }

    @Test("Carried deletions have a limit too, although they have no value")
    func carriedTombstones() {
        let outbox = makeOutbox { $0.carriedByteCount = 10_000 }
        let tombstone = StoredForm(metadata: .tombstone(version: version(1)), bytes: [])
        var admitted = 0
        while admitted < 10_000,
            outbox.enqueue(bytes("{t}\(admitted)"), in: slotOfAll, carrying: tombstone) != .full
        {
            admitted += 1
        }

        #expect(admitted < 1_000)
    }

    @Test("Overwriting a carried entry does not add up")
    func carriedOverwrites() {
        let outbox = makeOutbox { $0.carriedByteCount = 4_000 }
        for stamp in 1...100 {
            let value = String(repeating: "x", count: 2_500)
            #expect(outbox.enqueue(a, in: slotOfAll, carrying: form(UInt64(stamp), value)) != .full)
        }
    }

    // MARK: Confirmation and repetition

    @Test("A confirmed batch is forgotten, and one that may be lost is sent again")
    func confirmAndRetry() throws {
        let outbox = makeOutbox()
        try store.put(bytes("1"), a, version(1))
        _ = outbox.enqueue(a.span, in: slotOfAll)
        _ = try outbox.takeBatch(1, from: store)
        _ = outbox.enqueue(b, in: slotOfAll, carrying: form(2))
        _ = try outbox.takeBatch(2, from: store)

        outbox.confirm(1, at: start)
        outbox.retry(2)
        outbox.retry(2)

        #expect(outbox.statistics.batchesInFlight == 0)
        #expect(try outbox.takeBatch(3, from: store)?.keys == [b])
    }

    @Test("A newer change that waits is not undone by an older one that comes back")
    func retryKeepsNewer() throws {
        let outbox = makeOutbox()
        _ = outbox.enqueue(a, in: slotOfAll, carrying: form(1))
        _ = try outbox.takeBatch(1, from: store)
        _ = outbox.enqueue(a, in: slotOfAll, carrying: form(2))

        outbox.retry(1)

        #expect(try outbox.takeBatch(2, from: store)?.entries.map(\.version) == [version(2)])
    }

    @Test("An older change that waits does not swallow a newer one that comes back")
    func retryRestoresNewer() throws {
        let outbox = makeOutbox()
        _ = outbox.enqueue(a, in: slotOfAll, carrying: form(2))
        _ = try outbox.takeBatch(1, from: store)
        _ = outbox.enqueue(a, in: slotOfAll, carrying: form(1))

        outbox.retry(1)

        #expect(try outbox.takeBatch(2, from: store)?.entries.map(\.version).max() == version(2))
        #expect(outbox.statistics.carriedByteCount == 0)
    }

    @Test("What is carried for a member that is gone is given back, what is in flight included")
    func takeCarried() throws {
        let outbox = makeOutbox()
        _ = outbox.enqueue(a, in: slotOfAll, carrying: form(1))
        _ = try outbox.takeBatch(1, from: store)
        _ = outbox.enqueue(b, in: slotOfAll, carrying: form(2))
        _ = outbox.enqueue(bytes("{t}held").span, in: slotOfAll)

        let carried = outbox.takeCarried()

        #expect(Set(carried.map(\.key)) == [a, b])
        #expect(outbox.statistics.carriedByteCount == 0)
        #expect(outbox.takeCarried().isEmpty)
    }

    @Test("What waits for a member can be taken back while a batch for it is being written")
    func takeCarriedWhileWriting() {
        let outbox = makeOutbox()
        _ = outbox.enqueue(a, in: slotOfAll, carrying: form(1))
        var batch = WireWriter()
        var carriedCount = 0

        let content = outbox.writeBatch(1, from: store, byteLimit: 1_000, into: &batch) { slots in
            carriedCount = outbox.takeCarried().count
            return slots
        }

        #expect(content != nil && carriedCount == 1)
        #expect(outbox.takeCarried().isEmpty)
    }

    // MARK: Slots

    @Test("A slot is complete only with the batch that holds its end, and only if the sender is settled")
    func completeSlots() throws {
        let keys = (0..<300).map { bytes("{t}\($0)") }
        for key in keys { try store.put([UInt8](repeating: 1, count: 50), key, version(1)) }
        let outbox = makeOutbox()
        _ = outbox.enqueue(wholeSlot, for: .handoff)

        var batches: [SentBatch] = []
        while let batch = try outbox.takeBatch(UInt64(batches.count), from: store, byteLimit: 4_000) {
            batches.append(batch)
        }

        #expect(batches.count > 2)
        #expect(batches.dropLast().allSatisfy { $0.completeSlots.isEmpty })
        #expect(batches.last?.completeSlots == [slotOfAll])
        #expect(Set(batches.flatMap(\.keys)) == Set(keys))

        _ = outbox.enqueue(wholeSlot, for: .handoff)
        #expect(try outbox.takeBatch(99, from: store, isSynced: false)?.completeSlots == [])
    }

    @Test("An empty slot is reported complete by a batch without entries")
    func emptySlots() throws {
        let outbox = makeOutbox()
        var slots = SlotSet()
        for index in 0..<5_000 { slots.insert(KeySlot(index: UInt16(index))) }
        _ = outbox.enqueue(slots, for: .handoff)

        var complete: [KeySlot] = []
        var number: UInt64 = 0
        while let batch = try outbox.takeBatch(number, from: store) {
            #expect(batch.entries.isEmpty)
            complete += batch.completeSlots
            number += 1
        }

        #expect(number > 1)
        #expect(complete == slots.sorted)
    }

    @Test("Only what the owner lacks is sent of a slot")
    func comparedSlot() throws {
        try store.put(bytes("1"), a, version(1))
        try store.put(bytes("2"), b, version(2))
        let lacking = SlotSelection([keyVersion(a, 1)])
        let outbox = makeOutbox()

        _ = outbox.enqueue(wholeSlot, for: .repair)
        let repair = try outbox.takeBatch(1, from: store, lacking: lacking)
        _ = outbox.enqueue(wholeSlot, for: .handoff)
        let handoff = try outbox.takeBatch(2, from: store, lacking: lacking)

        #expect(repair?.keys == [a])
        #expect(repair?.completeSlots == [])
        #expect(handoff?.keys == [a])
        #expect(handoff?.completeSlots == [slotOfAll])
    }

    @Test("A slot waits until it has been compared, and is forgotten when the owner lacks nothing of it")
    func comparison() throws {
        try store.put(bytes("1"), a, version(1))
        let outbox = makeOutbox()
        _ = outbox.enqueue(wholeSlot, for: .repair)

        let batch = outbox.beginComparison()
        #expect(batch?.slots.sorted == [slotOfAll])
        #expect(outbox.statistics.waitingSlotCount == 1)
        outbox.abandonComparison()
        #expect(outbox.statistics.waitingSlotCount == 1)
        #expect(try outbox.takeBatch(1, from: store, lacking: .nothing) == nil)

        #expect(outbox.statistics.isEmpty)
    }

    @Test("What the owner asks for is sent; more than the limit of keys is compared again instead")
    func requests() throws {
        try store.put(bytes("1"), a, version(1))
        try store.put(bytes("2"), b, version(2))
        let outbox = makeOutbox { $0.keyCount = 2 }

        _ = outbox.enqueue(SlotSelection([keyVersion(b, 2)]), of: slotOfAll)
        _ = outbox.enqueue(.versions([1, 2]), of: slotOfAll)

        #expect(try outbox.takeBatch(1, from: store, lacking: .nothing)?.keys == [b])
        #expect(outbox.beginComparison() == nil)
    }

    @Test("What others hand over is compared when this node has sent what it hands over itself")
    func laterHandoffs() throws {
        try store.put(bytes("1"), a, version(1))
        let outbox = makeOutbox()
        let other = SlotSet([KeySlot(index: slotOfAll.index ^ 1)])
        _ = outbox.enqueue(other, for: .laterHandoff)
        _ = outbox.enqueue(wholeSlot, for: .handoff)

        #expect(outbox.beginComparison()?.slots == wholeSlot)
        outbox.finishComparison(of: slotOfAll, isHandoff: true, lacking: .everything)
        #expect(outbox.beginComparison() == nil)
        _ = try outbox.takeBatch(1, from: store, lacking: .nothing)
        #expect(outbox.beginComparison() == nil)
        outbox.confirm(1, at: start)
        #expect(outbox.beginComparison()?.slots == other)
    }

    @Test("A slot of which a part was lost is sent again from its beginning")
    func lostScan() throws {
        let keys = (0..<300).map { bytes("{t}\($0)") }
        for key in keys { try store.put([UInt8](repeating: 1, count: 50), key, version(1)) }
        let outbox = makeOutbox()
        _ = outbox.enqueue(wholeSlot, for: .handoff)
        _ = try outbox.takeBatch(1, from: store, byteLimit: 4_000)
        _ = try outbox.takeBatch(2, from: store, byteLimit: 4_000)

        outbox.retry(1)
        outbox.confirm(2, at: start)

        var received: [[UInt8]] = []
        while let batch = try outbox.takeBatch(3, from: store) { received += batch.keys }
        #expect(Set(received) == Set(keys))
    }

    @Test("Large entries of one slot are spread over batches of bounded size")
    func largeEntriesOfOneSlot() throws {
        for index in 0..<60 {
            try store.put([UInt8](repeating: 1, count: 100_000), bytes("{t}\(index)"), version(1))
        }
        let outbox = makeOutbox()
        _ = outbox.enqueue(wholeSlot, for: .handoff)

        var received: [[UInt8]] = []
        var largest = 0
        while let batch = try outbox.takeBatch(1, from: store, byteLimit: 250_000) {
            received += batch.keys
            largest = max(largest, batch.entries.reduce(0) { $0 + $1.value.count })
        }

        #expect(Set(received).count == 60)
        #expect(largest <= 2_000_000)
    }

    // MARK: Waking

    @Test("The first change wakes the flusher, later ones do not, and after a rest the next one does again")
    func waking() throws {
        let outbox = makeOutbox()
        #expect(outbox.enqueue(a.span, in: slotOfAll) == .wakesFlusher)
        #expect(outbox.enqueue(b.span, in: slotOfAll) == .queued)
        #expect(outbox.rest(isComparing: false))
        _ = try outbox.takeBatch(1, from: store)
        #expect(!outbox.rest(isComparing: false))
        #expect(outbox.enqueue(a.span, in: slotOfAll) == .wakesFlusher)
    }

    @Test("The flusher is woken once more when the threshold is reached")
    func threshold() {
        let outbox = makeOutbox { $0.batchThreshold = 3 }
        let admissions = (0..<5).map { outbox.enqueue(bytes("{t}\($0)").span, in: slotOfAll) }

        #expect(admissions == [.wakesFlusher, .queued, .wakesFlusher, .queued, .queued])
        #expect(outbox.isOverThreshold)
    }

    @Test("Nothing is enqueued for an empty set of slots")
    func noSlots() {
        let outbox = makeOutbox()
        #expect(outbox.enqueue(SlotSet(), for: .handoff) == .queued)
        #expect(outbox.isEmpty)
    }
}
