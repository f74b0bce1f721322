import GridStore

/// Which members of a sorted set `ZRANGE` and its relatives ask for.
struct RangeRequest {
    /// What the bounds are.
    enum Measure: Sendable {
        case rank, score, member
    }

    private var measure: Measure
    private var options: CollectionOperation.Options
    private var limit = (offset: Int64(0), count: Int64(-1))

    init(by measure: Measure, _ options: CollectionOperation.Options) {
        self.measure = measure
        self.options = options
    }

    /// Reads `[BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]`; a command that has its `measure` takes neither of the first three.
    init(
        _ request: RESPRequest, from start: Int, by given: Measure?, isReversed: Bool = false,
        stores: Bool = false
    ) throws(CommandError) {
        self.init(by: given ?? .rank, isReversed ? .reversed : [])
        var index = start
        while index < request.count {
            if !stores, request.isKeyword("WITHSCORES", at: index) {
                options.insert(.withValues)
            } else if request.isKeyword("LIMIT", at: index), index + 2 < request.count {
                limit = (try request.number(at: index + 1), try request.number(at: index + 2))
                index += 2
            } else if given == nil, !options.contains(.reversed), request.isKeyword("REV", at: index) {
                options.insert(.reversed)
            } else if given == nil, measure == .rank, request.isKeyword("BYSCORE", at: index) {
                measure = .score
            } else if given == nil, measure == .rank, request.isKeyword("BYLEX", at: index) {
                measure = .member
            } else {
                throw .syntax
            }
            index += 1
        }
        guard measure != .rank || limit.count == -1 else {
            throw CommandError(
                "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
        }
        guard measure != .member || !tellsScores else {
            throw CommandError("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
        }
        if stores { options.insert(.withValues) }
    }

    var tellsScores: Bool { options.contains(.withValues) }

    func operation(_ request: RESPRequest, boundsAt index: Int) throws(CommandError) -> CollectionOperation {
        guard measure != .rank else {
            return CollectionOperation(
                .range, of: .sortedSet, options, first: try request.number(at: index),
                second: try request.number(at: index + 1))
        }
        let (lower, upper) = options.contains(.reversed) ? (index + 1, index) : (index, index + 1)
        return CollectionOperation(
            .range, of: .sortedSet, measure == .member ? options.union(.byMember) : options,
            first: limit.offset, second: limit.count
        ).appending(try bound(request, at: lower), try bound(request, at: upper))
    }

    private func bound(_ request: RESPRequest, at index: Int) throws(CommandError) -> [UInt8] {
        let text = request.bytes(at: index)
        let kind: CollectionOperation.Bound = text.first == UInt8(ascii: "(") ? .exclusive : .inclusive
        guard measure == .member else {
            let start = kind == .exclusive ? 1 : 0
            guard let number = text.count == start ? 0 : request.decimal(at: index, skipping: start) else {
                throw CommandError("ERR min or max is not a float")
            }
            let bytes = Score(number).bytes
            return [kind.rawValue] + bytes.indices.map { bytes[$0] }
        }
        if text == [UInt8(ascii: "-")] { return [CollectionOperation.Bound.lowest.rawValue] }
        if text == [UInt8(ascii: "+")] { return [CollectionOperation.Bound.highest.rawValue] }
        guard kind == .exclusive || text.first == UInt8(ascii: "[") else {
            throw CommandError("ERR min or max not valid string range item")
        }
        return [kind.rawValue] + text.dropFirst()
    }
}
