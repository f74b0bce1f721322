import GridCollections
import GridReplication
import GridStore

/// How the result of a collection operation becomes a reply.
enum CollectionReply: UInt8, Hashable, Sendable {
    case number
    case okay
    /// `OK`, or an error if there was no such key.
    case okayIfPresent
    /// The first item, or null.
    case first
    case firstScore
    case firstIndex
    /// An array of the items, with null for each missing member.
    case values
    case scores
    case flags
    case indices
    /// An array, or null if there was no such key.
    case valuesIfPresent
    case members
    case map
    /// Members with their values or scores, which version 3 of the protocol puts into an array each.
    case pairs
    case scoredPairs
    /// One member and its score, without an array of their own.
    case scoredPair
    case rank
    case rankWithScore
    /// The next cursor, and the items.
    case page
    case scoredPage

    /// Up to how many members Redis keeps a set of integers in their order.
    private static var sortedIntegerCount: Int { 512 }

    @inline(__always)
    func write(_ result: CollectionResult?, to writer: inout RESPWriter) {
        guard let result,
            result.status == .done
                || self == .okayIfPresent && result.status == .indexOutOfRange && !result.hadElements
        else { return writer.writeError(CommandError(result, as: self).message) }
        switch self {
        case .number: writer.writeInteger(result.number)
        case .okay: writer.writeOkay()
        case .okayIfPresent:
            if result.hadElements {
                writer.writeOkay()
            } else {
                writer.writeError(CommandError.noSuchKey.message)
            }
        case .first:
            if let item = result.firstItem { writer.writeBulk(item) } else { writer.writeNull() }
        case .firstScore, .firstIndex:
            if result.items.isEmpty { writer.writeNull() } else { writeItems(of: result, to: &writer) }
        case .valuesIfPresent where !result.hadElements: writer.writeNullArray()
        case .values, .scores, .flags, .indices, .valuesIfPresent, .scoredPair:
            writer.beginArray(count: result.itemCount)
            writeItems(of: result, to: &writer)
        case .members: writeMembers(of: result, to: &writer)
        case .map:
            writer.beginMap(count: result.itemCount / 2)
            writeItems(of: result, to: &writer)
        case .pairs, .scoredPairs:
            writer.beginArray(count: result.itemCount / (writer.version == .three ? 2 : 1))
            writeItems(of: result, to: &writer)
        case .rank:
            if result.number < 0 { writer.writeNull() } else { writer.writeInteger(result.number) }
        case .rankWithScore:
            guard result.number >= 0 else { return writer.writeNullArray() }
            writer.beginArray(count: 2)
            writer.writeInteger(result.number)
            Self.firstScore.write(result, to: &writer)
        case .page, .scoredPage:
            writer.beginArray(count: 2)
            writer.writeBulk(String(result.number))
            writer.beginArray(count: result.itemCount)
            writeItems(of: result, to: &writer)
        }
    }

    private func writeItems(of result: CollectionResult, to writer: inout RESPWriter) {
        let isNested = (self == .pairs || self == .scoredPairs) && writer.version == .three
        var isSecond = true
        result.forEachItem { item in
            isSecond.toggle()
            if isNested, !isSecond { writer.beginArray(count: 2) }
            guard self != .flags else { return writer.writeInteger(item == nil ? 0 : 1) }
            guard let item else { return writer.writeNull() }
            if self == .firstScore || self == .scores
                || isSecond && (self == .scoredPairs || self == .scoredPair)
            {
                writer.writeDouble(Score(bytes: item)?.number ?? 0)
            } else if isSecond, self == .scoredPage {
                writer.writeBulk(DoubleSpelling.text(of: Score(bytes: item)?.number ?? 0))
            } else if self == .firstIndex || self == .indices {
                writer.writeInteger(Int64(decimal: item) ?? 0)
            } else {
                writer.writeBulk(item)
            }
        }
    }

    private func writeMembers(of result: CollectionResult, to writer: inout RESPWriter) {
        let count = result.itemCount
        var numbers: [Int64]? = count <= Self.sortedIntegerCount ? [] : nil
        result.forEachItem { item in
            guard numbers != nil, let item, let number = Int64(decimal: item) else { return numbers = nil }
            numbers?.append(number)
        }
        writer.beginSet(count: count)
        guard let numbers else { return writeItems(of: result, to: &writer) }
        for number in numbers.sorted() { writer.writeBulk(String(number)) }
    }
}

extension CommandError {
    static var wrongType: CommandError {
        CommandError("WRONGTYPE Operation against a key holding the wrong kind of value")
    }

    static var collectionTooLargeToCopy: CommandError {
        CommandError(
            "ERR the collection exceeds storage.max_value_mb, so it cannot be moved or copied; nothing was done"
        )
    }

    static var noSuchKey: CommandError { CommandError("ERR no such key") }

    /// Creates the error for a failed operation; the message for a sum that is not finite depends on the expected `reply`.
    init(_ result: CollectionResult?, as reply: CollectionReply = .number) {
        switch result?.status {
        case .wrongKind: self = .wrongType
        case .notAnInteger: self.init("ERR hash value is not an integer")
        case .notADecimal: self.init("ERR hash value is not a float")
        case .overflow: self.init("ERR increment or decrement would overflow")
        case .noFiniteSum where reply == .firstScore: self.init("ERR resulting score is not a number (NaN)")
        case .noFiniteSum: self = .infiniteSum
        case .indexOutOfRange: self.init("ERR index out of range")
        case .tooManyBytes:
            self.init(
                "ERR the collection or the reply would exceed \(result?.number ?? 0) bytes; nothing was done. "
                    + "Read it in ranges or by a scan, or raise storage.max_value_mb (reply) or storage.max_memory_mb (collection)"
            )
        case .tooManyElements:
            self.init(
                "ERR a reply has at most \(CollectionKind.maximumElementCount) elements; nothing was done"
            )
        case .done, .unknownOperation, nil:
            self.init("ERR the owner of the key does not support this command yet")
        }
    }
}

extension CacheAnswer {
    /// The result of a collection operation; throws its error if the operation failed.
    var collection: CollectionResult {
        get throws(CommandError) {
            guard let result = update.collection, result.status == .done else {
                throw CommandError(update.collection)
            }
            return result
        }
    }
}

extension CollectionKind? {
    /// What `TYPE` calls a live entry of this kind.
    var typeName: String { self?.typeName ?? "string" }
}
