import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@Suite("Watermarks")
struct WatermarkTests {
    let store = makeStore()
    let outbox = makeOutbox()
    let writes = DirectWrites()
    let a = bytes("{t}a")
    let b = bytes("{t}b")
    let commonSlot = slot(of: bytes("{t}"))

    private func stamp(_ milliseconds: UInt64) -> HybridTimestamp { version(milliseconds).timestamp }

    private func delivered(at milliseconds: UInt64) -> HybridTimestamp {
        outbox.watermark(at: stamp(milliseconds), writes).delivered
    }

    @Test("An owner for whom nothing waits has everything up to now")
    func nothingWaits() {
        #expect(delivered(at: 10) == stamp(10))
        #expect(delivered(at: 20) == stamp(20))
    }

    @Test("What waits holds the watermark back until it is confirmed, and what comes later does not")
    func waiting() throws {
        try store.put(bytes("1"), a, version(5))
        try store.put(bytes("2"), b, version(15))
        _ = outbox.enqueue(a.span, in: commonSlot)
        #expect(delivered(at: 10) == .zero)
        _ = try outbox.takeBatch(1, from: store)
        _ = outbox.enqueue(b.span, in: commonSlot)
        #expect(delivered(at: 20) == .zero)

        outbox.confirm(1, at: start)

        #expect(delivered(at: 30) == stamp(10))
    }

    @Test(
        "A write on its way without the outbox holds the watermark back, also when it ends up in the outbox")
    func directWrite() throws {
        try store.put(bytes("1"), a, version(5))
        let write = writes.begin()
        #expect(delivered(at: 10) == .zero)
        _ = outbox.enqueue(a.span, in: commonSlot)
        writes.end(write)
        #expect(delivered(at: 20) == .zero)

        _ = try outbox.takeBatch(1, from: store)
        outbox.confirm(1, at: start)

        #expect(delivered(at: 30) == stamp(30))
    }

    @Test("Writes that never cease do not keep older ones from being known to have ended")
    func overlappingWrites() {
        var latest = writes.begin()
        for _ in 0..<10 {
            let moment = writes.moment
            let next = writes.begin()
            #expect(!writes.haveEnded(since: moment))
            writes.end(latest)
            latest = next
        }
        let moment = writes.moment
        #expect(!writes.haveEnded(since: moment))
        writes.end(latest)
        let unrelated = writes.begin()
        #expect(writes.haveEnded(since: moment))
        writes.end(unrelated)
    }

    @Test("A slot in doubt holds the watermark back until it is compared and the owner has what it lacked")
    func comparison() throws {
        try store.put(bytes("1"), a, version(5))
        _ = outbox.enqueue(comparing: SlotSet([commonSlot]), since: stamp(1), at: stamp(2))
        #expect(outbox.watermark(at: stamp(10), writes) == (.zero, .zero))
        #expect(try outbox.takeBatch(1, from: store)?.keys == [a])
        #expect(outbox.watermark(at: stamp(20), writes) == (.zero, .zero))

        outbox.confirm(1, at: start)

        #expect(outbox.watermark(at: stamp(30), writes) == (stamp(30), stamp(2)))
        // It was compared after that moment already.
        _ = outbox.enqueue(comparing: SlotSet([commonSlot]), since: stamp(2), at: stamp(40))
        #expect(!outbox.needsComparison)
    }

    @Test("What is said on the wire is read again, and every shorter message is refused")
    func wire() {
        let watermark = Watermark(
            placement: 1, placedAt: stamp(2), delivered: stamp(3), compared: stamp(4))
        let bytes = write { $0.write(watermark) }
        #expect(read(bytes) { reader throws(WireError) in try reader.readWatermark() } == .success(watermark))
        let node = NodeID(name: "n", epoch: 7)
        for answer in [
            BoundedAnswer.complete(.held(form(1))), .complete(.nothing(isSynced: true)), .incomplete([node]),
        ] {
            let bytes = write { $0.write(answer) }
            #expect(
                read(bytes) { reader throws(WireError) in try reader.readBoundedAnswer() } == .success(answer)
            )
            for length in bytes.indices {
                let cut = read(bytes[..<length]) { reader throws(WireError) in try reader.readBoundedAnswer()
                }
                #expect(throws: WireError.self) { try cut.get() }
            }
        }
    }
}
