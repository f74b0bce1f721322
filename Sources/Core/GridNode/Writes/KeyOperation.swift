import GridIdentity
import GridReplication

/// What the primary of a slot is to decide against the entries that it holds.
enum KeyOperation: Hashable, Sendable {
    case update(EntryUpdate)
    case transaction(SlotTransaction)
    /// What the key has now; a thorough read also finds what the primary has evicted and another owner has not.
    case read(key: [UInt8], isThorough: Bool)

    /// A key that tells the slot.
    var key: [UInt8] {
        switch self {
        case .update(let update): update.key
        case .transaction(let transaction): transaction.steps[0].key
        case .read(let key, _): key
        }
    }

    /// All keys that it looks at; some may be there twice.
    var keys: [[UInt8]] {
        switch self {
        case .update, .read: [key]
        case .transaction(let transaction): transaction.keys
        }
    }

    /// The keys whose entries the outcome depends on, at whichever owner they are; some may be there twice.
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

    /// Whether a full primary may hold entries beyond its limit for it: they go afterwards, or other primaries are committing.
    var mayBorrow: Bool {
        if case .update(let update) = self, update.value == .delete { return true }
        return !isUpdate || locking?.act == .commit || runsScript
    }

    /// Whether it is a single change that depends on nothing.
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

    /// Whether only members that know collections and locks can decide it.
    var needsCollections: Bool {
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

    var editsBits: Bool { (0..<stepCount).contains { update(atStep: $0)?.rule.editsBits == true } }

    var boundsCounter: Bool {
        if case .update(let update) = self { update.rule.boundsCounter } else { false }
    }

    /// Whether it is a read that any owner may answer when the primary does not.
    var isPlainRead: Bool {
        if case .read(_, isThorough: false) = self { true } else { false }
    }

    /// Whether deciding it twice in a row leaves the same as deciding it once.
    var isRepeatable: Bool {
        guard case .update(let update) = self else { return !isUpdate }
        return update.isBlind || update.isRead || update.rule.isUnconditional
    }

    /// Whether an owner may decide it in place of the primary, for a caller that asks for no order.
    var mayBeUnordered: Bool {
        guard case .update(let update) = self else { return isPlainRead }
        return update.isRead || update.rule.isUnconditional
    }

    /// How many bytes of keys and values it brings along.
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

    /// Whether that is an answer to this.
    ///
    /// Whatever a peer says, nobody is told something of another kind.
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
