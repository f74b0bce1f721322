import GridCollections
import GridNode
import GridReplication
import GridStore

/// The union, intersection or difference of sets or sorted sets, which the entry node computes from their members.
///
/// The keys are read at one instant: within a ``GridNode/ReadWindow`` if this node is the primary of all, and otherwise in an
/// ``OptimisticTransaction``, as for a result that is stored. A node that reads its own copies reads them separately.
struct SetAlgebra: Sendable {
    enum Rule: Sendable {
        case union, intersection, difference
    }

    /// What becomes of the scores that several keys give a member.
    enum Aggregate: Sendable {
        case sum, minimum, maximum
    }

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
        let operands = SetOperands(keys, of: kind, for: rule)
        let place = client.isScripted ? nil : client.placeOfJointRead(of: keys)
        if place == nil {
            if !client.isScripted, JointCommand.readsUnderLocks(keys, client) {
                return transaction(replyingAs: reply)
            }
            return self.reply(as: reply, knowing: operands, within: nil, to: client)
        }
        guard place == .here, let replica = client.facilities.replica,
            let window = ReadWindow(over: keys, at: replica)
        else { return transaction(replyingAs: reply) }
        return self.reply(as: reply, knowing: operands, within: window, to: client)
    }

    private func transaction(replyingAs reply: CollectionReply) -> CommandOutcome {
        let operands = SetOperands(keys, of: kind, for: rule)
        return .runOptimistically(
            OptimisticTransaction(of: keys) { workspace, client in
                _ = workspace.finish(
                    self.reply(as: reply, knowing: operands, within: nil, to: client), &client)
            })
    }

    private func reply(
        as reply: CollectionReply, knowing known: SetOperands, within window: ReadWindow?,
        to client: borrowing ClientState
    ) -> CommandOutcome {
        .proceed(known.requests(for: client)) { answers, client throws(CommandError) in
            guard window?.areUnchanged(keys) != false else { return transaction(replyingAs: reply) }
            var operands = known
            try operands.receive(answers)
            guard operands.isComplete else {
                return self.reply(as: reply, knowing: operands, within: window, to: client)
            }
            let tally = combine(operands, ranked: kind == .sortedSet && reply != .number)
            var result = CollectionResult(number: Int64(min(tally.rows.count, limit)))
            for row in tally.rows where reply != .number {
                let (member, bytes) = (tally.member(of: row), Score(row.score).bytes)
                result.append(member.span)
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
                let filling = try filling(from: &workspace, for: client)
                try workspace.replace(target, by: filling, for: &client)
            })
    }

    /// The operation that adds the result; the operands are freed before it runs.
    private func filling(from workspace: inout Workspace, for client: borrowing ClientState)
        throws(CommandError) -> CollectionOperation
    {
        var operands = SetOperands(keys, of: kind, for: rule)
        // The loop ends because every round learns more about the operands.
        while !operands.isComplete {
            var answers: [CacheAnswer] = []
            for request in operands.requests(for: client) { answers.append(try workspace.require(request)) }
            try operands.receive(answers)
        }
        var filling = CollectionOperation(.put, of: kind)
        let tally = combine(operands, ranked: kind == .sortedSet)
        for row in tally.rows {
            let member = tally.member(of: row)
            filling.append(member.span)
            if kind == .sortedSet { filling.append(Score(row.score)) }
        }
        return filling
    }

    private func combine(_ operands: SetOperands, ranked: Bool) -> MemberTally {
        var sources = zip(operands.operands, weights).map {
            (members: $0.members ?? SetOperands.Members(), count: $0.count, weight: $1)
        }
        // Floating-point sums depend on the order, and Redis begins with the smallest set.
        if rule != .difference { sources.sort { $0.count < $1.count } }
        let lists = sources.map(\.members.names)
        var tally = MemberTally(
            of: lists, capacity: lists.prefix(rule == .union ? .max : 1).reduce(0) { $0 + $1.count })
        for (number, source) in sources.enumerated() {
            let mayBeNew = number == 0 || rule == .union
            for position in source.members.names.indices {
                let product = source.members.score(at: position) * source.weight
                tally.count(
                    at: position, inList: number, score: mayBeNew ? product.zeroIfUndefined : product,
                    mayBeNew: mayBeNew, merge: merged)
            }
        }
        tally.finish(
            keepingCount: rule == .union ? nil : rule == .difference ? 1 : keys.count, ranked: ranked)
        return tally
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
