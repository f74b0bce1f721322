import GridDeterminism
import GridReplication
import GridStore
import GridVersioning

/// The uncommitted changes of an ``OptimisticTransaction`` to one collection.
///
/// A small collection is copied. A large one stays at its primary, which runs a *trial* of each operation: it applies the earlier
/// changes and the operation, and undoes them. So cost follows the operations, not the size. After many trials the draft fetches a copy.
struct CollectionDraft: Sendable {
    /// After this many trials, fetching a copy costs less than further round trips.
    ///
    /// A run at the primary has no round trips, but each trial replays the earlier changes, so its limit is √(2 × size).
    private static var maximumTrialCount: Int { 16 }

    let kind: CollectionKind
    /// The key and version of the collection at its primary; `nil` for a new collection.
    private let source: (key: [UInt8], version: Version, now: WallTime)?
    private var copy: CollectionCopy?
    /// Whether the draft replaces the key's value; otherwise its effects are applied to that value.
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

    /// Creates a draft of the collection that was read under `key`; `flat` is its serialized form, if the read returned that.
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
            let (result, made) = copy?.carryOut(
                operand, limit: limit, mayDiverge: mayDiverge, notesEffects: !isReplacement)
                ?? trial(of: operand, knowing: &findings)
        else { return nil }
        effects += made ?? []
        return (result, made != nil)
    }

    /// Returns the serialized collection, or `nil` if it has to be fetched from the primary first.
    mutating func flatForm(knowing findings: inout OptimisticTransactionResults) -> [UInt8]? {
        copy != nil || fetchCopy(knowing: &findings) ? copy?.flatForm : nil
    }

    /// Makes the draft independent of what the key holds, if it is a copy.
    mutating func detach() { if copy != nil { isReplacement = true } }

    /// The operation that commits the draft to its key.
    var operation: CollectionOperation {
        CollectionOperation(isReplacement ? .replace : .apply, of: kind).appending(
            isReplacement ? copy?.flatForm ?? [] : effects)
    }

    private func question(_ operation: CollectionOperation) -> EntryUpdate? {
        source.map { EntryUpdate(key: $0.key, condition: .ifVersion($0.version), operation) }
    }

    private mutating func trial(of operand: [UInt8], knowing findings: inout OptimisticTransactionResults)
        -> (
            result: CollectionResult, effects: [UInt8]?
        )?
    {
        let trial = CollectionOperation(.trial, of: kind, first: Int64(source?.now.milliseconds ?? 0))
        guard let question = question(trial.appending(effects, operand)),
            var result = findings.result(of: question)
        else { return nil }
        trialCount += 1
        let made = result.takeFirstItem()
        return (result, made.isEmpty ? nil : made)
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
