import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridWire

/// A request of a user that travels in a bundle.
///
///     bundle  ┌──────────┬───────┬──────────────────────┬────────────────────────────────┐
///             │ deadline │ count │ counted: all keys    │ for each: task, and its fields │
///             └──────────┴───────┴──────────────────────┴────────────────────────────────┘
///
/// The keys come first, so that the receiver can fetch their entries from memory together.
struct Errand: Sendable {
    /// The numbers are part of the protocol.
    enum Task: UInt8, Sendable {
        /// What any settled owner may answer.
        case read = 0
        case readAtPrimary = 1
        /// See ``Decision/read(key:isThorough:)``.
        case readThoroughly = 2
        case update = 3
        /// The entry node is an owner, and wants the new entry with the answer.
        case updateAndCopy = 4
    }

    /// How the answer to an errand begins; the numbers are part of the protocol.
    enum Answer: UInt8, Sendable {
        /// Nothing was done: the request has to come on its own.
        case declined = 0
        case nothing = 1
        /// A stored form.
        case held = 2
        /// The length of the value, and a stored form with the part that was asked for.
        case part = 3
        /// An ``UpdateAnswer``, and a ``Copy``.
        case decided = 4
        /// No answer, but the marks of the lineage, before the first old entry.
        case marks = 5
    }

    /// What an entry node gets of the entry that its update has made; the numbers are part of the protocol.
    enum Copy: UInt8, Sendable {
        case none = 0
        /// A stored form without bytes: the value is the operand.
        case asSent = 1
        /// A stored form.
        case whole = 2
        /// A ``ValueDelta``.
        case delta = 3
    }

    /// How many errands one bundle has at most.
    static let maximumCount = 128

    let id: OperationID
    let task: Task
    let slot: KeySlot
    let key: [UInt8]
    var part = ValuePart.whole
    var rule = UpdateRule(.keep)
    var operand: [UInt8] = []

    var isUpdate: Bool { task == .update || task == .updateAndCopy }

    /// What the primary is to decide, when the errand goes on as an ``Order``.
    var decision: Decision {
        isUpdate
            ? .update(EntryUpdate(key: key, rule, operand: operand))
            : .read(key: key, isThorough: task == .readThoroughly)
    }
}

extension WireWriter {
    /// Writes a bundle without its deadline.
    mutating func write(_ errands: [Errand]) {
        writeCount(errands.count)
        var keyByteCount = 0
        for index in errands.indices { keyByteCount += 2 + errands[index].key.count }
        writeCount(keyByteCount)
        for index in errands.indices {
            let key = errands[index].key
            write(UInt16(key.count))
            writeBytes(key.span)
        }
        for index in errands.indices {
            write(errands[index].task.rawValue)
            if errands[index].isUpdate {
                let operand = errands[index].operand
                write(errands[index].rule, operand: operand.span)
            } else {
                write(errands[index].part)
            }
        }
    }

    private mutating func write(_ part: ValuePart) {
        write(UInt8(part == .whole ? 0 : 1))
        if part != .whole { write(UInt64(bitPattern: part.start), UInt64(bitPattern: part.end)) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readTag<Tag: RawRepresentable<UInt8>>(_ field: FieldName) throws(WireError) -> Tag {
        let number = try readUInt8()
        guard let tag = Tag(rawValue: number) else {
            throw .invalidValue(field: field, value: UInt64(number))
        }
        return tag
    }

    @_lifetime(copy self)
    mutating func readErrandKey() throws(WireError) -> Span<UInt8> { try readBytes(Int(try readUInt16())) }

    @_lifetime(self: copy self)
    mutating func readValuePart() throws(WireError) -> ValuePart {
        guard try readUInt8() != 0 else { return .whole }
        return ValuePart(start: Int64(bitPattern: try readUInt64()), end: Int64(bitPattern: try readUInt64()))
    }
}
