import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Messages of orders, inquiries and flushes")
struct ForwardedMessageTests {
    private static let version = Version(
        timestamp: HybridTimestamp(packed: 77), origin: OriginTag(rawValue: 5))
    private static let form = StoredForm(metadata: EntryMetadata(version: version), bytes: [1, 2, 3])

    /// Requires that `value` is read as it was written, that no shortened form passes for it, and that no flipped bit traps.
    private func check<Value: Equatable>(
        _ value: Value, _ write: (inout WireWriter) -> Void, _ read: (inout WireReader) throws -> Value
    ) {
        var writer = WireWriter()
        write(&writer)
        func decoded(_ bytes: [UInt8]) -> Value? {
            var reader = WireReader(bytes.span)
            return try? read(&reader)
        }
        #expect(decoded(writer.bytes) == value)
        for count in writer.bytes.indices { #expect(decoded(Array(writer.bytes.prefix(count))) != value) }
        var changedCount = 0
        for bit in 0..<writer.bytes.count * 8 {
            var flipped = writer.bytes
            flipped[bit / 8] ^= 1 << (bit % 8)
            if decoded(flipped) != value { changedCount += 1 }
        }
        #expect(changedCount > writer.bytes.count * 4)
    }

    @Test(
        "An order arrives with its terms",
        arguments: [
            KeyOperation.update(EntryUpdate(key: [1], value: .edit(.add(-3)))),
            .read(key: [1, 2], isThorough: true),
            .read(key: [1], isThorough: false),
            .transaction(
                SlotTransaction(
                    requiring: [
                        .init(key: [9], version: nil, absentSince: version.timestamp),
                        .init(key: [9], version: version, deadline: version.timestamp.wall),
                    ],
                    steps: [.read(key: [9])])),
            .update(EntryUpdate(key: [1], CollectionOperation(.count, of: .set))),
            .transaction(
                SlotTransaction(steps: [.read(key: [9])], locking: .init(.commit, holder: 5, keys: [[9]]))),
            .transaction(
                SlotTransaction(steps: [.read(key: [9])], locking: .init(.wait, holder: 5, span: .longest))),
        ])
    func forwarded(operation: KeyOperation) {
        let options = ForwardedRequestOptions(
            deadline: HybridTimestamp(packed: 99), hopCount: 1, passedOver: [OriginTag(rawValue: 4)],
            doubt: .init(suspect: OriginTag(rawValue: 4), since: HybridTimestamp(packed: 3)), insists: true,
            wantsCopies: true, wantsInvalidation: true, watches: true)
        let message = ForwardedMessage(
            operation: operation, concern: .quorum, options: options, timeout: .milliseconds(300))

        check(message, { $0.write(message) }, { try $0.readForwardedMessage() })
    }

    @Test("An attempt that may be postponed arrives with its previews and its span", arguments: [1, 7])
    func previews(factor: Int) {
        let locking = SlotTransaction.Locking(
            .attempt, holder: 5, previews: [.read(key: [9])], span: LockSpan(factor: factor))
        let message = ForwardedMessage(
            operation: .transaction(SlotTransaction(steps: [.read(key: [9])], locking: locking)),
            concern: .one,
            options: ForwardedRequestOptions(postponability: .ifLarge), timeout: .milliseconds(300))

        check(message, { $0.write(message) }, { try $0.readForwardedMessage() })
    }

    @Test(
        "The answer to an order arrives",
        arguments: [
            ForwardedAnswer.again, .notPrimary, .inDoubt, .unsettled, .read(nil, marks: []),
            .read(form, marks: [7]), .read(form, marks: [7], absentSince: version.timestamp),
            .read(nil, marks: [], absentSince: version.timestamp),
            .decided(
                .updated(UpdateResult(version: version)),
                copies: [
                    OrderedCopy(step: 0, metadata: form.metadata, bytes: nil),
                    OrderedCopy(step: 3, metadata: form.metadata, bytes: [4]),
                ]),
        ])
    func answer(answer: ForwardedAnswer) {
        check(answer, { $0.write(answer) }, { try $0.readForwardedAnswer() })
    }

    @Test(
        "An inquiry and its testimony arrive",
        arguments: [
            ReplicaQueryResponse.Primary.undisputed, .respondent(isConfirmed: true), .other(identity(1).node),
        ])
    func queryRequest(primary: ReplicaQueryResponse.Primary) {
        let queryRequest = ReplicaQueryRequest(
            key: [1], wantsEntry: true, known: Self.version, wantsWatermark: true, isOfStandIn: true,
            lockHolder: 7, releasesLock: true)
        let queryResponse = ReplicaQueryResponse(
            primary: primary, holdsKey: true, entry: Self.form, marks: [3], isSynced: true,
            leftovers: .elsewhere, watermark: Watermark.none)

        check(queryRequest, { $0.write(queryRequest) }, { try $0.readReplicaQueryRequest() })
        check(queryResponse, { $0.write(queryResponse) }, { try $0.readReplicaQueryResponse() })
    }

    @Test("Vetoes arrive in a testimony and behind a batch")
    func vetoes() {
        let queryResponse = ReplicaQueryResponse(veto: 77)
        var remarks = BatchRemarks()
        remarks.vetoes = [3, 4, 900].map { SlotStamp(slot: KeySlot(index: $0), stamp: UInt64($0) << 40) }

        check(queryResponse, { $0.write(queryResponse) }, { try $0.readReplicaQueryResponse() })
        check(remarks, { $0.write(remarks) }, { try $0.readBatchRemarks(batchByteCount: 0) })
    }

    @Test("Fences and the answer to a flush arrive")
    func flush() {
        let fences = FlushFences(flushing: KeySpace(number: 2), upTo: HybridTimestamp(packed: 12))
        let answer = FlushAnswer(isClockAcceptable: true, view: 8)

        check(fences, { $0.write(fences) }, { try $0.readFlushFences() })
        check(answer, { $0.write(answer) }, { try $0.readFlushAnswer() })
    }
}
