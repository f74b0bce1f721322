package import GridDeterminism
package import GridReplication
package import GridStore
package import GridVersioning

/// The turn to load one key; each of its updates is applied only if nothing has changed the key since.
package struct Lease: Sendable {
    package let key: [UInt8]
    package let version: Version
    package let label: EntryLabel
    /// The value that is kept under the lease.
    package let replaced: FoundEntry?

    /// Stores the result.
    package func fill(with value: [UInt8], expiry: EntryUpdate.ExpiryChange) -> EntryUpdate {
        var update = EntryUpdate(key: key, condition: condition, value: value, behind: label, expiry: expiry)
        update.labelling = .leasing
        return update
    }

    /// Stores that the origin has no value, which is believed until `end`.
    package func fill(withAbsenceUntil end: WallTime) -> EntryUpdate {
        var marked = EntryLabel(tags: label.tags, basis: label.basis)
        marked.mark = .absence(end: end)
        return EntryUpdate(leasing: key, if: condition, nil, behind: marked)
    }

    /// Passes the turn on, and leaves what was there.
    package var release: EntryUpdate {
        guard let replaced else {
            var update = EntryUpdate(key: key, condition: condition, value: .delete)
            update.labelling = .leasing
            return update
        }
        var restored = replaced.parsedLabel ?? label
        if case .lease = restored.mark { restored.mark = nil }
        return EntryUpdate(leasing: key, if: condition, replaced, behind: restored)
    }

    private var condition: EntryUpdate.Condition {
        PlantedDefect.unconditionalFill.isPlanted ? .always : .ifVersion(version)
    }
}

extension EntryUpdate {
    /// Stores the value and the expiry of `entry`, or no value, behind a label.
    init(
        leasing key: [UInt8], if condition: Condition, _ entry: FoundEntry?, behind label: EntryLabel
    ) {
        let expiry: WallTime? = if let entry { entry.expiry } else { EntryLabel.voidExpiry }
        self.init(
            key: key, condition: condition, value: entry?.value ?? [], behind: label,
            expiry: expiry.map { .at($0) } ?? .never)
        labelling = .leasing
    }
}
