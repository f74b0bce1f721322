import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Checks the requirements of a ``SlotTransaction`` and then evaluates its steps, against this node's entries.
struct TransactionEvaluator {
    typealias Write = (step: Int, version: Version, effect: ChangeEffect, delta: PriorVersion?)

    private let transaction: SlotTransaction
    /// The requirements that have to be looked at; once validated, an absence cannot lapse.
    private let requirements: [SlotTransaction.Requirement]
    private let absences: WatchedAbsences
    /// Set if the requirements were checked when the keys were locked; other primaries are committing, so this
    /// one cannot decline.
    private let validatedStore: ShardedStore?
    private let wall: WallTime
    private let maximumValueByteCount: Int
    private let maximumAnswerByteCount: Int
    /// Whether a requirement did not hold.
    private var isDeclined = false
    /// The keys that were validated, and have expired or been flushed or evicted since.
    private var lapsed: [(key: [UInt8], isFlushed: Bool)] = []
    private var lateExpiries: LateExpiries
    /// One for each step; a step that the store refuses outright stays `missing` here, and is later reported as a failure.
    private var answers: [CacheAnswer]
    private var toldByteCount = 0
    /// The operation on a collection that the store is carrying out.
    private var operation: (step: Int, decision: UpdateDecision)?
    /// The steps that stored a version.
    private var written: [Write] = []

    init(
        _ transaction: SlotTransaction, watching absences: WatchedAbsences, validatedIn store: ShardedStore?,
        at wall: WallTime,
        maximumValueByteCount: Int,
        maximumAnswerByteCount: Int
    ) {
        self.transaction = transaction
        requirements =
            store == nil ? transaction.requirements : transaction.requirements.filter { $0.version != nil }
        self.absences = absences
        validatedStore = store
        self.wall = wall
        lateExpiries = LateExpiries(at: wall)
        self.maximumValueByteCount = maximumValueByteCount
        self.maximumAnswerByteCount = maximumAnswerByteCount
        answers = Array(repeating: .missing, count: transaction.steps.count)
    }

    /// What the store is asked about: first the caller's `looks`, then the requirements, then the steps.
    func plannedUpdates(after looks: [PlannedUpdate]) -> [PlannedUpdate] {
        let steps = transaction.locking?.takesSteps == false ? [] : transaction.steps
        var planned = looks
        planned.reserveCapacity(looks.count + requirements.count + steps.count)
        for requirement in requirements {
            planned.append(
                PlannedUpdate(key: requirement.key, readsValue: false, deadline: requirement.deadline))
        }
        for index in steps.indices { planned.append(steps[index].plannedUpdate) }
        return planned
    }

    /// Returns the change for the planned update at `index`; the store calls this once for each, in order.
    mutating func decide(
        _ index: Int, held: EntryMetadata?, value: Span<UInt8>?, stamp: () -> Version
    ) -> EntryChange {
        guard index >= requirements.count else {
            check(requirements[index], held: held, isLive: value != nil)
            return .none
        }
        guard !isDeclined else { return .none }
        let number = index - requirements.count
        // Once the answers have reached their byte limit, which they can exceed by one value, steps that return a value fail.
        guard toldByteCount < maximumAnswerByteCount || !transaction.steps[number].tellsValue else {
            answers[number] = .failed(
                .valueTooLarge(byteCount: toldByteCount, maximum: maximumAnswerByteCount))
            return .none
        }
        guard case .update(let update) = transaction.steps[number] else {
            if let held, let value {
                let part = FoundEntry(held, value, cutTo: transaction.steps[number].extent)
                var entry = part ?? FoundEntry(held, value, showsLabel: true)
                lateExpiries.restore(&entry, ofKey: transaction.key(ofStep: number))
                answers[number] = .found(entry)
                toldByteCount += answers[number].valueByteCount
            }
            return .none
        }
        if let lapse = lapsed.first(where: { $0.key == update.key }), lapse.isFlushed || update.appliesEffects
        {
            // The change counts as made just before the flush. Edits of a lapsed collection cannot be applied
            // without its elements.
            answers[number] = .updated(UpdateResult())
            return .none
        }
        var rule = update.rule
        // Leases are not taken in transactions.
        if rule.labelling == .leasing { rule.labelling = .given }
        rule.expiry = lateExpiries.extend(rule.expiry, ofStep: number, in: transaction)
        let operand = update.operand
        var decision = UpdateDecision(
            rule, at: wall, maximumValueByteCount: maximumValueByteCount)
        let change =
            rule.operates
            ? decision.decide(OperationHead(operand.span), held: held, isLive: value != nil, stamp: stamp)
                .map(EntryChange.operate) ?? EntryChange.none
            : decision.decide(held: held, value: value, operand: operand.span, stamp: stamp)
        if case .operate = change { operation = (number, decision) } else { note(decision, ofStep: number) }
        // A script takes a lock by requiring that the key is absent.
        if case .store(let version, let expiry) = change, value == nil, !transaction.requirements.isEmpty {
            return .claim(version: version, expiry: expiry)
        }
        return change
    }

    /// Records the result of the collection operation that the store has just carried out.
    mutating func conclude(_ report: CollectionReport) {
        guard case (let step, var decision)? = operation.take() else { return }
        decision.conclude(report)
        note(decision, ofStep: step)
    }

    private mutating func note(_ decision: UpdateDecision, ofStep step: Int) {
        if decision.effect.isVisible, !absences.isEmpty {
            let key = transaction.key(ofStep: step)
            absences.noteChange(ofKey: key.span, in: KeySlot(of: key.span))
        }
        if let version = decision.written {
            written.append((step, version, decision.effect, decision.delta))
        }
        answers[step] = .updated(decision.result)
        toldByteCount += answers[step].valueByteCount
    }

    private mutating func check(
        _ requirement: SlotTransaction.Requirement, held: EntryMetadata?, isLive: Bool
    ) {
        guard !holds(requirement, held: held?.version, isLive: isLive) else { return }
        guard let store = validatedStore else { return isDeclined = true }
        guard !isLive, let version = requirement.version else { return }
        // Only fields have expired since the lock was taken, and the edits do not depend on them any more.
        if let held, held.version == version, held.collectionKind == .hash, held.expiry ?? .maximum > wall {
            return
        }
        let key = requirement.key
        lapsed.append((key, store.isFlushed(version, ofKey: key.span)))
    }

    private func holds(_ requirement: SlotTransaction.Requirement, held: Version?, isLive: Bool) -> Bool {
        guard (isLive ? held : nil) == requirement.version else { return false }
        return requirement.absentSince.map { absences.hasStayedAbsent(requirement.key, since: $0) } ?? true
    }

    /// Returns the answers and the writes; `failures` tells for each planned update why the store could not apply it.
    mutating func outcome(failures: ArraySlice<StoreError?>) -> TransactionExecutor.Outcome {
        guard !isDeclined else { return TransactionExecutor.Outcome() }
        for case (let step, let failure?) in failures.dropFirst(requirements.count).enumerated() {
            answers[step] = .failed(OperationFailure(failure))
        }
        if failures.contains(where: { $0 != nil }) {
            written.removeAll { [answers] in if case .failed = answers[$0.step] { true } else { false } }
        }
        return TransactionExecutor.Outcome(answers: answers, writes: written)
    }
}

extension EntryUpdate {
    fileprivate var appliesEffects: Bool {
        let operand = operand
        return rule.operates && OperationHead(operand.span)?.code == .apply
    }
}

extension SlotTransaction.Extent {
    /// The length up to which the bytes of a value are needed.
    fileprivate var maximumReadByteCount: Int {
        switch self {
        case .whole: .max
        case .brief: CollectionExtent.briefByteCount
        case .parts(let parts): parts.allSatisfy { $0 == .nothing } ? 0 : .max
        }
    }
}

extension SlotTransaction.Step {
    fileprivate var plannedUpdate: PlannedUpdate {
        var planned =
            switch self {
            case .read(let key, let extent):
                PlannedUpdate(key: key, labelUse: .reads, maximumReadByteCount: extent.maximumReadByteCount)
            case .update(let update):
                PlannedUpdate(
                    key: update.key, newValue: update.operand, readsValue: readsValue,
                    isBlind: update.isBlind,
                    labelUse: update.rule.operates ? .operates : update.labelling == .none ? .none : .stores)
            }
        planned.readsParts = readsParts
        return planned
    }

    private var readsParts: Bool {
        switch self {
        case .read(_, .parts(let parts)): parts.contains { $0 != .nothing }
        case .read: false
        case .update(let update): if case .edit(.editBits) = update.value { true } else { false }
        }
    }
}
