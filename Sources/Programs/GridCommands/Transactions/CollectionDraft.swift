import GridDeterminism
import GridReplication
import GridStore
import GridVersioning

/// What the commands of a ``OptimisticTransaction`` make of one collection.
///
/// A small one is copied. A large one stays at its primary, which is asked to try each operation after the changes so far; so a script
/// costs by what it does. Only one with many operations fetches all of it.
struct CollectionDraft: Sendable {
    /// From so many trials on, one copy costs less than further round trips.
    ///
    /// At the primary there are none, but each trial repeats the changes before it: the limit there is the root of twice the size.
    private static var maximumTrialCount: Int { 16 }

    let kind: CollectionKind
    /// Where the collection lies while there is no copy.
    private let source: (key: [UInt8], version: Version, now: WallTime)?
    private var copy: CollectionCopy?
    /// Whether it takes the place of what the key held; otherwise its effects are added to that.
    private(set) var isReplacement: Bool
    private var effects: [UInt8] = []
    private var trialCount = 0
    private var trialLimit = Self.maximumTrialCount

    /// A new collection.
    init(_ copy: CollectionCopy, isReplacement: Bool) {
        kind = copy.kind
        source = nil
        self.copy = copy
        self.isReplacement = isReplacement
    }

    /// The collection that was read under `key`, with the flat form if that came along.
    init(_ kind: CollectionKind, flat: [UInt8], of key: [UInt8], _ version: Version, at now: WallTime) {
        self.kind = kind
        source = (key, version, now)
        copy = CollectionCopy(kind, flat: flat, at: now)
        isReplacement = false
    }

    /// Carries out an operation, and tells whether it has changed anything; `nil` when the primary has to be asked first.
    mutating func carryOut(
        _ operand: [UInt8], limit: Int, mayDiverge: Bool, knowing findings: inout OptimisticTransactionResults
    ) -> (
        result: CollectionResult, hasChanged: Bool
    )? {
        if copy == nil, trialCount == Self.maximumTrialCount, findings.answersAtOnce,
            let size = question(.init(.count, of: kind)).flatMap({ findings.result(of: $0) })?.number
        {
            trialLimit = Int((2 * Double(size)).squareRoot())
        }
        let isCopyDue =
            trialCount >= trialLimit
            || question(.init(.export, of: kind)).map(findings.knows) == true
        if copy == nil, isCopyDue, !fetchCopy(knowing: &findings) { return nil }
        guard
            let (result, made) = copy?.carryOut(operand, limit: limit, mayDiverge: mayDiverge)
                ?? trial(of: operand, knowing: &findings)
        else { return nil }
        effects += made
        return (result, !made.isEmpty)
    }

    /// `nil` when the primary has to be asked first.
    mutating func flatForm(knowing findings: inout OptimisticTransactionResults) -> [UInt8]? {
        copy != nil || fetchCopy(knowing: &findings) ? copy?.flatForm : nil
    }

    /// Makes the draft independent of what the key holds, if it is a copy.
    mutating func detach() { if copy != nil { isReplacement = true } }

    /// What makes the key hold the draft.
    var operation: CollectionOperation {
        CollectionOperation(isReplacement ? .replace : .apply, of: kind).appending(
            isReplacement ? copy?.flatForm ?? [] : effects)
    }

    private func question(_ operation: CollectionOperation) -> EntryUpdate? {
        source.map { EntryUpdate(key: $0.key, condition: .ifVersion($0.version), operation) }
    }

    private mutating func trial(of operand: [UInt8], knowing findings: inout OptimisticTransactionResults)
        -> (
            result: CollectionResult, effects: [UInt8]
        )?
    {
        guard let question = question(CollectionOperation(.trial, of: kind).appending(effects, operand)),
            var result = findings.result(of: question)
        else { return nil }
        trialCount += 1
        let made = result.takeFirstItem()
        return (result, made)
    }

    private mutating func fetchCopy(knowing findings: inout OptimisticTransactionResults) -> Bool {
        guard let question = question(CollectionOperation(.export, of: kind)),
            var result = findings.result(of: question)
        else { return false }
        copy = CollectionCopy(kind, flat: result.takeFirstItem(), at: source?.now) ?? CollectionCopy(kind)
        _ = copy?.carryOut(CollectionOperation(.apply, of: kind).appending(effects).bytes, limit: .max / 256)
        return true
    }
}
