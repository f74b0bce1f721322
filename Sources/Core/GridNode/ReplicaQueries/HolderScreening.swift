import GridIdentity
import GridReplication
import GridVersioning

/// Narrows the replica query of a transaction on a full primary down to the keys that another owner holds.
///
/// Its first round sends ``HolderQuestion``s about the keys that the primary lacks. Usually no owner holds any of them, and there is
/// no second round.
struct HolderScreening: Sendable {
    private(set) var questions: [HolderQuestion] = []
    /// For each question the keys that its respondent may hold; `nil` until it has answered.
    private var answers: [[Int]?]
    /// For each key whether any respondent may hold it; `nil` during the first round.
    private var isHeld: [Bool]?
    private let keyCount: Int

    init(of queryRequests: [ReplicaQueryRequest], in ownership: Ownership) {
        for (index, queryRequest) in queryRequests.enumerated()
        where queryRequest.known?.standsForLoss ?? true {
            for node in ownership.respondents(of: queryRequest.slot, limit: 0) {
                HolderQuestion.add(index, for: node, to: &questions)
            }
        }
        (answers, keyCount) = (questions.map { _ in nil }, queryRequests.count)
    }

    /// Whether the second round has begun.
    var isOver: Bool { isHeld != nil }

    /// The respondents of the current round.
    var nodes: [UInt16] {
        questions.reduce(into: []) { nodes, question in
            if !nodes.contains(question.node), question.indices.contains(where: isAsked) {
                nodes.append(question.node)
            }
        }
    }

    /// The positions of the keys that a respondent is asked about in the second round.
    func indices(for node: UInt16) -> [Int] {
        questions.filter { $0.node == node }.flatMap { $0.indices.filter(isAsked) }
    }

    mutating func receive(_ holdings: Span<UInt8>, toQuestionAt position: Int) {
        answers[position] = questions[position].held(accordingTo: holdings)
    }

    /// Keeps the keys that may be held; all their owners are asked again, because one that lacks a key may have a veto.
    mutating func end() {
        var isHeld = Array(repeating: false, count: keyCount)
        for (question, answer) in zip(questions, answers) {
            for index in answer ?? question.indices { isHeld[index] = true }
        }
        self.isHeld = isHeld
    }

    private func isAsked(_ index: Int) -> Bool { isHeld?[index] ?? true }
}
