import GridReplication
import GridStore

/// The uncommitted changes of an ``OptimisticTransaction`` to one collection.
///
/// A small collection is copied. A large one stays at its primary, which runs a *trial* of the operations: it applies the earlier
/// changes and the operations, and undoes them. So cost follows the operations, not the size. Once the trials have cost as much as a
/// copy, the draft fetches one.
struct CollectionDraft: Sendable {
    let kind: CollectionKind
    /// `nil` for a new collection.
    private let source: CollectionSource?
    private var copy: CollectionCopy?
    /// Whether the primary has refused a copy, because it would not fit a message.
    private var isTooLarge = false
    /// Whether the draft replaces the key's value; otherwise its effects are applied to that value.
    private(set) var isReplacement: Bool
    private var effects: [UInt8] = []
    /// See ``CollectionFindings``.
    private var state = 0
    /// Stands for the collection from the first operation on whose outcome is unknown; it begins empty.
    private var guess: CollectionCopy?
    /// How often a run at the primary has had its earlier changes applied again, and how often it may.
    private var replayCount = 0
    private var replayLimit = CollectionFindings.minimumTrialCount

    /// A new collection.
    init(_ copy: CollectionCopy, isReplacement: Bool) {
        kind = copy.kind
        source = nil
        self.copy = copy
        self.isReplacement = isReplacement
    }

    /// Creates a draft of a collection that was read; `flat` is its serialized form, if the read returned that.
    init(of source: CollectionSource, flat: [UInt8]) {
        kind = source.kind
        self.source = source
        copy = CollectionCopy(kind, flat: flat, at: source.now)
        isReplacement = false
    }

    /// Carries out an operation, and tells whether it has changed anything; `nil` when the run is stuck.
    mutating func carryOut(
        _ operand: [UInt8], limit: Int, mayDiverge: Bool, knowing findings: inout OptimisticTransactionResults
    ) -> (result: CollectionResult, hasChanged: Bool)? {
        if copy == nil, guess == nil, let source {
            if !isTooLarge, isCopyDue(of: source, knowing: &findings), !fetchCopy(knowing: &findings) {
                return nil
            }
            if copy == nil { return trial(of: operand, on: source, limit: limit, knowing: &findings) }
        }
        if guess != nil, let source { return guess(operand, on: source, limit: limit, knowing: &findings) }
        // A replacement has to fit a message. The primary checks the size of any other collection when it applies the effects.
        guard
            let (result, made) = copy?.carryOut(
                operand, limit: isReplacement ? limit : .max / 256, resultLimit: limit,
                mayDiverge: mayDiverge,
                notesEffects: !isReplacement)
        else { return nil }
        if let made { if effects.isEmpty { effects = made } else { effects += made } }
        return (result, made != nil)
    }

    /// Returns the serialized collection, `nil` if it has to be fetched from the primary first, and no bytes if it is too large.
    mutating func flatForm(knowing findings: inout OptimisticTransactionResults) -> [UInt8]? {
        copy != nil || fetchCopy(knowing: &findings) ? copy?.flatForm ?? [] : nil
    }

    /// Makes the draft independent of what the key holds, if it is a copy.
    mutating func detach() { if copy != nil { isReplacement = true } }

    /// The operation that commits the draft to its key.
    var operation: CollectionOperation {
        let item = isReplacement ? copy?.flatForm ?? [] : effects
        var operation = CollectionOperation(
            isReplacement ? .replace : .apply, of: kind, reserving: item.count)
        operation.append(item.span)
        return operation
    }

    private mutating func isCopyDue(
        of source: CollectionSource, knowing findings: inout OptimisticTransactionResults
    )
        -> Bool
    {
        guard findings.answersAtOnce else { return findings.findings(of: source)?.prefersCopy == true }
        // There are no round trips, but each trial replays the earlier changes, so the limit is √(2 × size).
        if replayCount == CollectionFindings.minimumTrialCount,
            let size = findings.result(of: source.read(CollectionOperation(.count, of: kind)))?.number
        {
            replayLimit = Int((2 * Double(size)).squareRoot())
        }
        return replayCount >= replayLimit
    }

    private mutating func trial(
        of operand: [UInt8], on source: CollectionSource, limit: Int,
        knowing findings: inout OptimisticTransactionResults
    ) -> (result: CollectionResult, hasChanged: Bool)? {
        let outcome =
            findings.answersAtOnce
            ? findings.result(of: source.trial(of: [operand], after: effects)).map { .init(ofTrial: $0) }
            : findings.findings(of: source)?.outcome(of: operand, in: state)
        guard let outcome else {
            return findings.answersAtOnce ? nil : guess(operand, on: source, limit: limit, knowing: &findings)
        }
        if !effects.isEmpty { replayCount += 1 }
        state = outcome.state
        effects += outcome.effects
        return (outcome.result, !outcome.effects.isEmpty)
    }

    private mutating func guess(
        _ operand: [UInt8], on source: CollectionSource, limit: Int,
        knowing findings: inout OptimisticTransactionResults
    ) -> (result: CollectionResult, hasChanged: Bool)? {
        findings.want(operand, on: source, in: state, after: effects, maximumByteCount: limit)
        if guess == nil { guess = CollectionCopy(kind) }
        guard findings.guesses, let result = guess?.carryOut(operand, limit: limit).result else { return nil }
        return (result, false)
    }

    private mutating func fetchCopy(knowing findings: inout OptimisticTransactionResults) -> Bool {
        guard let source, let flat = findings.flatForm(of: source) else { return false }
        copy = CollectionCopy(kind, flat: flat, at: source.now)
        if copy == nil { isTooLarge = true } else { guess = nil }
        _ = copy?.carryOut(CollectionOperation(.apply, of: kind).appending(effects).bytes, limit: .max / 256)
        return true
    }
}
