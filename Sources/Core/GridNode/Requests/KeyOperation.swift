import GridIdentity
import GridReplication

/// What the primary of a slot is asked to execute on its entries.
enum KeyOperation: Hashable, Sendable {
    case update(EntryUpdate)
    case transaction(SlotTransaction)
    /// A read of the key; a thorough read also finds an entry that the primary has evicted and another owner still holds.
    case read(key: [UInt8], isThorough: Bool)

    /// The first key, which determines the slot.
    var key: [UInt8] {
        switch self {
        case .update(let update): update.key
        case .transaction(let transaction): transaction.steps[0].key
        case .read(let key, _): key
        }
    }

    /// All keys that the operation uses, possibly with duplicates.
    var keys: [[UInt8]] {
        switch self {
        case .update, .read: [key]
        case .transaction(let transaction): transaction.keys
        }
    }

    /// The keys whose entries the outcome depends on, even if only another owner holds them; possibly with duplicates.
    var consultedKeys: [[UInt8]] {
        switch self {
        case .update(let update): update.isBlind ? [] : [update.key]
        case .read(let key, let isThorough): isThorough ? [key] : []
        case .transaction(let transaction) where transaction.locking?.takesSteps == false:
            transaction.requirements.map(\.key)
        case .transaction(let transaction):
            transaction.requirements.map(\.key)
                + transaction.steps.compactMap { step in
                    if case .update(let update) = step, update.isBlind { nil } else { step.key }
                }
        }
    }

    /// Whether it may change something.
    var isUpdate: Bool {
        switch self {
        case .update(let update): !update.isRead
        case .transaction(let transaction): transaction.isUpdate
        case .read: false
        }
    }

    var access: ExecutionGuard.Access {
        isUpdate ? isBlind ? .blindWrite : .conditionalWrite : isTransaction ? .isolatedRead : .read
    }

    /// Whether it may leave a key without a value.
    var mayRemove: Bool {
        guard case .update(let update) = self else { return isUpdate }
        return update.rule.mayRemove
    }

    /// Whether a full primary may hold other owners' entries beyond its memory limit while it executes the operation.
    ///
    /// That is allowed if the entries are dropped afterwards, or if other primaries are already committing.
    var mayBorrow: Bool {
        if case .update(let update) = self, update.value == .delete { return true }
        return !isUpdate || locking?.act == .commit || runsScript
    }

    /// Whether it is a single change that does not depend on the current entry.
    var isBlind: Bool {
        if case .update(let update) = self { update.isBlind } else { false }
    }

    var labelling: UpdateRule.Labelling {
        switch self {
        case .update(let update): update.labelling
        case .transaction(let transaction):
            transaction.steps.contains {
                if case .update(let update) = $0 { update.labelling != .none } else { false }
            }
                ? .given : .none
        case .read: .none
        }
    }

    var isTransaction: Bool { if case .transaction = self { true } else { false } }

    var runsScript: Bool {
        if case .transaction(let transaction) = self { transaction.script != nil } else { false }
    }

    var locking: SlotTransaction.Locking? {
        if case .transaction(let transaction) = self { transaction.locking } else { nil }
    }

    /// Whether it neither holds nor takes key locks, and so only needs its keys to be free.
    var isLockless: Bool { locking.map { $0.act == .check } ?? true }

    /// Whether it works on a collection, or with key locks.
    var usesCollections: Bool {
        switch self {
        case .update(let update): update.rule.operates
        case .transaction(let transaction):
            transaction.locking != nil
                || transaction.steps.contains {
                    if case .update(let update) = $0 { update.rule.operates } else { false }
                }
        case .read: false
        }
    }

    /// Whether it is a read that any owner may answer when the primary does not.
    var isPlainRead: Bool {
        if case .read(_, isThorough: false) = self { true } else { false }
    }

    /// Whether the answer may contain values, read or made, and the request may be postponed for them; one that holds locks may not.
    var isPostponable: Bool {
        let mayBeLarge = { (step: SlotTransaction.Step) in
            step.tellsValue || step.offset > RequestSize.largeByteCount
        }
        return switch self {
        case .read: true
        case .update(let update): mayBeLarge(.update(update))
        case .transaction(let transaction):
            transaction.postponableSteps.contains(where: mayBeLarge)
        }
    }

    /// Whether executing it twice in a row has the same effect as executing it once.
    var isRepeatable: Bool {
        guard case .update(let update) = self else { return !isUpdate }
        return update.isBlind || update.isRead || update.rule.isUnconditional
    }

    /// Whether any owner may execute it in place of the primary, if the caller does not need the primary's ordering.
    var mayBeUnordered: Bool {
        guard case .update(let update) = self else { return isPlainRead }
        return update.isRead || update.rule.isUnconditional
    }

    /// How many bytes of keys and values the operation contains.
    var byteCount: Int {
        switch self {
        case .update(let update): SlotTransaction.Step.update(update).byteCount
        case .transaction(let transaction): transaction.byteCount
        case .read(let key, _): key.count
        }
    }

    var stepCount: Int { if case .transaction(let transaction) = self { transaction.steps.count } else { 1 } }

    /// The update of a step, which is 0 unless this is a transaction; `nil` when there is no such update.
    func update(atStep step: Int) -> EntryUpdate? {
        switch self {
        case .update(let update): return step == 0 ? update : nil
        case .transaction(let transaction):
            guard step < transaction.steps.count, case .update(let update) = transaction.steps[step] else {
                return nil
            }
            return update
        case .read: return nil
        }
    }

    /// Whether `answer` is of the kind that this operation expects.
    ///
    /// The check keeps a faulty peer from passing a user an answer of another kind.
    func isAnswered(by answer: CacheAnswer) -> Bool {
        switch (self, answer) {
        case (_, .failed), (.transaction, .decided(nil)): true
        case (.update(let update), _): update.rule.isAnswered(by: answer)
        case (.transaction(let transaction), .decided(let answers?)):
            answers.count == transaction.steps.count
                && zip(transaction.steps, answers).allSatisfy { step, answer in
                    switch (step, answer) {
                    case (_, .failed), (.read, .found), (.read, .missing), (.update, .updated): true
                    case (.read, _), (.update, _): false
                    }
                }
        case (.transaction, .found), (.transaction, .missing), (.transaction, .updated), (.read, _):
            false
        }
    }
}
