import GridDeterminism
import GridReplication
import GridStore
import GridVersioning

/// A collection as it was read from its primary, and the time by which the transaction judges the expiry of its fields.
struct CollectionSource: Sendable {
    let kind: CollectionKind
    let key: [UInt8]
    let version: Version
    let now: WallTime

    /// A read of the collection, on the condition that it has not changed.
    func read(_ operation: CollectionOperation) -> EntryUpdate {
        EntryUpdate(key: key, condition: .ifVersion(version), operation)
    }

    /// A read that applies `effects`, runs `operands` in order, and undoes it all.
    func trial(of operands: [[UInt8]], after effects: [UInt8]) -> EntryUpdate {
        var trial = CollectionOperation(
            operands.count == 1 ? .trial : .trials, of: kind, first: Int64(now.milliseconds))
        for item in [effects] + operands { trial.append(item.span) }
        return read(trial)
    }
}

/// The trials on a large collection whose outcomes a transaction has fetched, and those that its latest run has lacked.
///
/// The outcome of an operation depends on the changes before it. Each sequence of changes is a *state*, numbered from 0 for the
/// collection as it was read. A run that repeats the operations of the former one finds all their outcomes.
struct CollectionFindings: Sendable {
    struct Outcome: Sendable {
        let result: CollectionResult
        let effects: [UInt8]
        /// The state afterwards.
        var state = 0

        init(result: CollectionResult, effects: [UInt8]) { (self.result, self.effects) = (result, effects) }

        /// Reads the result of a trial of one operation.
        init(ofTrial result: consuming CollectionResult) {
            effects = result.takeFirstItem()
            self.result = result
        }
    }

    private struct Step: Hashable, Sendable {
        let state: Int
        let operand: [UInt8]
    }

    private enum Question: Sendable {
        case trial(state: Int, effects: [UInt8], operands: [[UInt8]], byteCount: Int)
        case export
    }

    /// Up to this many trials cost less than a copy of any large collection.
    static var minimumTrialCount: Int { 16 }
    /// The operations beyond this length wait for the next round.
    private static var maximumQuestionByteCount: Int { 1 << 20 }

    let source: CollectionSource
    /// The serialized collection, once it has been fetched; empty if it is too large.
    private(set) var flatForm: [UInt8]?
    private var outcomes: [Step: Outcome] = [:]
    private var question: Question?
    private var roundCount = 0
    /// How many elements the collection has; asked for only after some rounds.
    private var size = 0

    init(of source: CollectionSource) { self.source = source }

    var hasQuestion: Bool { question != nil }

    var outcomeCount: Int { outcomes.count }

    /// Whether a copy costs less than further rounds, each of which repeats the commands so far.
    var prefersCopy: Bool {
        flatForm != nil || roundCount >= max(Self.minimumTrialCount, Int(Double(size).squareRoot()) / 4)
    }

    func outcome(of operand: [UInt8], in state: Int) -> Outcome? {
        outcomes[Step(state: state, operand: operand)]
    }

    /// Notes an operation whose outcome is unknown; it is tried after those that were noted before.
    mutating func want(
        _ operand: [UInt8], in state: Int, after effects: [UInt8], maximumByteCount: Int
    ) {
        switch question.take() {
        case nil:
            let asksSize = roundCount == Self.minimumTrialCount / 2
            let operands = (asksSize ? [countOperand] : []) + [operand]
            question = .trial(
                state: state, effects: effects, operands: operands, byteCount: effects.count + operand.count)
        case .trial(let state, let effects, var operands, var byteCount):
            byteCount += operand.count + 8
            if byteCount <= min(Self.maximumQuestionByteCount, maximumByteCount / 2) {
                operands.append(operand)
            }
            question = .trial(state: state, effects: effects, operands: operands, byteCount: byteCount)
        case .export:
            question = .export
        }
    }

    mutating func wantCopy() { question = question ?? .export }

    /// The read that answers the question.
    var read: EntryUpdate? {
        switch question {
        case .trial(_, let effects, let operands, _): source.trial(of: operands, after: effects)
        case .export: source.read(CollectionOperation(.export, of: source.kind))
        case nil: nil
        }
    }

    /// Takes the answer to the ``read``; returns `false` if the collection has changed.
    mutating func learn(_ answer: CacheAnswer?) -> Bool {
        guard case .updated(let update) = answer, var result = update.collection else { return false }
        guard case .trial(var state, _, let operands, _) = question.take() else {
            flatForm = result.takeFirstItem()
            return true
        }
        roundCount += 1
        // A trial of several operations fails as a whole only if the result of the first is too long.
        let told =
            operands.count == 1 || result.status != .done
            ? [Outcome(ofTrial: result)] : result.trials.map(Outcome.init)
        for case (let operand, var outcome) in zip(operands, told) {
            if operand == countOperand { size = Int(outcome.result.number) }
            let step = Step(state: state, operand: operand)
            outcome.state = outcome.effects.isEmpty ? state : outcomes.count + 1
            if outcomes[step] == nil { outcomes[step] = outcome }
            state = outcomes[step]?.state ?? state
        }
        return !told.isEmpty
    }

    private var countOperand: [UInt8] { CollectionOperation(.count, of: source.kind).bytes }
}
