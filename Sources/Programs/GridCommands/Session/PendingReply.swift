private import GridCollections
import GridDeterminism
import GridReplication
import GridStore

/// How the answer of the cache becomes the reply of a command that made one request.
enum PendingReply: Hashable, Sendable {
    // Replies to reads.

    /// The value, or null.
    case value
    /// A part of the value; empty without one.
    case valuePart(ValuePart)
    /// How long the value is; 0 without one.
    case valueByteCount
    case bits(BitQuery)
    /// The name of the type, or `none`.
    case type
    /// When or how soon the entry expires.
    case expiry(ExpiryReply)
    case collectionRead(CollectionReply)

    // Replies to updates.

    /// `OK`, whatever was there before.
    case okay
    /// `OK`, or null when the condition did not hold.
    case okayOrNull
    /// The value before the change, or null.
    case previousValue
    /// 1 if the change was made, else 0.
    case isApplied
    /// The new number or length, or why there is none.
    case edited
    /// What the only field of a ``BitEdit`` held.
    case previousBit
    /// `OK`, or `BUSYKEY` when the condition did not hold.
    case restored
    case collectionChange(CollectionReply)

    /// Whether the request changes an entry.
    var isOfUpdate: Bool {
        switch self {
        case .value, .valuePart, .valueByteCount, .bits, .type, .expiry, .collectionRead: false
        case .okay, .okayOrNull, .previousValue, .isApplied, .edited, .previousBit, .restored,
            .collectionChange:
            true
        }
    }

    /// The part of the value that a read needs.
    var part: ValuePart {
        switch self {
        case .valuePart(let part): part
        case .bits(let query): query.part
        case .valueByteCount, .type, .expiry: .nothing
        case .value, .okay, .okayOrNull, .previousValue, .isApplied, .edited, .previousBit, .restored,
            .collectionRead,
            .collectionChange:
            .whole
        }
    }

    /// Writes the reply.
    ///
    /// - Precondition: the answer is not a failure, and of the kind of the request.
    @inline(__always)
    func write(_ answer: CacheAnswer, to writer: inout RESPWriter) {
        switch answer {
        case .updated(let result): write(result, to: &writer)
        case .found(let entry): write(entry, to: &writer)
        case .missing: writeAbsence(to: &writer)
        case .decided, .failed: preconditionFailure("one request is not answered by \(answer)")
        }
    }

    @inline(__always)
    func write(_ result: UpdateResult, to writer: inout RESPWriter) {
        switch self {
        case .collectionRead(let reply), .collectionChange(let reply):
            guard case .collection(let outcome) = result.edit else { return reply.write(nil, to: &writer) }
            reply.write(outcome, to: &writer)
        case .okay: writer.writeOkay()
        case .okayOrNull: if result.isApplied { writer.writeOkay() } else { writer.writeNull() }
        case .previousValue where result.collection != nil: writer.writeError(CommandError.wrongType.message)
        case .previousValue: writer.writeValue(of: result.previous)
        case .isApplied: writer.writeInteger(result.isApplied ? 1 : 0)
        case .edited: writer.write(result.edit)
        case .previousBit:
            guard case .fields(let fields) = result.edit, case let bit?? = fields.first else {
                return writer.write(result.edit)
            }
            writer.writeInteger(bit)
        case .restored: writer.write(restoring: result)
        case .value, .valuePart, .valueByteCount, .bits, .type, .expiry:
            preconditionFailure("a read has changed an entry")
        }
    }

    private func write(_ entry: FoundEntry, to writer: inout RESPWriter) {
        let (value, isCut) = (entry.value, entry.wholeByteCount != nil || self == .value)
        write(
            isCut ? value.span : value.span.extracting(part.range(inByteCount: value.count)),
            of: EntryOutline(
                version: entry.version, expiry: entry.expiry, byteCount: entry.wholeByteCount ?? value.count,
                kind: entry.kind), to: &writer)
    }

    private func writeAbsence(to writer: inout RESPWriter) {
        switch self {
        case .value: writer.writeNull()
        case .valuePart: writer.writeBulk("")
        case .valueByteCount: writer.writeInteger(0)
        case .bits(let query): writer.writeInteger(query.answerWithoutValue)
        case .type: writer.writeSimpleString("none")
        case .expiry: writer.writeInteger(-2)
        case .okay, .okayOrNull, .previousValue, .isApplied, .edited, .previousBit, .restored,
            .collectionRead,
            .collectionChange:
            preconditionFailure("an update is not answered by a miss")
        }
    }

    /// Writes the reply of a read that found a live entry, with the ``part`` of its value.
    ///
    /// - Precondition: the request is a read.
    func write(_ part: Span<UInt8>, of outline: EntryOutline, to writer: inout RESPWriter) {
        switch self {
        case .value where outline.kind != nil, .valuePart where outline.kind != nil,
            .valueByteCount where outline.kind != nil, .bits where outline.kind != nil:
            writer.writeError(CommandError.wrongType.message)
        case .value, .valuePart: writer.writeBulk(part)
        case .valueByteCount: writer.writeInteger(Int64(outline.byteCount))
        case .bits(let query): writer.writeInteger(query.answer(from: part, ofByteCount: outline.byteCount))
        case .type: writer.writeSimpleString(outline.kind.typeName)
        case .expiry(let form): writer.writeInteger(form.number(forExpiry: outline.expiry))
        case .okay, .okayOrNull, .previousValue, .isApplied, .edited, .previousBit, .restored,
            .collectionRead,
            .collectionChange:
            preconditionFailure("an update is not answered by a value")
        }
    }
}

/// How the answers of the cache become the reply of a command that made a request for each of its keys.
enum CombinedReply: Hashable, Sendable {
    /// An array with the value or null of each key.
    case values
    /// How many of the keys exist.
    case foundCount
    /// `OK`.
    case okay
    /// The number 1.
    case one
    /// How many of the changes were made.
    case appliedCount

    /// Whether the requests change entries.
    var isOfUpdates: Bool {
        switch self {
        case .values, .foundCount: false
        case .okay, .one, .appliedCount: true
        }
    }

    /// The part of each value that the reads need.
    var part: ValuePart { self == .foundCount ? .nothing : .whole }

    /// The error of a reply that would have more than `maximumByteCount` bytes of values, or `nil`.
    ///
    /// One request may name a long value a million times, so the reply could otherwise exhaust memory.
    func excess(of answers: [CacheAnswer], over maximumByteCount: Int) -> CommandError? {
        guard self == .values else { return nil }
        let byteCount = answers.reduce(0) { $0 + ($1.entry?.value.count ?? 0) }
        guard byteCount > maximumByteCount else { return nil }
        return CommandError(
            "ERR the values total \(byteCount) bytes, more than the reply limit of \(maximumByteCount)")
    }

    /// Writes the reply.
    ///
    /// - Precondition: no answer is a failure, and the answers are of the kind of the requests.
    func write(_ answers: [CacheAnswer], to writer: inout RESPWriter) {
        switch self {
        case .values:
            writer.beginArray(count: answers.count)
            for answer in answers { writer.writeValue(of: answer.entry) }
        case .foundCount:
            writer.writeInteger(Int64(answers.count { $0.entry != nil }))
        case .okay:
            writer.writeOkay()
        case .one:
            writer.writeInteger(1)
        case .appliedCount:
            writer.writeInteger(Int64(answers.count { $0.update.isApplied }))
        }
    }
}

/// The form in which a reply reports the expiry of an entry.
struct ExpiryReply: Hashable, Sendable {
    let unit: TimeUnit
    /// The time from which the TTL is counted, or `nil` to report the absolute expiry time.
    let now: WallTime?

    /// −1 without an expiry, else the time; seconds are rounded to the nearest.
    func number(forExpiry expiry: WallTime?) -> Int64 {
        guard let expiry else { return -1 }
        let start = now?.milliseconds ?? 0
        let milliseconds = Int64(expiry.milliseconds) - Int64(start)
        switch unit {
        case .milliseconds: return max(0, milliseconds)
        case .seconds: return (max(0, milliseconds) + 500) / 1000
        }
    }
}

/// In which unit a command counts time.
enum TimeUnit: Int64, Hashable, Sendable {
    case milliseconds = 1
    case seconds = 1000
}

extension RESPWriter {
    fileprivate mutating func writeValue(of entry: FoundEntry?) {
        if let entry, entry.kind == nil { writeBulk(entry.value) } else { writeNull() }
    }

    @inline(never)
    fileprivate mutating func write(restoring result: UpdateResult) {
        guard !result.isApplied else { return writeOkay() }
        writeError((result.collection.map { CommandError($0) } ?? .busyKey).message)
    }

    fileprivate mutating func write(_ outcome: ValueEdit.Outcome?) {
        switch outcome {
        case nil:
            writeError(CommandError("ERR the owner of the key does not support this command yet").message)
        case .number(let number): writeInteger(number)
        case .decimal(let number): writeBulk(number.description)
        case .fields(let numbers):
            beginArray(count: numbers.count)
            for number in numbers { if let number { writeInteger(number) } else { writeNull() } }
        case .notAnInteger: writeError(CommandError.notAnInteger.message)
        case .notADecimal: writeError(CommandError.notADecimal.message)
        case .decimalOverflow:
            writeError(CommandError.infiniteSum.message)
        case .overflow: writeError(CommandError("ERR increment or decrement would overflow").message)
        case .collection(let result): writeError(CommandError(result).message)
        case .tooLong: writeError(CommandError.valueTooLong.message)
        }
    }
}

extension CacheAnswer {
    /// What a read found.
    var entry: FoundEntry? {
        switch self {
        case .found(let entry): entry
        case .missing: nil
        case .updated, .decided, .failed: preconditionFailure("a read is not answered by \(self)")
        }
    }

    /// How an update was decided.
    var update: UpdateResult {
        switch self {
        case .updated(let result): result
        case .found, .missing, .decided, .failed:
            preconditionFailure("an update is not answered by \(self)")
        }
    }

    /// The answer to each step of a transaction; `nil` if a requirement did not hold.
    var steps: [CacheAnswer]? {
        switch self {
        case .decided(let answers): answers
        case .found, .missing, .updated, .failed:
            preconditionFailure("a transaction is not answered by \(self)")
        }
    }
}

extension AdministrativeAnswer {
    /// Writes the reply of the command that asked.
    func write(to writer: inout RESPWriter) {
        switch self {
        case .count(let count):
            writer.writeInteger(Int64(count))
        case .names(let names):
            writer.beginArray(count: names.count)
            for name in names { writer.writeBulk(name) }
        case .counts(let counts):
            writer.beginArray(count: 2 * counts.count)
            for named in counts {
                writer.writeBulk(named.name)
                writer.writeInteger(Int64(named.count))
            }
        case .cluster(let topology, let form):
            topology.write(as: form, to: &writer)
        case .sentinel(let view, let form):
            view.write(as: form, to: &writer)
        case .begunSaving:
            writer.writeSimpleString("Background saving started")
        case .done:
            writer.writeOkay()
        case .silent:
            break
        case .sharesEntries:
            preconditionFailure("the client is answered when the entries are deleted")
        case .text(let text):
            writer.writeVerbatim(text)
        case .settings(let settings):
            writer.beginMap(count: settings.count)
            for setting in settings {
                writer.writeBulk(setting.name)
                writer.writeBulk(setting.value)
            }
        case .failed(let failure):
            writer.writeError(CommandError(failure, isUpdate: true).message)
        case .refused(let reason):
            writer.writeError(Array(reason.utf8))
        }
    }
}
