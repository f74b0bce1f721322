import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@Suite("Messages of anti-entropy")
struct ComparisonMessageTests {
    private static let version = KeyVersion(timestamp: 1 << 60, keyHash: 7, origin: 9)
    private static let symbol = CodedSymbol(timestamp: 5, keyHash: 6, origin: 7, checksum: 8)
    private static let slot = KeySlot(index: 16_383)
    private static let cursor = ScanCursor(reversedHash: 1 << 62)
    private static let held = Version(timestamp: HybridTimestamp(packed: 11), origin: OriginTag(rawValue: 12))

    private static let questions: [SlotQuestion] = [
        .digest(slot, .max), .symbols(slot, from: 300, count: 4_096), .keys(slot, [[1], [2, 3]]),
        .page(slot, from: cursor),
    ]
    private static let answers: [SlotAnswer] = [
        .same, .different, .tooMany, .versions([version], evictedStamp: 0),
        .versions([], evictedStamp: 3), .symbols([symbol, symbol], evictedStamp: .max),
        .keys([nil, held], evictedStamp: 4),
        .page(VersionPage(items: [VersionPage.Item(key: [1], version: held)], next: cursor), evictedStamp: 0),
        .page(VersionPage(items: [], next: nil), evictedStamp: 0),
    ]
    private static let requests = [
        EntryRequest(slot: slot, selection: .everything),
        EntryRequest(slot: slot, selection: .versions([1, 2])),
    ]
    private static let digest = DigestAnswer.different(basis: 5, marks: [0, 1, .max])

    @Test("Messages come out as they went in")
    func roundTrip() {
        #expect(
            read(write { $0.write(Self.questions) }) { (reader) throws(WireError) in
                try reader.readSlotQuestions()
            }
                == .success(Self.questions))
        #expect(
            read(write { $0.write(Self.answers) }) { (reader) throws(WireError) in
                try reader.readSlotAnswers()
            } == .success(Self.answers))
        #expect(
            read(write { $0.write(Self.requests) }) { (reader) throws(WireError) in
                try reader.readEntryRequests()
            } == .success(Self.requests))
        for answer in [DigestAnswer.same, .incomplete, Self.digest] {
            #expect(
                read(write { $0.write(answer) }) { (reader) throws(WireError) in try reader.readDigestAnswer()
                } == .success(answer))
        }
    }

    @Test("Requests keep their pages, behind what an older member reads")
    func pages() {
        let paged =
            Self.requests
            + [nil, Self.cursor].map {
                EntryRequest(
                    slot: Self.slot, selection: .versions([1]), range: ScanRange(from: .start, to: $0))
            }
        let bytes = write { $0.write(paged) }

        #expect(
            read(bytes) { (reader) throws(WireError) in try reader.readEntryRequests() } == .success(paged))
        #expect(
            bytes.starts(
                with: write { $0.write(paged.map { EntryRequest(slot: $0.slot, selection: $0.selection) }) }))
    }

    @Test("A message that ends too early is refused, at whatever length")
    func truncation() {
        let answers = write { $0.write(Self.answers) }
        for count in 0..<answers.count {
            let result = read(answers.prefix(count)) { (reader) throws(WireError) in
                try reader.readSlotAnswers()
            }
            #expect(throws: WireError.self) { try result.get() }
        }
        let requests = write { $0.write(Self.requests) }
        for count in 0..<requests.count {
            let result = read(requests.prefix(count)) { (reader) throws(WireError) in
                try reader.readEntryRequests()
            }
            #expect(throws: WireError.self) { try result.get() }
        }
    }

    @Test("Random bytes are read or refused", arguments: 1...20)
    func randomBytes(seed: Int) {
        var random = SeededRandom(seed: UInt64(seed))
        for _ in 0..<500 {
            let bytes = (0..<random.next(below: 60)).map { _ in UInt8(truncatingIfNeeded: random.next()) }
            _ = read(bytes) { (reader) throws(WireError) in try reader.readSlotQuestions() }
            _ = read(bytes) { (reader) throws(WireError) in try reader.readSlotAnswers() }
            _ = read(bytes) { (reader) throws(WireError) in try reader.readEntryRequests() }
            _ = read(bytes) { (reader) throws(WireError) in try reader.readDigestAnswer() }
        }
    }
}
