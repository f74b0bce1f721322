/// The operations on elements of a list or sorted set by their order; each returns `nil` for malformed items.
struct RangeOperation {
    private let run: OperationRun

    init?(_ run: OperationRun) {
        guard run.head.kind == .list || run.head.kind == .sortedSet else { return nil }
        self.run = run
    }

    func rank(_ body: inout CollectionBody) -> CollectionResult? {
        guard body.kind == .sortedSet, let member = run.firstItems.0 else { return nil }
        body.prepareRanking()
        guard let score = body[member]?.value else { return CollectionResult(number: -1) }
        let position = body.position(of: member, score: score.word(at: 0).byteSwapped)
        let rank = body.sequence.rank(of: position, in: body.memory)
        var result = CollectionResult(number: Int64(run.has(.reversed) ? body.count - 1 - rank : rank))
        result.append(view: score)
        return result
    }

    func range(_ editor: inout CollectionEditor) -> CollectionResult? {
        editor.body.prepareRanking()
        guard let ranks = ranks(in: editor.body) else { return nil }
        var result = CollectionResult(number: Int64(ranks.count))
        let isOfMembers = run.has(.removes) && editor.body.kind == .sortedSet
        let drops = isOfMembers && editor.prefersDropping(ranks.count)
        let removesMembers = isOfMembers && !drops
        var members: [UInt8] = []
        if removesMembers || !run.has(.countsOnly) {
            let byteLimit = run.has(.countsOnly) ? .max : run.resultLimit
            guard byteLimit == .max || ranks.count <= CollectionKind.maximumElementCount else {
                return CollectionResult(.tooManyElements)
            }
            var records = editor.body.records(ranks: ranks, byteLimit: byteLimit)
            if run.has(.reversed) { records.reverse() }
            for record in records {
                if removesMembers { members.append(counted: record.member) }
                guard !run.has(.countsOnly) else { continue }
                result.append(view: record.member)
                if run.has(.withValues) { result.append(view: record.rest) }
            }
            guard result.items.count <= byteLimit else { return run.excessResult }
        }
        if drops {
            editor.drop(ranks: ranks)
        } else if removesMembers {
            editor.remove(members: members)
        } else if run.has(.removes) {
            editor.cut(ranks)
        }
        return result
    }

    private func ranks(in body: borrowing CollectionBody) -> Range<Int>? {
        let (first, second, count) = (run.head.first, run.head.second, body.sequence.liveCount)
        guard case (let lowerBound?, let upperBound?) = run.firstItems else {
            let ranks = Range(ranks: first, second, among: count)
            return run.has(.reversed) ? count - ranks.upperBound..<count - ranks.lowerBound : ranks
        }
        guard body.kind == .sortedSet, let lower = rank(of: lowerBound, isUpper: false, in: body),
            let upper = rank(of: upperBound, isUpper: true, in: body)
        else { return nil }
        guard first >= 0, first < upper - lower else { return 0..<0 }
        let (skipped, available) = (Int(first), upper - lower - Int(first))
        let taken = second < 0 ? available : min(available, Int(second))
        return run.has(.reversed)
            ? upper - skipped - taken..<upper - skipped : lower + skipped..<lower + skipped + taken
    }

    /// How many elements lie before a lower bound, or up to an upper one.
    private func rank(of bound: ByteView, isUpper: Bool, in body: borrowing CollectionBody) -> Int? {
        guard !bound.isEmpty, let kind = CollectionOperation.Bound(rawValue: bound[0]) else { return nil }
        let (ranking, limit) = (body.sequence, bound.dropping(1))
        guard kind != .lowest, kind != .highest else { return kind == .lowest ? 0 : ranking.liveCount }
        let isEqualBefore = isUpper == (kind == .inclusive)
        let position: RecordRun.Position
        if run.has(.byMember) {
            position = ranking.bound(score: nil, in: body.memory) {
                $0.member.precedes(limit) || isEqualBefore && $0.member.equals(limit)
            }
        } else {
            guard let score = limit.withSpan({ Score(bytes: $0) })?.rank else { return nil }
            position = ranking.bound(score: score, in: body.memory) {
                $0.scoreRank < score || isEqualBefore && $0.scoreRank == score
            }
        }
        return ranking.rank(of: position, in: body.memory)
    }
}
