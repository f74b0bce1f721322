import GridCollections
import GridDeterminism
import GridReplication
import GridStore

// How the arguments of a request become an operation on a collection.

extension CollectionOperation {
    /// An operation whose items are the arguments from `index` on.
    init(
        _ code: Code, of kind: CollectionKind, _ options: Options = [], first: Int64 = 0,
        items request: borrowing RESPRequest, from index: Int = 2
    ) {
        self.init(code, of: kind, options, first: first, reserving: request.byteCount)
        for position in index..<request.count { append(request.span(at: position)) }
    }

    /// Takes up to `count` elements from the beginning of a list or a sorted set, or from its end.
    static func pop(_ count: Int64, of kind: CollectionKind, fromEnd: Bool) -> CollectionOperation {
        var options: Options = kind == .list ? .removes : [.removes, .withValues]
        if fromEnd { options.insert(.reversed) }
        return CollectionOperation(
            .range, of: kind, options, first: count > 0 ? 0 : 1, second: max(0, count - 1))
    }

    /// `HSCAN`, `SSCAN` and `ZSCAN`: `key cursor [MATCH pattern] [COUNT count] [NOVALUES]`.
    static func scan(_ request: RESPRequest, of kind: CollectionKind) throws(CommandError)
        -> CollectionOperation
    {
        guard let cursor = UInt64(request.text(at: 2)) else { throw .invalidCursor }
        var (options, count, pattern, index) = (
            kind == .set ? Options() : .withValues, Int64(10), Int?.none, 3
        )
        while index < request.count {
            if request.isKeyword("NOVALUES", at: index), kind == .hash {
                options = []
                index -= 1
            } else if request.isKeyword("MATCH", at: index), index + 1 < request.count {
                pattern = index + 1
            } else if request.isKeyword("COUNT", at: index), index + 1 < request.count {
                count = try request.number(at: index + 1)
                guard count > 0 else { throw .syntax }
            } else {
                throw .syntax
            }
            index += 2
        }
        var operation = CollectionOperation(
            .scan, of: kind, options, first: Int64(clamping: cursor), second: count)
        if let pattern { operation.append(request.span(at: pattern)) }
        return operation
    }
}

extension CommandOutcome {
    /// `HRANDFIELD`, `SRANDMEMBER` and `ZRANDMEMBER`: `key [count [WITHVALUES | WITHSCORES]]`.
    static func draw(_ request: RESPRequest, of kind: CollectionKind, _ client: inout ClientState)
        throws(CommandError) -> CommandOutcome
    {
        guard request.count <= 3 || kind != .set else { throw .syntax }
        let count = request.count > 2 ? try request.number(at: 2) : 1
        let withValues = request.count > 3
        guard
            !withValues
                || request.count == 4 && request.isKeyword(kind == .hash ? "WITHVALUES" : "WITHSCORES", at: 3)
        else { throw .syntax }
        guard count >= -Int64.max / (withValues ? 2 : 1), count <= Int64.max / (withValues ? 2 : 1) else {
            throw CommandError("ERR value is out of range")
        }
        let operation = CollectionOperation(
            .draw, of: kind, withValues ? .withValues : [], first: count, second: client.nextSeed())
        let reply: CollectionReply =
            request.count == 2 ? .first : !withValues ? .values : kind == .hash ? .pairs : .scoredPairs
        return KeyedCommand.operate(operation, client, then: reply).outcome(of: request, for: client)
    }
}

extension RESPRequest {
    func number(at index: Int) throws(CommandError) -> Int64 {
        guard let number = integer(at: index) else { throw .notAnInteger }
        return number
    }

    /// Reads an integer of at least `minimum`; otherwise throws an error with the text `words`.
    func number(at index: Int, atLeast minimum: Int64, else words: String) throws(CommandError) -> Int64 {
        guard let number = integer(at: index), number >= minimum else { throw CommandError("ERR \(words)") }
        return number
    }

    /// How many elements are to be popped.
    func popCount(at index: Int) throws(CommandError) -> Int64 {
        try number(at: index, atLeast: 0, else: "value is out of range, must be positive")
    }

    /// Parses an argument, without its first `offset` bytes, as a floating-point number; returns `nil` if it is not one.
    func decimal(at index: Int, skipping offset: Int = 0) -> Double? {
        Double(spelledIn: span(at: index).extracting(droppingFirst: offset))
    }

    func score(at index: Int) throws(CommandError) -> Score {
        guard let number = decimal(at: index) else { throw .notADecimal }
        return Score(number)
    }
}

extension Double {
    /// `nil` when the bytes are no number, or one that is out of range.
    fileprivate init?(spelledIn digits: Span<UInt8>) {
        if let number = Double(shortDecimal: digits) {
            self = number
            return
        }
        let text = String(decoding: [UInt8](copying: digits), as: UTF8.self)
        guard let number = Double(text), !number.isNaN, number.isFinite || !text.contains(where: \.isNumber)
        else { return nil }
        self = number
    }

    /// Parses a short decimal; up to 15 digits and their power of ten are exact as doubles, so the quotient is rounded correctly.
    private init?(shortDecimal digits: Span<UInt8>) {
        guard (1...15).contains(digits.count) else { return nil }
        var (number, divisor) = (0, 1)
        let start = digits.count > 1 && digits[0] == UInt8(ascii: "-") ? 1 : 0
        var hasPoint = false
        for index in digits.indices {
            let digit = digits[index] &- UInt8(ascii: "0")
            if _fastPath(digit < 10) {
                number = number &* 10 &+ Int(digit)
            } else if digits[index] == UInt8(ascii: "."), !hasPoint, index > start {
                hasPoint = true
                for _ in index + 1..<digits.count { divisor &*= 10 }
            } else if index >= start {
                return nil
            }
        }
        self = Double(number) / Double(divisor * (1 - 2 * start))
    }
}

extension Score {
    init?(spelledIn digits: Span<UInt8>) {
        guard let number = Double(spelledIn: digits) else { return nil }
        self.init(number)
    }
}

extension ClientState {
    /// Returns the request for an operation on the collection under `key`; any owner may answer a read of level `one`.
    func operate(_ operation: CollectionOperation, on key: [UInt8]) -> CacheRequest {
        let update = EntryUpdate(key: key, operation, expiry: keptExpiry)
        return .update(update, concern: concern(isRead: update.isRead))
    }

    @inline(__always)
    func concern(isRead: Bool) -> WriteConcern {
        guard isRead else { return writeConcern }
        return readsOneCopy ? .local : .one
    }

    /// Returns a seed for a command's random choices; a script that runs again gets the same seeds.
    mutating func nextSeed() -> Int64 { Int64(truncatingIfNeeded: random.next()) }
}
