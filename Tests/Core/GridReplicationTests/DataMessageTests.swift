import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

/// Less in debug builds, which are twenty times slower.
#if DEBUG
    private let randomMessageCount = 5_000
#else
    private let randomMessageCount = 20_000
#endif

/// Decoders of every message, so that each can be fed the same damaged bytes.
private enum Message: CaseIterable, CustomTestStringConvertible {
    case header, batch, readAnswer, update, transaction, updateAnswer, memberQuestion, memberAnswer,
        messageBatch, messageReceipt

    var testDescription: String {
        switch self {
        case .header: "header"
        case .batch: "batch"
        case .readAnswer: "read answer"
        case .update: "update"
        case .transaction: "transaction"
        case .updateAnswer: "update answer"
        case .memberQuestion: "question about keys"
        case .memberAnswer: "answer about keys"
        case .messageBatch: "batch of messages"
        case .messageReceipt: "receipt for messages"
        }
    }

    /// Reads the message and writes it again.
    func rewritten(_ bytes: some Sequence<UInt8>) -> Result<[UInt8], WireError> {
        switch self {
        case .header:
            read(bytes) { reader throws(WireError) in
                let header = try reader.readDataHeader()
                return write { $0.write(header) }
            }
        case .batch:
            read(bytes) { reader throws(WireError) in
                var entries = WireWriter()
                var count = 0
                let slots = try reader.readBatch { key, metadata, stored in
                    entries.writeEntry(key: key, metadata: metadata, stored: stored)
                    count += 1
                }
                return write { writer in
                    writer.writeCount(count)
                    writer.writeBytes(entries.bytes.span)
                    writer.write(slots)
                }
            }
        case .readAnswer:
            read(bytes) { reader throws(WireError) in
                let answer = try reader.readReplicaAnswer()
                return write { $0.write(answer) }
            }
        case .update:
            read(bytes) { reader throws(WireError) in
                let update = try reader.readEntryUpdate()
                return write { $0.write(update) }
            }
        case .transaction:
            read(bytes) { reader throws(WireError) in
                let transaction = try reader.readSlotTransaction()
                return write { $0.write(transaction) }
            }
        case .updateAnswer:
            read(bytes) { reader throws(WireError) in
                let answer = try reader.readUpdateAnswer()
                return write { $0.write(answer) }
            }
        case .memberQuestion:
            read(bytes) { reader throws(WireError) in
                let question = try reader.readMemberQuestion()
                return write { $0.write(question) }
            }
        case .memberAnswer:
            read(bytes) { reader throws(WireError) in
                let answer = try reader.readMemberAnswer()
                return write { $0.write(answer) }
            }
        case .messageBatch:
            read(bytes) { reader throws(WireError) in
                let batch = try MessageBatch.read(from: &reader)
                return write { $0.write(batch) }
            }
        case .messageReceipt:
            read(bytes) { reader throws(WireError) in
                let receipt = try MessageReceipt.read(from: &reader)
                return write { $0.write(receipt) }
            }
        }
    }

    /// Encoded examples, every variant among them.
    var examples: [[UInt8]] {
        switch self {
        case .header:
            let clock = HybridTimestamp(packed: 0x0102_0304_0506_0708)
            return [write { $0.write(DataHeader(request: 42, clock: clock)) }]
        case .batch: return Self.batches
        case .readAnswer: return Self.readAnswers.map { answer in write { $0.write(answer) } }
        case .update: return Self.updates.map { update in write { $0.write(update) } }
        case .transaction: return Self.transactions.map { transaction in write { $0.write(transaction) } }
        case .updateAnswer: return Self.updateAnswers.map { answer in write { $0.write(answer) } }
        case .memberQuestion: return Self.memberQuestions.map { question in write { $0.write(question) } }
        case .memberAnswer: return Self.memberAnswers.map { answer in write { $0.write(answer) } }
        case .messageBatch:
            var batch = MessageBatch(stream: 5)
            batch.messages = [
                ChannelMessage(channel: bytes("news"), content: [0, 1], isSharded: true),
                ChannelMessage(channel: [], content: [], identity: .max),
            ].map { NumberedMessage(number: 3, reportNumber: 4, message: $0) }
            return [batch, MessageBatch(stream: .max)].map { batch in write { $0.write(batch) } }
        case .messageReceipt:
            let taken = MessageReceipt(hasSubscribers: true, counted: MessagePosition(stream: 1, number: 2))
            return [taken, .unreachable].map { receipt in write { $0.write(receipt) } }
        }
    }

    static let expiring = EntryMetadata(
        version: version(3, origin: 9), expiry: start, encoding: .lz4(uncompressedByteCount: 900))

    static let none: [UInt8] = []
    static let batches: [[UInt8]] = [
        write { $0.writeBatch(ofKey: bytes("k").span, metadata: expiring, stored: bytes("value").span) },
        write { writer in
            writer.writeCount(2)
            writer.writeEntry(
                key: bytes("deleted").span, metadata: .tombstone(version: version(1)), stored: none.span)
            writer.writeEntry(
                key: bytes("plain").span, metadata: EntryMetadata(version: version(2)),
                stored: bytes("x").span)
            writer.write(SlotSet([0, 16_383].map { KeySlot(index: $0) }))
        },
    ]

    static let readAnswers: [ReplicaAnswer] = [
        .nothing(isSynced: false), .nothing(isSynced: true),
        .held(StoredForm(metadata: expiring, bytes: bytes("stored"))),
        .held(StoredForm(metadata: .tombstone(version: version(1)), bytes: [])),
    ]

    static let updates: [EntryUpdate] =
        [
            EntryUpdate(key: bytes("k"), value: .store(bytes("v")), expiry: .at(start)),
            EntryUpdate(key: bytes("k"), condition: .ifPresent, value: .keep, expiry: .never),
            EntryUpdate(
                key: [UInt8](repeating: 0, count: 65_535), condition: .ifAbsent, value: .store([]),
                expiry: .keep, reportsPrevious: true),
            EntryUpdate(key: bytes("k"), value: .delete),
            EntryUpdate(key: bytes("k"), condition: .ifVersion(version(7)), value: .delete),
            EntryUpdate(key: bytes("k"), value: .edit(.add(.min)), expiry: .keepOrBegin(at: start)),
            EntryUpdate(key: bytes("k"), condition: .ifAtMost(-7), value: .edit(.add(3)), expiry: .keep),
            EntryUpdate(key: bytes("k"), value: .edit(.addDecimal(decimal("-0.5"))), expiry: .keep),
            EntryUpdate(key: bytes("k"), value: .edit(.append(bytes("more"))), expiry: .keep),
            EntryUpdate(key: bytes("k"), value: .edit(.overwrite([], offset: 300)), expiry: .keep),
        ]
        + EntryUpdate.ExpiryCondition.allCases.map {
            EntryUpdate(key: bytes("k"), condition: .ifExpiry($0), value: .keep, expiry: .at(start))
        }

    static let nodes = [NodeID(name: "one", epoch: 1), NodeID(name: "two", epoch: .max)]

    static let updateAnswers: [CacheAnswer] =
        [
            .updated(UpdateResult(version: version(1))),
            .updated(UpdateResult()),
            .updated(UpdateResult(version: version(1), edit: .number(-1))),
            .updated(UpdateResult(edit: .notAnInteger)),
            .updated(UpdateResult(version: version(1), edit: .decimal(decimal("12.25")))),
            .updated(UpdateResult(edit: .notADecimal)),
            .updated(UpdateResult(edit: .decimalOverflow)),
            .updated(UpdateResult(edit: .overflow)),
            .updated(UpdateResult(edit: .tooLong(byteCount: 1 << 40))),
            .updated(
                UpdateResult(
                    version: version(2),
                    previous: FoundEntry(value: bytes("old"), version: version(1), expiry: start))),
            .updated(UpdateResult(previous: FoundEntry(value: [], version: version(1), expiry: nil))),
        ]
        + failures.map { .failed($0) }
        + [
            .decided(nil), .decided([]),
            .decided([
                .missing, .updated(UpdateResult(version: version(3))), .failed(failures[0]),
                .found(FoundEntry(value: bytes("new"), version: version(1), expiry: start)),
            ]),
        ]

    static let transactions = [
        SlotTransaction(steps: [.read(key: bytes("a"))]),
        SlotTransaction(
            requiring: [
                .init(key: bytes("{a}b"), version: version(4)), .init(key: bytes("a"), version: nil),
            ], steps: [.read(key: bytes("{a}")), .update(EntryUpdate(key: bytes("a"), value: .delete))]),
    ]

    static let memberQuestions: [MemberQuestion] = [
        .list(
            KeyListQuestion(
                placement: .max, part: SlotPart(firstOf: 64), isThorough: true, place: 1 << 30, limit: 10_000,
                pattern: GlobPattern(bytes("user:*")))),
        .list(
            KeyListQuestion(placement: 1, part: .all, isThorough: false, place: 0, limit: 1, pattern: nil)),
        .count, .draw(.max), .clientAddress, .syncStatus,
        .setting(StampedSetting(.keyEvents, stamp: .max, value: 0x1040)), .clientReport(clientReport),
    ]

    private static let clientReport: ClientReport = {
        var status = ClientReport.Status()
        (status.isHandingOver, status.dataPort, status.failoverCount) = (true, 6380, 3)
        var report = ClientReport(sender: NodeID(name: "a", epoch: 1), number: 2, status: status)
        var assignment = MasterAssignment(host: "10.0.0.9", master: .init(key: .max, isPlainPort: true))
        (assignment.generation, assignment.idleSeconds, assignment.formerMasters) = (300, 59, [1, 2])
        (report.counts, report.assignments) = ([.init(kind: 1, name: [42], count: 5)], [assignment])
        return report
    }()

    static let memberAnswers: [MemberAnswer] = {
        var page = KeyPage(isComplete: true)
        page.keys = [bytes("one"), [UInt8](repeating: 0, count: 65_535)]
        page.examinedCount = 300
        page.nextPlace = 1 << 30
        let health = MemberHealth(
            syncStatus: SyncStatus(
                placement: 1, ownedSlotCount: 3, syncedSlotCount: 2, wasSynced: true, isLeaving: false,
                expectsChange: false))
        var load = MemberLoad(health: health)
        (load.entryCount, load.memoryByteCount, load.memoryLimitInBytes, load.hitCount) = (1, 2, 3, .max)
        (load.missCount, load.acceptedWriteCount, load.evictionCount) = (5, 6, 7)
        load.roundTrips = [MemberLoad.RoundTrip(zone: "east", duration: .microseconds(150_001))]
        return [
            .load(load), .load(MemberLoad(health: health)),
            .listed(page), .listed(KeyPage(isComplete: false)), .counted(1 << 40), .drawn(nil), .drawn([7]),
            .serves(nil), .adopted,
            .serves(NodeAddress("10.0.0.1:6379")),
            .owns(SyncStatus(placement: .max, ownedSlotCount: 16_384, syncedSlotCount: 3)),
            .owns(
                SyncStatus(
                    placement: 1, ownedSlotCount: 0, syncedSlotCount: 0, wasSynced: false, isLeaving: true,
                    expectsChange: true)),
        ]
    }()

    static let failures: [OperationFailure] = [
        .timedOut(answered: 1, required: 2, silent: nodes),
        .ownersUnreachable(answered: 0, required: 3, unreachable: []),
        .invalidKey(byteCount: 70_000, maximum: 65_535),
        .valueTooLarge(byteCount: 1 << 30, maximum: 16 << 20),
        .clockTooFarAhead,
        .overloaded(pending: 5, maximum: 4),
        .shuttingDown,
        .notReady,
    ]
}

private func decimal(_ text: String) -> DecimalNumber {
    guard let number = DecimalNumber(bytes(text).span) else { fatalError("\(text) is a number") }
    return number
}

@Suite("Messages of the data lane")
struct DataMessageTests {
    @Test("Whatever is written is read and written alike", arguments: Message.allCases)
    private func rewriting(message: Message) throws {
        for example in message.examples {
            #expect(try message.rewritten(example).get() == example)
        }
    }

    @Test("Every question and every answer survives the way")
    func roundTrips() {
        for answer in Message.readAnswers {
            let encoded = write { $0.write(answer) }
            #expect(
                read(encoded) { reader throws(WireError) in try reader.readReplicaAnswer() }
                    == .success(answer))
        }
        for update in Message.updates {
            let encoded = write { $0.write(update) }
            #expect(
                read(encoded) { reader throws(WireError) in try reader.readEntryUpdate() } == .success(update)
            )
        }
        for answer in Message.updateAnswers {
            let encoded = write { $0.write(answer) }
            #expect(
                read(encoded) { reader throws(WireError) in try reader.readUpdateAnswer() }
                    == .success(answer))
        }
        for question in Message.memberQuestions {
            let encoded = write { $0.write(question) }
            #expect(
                read(encoded) { reader throws(WireError) in try reader.readMemberQuestion() }
                    == .success(question))
        }
        for answer in Message.memberAnswers {
            let encoded = write { $0.write(answer) }
            #expect(
                read(encoded) { reader throws(WireError) in try reader.readMemberAnswer() }
                    == .success(answer))
        }
    }

    @Test("The seniority follows the report of 0.5.0, which skips it")
    func seniority() {
        var status = ClientReport.Status()
        func question() -> MemberQuestion {
            .clientReport(ClientReport(sender: NodeID(name: "a", epoch: 1), number: 2, status: status))
        }
        let older = write { $0.write(question()) }
        var seniority = ClientReport.Seniority()
        (seniority.rank, seniority.isMapInUse) = (0x0303_0303, true)
        status.seniority = seniority

        let encoded = write { $0.write(question()) }
        #expect(encoded == older + [3, 3, 3, 3, 1])
        #expect(
            read(encoded) { reader throws(WireError) in try reader.readMemberQuestion() }
                == .success(question()))
    }

    @Test("The question for the load begins with that for the count")
    func loadQuestion() {
        #expect(write { $0.write(MemberQuestion.count) } == [1])
        #expect(write { $0.write(MemberQuestion.load) } == [1, 7])
        #expect(
            read([1, 7]) { reader throws(WireError) in try reader.readMemberQuestion() } == .success(.load))
    }

    @Test("No message is read from fewer bytes than it has", arguments: Message.allCases)
    private func truncation(message: Message) {
        for example in message.examples {
            for length in 0..<min(example.count, 2_000) {
                #expect(throws: WireError.self, "\(length) of \(example.count) bytes") {
                    try message.rewritten(example.prefix(length)).get()
                }
            }
        }
    }

    @Test("A flipped bit never traps, and what is read can be written", arguments: Message.allCases)
    private func bitFlips(message: Message) {
        for example in message.examples {
            for bit in 0..<min(example.count, 200) * 8 {
                var damaged = example
                damaged[bit / 8] ^= 1 << UInt8(bit % 8)
                _ = message.rewritten(damaged)
            }
        }
    }

    @Test("Random bytes never trap", arguments: Message.allCases)
    private func randomBytes(message: Message) {
        var random = SeededRandom(seed: 20)
        for _ in 0..<randomMessageCount {
            let count = random.next(below: 40)
            let noise = (0..<count).map { _ in
                // Mostly small numbers, so that tags and counts are often valid.
                random.next(below: 3) > 0 ? UInt8(random.next(below: 4)) : UInt8(random.next(below: 256))
            }
            _ = message.rewritten(noise)
        }
    }

    @Test("Huge counts are refused before anything is made for them")
    func hugeCounts() {
        let batch = write { $0.writeVariableInteger(.max) }
        #expect(throws: WireError.self) { try Message.batch.rewritten(batch).get() }

        let slots = write { writer in
            writer.writeCount(0)
            writer.writeCount(8_193)
        }
        #expect(
            Message.batch.rewritten(slots)
                == .failure(.limitExceeded(field: "ranges of slots", value: 8_193, maximum: 8_192)))

        let key = write { $0.writeVariableInteger(65_536) }
        #expect(
            Message.update.rewritten(key)
                == .failure(.limitExceeded(field: "key", value: 65_536, maximum: 65_535)))
    }

    @Test("A slot that does not exist is refused")
    func invalidSlot() {
        let batch = write { writer in
            writer.writeCount(0)
            writer.writeCount(1)
            writer.writeCount(16_384)
            writer.writeCount(0)
        }
        #expect(
            Message.batch.rewritten(batch)
                == .failure(.invalidValue(field: "start of a range of slots", value: 16_384)))
    }

    @Test("No peer is asked to change keys of several slots together without locks")
    func severalSlots() {
        let transaction = SlotTransaction(steps: [
            .read(key: bytes("a")), .update(EntryUpdate(key: bytes("b"), value: .delete)),
        ])

        #expect(
            Message.transaction.rewritten(write { $0.write(transaction) })
                == .failure(.invalidValue(field: "slots of a transaction", value: 2)))
    }

    @Test("Unknown tags are refused")
    func unknownTags() {
        #expect(
            Message.readAnswer.rewritten([3]) == .failure(.invalidValue(field: "read answer", value: 3)))
        #expect(
            Message.updateAnswer.rewritten([10]) == .failure(.invalidValue(field: "update answer", value: 10))
        )
        #expect(
            Message.update.rewritten([1, 65, 6])
                == .failure(.invalidValue(field: "update condition", value: 6)))
    }

    @Test("A failure names at most 64 nodes on the wire")
    func manyNodes() throws {
        let nodes = (0..<100).map { NodeID(name: "n\($0)", epoch: 1) }
        let encoded = write {
            $0.write(CacheAnswer.failed(.timedOut(answered: 0, required: 100, silent: nodes)))
        }
        let answer = read(encoded) { reader throws(WireError) in try reader.readUpdateAnswer() }
        let expected = OperationFailure.timedOut(answered: 0, required: 100, silent: Array(nodes.prefix(64)))
        #expect(answer == .success(.failed(expected)))
    }

    @Test("The layout of an entry stays what it is: it is part of the protocol")
    func goldenEntry() {
        let metadata = EntryMetadata(
            version: Version(
                timestamp: HybridTimestamp(packed: 0x0102_0304_0506_0708),
                origin: OriginTag(rawValue: 0x0A0B_0C0D)),
            expiry: WallTime(milliseconds: 0x11_2233_4455), encoding: .lz4(uncompressedByteCount: 300))
        let batch = write {
            $0.writeBatch(ofKey: bytes("k").span, metadata: metadata, stored: bytes("vw").span)
        }
        #expect(
            batch == [
                1,  // entries
                1, 0x6B,  // key
                1, 2, 3, 4, 5, 6, 7, 8, 0x0A, 0x0B, 0x0C, 0x0D,  // version
                6,  // expires, compressed
                0, 0, 0, 0x11, 0x22, 0x33, 0x44, 0x55,  // expiry
                0xAC, 0x02,  // full count
                2, 0x76, 0x77,  // bytes
                0,  // complete slots
            ])
    }
}
