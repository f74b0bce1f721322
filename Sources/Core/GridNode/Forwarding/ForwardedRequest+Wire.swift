import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// A forwarded request in its wire format.
///
///     ┌─────────┬───────┬──────┬──────────┬─────────┬─────────────┬─────────┬─────────┬──────┬──────────┐
///     │ concern │ flags │ hops │ deadline │ timeout │ passed over │ [doubt] │ [floor] │ kind │ payload  │
///     │ 1       │ 1     │ 1    │ 8        │ ms      │ counted, 4  │ 4 + 8   │ 12      │ 1    │          │
///     └─────────┴───────┴──────┴──────────┴─────────┴─────────────┴─────────┴─────────┴──────┴──────────┘
///
/// `kind` and `payload` encode the ``KeyOperation``. ``ForwardedRequestOptions`` explains the flags, and the fields that the
/// flags `hasDoubt` and `hasNearFloor` add.
///
/// `ForwardingTag` has the numbers of the flags and kinds. The payload depends on the kind:
///
///     0     an update
///     1     a transaction
///     2, 3  a key to read; a read of kind 3 also finds what the primary has evicted. A plain read may end
///           with the part of the value that it needs, as in a `RequestBatch`
///     40    a `Locking` and a transaction
///     41    a script as bytes, and a transaction whose steps name its keys and then the first key again
///
/// A request that may be postponed ends with its `Postponability` in one byte, before which a plain read must have its part.
/// An attempt to lock adds a transaction of its ``GridReplication/SlotTransaction/Locking/previews``.
/// A request for long locks has the `Postponability` in any case, and ends with the factor of its `LockSpan` in one byte.
///
/// With a floor, the receiver decides from its own copy if that has at least this version. It answers
/// ``ForwardedAnswer/again`` if it is behind, and ``ForwardedAnswer/unsettled`` if it is not an owner, has
/// yet to receive the slot, or may have evicted that version.
struct ForwardedMessage: Hashable, Sendable {
    let operation: KeyOperation
    let concern: WriteConcern
    let options: ForwardedRequestOptions
    /// How much longer the sender waits for the answer.
    let timeout: Duration
}

/// The numbers are part of the protocol.
private enum ForwardingTag {
    static let insists: UInt8 = 1
    static let wantsCopies: UInt8 = 2
    static let wantsInvalidation: UInt8 = 4
    static let hasDoubt: UInt8 = 8
    static let watches: UInt8 = 16
    static let awaitsChange: UInt8 = 32
    /// Set together with ``wantsCopies``; without it, 0.5.0 answers with whole entries.
    static let takesDeltas: UInt8 = 64
    static let hasNearFloor: UInt8 = 128

    static let deltaCopy: UInt8 = 2

    static let update: UInt8 = 0
    static let transaction: UInt8 = 1
    static let read: UInt8 = 2
    static let thoroughRead: UInt8 = 3
    static let lockingTransaction: UInt8 = 40
    static let script: UInt8 = 41

    static let decided: UInt8 = 0
    static let found: UInt8 = 1
    static let missing: UInt8 = 2
    static let again: UInt8 = 3
    static let notPrimary: UInt8 = 4
    static let inDoubt: UInt8 = 5
    static let unsettled: UInt8 = 6
    static let watched: UInt8 = 7
    static let part: UInt8 = 8
    static let postponed: UInt8 = 9
}

extension WireWriter {
    mutating func write(_ message: ForwardedMessage) {
        let options = message.options
        var flags: UInt8 = options.doubt == nil ? 0 : ForwardingTag.hasDoubt
        if options.insists { flags |= ForwardingTag.insists }
        if options.wantsCopies { flags |= ForwardingTag.wantsCopies | ForwardingTag.takesDeltas }
        if options.wantsInvalidation { flags |= ForwardingTag.wantsInvalidation }
        if options.watches { flags |= ForwardingTag.watches }
        if options.awaitsChange { flags |= ForwardingTag.awaitsChange }
        if options.nearFloor != nil { flags |= ForwardingTag.hasNearFloor }
        write(message.concern.rawValue)
        write(flags)
        write(options.hopCount)
        write(options.deadline.packed)
        writeVariableInteger(message.timeout.wholeMilliseconds)
        writeCount(options.passedOver.count)
        for member in options.passedOver { write(member.rawValue) }
        if let doubt = options.doubt {
            write(doubt.suspect.rawValue)
            write(doubt.since.packed)
        }
        if let floor = options.nearFloor { write(floor) }
        switch message.operation {
        case .update(let update):
            write(ForwardingTag.update)
            write(update)
        case .transaction(let transaction):
            if let script = transaction.script {
                write(ForwardingTag.script)
                writeCountedBytes(script.span)
            } else if let locking = transaction.locking {
                write(ForwardingTag.lockingTransaction)
                write(locking)
            } else {
                write(ForwardingTag.transaction)
            }
            write(transaction)
        case .read(let key, let isThorough):
            write(isThorough ? ForwardingTag.thoroughRead : ForwardingTag.read)
            writeCountedBytes(key.span)
            if !options.part.isWhole || options.postponability != .never && !isThorough {
                write(options.part)
            }
        }
        let locking = message.operation.locking
        guard options.postponability != .never || locking?.span.isLong == true else { return }
        write(options.postponability.rawValue)
        guard let locking else { return }
        if options.postponability != .never, !locking.previews.isEmpty {
            write(SlotTransaction(steps: locking.previews))
        }
        if locking.span.isLong { write(locking.span.factor) }
    }

    mutating func write(_ answer: ForwardedAnswer) {
        switch answer {
        case .decided(let answer, let copies):
            write(ForwardingTag.decided)
            write(answer)
            writeCount(copies.count)
            for copy in copies {
                let stored = copy.bytes ?? []
                writeCount(copy.step)
                write(copy.delta != nil ? ForwardingTag.deltaCopy : copy.bytes == nil ? 0 : 1)
                if let delta = copy.delta {
                    write(delta)
                } else {
                    writeStoredForm(metadata: copy.metadata, stored: stored.span)
                }
            }
        case .read(let form, let marks, let absentSince?, _):
            write(ForwardingTag.watched)
            write(absentSince.packed)
            write(ForwardedAnswer.read(form, marks: marks))
        case .read(let form?, let marks, nil, let wholeByteCount):
            write(wholeByteCount == nil ? ForwardingTag.found : ForwardingTag.part)
            if let wholeByteCount { writeCount(wholeByteCount) }
            writeStoredForm(metadata: form.metadata, stored: form.bytes.span)
            write(marks: marks)
        case .read(nil, _, nil, _): write(ForwardingTag.missing)
        case .again: write(ForwardingTag.again)
        case .notPrimary: write(ForwardingTag.notPrimary)
        case .inDoubt: write(ForwardingTag.inDoubt)
        case .unsettled: write(ForwardingTag.unsettled)
        case .postponed(let byteCount):
            write(ForwardingTag.postponed)
            writeCount(byteCount)
        }
    }
}

extension WireReader {
    /// How many owners a request may list as passed over.
    private static var maximumPassedOverCount: Int { 64 }

    @_lifetime(self: copy self)
    mutating func readForwardedMessage() throws(WireError) -> ForwardedMessage {
        let concern = WriteConcern(rawValue: try readUInt8()) ?? .one
        let flags = try readUInt8()
        var options = ForwardedRequestOptions()
        options.insists = flags & ForwardingTag.insists != 0
        options.wantsCopies = flags & ForwardingTag.wantsCopies != 0
        options.wantsInvalidation = flags & ForwardingTag.wantsInvalidation != 0
        options.watches = flags & ForwardingTag.watches != 0
        options.awaitsChange = flags & ForwardingTag.awaitsChange != 0
        options.hopCount = try readUInt8()
        options.deadline = HybridTimestamp(packed: try readUInt64())
        let timeout = Duration.milliseconds(try readCount(of: "timeout", maximum: Int(UInt32.max)))
        for _ in 0..<(try readCount(of: "owners passed over", maximum: Self.maximumPassedOverCount)) {
            options.passedOver.append(OriginTag(rawValue: try readUInt32()))
        }
        if flags & ForwardingTag.hasDoubt != 0 {
            options.doubt = ForwardedRequestOptions.Doubt(
                suspect: OriginTag(rawValue: try readUInt32()),
                since: HybridTimestamp(packed: try readUInt64()))
        }
        if flags & ForwardingTag.hasNearFloor != 0 { options.nearFloor = try readVersion() }
        var operation = try readKeyOperation()
        if operation.isPlainRead, remainingByteCount > 0 { options.part = try readValuePart() }
        options.postponability = try readPostponability()
        if case .transaction(let attempt) = operation, let locking = attempt.locking,
            remainingByteCount > 0 || options.postponability != .never && locking.act != .take
        {
            let hasPreviews = options.postponability != .never && locking.act != .take
            let previews = hasPreviews ? try readSlotTransaction().steps : []
            let span = LockSpan(factor: remainingByteCount > 0 ? Int(try readUInt8()) : 1)
            operation = .transaction(
                SlotTransaction(
                    requiring: attempt.requirements, steps: attempt.steps,
                    locking: .init(
                        locking.act, holder: locking.holder, keys: locking.keys, previews: previews,
                        span: span)))
        }
        return ForwardedMessage(operation: operation, concern: concern, options: options, timeout: timeout)
    }

    /// Reads the field at the end of a request, which is absent if it may not be postponed.
    @_lifetime(self: copy self)
    mutating func readPostponability() throws(WireError) -> RequestSize.Postponability {
        remainingByteCount > 0 ? RequestSize.Postponability(rawValue: try readUInt8()) ?? .never : .never
    }

    @_lifetime(self: copy self)
    mutating func readForwardedAnswer() throws(WireError) -> ForwardedAnswer {
        let tag = try readUInt8()
        switch tag {
        case ForwardingTag.decided:
            let answer = try readUpdateAnswer()
            var copies: [OrderedCopy] = []
            for _ in 0..<(try readCount(of: "copies", maximum: SlotTransaction.maximumStepCount)) {
                let step = try readCount(of: "step", maximum: SlotTransaction.maximumStepCount)
                copies.append(try readCopy(ofStep: step))
            }
            return .decided(answer, copies: copies)
        case ForwardingTag.found, ForwardingTag.missing: return try readEntry(tag: tag, absentSince: nil)
        case ForwardingTag.part:
            let byteCount = try readCount(of: "value", maximum: Int(UInt32.max))
            return .read(try readStoredForm(), marks: try readMarks(), wholeByteCount: byteCount)
        case ForwardingTag.watched:
            let stamp = HybridTimestamp(packed: try readUInt64())
            return try readEntry(tag: try readUInt8(), absentSince: stamp)
        case ForwardingTag.again: return .again
        case ForwardingTag.notPrimary: return .notPrimary
        case ForwardingTag.inDoubt: return .inDoubt
        case ForwardingTag.unsettled: return .unsettled
        case ForwardingTag.postponed:
            return .postponed(byteCount: try readCount(of: "answer", maximum: Int(UInt32.max)))
        default: throw .invalidValue(field: "order answer", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readCopy(ofStep step: Int) throws(WireError) -> OrderedCopy {
        let tag = try readUInt8()
        guard tag != ForwardingTag.deltaCopy else {
            let delta = try readDelta()
            return OrderedCopy(step: step, metadata: delta.metadata, bytes: nil, delta: delta)
        }
        let form = try readStoredForm()
        return OrderedCopy(step: step, metadata: form.metadata, bytes: tag == 1 ? form.bytes : nil)
    }

    @_lifetime(self: copy self)
    private mutating func readEntry(tag: UInt8, absentSince: HybridTimestamp?) throws(WireError)
        -> ForwardedAnswer
    {
        switch tag {
        case ForwardingTag.found:
            .read(try readStoredForm(), marks: try readMarks(), absentSince: absentSince)
        case ForwardingTag.missing: .read(nil, marks: [], absentSince: absentSince)
        default: throw .invalidValue(field: "order answer", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readKeyOperation() throws(WireError) -> KeyOperation {
        let tag = try readUInt8()
        switch tag {
        case ForwardingTag.update: return .update(try readEntryUpdate())
        case ForwardingTag.transaction: return .transaction(try readSlotTransaction())
        case ForwardingTag.lockingTransaction:
            let locking = try readLocking()
            return .transaction(try readSlotTransaction(locking: locking))
        case ForwardingTag.script:
            let script = [UInt8](copying: try readCountedBytes("script", maximum: Int(UInt32.max)))
            return .transaction(try readSlotTransaction(script: script))
        case ForwardingTag.read, ForwardingTag.thoroughRead:
            return .read(key: try readKey(), isThorough: tag == ForwardingTag.thoroughRead)
        default: throw .invalidValue(field: "decision", value: UInt64(tag))
        }
    }
}
