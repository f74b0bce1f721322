import GridCollections
import GridReplication
import GridStore

/// The members of the keys of a ``SetAlgebra``, read in up to three rounds.
///
/// An intersection or a difference can contain only members of one key, the *leader*: the smallest set, or the first one for a
/// difference. So a much larger set is not listed; the leader's members are looked up in it instead.
struct SetOperands: Sendable {
    struct Members: Sendable {
        fileprivate(set) var names = PackedItems()
        /// Empty for a set.
        fileprivate var scores: [Double] = []

        func score(at position: Int) -> Double { position < scores.count ? scores[position] : 1 }
    }

    struct Operand: Sendable {
        let key: [UInt8]
        /// `nil` before the first round.
        var kind: CollectionKind?
        /// How many members the key has.
        var count = 0
        /// All of them, or at least those that the leader has too; `nil` while they are unknown.
        var members: Members?
    }

    private enum Question {
        case listing(of: CollectionKind, limit: Int64)
        case lookup(of: CollectionKind)
    }

    /// Up to so many members are listed in the first round.
    private static let firstListingLimit: Int64 = 256

    private(set) var operands: [Operand]
    private let rule: SetAlgebra.Rule
    private let kinds: [CollectionKind]

    /// A set counts as a sorted set whose scores are 1.
    init(_ keys: [[UInt8]], of kind: CollectionKind, for rule: SetAlgebra.Rule) {
        operands = keys.map { Operand(key: $0) }
        self.rule = rule
        kinds = kind == .set ? [.set] : [.set, .sortedSet]
    }

    var isComplete: Bool { operands.allSatisfy { $0.members != nil } }

    /// The requests of the next round.
    func requests(for client: borrowing ClientState) -> [CacheRequest] {
        var requests: [CacheRequest] = []
        for (index, question) in questions {
            requests.append(client.operate(operation(for: question), on: operands[index].key))
        }
        return requests
    }

    /// Takes the answers to the ``requests(for:)``.
    mutating func receive(_ answers: [CacheAnswer]) throws(CommandError) {
        let asked = leader.members?.names ?? PackedItems()
        var listed: Int?
        for ((index, question), answer) in zip(questions, answers) {
            switch question {
            case .listing(let kind, _):
                // A key may be listed both as a set and as a sorted set. The first answer counts, unless it reports the wrong type.
                let isWrong = answer.update.collection?.status == .wrongKind
                guard index != listed, !isWrong || kind == kinds.last || operands[index].kind != nil else {
                    continue
                }
                listed = index
                note(listing: try answer.collection, of: kind, at: index)
            case .lookup(let kind):
                var (members, position) = (Members(), 0)
                try answer.collection.forEachItem { item in
                    defer { position += 1 }
                    guard let item, position < asked.count else { return }
                    let name = asked[position]
                    members.names.append(name.span)
                    if kind != .set { members.scores.append(Score(bytes: item)?.number ?? 0) }
                }
                operands[index].members = members
            }
        }
    }

    private var leader: Operand {
        rule == .difference ? operands[0] : operands.min { $0.count < $1.count } ?? operands[0]
    }

    private var questions: [(index: Int, question: Question)] {
        let leader = leader
        return operands.indices.filter { operands[$0].members == nil }.flatMap { index -> [(Int, Question)] in
            guard let kind = operands[index].kind else {
                let limit = rule == .union ? 0 : Self.firstListingLimit
                return kinds.map { (index, .listing(of: $0, limit: limit)) }
            }
            guard operands[index].count > 2 * leader.count else {
                return [(index, .listing(of: kind, limit: 0))]
            }
            return leader.members == nil ? [] : [(index, .lookup(of: kind))]
        }
    }

    private func operation(for question: Question) -> CollectionOperation {
        switch question {
        case .listing(let kind, let limit):
            return CollectionOperation(.list, of: kind, kind == .set ? [] : .withValues, first: limit)
        case .lookup(let kind):
            var operation = CollectionOperation(.get, of: kind)
            for member in leader.members?.names ?? PackedItems() { operation.append(member.span) }
            return operation
        }
    }

    private mutating func note(listing result: CollectionResult, of kind: CollectionKind, at index: Int) {
        var members = Members()
        result.forEachItem { item in
            guard let item else { return }
            if kind == .set || members.scores.count == members.names.count {
                members.names.append(item)
            } else {
                members.scores.append(Score(bytes: item)?.number ?? 0)
            }
        }
        // Only the first listing has a limit, whatever a peer answers.
        let isLeftOut = result.number > 0 && operands[index].kind == nil
        operands[index].kind = kind
        operands[index].count = isLeftOut ? Int(result.number) : members.names.count
        operands[index].members = isLeftOut ? nil : members
    }
}
