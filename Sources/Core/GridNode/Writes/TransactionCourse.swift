import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning

/// Decides the requirements of a ``SlotTransaction`` and then its steps, against the entries that a replica holds.
struct TransactionCourse {
    private let transaction: SlotTransaction
    private let absences: WatchedAbsences
    private let wall: WallTime
    private let maximumValueByteCount: Int
    private let maximumAnswerByteCount: Int
    /// Whether a requirement did not hold.
    private var isDeclined = false
    /// One for each step; what the store refuses without asking stays missing, and is told as a failure.
    private var answers: [CacheAnswer]
    private var toldByteCount = 0
    /// The steps that stored a version.
    private(set) var written: [(step: Int, version: Version, effect: ChangeEffect)] = []

    init(
        _ transaction: SlotTransaction, watching absences: WatchedAbsences, at wall: WallTime,
        maximumValueByteCount: Int,
        maximumAnswerByteCount: Int
    ) {
        self.transaction = transaction
        self.absences = absences
        self.wall = wall
        self.maximumValueByteCount = maximumValueByteCount
        self.maximumAnswerByteCount = maximumAnswerByteCount
        answers = Array(repeating: .missing, count: transaction.steps.count)
    }

    /// What the store is asked about: first the requirements, then the steps.
    var plannedUpdates: [ShardedStore.PlannedUpdate] {
        transaction.requirements.map { ShardedStore.PlannedUpdate(key: $0.key, readsValue: false) }
            + transaction.steps.map(\.plannedUpdate)
    }

    /// Decides the update with this index; each is asked for once, in their order.
    mutating func decide(
        _ index: Int, held: EntryMetadata?, value: Span<UInt8>?, stamp: () -> Version
    ) -> EntryChange {
        guard index >= transaction.requirements.count else {
            if !holds(transaction.requirements[index], held: held?.version, isLive: value != nil) {
                isDeclined = true
            }
            return .none
        }
        guard !isDeclined else { return .none }
        let number = index - transaction.requirements.count
        var stamped: Version?
        let (answer, change, effect) = carryOut(transaction.steps[number], held, value) {
            let version = stamp()
            stamped = version
            return version
        }
        if let stamped { written.append((number, stamped, effect)) }
        answers[number] = answer
        toldByteCount += answer.valueByteCount
        return change
    }

    private func holds(_ requirement: SlotTransaction.Requirement, held: Version?, isLive: Bool) -> Bool {
        guard (isLive ? held : nil) == requirement.version else { return false }
        return requirement.absentSince.map {
            absences.hasStayedAbsent(requirement.key, since: $0, held: held)
        } ?? true
    }

    /// The answers have hardly more bytes of values than they may, at most one value more: what would be told beyond that is
    /// not done.
    private func carryOut(
        _ step: SlotTransaction.Step, _ held: EntryMetadata?, _ value: Span<UInt8>?, _ stamp: () -> Version
    ) -> (CacheAnswer, EntryChange, ChangeEffect) {
        guard toldByteCount < maximumAnswerByteCount || !step.tellsValue else {
            return (
                .failed(.valueTooLarge(byteCount: toldByteCount, maximum: maximumAnswerByteCount)), .none,
                .unseen
            )
        }
        switch step {
        case .read:
            guard let held, let value else { return (.missing, .none, .unseen) }
            return (.found(FoundEntry(held, value, showsLabel: true)), .none, .unseen)
        case .update(let update):
            var rule = update.rule
            // Leases are not taken in transactions.
            if rule.labelling == .leasing { rule.labelling = .given }
            var decision = UpdateDecision(
                rule, operandByteCount: update.operand.count, at: wall,
                maximumValueByteCount: maximumValueByteCount)
            let change = decision.decide(held: held, value: value, stamp: stamp)
            return (.updated(decision.result), change, decision.effect)
        }
    }

    /// What came of each step; `nil` when a requirement did not hold.
    ///
    /// `failures` tells why the store could not do what was decided.
    func answers(failures: [OperationFailure?]) -> [CacheAnswer]? {
        guard !isDeclined else { return nil }
        return zip(answers, failures.dropFirst(transaction.requirements.count)).map { answer, failure in
            failure.map { .failed($0) } ?? answer
        }
    }
}

extension SlotTransaction.Step {
    fileprivate var plannedUpdate: ShardedStore.PlannedUpdate {
        switch self {
        case .read(let key):
            ShardedStore.PlannedUpdate(key: key, labelUse: .reads)
        case .update(let update):
            ShardedStore.PlannedUpdate(
                key: update.key, newValue: update.operand, readsValue: readsValue, isBlind: update.isBlind,
                labelUse: update.labelling == .none ? .none : .stores)
        }
    }

    /// Whether the answer may contain a value.
    fileprivate var tellsValue: Bool {
        switch self {
        case .read: true
        case .update(let update): update.reportsPrevious
        }
    }
}
