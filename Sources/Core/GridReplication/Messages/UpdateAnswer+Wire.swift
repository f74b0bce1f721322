private import GridCollections
private import GridDeterminism
private import GridStore
package import GridVersioning
package import GridWire

/// The first byte of the answer to an update or a transaction, which continues as follows.
///
///     4, 6      nothing
///     1         the previous entry, and the outcome of the edit
///     2         the new version, and then as 1
///     3         an `OperationFailure`
///     5         a count, and an answer for each step
///     7         an entry: its version, its expiry in milliseconds (64 bits; `WallTime.maximum` for never), its value as bytes
///     8         as 7, and then its label as bytes
///     9         the length of a string, and then as 7, with the part of the value that was asked for
///     40        the `CollectionKind` in one byte, and then as 7
///
/// The previous entry is the byte 0 for none, 1 and an entry as with tag 7, or 2 and an entry as with tag 8. The outcome of the
/// edit has its own first byte:
///
///     0 none; 2 not an integer; 3 overflow; 6 not a decimal number; 7 decimal overflow
///     1    a signed number in 64 bits
///     4    the length that would be too long, in 64 bits
///     5    a decimal number as text
///     8    a count; for each bit field operation 1 and its result in 64 bits, or 0 if it failed
///     40   a byte: the status of a `CollectionResult` times 4, plus 2 if there were elements, plus 1 if there are;
///          a number as a variable integer; the items, as bytes
private enum AnswerTag {
    static let skipped: UInt8 = 1
    static let applied: UInt8 = 2
    static let failed: UInt8 = 3
    /// This tag and the next one answer a transaction.
    static let declined: UInt8 = 4
    static let decided: UInt8 = 5
    /// This tag and the following ones answer a step of a transaction that reads.
    static let missing: UInt8 = 6
    static let found: UInt8 = 7
    static let foundWithLabel: UInt8 = 8
    static let foundPart: UInt8 = 9
    static let foundCollection: UInt8 = 40
}

extension WireWriter {
    package mutating func write(_ answer: CacheAnswer) {
        switch answer {
        case .updated(let result):
            write(result.isApplied ? AnswerTag.applied : AnswerTag.skipped)
            if let version = result.version { write(version) }
            // Neither a previous entry nor the outcome of an edit.
            if result.isBare { return write(UInt8(0), UInt8(0)) }
            if let previous = result.previous {
                write(UInt8(previous.label == nil ? 1 : 2))
                write(previous)
            } else {
                write(UInt8(0))
            }
            write(result.edit)
        case .failed(let failure):
            write(AnswerTag.failed)
            write(failure)
        case .missing:
            write(AnswerTag.missing)
        case .found(let entry):
            if let kind = entry.kind {
                write(AnswerTag.foundCollection)
                write(kind.rawValue)
            } else if let byteCount = entry.wholeByteCount {
                write(AnswerTag.foundPart)
                writeCount(byteCount)
            } else {
                write(entry.label == nil ? AnswerTag.found : AnswerTag.foundWithLabel)
            }
            write(entry)
        case .decided(nil):
            write(AnswerTag.declined)
        case .decided(let answers?):
            write(AnswerTag.decided)
            writeCount(answers.count)
            for answer in answers { write(answer) }
        }
    }

    package mutating func write(_ version: Version) {
        write(version.timestamp.packed, version.origin.rawValue)
    }

    private mutating func write(_ outcome: ValueEdit.Outcome?) {
        switch outcome {
        case nil: write(UInt8(0))
        case .number(let number):
            write(UInt8(1))
            write(UInt64(bitPattern: number))
        case .notAnInteger: write(UInt8(2))
        case .overflow: write(UInt8(3))
        case .tooLong(let byteCount):
            write(UInt8(4))
            write(UInt64(byteCount))
        case .decimal(let number):
            write(UInt8(5))
            write(number)
        case .notADecimal: write(UInt8(6))
        case .decimalOverflow: write(UInt8(7))
        case .fields(let numbers):
            write(UInt8(8))
            writeCount(numbers.count)
            for number in numbers {
                write(UInt8(number == nil ? 0 : 1))
                if let number { write(UInt64(bitPattern: number)) }
            }
        case .collection(let result):
            write(UInt8(40))
            write(result.status.rawValue << 2 | (result.hadElements ? 2 : 0) | (result.hasElements ? 1 : 0))
            writeVariableInteger(UInt64(bitPattern: result.number))
            writeCountedBytes(result.items.span)
        }
    }

    private mutating func write(_ entry: FoundEntry) {
        write(entry.version)
        write(entry.expiry?.milliseconds ?? WallTime.maximum.milliseconds)
        writeCountedBytes(entry.value.span)
        if let label = entry.label { writeCountedBytes(label.span) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readUpdateAnswer() throws(WireError) -> CacheAnswer {
        let tag = try readUInt8()
        switch tag {
        case AnswerTag.declined:
            return .decided(nil)
        case AnswerTag.decided:
            var answers: [CacheAnswer] = []
            for _ in 0..<(try readCount(of: "answer", maximum: SlotTransaction.maximumStepCount)) {
                answers.append(try readAnswer(tag: try readUInt8()))
            }
            return .decided(answers)
        default:
            return try readAnswer(tag: tag)
        }
    }

    /// Reads the answer to an update, or to a step of a transaction.
    @_lifetime(self: copy self)
    private mutating func readAnswer(tag: UInt8) throws(WireError) -> CacheAnswer {
        switch tag {
        case AnswerTag.skipped, AnswerTag.applied:
            let version = tag == AnswerTag.applied ? try readVersion() : nil
            let form = try readUInt8()
            let previous = form == 0 ? nil : try readFoundEntry(hasLabel: form == 2)
            return .updated(UpdateResult(version: version, previous: previous, edit: try readEditOutcome()))
        case AnswerTag.failed:
            return .failed(try readOperationFailure())
        case AnswerTag.missing:
            return .missing
        case AnswerTag.found, AnswerTag.foundWithLabel:
            return .found(try readFoundEntry(hasLabel: tag == AnswerTag.foundWithLabel))
        case AnswerTag.foundPart:
            let byteCount = try readCount(of: "value", maximum: Int(UInt32.max))
            var entry = try readFoundEntry(hasLabel: false)
            entry.wholeByteCount = byteCount
            return .found(entry)
        case AnswerTag.foundCollection:
            let number = try readUInt8()
            var entry = try readFoundEntry(hasLabel: false)
            entry.kind = CollectionKind(rawValue: number)
            guard entry.kind != nil else {
                throw .invalidValue(field: "kind of collection", value: UInt64(number))
            }
            return .found(entry)
        default:
            throw .invalidValue(field: "update answer", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    package mutating func readVersion() throws(WireError) -> Version {
        let timestamp = HybridTimestamp(packed: try readUInt64())
        return Version(timestamp: timestamp, origin: OriginTag(rawValue: try readUInt32()))
    }

    @_lifetime(self: copy self)
    private mutating func readEditOutcome() throws(WireError) -> ValueEdit.Outcome? {
        let tag = try readUInt8()
        switch tag {
        case 0: return nil
        case 1: return .number(Int64(bitPattern: try readUInt64()))
        case 2: return .notAnInteger
        case 3: return .overflow
        case 4: return .tooLong(byteCount: Int(clamping: try readUInt64()))
        case 5: return .decimal(try readDecimalNumber())
        case 6: return .notADecimal
        case 7: return .decimalOverflow
        case 8:
            var numbers: [Int64?] = []
            for _ in 0..<(try readCount(of: "bit fields", maximum: remainingByteCount)) {
                numbers.append(try readUInt8() == 0 ? nil : Int64(bitPattern: try readUInt64()))
            }
            return .fields(numbers)
        case 40:
            let flags = try readUInt8()
            var result = CollectionResult(
                CollectionResult.Status(rawValue: flags >> 2) ?? .unknownOperation,
                number: Int64(bitPattern: try readVariableInteger()))
            (result.hadElements, result.hasElements) = (flags & 2 != 0, flags & 1 != 0)
            result.items = [UInt8](copying: try readCountedBytes("elements", maximum: Int(UInt32.max)))
            return .collection(result)
        default: throw .invalidValue(field: "outcome of an edit", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readFoundEntry(hasLabel: Bool) throws(WireError) -> FoundEntry {
        let version = try readVersion()
        let expiry = WallTime(milliseconds: try readUInt64())
        let value = [UInt8](copying: try readCountedBytes("value", maximum: Int(UInt32.max)))
        var entry = FoundEntry(value: value, version: version, expiry: expiry == .maximum ? nil : expiry)
        if hasLabel { entry.label = [UInt8](copying: try readCountedBytes("label", maximum: 1_024)) }
        return entry
    }
}
