package import GridCollections

/// An ``EntryUpdate`` without its key and its operand, so that those bytes can stay in the buffer in which they were received.
@usableFromInline
package struct UpdateRule: Hashable, Sendable {
    /// What becomes of the value; see ``EntryUpdate/ValueChange`` and ``ValueEdit``.
    @usableFromInline
    package enum Action: Hashable, Sendable {
        case store
        case keep
        case delete
        case add(Int64)
        case addDecimal(Difference)
        case append
        case overwrite(offset: Int)
        case editBits
        case operate(isRead: Bool)
    }

    /// A type of this module, because an inlinable ``Action`` cannot hold one that is imported for the package only.
    @usableFromInline
    package struct Difference: Hashable, Sendable {
        package let number: DecimalNumber

        package init(_ number: DecimalNumber) { self.number = number }
    }

    /// What the update has to do with an ``EntryLabel``; the numbers are part of the protocol.
    package enum Labelling: UInt8, Hashable, Sendable {
        case none = 0
        /// What is stored begins with a label.
        case given = 1
        /// As ``given``, for a loader, which also sees an expired entry that its label keeps in the store.
        case leasing = 2
    }

    @usableFromInline package var action: Action
    package var condition: EntryUpdate.Condition
    package var expiry: EntryUpdate.ExpiryChange
    package var reportsPrevious: Bool
    package var labelling = Labelling.none
    /// Whether the update fails with ``OperationFailure/sparedLock`` if the entry was taken like a lock.
    ///
    /// A pipeline sets it while earlier requests for other keys are under way, which a release must not overtake.
    package var sparesLock = false

    package init(
        _ action: Action, condition: EntryUpdate.Condition = .always,
        expiry: EntryUpdate.ExpiryChange = .never,
        reportsPrevious: Bool = false
    ) {
        self.action = action
        self.condition = condition
        self.expiry = expiry
        self.reportsPrevious = reportsPrevious
    }

    /// Whether the operand becomes the value.
    @inlinable package var stores: Bool { if case .store = action { true } else { false } }

    @inlinable package var operates: Bool { if case .operate = action { true } else { false } }

    /// A pattern, because `==` on a type of another module is a call through its witness table.
    package var leases: Bool { if case .leasing = labelling { true } else { false } }

    package var editsBits: Bool { if case .editBits = action { true } else { false } }

    /// Whether it may write behind the end of the value, which fills the gap with zeros.
    @inlinable package var mayLeaveGap: Bool {
        if case .overwrite = action { true } else if case .editBits = action { true } else { false }
    }

    /// How far into the value it writes, beyond the bytes that it brings along.
    package func offset(with operand: Span<UInt8>) -> Int {
        if case .overwrite(let offset) = action { return offset }
        return editsBits ? BitEdit(operand: operand)?.writtenEnd ?? 0 : 0
    }

    package var boundsCounter: Bool { if case .ifAtMost = condition { true } else { false } }

    /// Whether it only reads a collection.
    @inlinable package var isRead: Bool { if case .operate(true) = action { true } else { false } }

    /// Whether it makes no sense unless the key holds a string, or nothing.
    package var needsString: Bool {
        switch action {
        case .add, .addDecimal, .append, .overwrite, .editBits: true
        case .store, .keep, .delete: reportsPrevious
        case .operate: false
        }
    }

    package var hasOperand: Bool {
        switch action {
        case .store, .append, .overwrite, .editBits, .operate: true
        case .keep, .delete, .add, .addDecimal: false
        }
    }

    /// Whether what is to be done, or reported, depends on the bytes of the current value.
    package var readsValue: Bool {
        switch action {
        case .add, .addDecimal, .editBits: true
        case .store, .keep, .delete, .append, .overwrite: reportsPrevious
        case .operate: false
        }
    }

    /// Whether it may leave the key without a value.
    package var mayRemove: Bool {
        switch action {
        case .keep, .delete: true
        case .operate(let isRead): !isRead
        case .store, .add, .addDecimal, .append, .overwrite, .editBits: false
        }
    }

    /// Whether `answer`, which may come from a peer, is a valid answer to this update.
    package func isAnswered(by answer: CacheAnswer) -> Bool {
        switch answer {
        case .updated(let result): result.isApplied || !isBlind
        case .failed: true
        case .found, .missing, .decided: false
        }
    }

    /// Whether the result is independent of the current entry: the update is blind, or a delete that reports whether there was
    /// one.
    package var isUnconditional: Bool {
        labelling != .leasing && (isBlind || action == .delete && condition == .ifPresent && !reportsPrevious)
    }

    /// Whether the change can be made without looking at the current entry.
    package var isBlind: Bool {
        guard case .always = condition, !reportsPrevious else { return false }
        switch expiry {
        case .keep, .keepOrBegin: return false
        case .never, .at: break
        }
        return switch action {
        case .store, .delete: true
        case .keep, .add, .addDecimal, .append, .overwrite, .editBits, .operate: false
        }
    }
}

extension EntryUpdate {
    package init(key: [UInt8], _ rule: UpdateRule, operand: [UInt8]) {
        let value: ValueChange =
            switch rule.action {
            case .store: .store(operand)
            case .keep: .keep
            case .delete: .delete
            case .add(let difference): .edit(.add(difference))
            case .addDecimal(let difference): .edit(.addDecimal(difference.number))
            case .append: .edit(.append(operand))
            case .overwrite(let offset): .edit(.overwrite(operand, offset: offset))
            case .editBits: .edit(.editBits(operand))
            case .operate(let isRead): .edit(.operate(operand, isRead: isRead))
            }
        self.init(
            key: key, condition: rule.condition, value: value, expiry: rule.expiry,
            reportsPrevious: rule.reportsPrevious)
        (labelling, sparesLock) = (rule.labelling, rule.sparesLock)
    }

    package var rule: UpdateRule {
        let action: UpdateRule.Action =
            switch value {
            case .store: .store
            case .keep: .keep
            case .delete: .delete
            case .edit(.add(let difference)): .add(difference)
            case .edit(.addDecimal(let difference)): .addDecimal(UpdateRule.Difference(difference))
            case .edit(.append): .append
            case .edit(.overwrite(_, let offset)): .overwrite(offset: offset)
            case .edit(.editBits): .editBits
            case .edit(.operate(_, let isRead)): .operate(isRead: isRead)
            }
        var rule = UpdateRule(action, condition: condition, expiry: expiry, reportsPrevious: reportsPrevious)
        (rule.labelling, rule.sparesLock) = (labelling, sparesLock)
        return rule
    }

    /// The bytes that the update brings along; empty for one that brings none.
    package var operand: [UInt8] {
        switch value {
        case .store(let bytes), .edit(.append(let bytes)), .edit(.overwrite(let bytes, _)),
            .edit(.editBits(let bytes)), .edit(.operate(let bytes, _)):
            bytes
        case .keep, .delete, .edit(.add), .edit(.addDecimal): []
        }
    }
}
