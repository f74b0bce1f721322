import GridIdentity
import GridStore
package import GridWire

extension KeyVersion {
    /// What a version takes in a message.
    static let wireByteCount = 14
}

extension CodedSymbol {
    /// What a symbol takes in a message.
    static let wireByteCount = 18
}

/// How a slot is marked when symbols are asked for: slots take fourteen bits.
private let symbolsFlag: UInt16 = 1 << 15

/// How each ``SlotAnswer`` is marked.
private enum AnswerTag {
    static let same: UInt8 = 0
    static let different: UInt8 = 1
    static let tooMany: UInt8 = 2
    static let versions: UInt8 = 3
    static let symbols: UInt8 = 4
    /// Added when the stamp of the latest eviction follows.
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
                write(slot.index | symbolsFlag)
                writeCount(start)
                writeCount(count)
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
            }
        }
    }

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
        for _ in 0..<count {
            let word = try readUInt16()
            let index = word & ~symbolsFlag
            guard index < UInt16(KeySlot.count) else {
                throw .invalidValue(field: "slot in question", value: UInt64(word))
            }
            let slot = KeySlot(index: index)
            guard word & symbolsFlag != 0 else {
                questions.append(.digest(slot, try readUInt64()))
                continue
            }
            let start = try readCount(of: "first symbol", maximum: SlotQuestion.maximumSymbolNumber)
            let count = try readCount(of: "symbols", maximum: SlotQuestion.maximumSymbolCount)
            questions.append(.symbols(slot, from: start, count: count))
        }
        return questions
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
        default:
            throw .invalidValue(field: "slot answer", value: UInt64(tag))
        }
    }

    @_lifetime(self: copy self)
    private mutating func readKeyVersion() throws(WireError) -> KeyVersion {
        KeyVersion(timestamp: try readUInt64(), keyHash: try readUInt32(), origin: try readUInt16())
    }
}
