import GridCollections
import GridReplication
import GridStore

/// The union, intersection or difference of sets or sorted sets, which the entry node computes from their members.
///
/// For a reply the keys are read concurrently, as for `MGET`. A result that is stored is computed in an ``OptimisticTransaction``.
struct SetAlgebra: Sendable {
    enum Rule: Sendable {
        case union, intersection, difference
    }

    /// What becomes of the scores that several keys give a member.
    enum Aggregate: Sendable {
        case sum, minimum, maximum
    }

    private typealias Members = SetOperands.Members

    var weights: [Double]
    var aggregate = Aggregate.sum
    private var limit = Int.max
    private let rule: Rule
    private let kind: CollectionKind
    private let keys: [[UInt8]]

    init(_ rule: Rule, of kind: CollectionKind, keys: [[UInt8]]) {
        self.rule = rule
        self.kind = kind
        self.keys = keys
        weights = keys.map { _ in 1 }
    }

    /// Reads `[LIMIT limit]`, up to which members are counted.
    mutating func readLimit(_ request: RESPRequest, from start: Int) throws(CommandError) {
        for index in stride(from: start, to: request.count, by: 2) {
            guard request.isKeyword("LIMIT", at: index), index + 1 < request.count else { throw .syntax }
            let number = try request.number(at: index + 1, atLeast: 0, else: "LIMIT can't be negative")
            limit = number == 0 ? .max : Int(number)
        }
    }

    func reply(as reply: CollectionReply, to client: borrowing ClientState) -> CommandOutcome {
        self.reply(as: reply, knowing: SetOperands(keys, of: kind, for: rule), to: client)
    }

    private func reply(
        as reply: CollectionReply, knowing known: SetOperands, to client: borrowing ClientState
    )
        -> CommandOutcome
    {
        .proceed(known.requests(for: client)) { answers, client throws(CommandError) in
            var operands = known
            try operands.receive(answers)
            guard operands.isComplete else { return self.reply(as: reply, knowing: operands, to: client) }
            let members = combine(operands)
            var result = CollectionResult(number: Int64(min(members.count, limit)))
            for (member, score) in members where reply != .number {
                result.append(member.span)
                let bytes = Score(score).bytes
                if reply == .scoredPairs { result.append(bytes.span) }
            }
            reply.write(result, to: &client.reply)
            return .replied
        }
    }

    /// Fails with `error`, or with `WRONGTYPE` if a key has the wrong type, which Redis reports before a bad option.
    func refuse(with error: CommandError, _ client: ClientState) -> CommandOutcome {
        .proceed(keys.map { client.operate(CollectionOperation(.count, of: .set), on: $0) }) {
            answers, _ throws(CommandError) in
            let sortedSet = Int64(CollectionKind.sortedSet.rawValue)
            let isWrong = answers.contains {
                $0.update.collection.map { $0.status == .wrongKind && $0.number != sortedSet } == true
            }
            throw isWrong ? .wrongType : error
        }
    }

    func store(in target: [UInt8]) -> CommandOutcome {
        .runOptimistically(
            OptimisticTransaction(of: keys + [target]) { workspace, client throws(CommandError) in
                var operands = SetOperands(keys, of: kind, for: rule)
                // The loop ends because every round learns more about the operands.
                while !operands.isComplete {
                    var answers: [CacheAnswer] = []
                    for request in operands.requests(for: client) {
                        answers.append(try workspace.require(request))
                    }
                    try operands.receive(answers)
                }
                var filling = CollectionOperation(.put, of: kind)
                for (member, score) in combine(operands) {
                    filling.append(member.span)
                    if kind == .sortedSet { filling.append(Score(score)) }
                }
                try workspace.replace(target, by: filling, for: &client)
            })
    }

    private func combine(_ operands: SetOperands) -> Members {
        var (members, places) = (Members(), [[UInt8]: (index: Int, count: Int)]())
        var sources = zip(operands.operands, weights).map {
            (members: $0.members ?? [], count: $0.count, weight: $1)
        }
        // Floating-point sums depend on the order, and Redis begins with the smallest set.
        if rule != .difference { sources.sort { $0.count < $1.count } }
        for (number, source) in sources.enumerated() {
            for (member, given) in source.members {
                let product = given * source.weight
                let score = number == 0 || rule == .union ? product.zeroIfUndefined : product
                guard let place = places[member] else {
                    guard number == 0 || rule == .union else { continue }
                    places[member] = (members.count, 1)
                    members.append((member, score))
                    continue
                }
                places[member] = (place.index, place.count + 1)
                members[place.index].score = merged(members[place.index].score, score)
            }
        }
        if rule != .union {
            members.removeAll { places[$0.member]?.count != (rule == .difference ? 1 : keys.count) }
        }
        guard kind == .sortedSet else { return members }
        return members.sorted {
            $0.score != $1.score ? $0.score < $1.score : $0.member.lexicographicallyPrecedes($1.member)
        }
    }

    private func merged(_ left: Double, _ right: Double) -> Double {
        switch aggregate {
        case .sum: (left + right).zeroIfUndefined
        case .minimum: right < left ? right : left
        case .maximum: right > left ? right : left
        }
    }
}

extension Double {
    /// Redis takes 0 for the product of infinity and zero, and for the sum of both infinities.
    fileprivate var zeroIfUndefined: Double { isNaN ? 0 : self }
}
