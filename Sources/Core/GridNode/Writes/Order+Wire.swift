import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// An order as it travels.
///
///     ┌─────────┬───────┬──────┬──────────┬─────────┬─────────────┬─────────┬─────────┬──────┬──────────┐
///     │ concern │ flags │ hops │ deadline │ timeout │ passed over │ [doubt] │ [floor] │ kind │ decision │
///     │ 1       │ 1     │ 1    │ 8        │ ms      │ counted, 4  │ 4 + 8   │ 12      │ 1    │          │
///     └─────────┴───────┴──────┴──────────┴─────────┴─────────────┴─────────┴─────────┴──────┴──────────┘
struct OrderMessage: Hashable, Sendable {
    let decision: Decision
    let concern: WriteConcern
    let terms: OrderTerms
    /// For how long the sender still waits.
    let timeout: Duration
}

/// The numbers are part of the protocol.
private enum OrderTag {
    static let insists: UInt8 = 1
    static let wantsCopies: UInt8 = 2
    static let wantsNews: UInt8 = 4
    static let hasDoubt: UInt8 = 8
    static let watches: UInt8 = 16
    static let awaitsChange: UInt8 = 32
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
}

extension WireWriter {
    mutating func write(_ message: OrderMessage) {
        let terms = message.terms
        var flags: UInt8 = terms.doubt == nil ? 0 : OrderTag.hasDoubt
        if terms.insists { flags |= OrderTag.insists }
        if terms.wantsCopies { flags |= OrderTag.wantsCopies }
        if terms.wantsNews { flags |= OrderTag.wantsNews }
        if terms.watches { flags |= OrderTag.watches }
        if terms.awaitsChange { flags |= OrderTag.awaitsChange }
        if terms.takesDeltas { flags |= OrderTag.takesDeltas }
        if terms.nearFloor != nil { flags |= OrderTag.hasNearFloor }
        write(message.concern.rawValue)
        write(flags)
        write(terms.hopCount)
        write(terms.deadline.packed)
        writeVariableInteger(message.timeout.wholeMilliseconds)
        writeCount(terms.passedOver.count)
        for member in terms.passedOver { write(member.rawValue) }
        if let doubt = terms.doubt {
            write(doubt.suspect.rawValue)
            write(doubt.since.packed)
        }
        if let floor = terms.nearFloor { write(floor) }
        switch message.decision {
        case .update(let update):
            write(OrderTag.update)
            write(update)
        case .transaction(let transaction):
            if let script = transaction.script {
                write(OrderTag.script)
                writeCountedBytes(script.span)
            } else if let locking = transaction.locking {
                write(OrderTag.lockingTransaction)
                write(locking)
            } else {
                write(OrderTag.transaction)
            }
            write(transaction)
        case .read(let key, let isThorough):
            write(isThorough ? OrderTag.thoroughRead : OrderTag.read)
            writeCountedBytes(key.span)
            if !terms.part.isWhole { write(terms.part) }
        }
    }

    mutating func write(_ answer: OrderAnswer) {
        switch answer {
        case .decided(let answer, let copies):
            write(OrderTag.decided)
            write(UpdateAnswer.decided(answer))
            writeCount(copies.count)
            for copy in copies {
                let stored = copy.bytes ?? []
                writeCount(copy.step)
                write(copy.delta != nil ? OrderTag.deltaCopy : copy.bytes == nil ? 0 : 1)
                if let delta = copy.delta {
                    write(delta)
                } else {
                    writeStoredForm(metadata: copy.metadata, stored: stored.span)
                }
            }
        case .read(let form, let marks, let absentSince?, _):
            write(OrderTag.watched)
            write(absentSince.packed)
            write(OrderAnswer.read(form, marks: marks))
        case .read(let form?, let marks, nil, let wholeByteCount):
            write(wholeByteCount == nil ? OrderTag.found : OrderTag.part)
            if let wholeByteCount { writeCount(wholeByteCount) }
            writeStoredForm(metadata: form.metadata, stored: form.bytes.span)
            write(marks: marks)
        case .read(nil, _, nil, _): write(OrderTag.missing)
        case .again: write(OrderTag.again)
        case .notPrimary: write(OrderTag.notPrimary)
        case .inDoubt: write(OrderTag.inDoubt)
        case .unsettled: write(OrderTag.unsettled)
        }
    }
}

extension WireReader {
    /// How many owners an order may have passed over.
    private static var maximumPassedOverCount: Int { 64 }

    @_lifetime(self: copy self)
    mutating func readOrderMessage() throws(WireError) -> OrderMessage {
        let concern = WriteConcern(rawValue: try readUInt8()) ?? .one
        let flags = try readUInt8()
        var terms = OrderTerms()
        terms.insists = flags & OrderTag.insists != 0
        terms.wantsCopies = flags & OrderTag.wantsCopies != 0
        terms.wantsNews = flags & OrderTag.wantsNews != 0
        terms.watches = flags & OrderTag.watches != 0
        terms.awaitsChange = flags & OrderTag.awaitsChange != 0
        terms.takesDeltas = flags & OrderTag.takesDeltas != 0
        terms.hopCount = try readUInt8()
        terms.deadline = HybridTimestamp(packed: try readUInt64())
        let timeout = Duration.milliseconds(try readCount(of: "timeout", maximum: Int(UInt32.max)))
        for _ in 0..<(try readCount(of: "owners passed over", maximum: Self.maximumPassedOverCount)) {
            terms.passedOver.append(OriginTag(rawValue: try readUInt32()))
        }
        if flags & OrderTag.hasDoubt != 0 {
            terms.doubt = OrderTerms.Doubt(
                suspect: OriginTag(rawValue: try readUInt32()),
                since: HybridTimestamp(packed: try readUInt64()))
        }
        if flags & OrderTag.hasNearFloor != 0 { terms.nearFloor = try readVersion() }
        let decision = try readDecision()
        if decision.isPlainRead, remainingByteCount > 0 { terms.part = try readValuePart() }
        return OrderMessage(decision: decision, concern: concern, terms: terms, timeout: timeout)
    }

    @_lifetime(self: copy self)
    mutating func readOrderAnswer() throws(WireError) -> OrderAnswer {
        let tag = try readUInt8()
        switch tag {
        case OrderTag.decided:
            guard case .decided(let answer) = try readUpdateAnswer() else { return .notPrimary }
            var copies: [OrderedCopy] = []
            for _ in 0..<(try readCount(of: "copies", maximum: SlotTransaction.maximumStepCount)) {
                let step = try readCount(of: "step", maximum: SlotTransaction.maximumStepCount)
                copies.append(try readCopy(ofStep: step))
            }
            return .decided(answer, copies: copies)
        case OrderTag.found, OrderTag.missing: return try readEntry(tag: tag, absentSince: nil)
        case OrderTag.part:
            let byteCount = try readCount(of: "value", maximum: Int(UInt32.max))
            return .read(try readStoredForm(), marks: try readMarks(), wholeByteCount: byteCount)
        case OrderTag.watched:
            let stamp = HybridTimestamp(packed: try readUInt64())
            return try readEntry(tag: try readUInt8(), absentSince: stamp)
        case OrderTag.again: return .again
        case OrderTag.notPrimary: return .notPrimary
        case OrderTag.inDoubt: return .inDoubt
        case OrderTag.unsettled: return .unsettled
        default: throw .invalidValue(field: "order answer", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readCopy(ofStep step: Int) throws(WireError) -> OrderedCopy {
        let tag = try readUInt8()
        guard tag != OrderTag.deltaCopy else {
            let delta = try readDelta()
            return OrderedCopy(step: step, metadata: delta.metadata, bytes: nil, delta: delta)
        }
        let form = try readStoredForm()
        return OrderedCopy(step: step, metadata: form.metadata, bytes: tag == 1 ? form.bytes : nil)
    }

    @_lifetime(self: copy self)
    private mutating func readEntry(tag: UInt8, absentSince: HybridTimestamp?) throws(WireError)
        -> OrderAnswer
    {
        switch tag {
        case OrderTag.found: .read(try readStoredForm(), marks: try readMarks(), absentSince: absentSince)
        case OrderTag.missing: .read(nil, marks: [], absentSince: absentSince)
        default: throw .invalidValue(field: "order answer", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readDecision() throws(WireError) -> Decision {
        let tag = try readUInt8()
        switch tag {
        case OrderTag.update: return .update(try readEntryUpdate())
        case OrderTag.transaction: return .transaction(try readSlotTransaction())
        case OrderTag.lockingTransaction:
            let locking = try readLocking()
            return .transaction(try readSlotTransaction(locking: locking))
        case OrderTag.script:
            let script = [UInt8](copying: try readCountedBytes("script", maximum: Int(UInt32.max)))
            return .transaction(try readSlotTransaction(script: script))
        case OrderTag.read, OrderTag.thoroughRead:
            return .read(key: try readKey(), isThorough: tag == OrderTag.thoroughRead)
        default: throw .invalidValue(field: "decision", value: UInt64(tag))
        }
    }
}
