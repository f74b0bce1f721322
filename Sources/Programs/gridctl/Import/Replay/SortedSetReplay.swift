import GridCommandLine
import GridRDB

/// The logged commands on sorted sets; `GEOADD` is logged as `ZADD`.
enum SortedSetReplay {
    /// Returns `false` for another command.
    static func apply(_ call: LoggedCall) throws(CommandProblem) -> Bool {
        switch call.name {
        case "zadd", "zincrby": if let set = try call.edit(ReplayedSortedSet.self) { try add(to: set, call) }
        case "zrem":
            guard let set = try call.edit(ReplayedSortedSet.self) else { break }
            for member in call.rest(from: 2) { set.remove(member) }
        case "zpopmin", "zpopmax", "zremrangebyrank", "zremrangebyscore", "zremrangebylex":
            guard let set = try call.edit(ReplayedSortedSet.self) else { break }
            for item in set.items(at: try removedRanks(of: set, call)) { set.remove(item.member) }
        case "zrangestore": try call.store(try range(call))
        case "zunionstore", "zinterstore", "zdiffstore": try call.store(try combination(call))
        // Searches by distance are not computed.
        case "geosearchstore": try call.store(nil)
        case "georadius", "georadiusbymember":
            guard
                let index = call.rest(from: 5).dropLast().lastIndex(where: {
                    ["store", "storedist"].contains(LoggedCall.word($0))
                })
            else { throw call.invalid }
            try call.store(nil, at: index + 1)
        default: return false
        }
        return true
    }

    private static func add(to set: ReplayedSortedSet, _ call: LoggedCall) throws(CommandProblem) {
        let options = call.rest(from: 2).prefix(6).map(LoggedCall.word).prefix {
            ["nx", "xx", "gt", "lt", "ch", "incr"].contains($0)
        }
        for index in try call.pairs(from: 2 + options.count) {
            let (given, member) = (try call.score(index), try call[index + 1])
            let old = set.scores[member]
            let score = call.name == "zincrby" || options.contains("incr") ? given + (old ?? 0) : given
            guard !options.contains(old == nil ? "xx" : "nx") else { continue }
            guard !score.isNaN else { throw call.invalid }
            if let old, options.contains("gt") && score <= old || options.contains("lt") && score >= old {
                continue
            }
            set.put(.init(member: member, score: score))
        }
    }

    // MARK: Ranges

    private static func removedRanks(of set: ReplayedSortedSet, _ call: LoggedCall) throws(CommandProblem)
        -> Range<Int>
    {
        let all = 0..<set.elementCount
        guard call.name.hasPrefix("zrem") else {
            let count = max(0, call.count > 2 ? try call.integer(2) : 1)
            return call.name == "zpopmin" ? all.prefix(count) : all.suffix(count)
        }
        guard call.name != "zremrangebyrank" else { return try call.positions(at: 2, of: all.count) }
        return try ranks(of: set, from: 2, to: 3, isByScore: call.name == "zremrangebyscore", call)
    }

    /// `ZRANGESTORE target source start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count]`.
    private static func range(_ call: LoggedCall) throws(CommandProblem) -> ReplayedSortedSet? {
        guard let set = try call.read(ReplayedSortedSet.self, at: 2) else { return nil }
        let options = call.rest(from: 5).map(LoggedCall.word)
        let (isReversed, count) = (options.contains("rev"), set.elementCount)
        guard options.contains("byscore") || options.contains("bylex") else {
            let ranks = try call.positions(at: 3, of: count)
            return ReplayedSortedSet(
                set.items(at: isReversed ? count - ranks.upperBound..<count - ranks.lowerBound : ranks))
        }
        var ranks = try ranks(
            of: set, from: isReversed ? 4 : 3, to: isReversed ? 3 : 4, isByScore: options.contains("byscore"),
            call)
        if let index = options.firstIndex(of: "limit") {
            let (offset, limit) = (try call.integer(index + 6), try call.integer(index + 7))
            let (skipped, kept) = (offset < 0 ? count : offset, limit < 0 ? count : limit)
            ranks = isReversed ? ranks.dropLast(skipped).suffix(kept) : ranks.dropFirst(skipped).prefix(kept)
        }
        return ReplayedSortedSet(set.items(at: ranks))
    }

    private static func ranks(
        of set: ReplayedSortedSet, from low: Int, to high: Int, isByScore: Bool, _ call: LoggedCall
    )
        throws(CommandProblem) -> Range<Int>
    {
        let first = try rank(of: try call[low], isUpper: false, in: set, isByScore: isByScore, call)
        let end = try rank(of: try call[high], isUpper: true, in: set, isByScore: isByScore, call)
        return first..<max(first, end)
    }

    /// The rank at which a range with this bound begins or ends.
    private static func rank(
        of bound: [UInt8], isUpper: Bool, in set: ReplayedSortedSet, isByScore: Bool, _ call: LoggedCall
    )
        throws(CommandProblem) -> Int
    {
        let isExclusive = bound.first == UInt8(ascii: "(")
        let passesEqual = isUpper != isExclusive
        if isByScore {
            let score = try call.score(in: Array(bound.dropFirst(isExclusive ? 1 : 0)))
            return set.rank { $0.score < score || passesEqual && $0.score == score }
        }
        if bound == [UInt8(ascii: "-")] { return 0 }
        if bound == [UInt8(ascii: "+")] { return set.elementCount }
        let name = Array(bound.dropFirst())
        return set.rank { $0.member.lexicographicallyPrecedes(name) || passesEqual && $0.member == name }
    }

    // MARK: Unions, intersections and differences

    private static func combination(_ call: LoggedCall) throws(CommandProblem) -> ReplayedSortedSet? {
        let sources = try call.counted(at: 2)
        let options = call.rest(from: sources.upperBound).map(LoggedCall.word)
        let aggregate = options.drop { $0 != "aggregate" }.dropFirst().first ?? "sum"
        guard ["sum", "min", "max"].contains(aggregate) else { return nil }
        var operands: [[[UInt8]: Double]] = []
        for index in sources {
            var weight = 1.0
            if let keyword = options.firstIndex(of: "weights") {
                weight = try call.score(sources.upperBound + keyword + 1 + operands.count)
            }
            guard let scores = try scores(at: index, call) else { return nil }
            operands.append(scores.mapValues { ($0 * weight).isNaN ? 0 : $0 * weight })
        }
        // Redis adds the scores of smaller sets first, which decides how sums are rounded.
        if call.name != "zdiffstore" { operands.sort { $0.count < $1.count } }
        func merge(_ left: Double, _ right: Double) -> Double {
            if aggregate == "sum" { return (left + right).isNaN ? 0 : left + right }
            return aggregate == "min" ? min(left, right) : max(left, right)
        }
        var result = operands[0]
        for other in operands.dropFirst() {
            switch call.name {
            case "zunionstore": result.merge(other, uniquingKeysWith: merge)
            case "zinterstore":
                for (member, score) in result { result[member] = other[member].map { merge(score, $0) } }
            default: result = result.filter { other[$0.key] == nil }
            }
        }
        return ReplayedSortedSet(result.map { .init(member: $0.key, score: $0.value) })
    }

    /// The members of a plain set have the score 1.
    private static func scores(at index: Int, _ call: LoggedCall) throws(CommandProblem) -> [[UInt8]: Double]?
    {
        guard case .value(let value) = try call.entry(index).state, let set = value as? ReplayedSet else {
            return try call.read(ReplayedSortedSet.self, at: index)?.scores
        }
        return Dictionary(uniqueKeysWithValues: set.members.map { ($0, 1) })
    }
}
