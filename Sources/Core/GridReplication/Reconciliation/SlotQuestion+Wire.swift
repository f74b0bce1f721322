import GridIdentity
import GridStore
import GridVersioning
package import GridWire

extension KeyVersion {
    /// The encoded size of a version: its timestamp in 64 bits, a hash of the key in 32, and the upper 16
    /// bits of its origin, the ``OriginTag`` of the node that assigned it.
    static let wireByteCount = 14
}

extension CodedSymbol {
    /// The encoded size of a symbol: the exclusive or of some versions, and that of their 32-bit checksums.
    static let wireByteCount = 18
}

/// The form of a ``SlotQuestion``, in the two highest of its first 16 bits; the other 14 are the slot.
///
/// A message of kind 40 has the cutoff time in milliseconds (64 bits), a count, and the questions. Values that expire before the
/// cutoff are not compared. After its first 16 bits, a question continues as follows:
///
///     0 digest    the sum of the hashes of all versions, tombstones included, in 64 bits; it wraps around
///     1 keys      a count, and each key as bytes
///     2 symbols   the number of the first symbol and how many are wanted, as variable integers
///     3 page      the cursor at which the page begins
///
/// A cursor has 64 bits, and has a meaning only for the member that issued it. 0 is the beginning of the slot, or its end where
/// an end is expected.
private enum QuestionTag {
    static let digest: UInt16 = 0
    static let keys: UInt16 = 1 << 14
    static let symbols: UInt16 = 2 << 14
    static let page: UInt16 = 3 << 14
    static let mask: UInt16 = 3 << 14
}

/// The first byte of a ``SlotAnswer``.
///
/// A message of kind 41 has a count, and one answer for each question, in the same order. After its first byte, an answer
/// continues as follows:
///
///     0 same        nothing; the digests are equal
///     1 different   nothing; the digests differ, or the owner's are not ready. In answer to a request for
///                   symbols or a page: this message has used up its listings, so ask again
///     2 too many    nothing; the slot has too many versions for symbols, so compare it in pages
///     3 versions    a count, and all versions, of 14 bytes each
///     4 symbols     a count, and coded symbols, of 18 bytes each
///     5 keys        a count; for each key the byte 0, or 1 and its timestamp (64 bits) and origin (32)
///     6 page        a count; each key as bytes with its timestamp and origin; the cursor of the next page
private enum AnswerTag {
    static let same: UInt8 = 0
    static let different: UInt8 = 1
    static let tooMany: UInt8 = 2
    static let versions: UInt8 = 3
    static let symbols: UInt8 = 4
    static let keys: UInt8 = 5
    static let page: UInt8 = 6
    /// Added to a tag from 3 to 6 when the slot's eviction stamp, in 64 bits, precedes the count.
    static let evicted: UInt8 = 0x80
}

extension SlotQuestion {
    /// How many slots one message may ask about.
    package static let maximumCount = 512
    /// How many symbols may be asked for at once, and up to which number.
    package static let maximumSymbolCount = 4_096
    static let maximumSymbolNumber = 1 << 24
}

extension WireWriter {
    package mutating func write(_ questions: [SlotQuestion]) {
        writeCount(questions.count)
        for question in questions {
            switch question {
            case .digest(let slot, let digest):
                write(slot.index)
                write(digest)
            case .symbols(let slot, let start, let count):
                write(slot.index | QuestionTag.symbols)
                writeCount(start)
                writeCount(count)
            case .keys(let slot, let keys):
                write(slot.index | QuestionTag.keys)
                writeCount(keys.count)
                for key in keys { writeCountedBytes(key.span) }
            case .page(let slot, let cursor):
                write(slot.index | QuestionTag.page)
                write(cursor.reversedHash)
            }
        }
    }

    package mutating func write(_ answers: [SlotAnswer]) {
        writeCount(answers.count)
        for answer in answers {
            switch answer {
            case .same: write(AnswerTag.same)
            case .different: write(AnswerTag.different)
            case .tooMany: write(AnswerTag.tooMany)
            case .versions(let versions, let stamp):
                write(AnswerTag.versions, evictedStamp: stamp)
                writeCount(versions.count)
                for version in versions { write(version) }
            case .symbols(let symbols, let stamp):
                write(AnswerTag.symbols, evictedStamp: stamp)
                writeCount(symbols.count)
                for symbol in symbols {
                    write(
                        KeyVersion(
                            timestamp: symbol.timestamp, keyHash: symbol.keyHash, origin: symbol.origin))
                    write(symbol.checksum)
                }
            case .keys(let versions, let stamp):
                write(AnswerTag.keys, evictedStamp: stamp)
                writeCount(versions.count)
                for version in versions {
                    write(UInt8(version == nil ? 0 : 1))
                    if let version { write(version) }
                }
            case .page(let page, let stamp):
                write(AnswerTag.page, evictedStamp: stamp)
                writeCount(page.items.count)
                for item in page.items {
                    writeCountedBytes(item.key.span)
                    write(item.version)
                }
                write(end: page.next)
            }
        }
    }

    /// Writes the end of a page; no page ends at the start cursor, so that cursor stands for the end of the slot.
    mutating func write(end: ScanCursor?) { write((end ?? .start).reversedHash) }

    private mutating func write(_ tag: UInt8, evictedStamp: UInt64) {
        write(evictedStamp == 0 ? tag : tag | AnswerTag.evicted)
        if evictedStamp != 0 { write(evictedStamp) }
    }

    private mutating func write(_ version: KeyVersion) {
        write(version.timestamp)
        write(version.keyHash)
        write(version.origin)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readSlotQuestions() throws(WireError) -> [SlotQuestion] {
        let count = try readCount(of: "slot questions", maximum: SlotQuestion.maximumCount)
        var questions: [SlotQuestion] = []
        for _ in 0..<count { questions.append(try readSlotQuestion()) }
        return questions
    }

    @_lifetime(self: copy self)
    private mutating func readSlotQuestion() throws(WireError) -> SlotQuestion {
        let word = try readUInt16()
        let slot = KeySlot(index: word & ~QuestionTag.mask)
        switch word & QuestionTag.mask {
        case QuestionTag.digest:
            return .digest(slot, try readUInt64())
        case QuestionTag.symbols:
            let start = try readCount(of: "first symbol", maximum: SlotQuestion.maximumSymbolNumber)
            let count = try readCount(of: "symbols", maximum: SlotQuestion.maximumSymbolCount)
            return .symbols(slot, from: start, count: count)
        case QuestionTag.keys:
            var keys: [[UInt8]] = []
            for _ in 0..<(try readCount(of: "compared keys", maximum: 2 * VersionPage.keyCount)) {
                keys.append(try readComparedKey())
            }
            return .keys(slot, keys)
        default:
            return .page(slot, from: ScanCursor(reversedHash: try readUInt64()))
        }
    }

    @_lifetime(self: copy self)
    package mutating func readSlotAnswers() throws(WireError) -> [SlotAnswer] {
        let count = try readCount(of: "slot answers", maximum: SlotQuestion.maximumCount)
        var answers: [SlotAnswer] = []
        for _ in 0..<count { answers.append(try readSlotAnswer()) }
        return answers
    }

    @_lifetime(self: copy self)
    private mutating func readSlotAnswer() throws(WireError) -> SlotAnswer {
        let tag = try readUInt8()
        switch tag {
        case AnswerTag.same: return .same
        case AnswerTag.different: return .different
        case AnswerTag.tooMany: return .tooMany
        default: break
        }
        let stamp = tag & AnswerTag.evicted == 0 ? 0 : try readUInt64()
        let count = try readCount(of: "versions or symbols", maximum: 2 * SlotQuestion.maximumSymbolCount)
        switch tag & ~AnswerTag.evicted {
        case AnswerTag.versions:
            var versions: [KeyVersion] = []
            for _ in 0..<count { versions.append(try readKeyVersion()) }
            return .versions(versions, evictedStamp: stamp)
        case AnswerTag.symbols:
            var symbols: [CodedSymbol] = []
            for _ in 0..<count {
                let sum = try readKeyVersion()
                symbols.append(
                    CodedSymbol(
                        timestamp: sum.timestamp, keyHash: sum.keyHash, origin: sum.origin,
                        checksum: try readUInt32()))
            }
            return .symbols(symbols, evictedStamp: stamp)
        case AnswerTag.keys:
            var versions: [Version?] = []
            for _ in 0..<count { versions.append(try readUInt8() == 0 ? nil : try readVersion()) }
            return .keys(versions, evictedStamp: stamp)
        case AnswerTag.page:
            var items: [VersionPage.Item] = []
            for _ in 0..<count {
                items.append(VersionPage.Item(key: try readComparedKey(), version: try readVersion()))
            }
            return .page(VersionPage(items: items, next: try readScanEnd()), evictedStamp: stamp)
        default:
            throw .invalidValue(field: "slot answer", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    mutating func readScanEnd() throws(WireError) -> ScanCursor? {
        let cursor = ScanCursor(reversedHash: try readUInt64())
        return cursor == .start ? nil : cursor
    }

    @_lifetime(self: copy self)
    private mutating func readComparedKey() throws(WireError) -> [UInt8] {
        let key = try readKey()
        guard !key.isEmpty else { throw .invalidValue(field: "length of a compared key", value: 0) }
        return key
    }

    @_lifetime(self: copy self)
    private mutating func readKeyVersion() throws(WireError) -> KeyVersion {
        KeyVersion(timestamp: try readUInt64(), keyHash: try readUInt32(), origin: try readUInt16())
    }
}
