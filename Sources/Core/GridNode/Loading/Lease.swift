package import GridDeterminism
import GridPlacement
package import GridReplication
package import GridStore
package import GridVersioning

/// The right to load one key; each of its updates is conditional on the last version that it knows.
///
/// A renewal, a takeover and the record of a failure give the entry a new version, but keep its ``token``. Any write, edit or
/// delete removes the token, so a holder that still finds it may retry against that version; see ``follow(_:at:)``.
package struct Lease: Sendable {
    package let key: [UInt8]
    package var version: Version
    /// The label to store the result with.
    package var label: EntryLabel
    /// The value that is kept under the lease.
    package var replaced: FoundEntry?
    /// How many loads of the key have failed in a row before this one.
    package var failureCount: Int
    /// Whether the entry has been seen to name another holder.
    package private(set) var isTakenOver = false

    private let mark: ItemMark
    private let replica: Replica

    /// The stamp of the first lease since the last change of the key; memcached clients know it as the CAS token.
    package var token: HybridTimestamp { mark.writeStamp }

    /// `entry` is the lease as it was stored.
    init(
        of key: [UInt8], storedAs entry: FoundEntry, label: EntryLabel, replaced: FoundEntry?,
        failureCount: Int, at replica: Replica
    ) {
        var mark = entry.itemMark
        mark.lease = entry.heldLease
        (self.key, version, self.label, self.replaced) = (key, entry.version, label, replaced)
        (self.failureCount, self.mark, self.replica) = (failureCount, mark, replica)
    }

    /// Adopts the version of `entry` if it still has this lease's token, so only the lease has changed; returns whether it has.
    package mutating func follow(_ entry: FoundEntry?, at wall: WallTime) -> Bool {
        guard let entry, case .item(let found) = entry.parsedLabel?.mark, found.writeStamp == token,
            let lease = found.lease
        else { return false }
        (version, isTakenOver) = (entry.version, lease.holder != mark.lease?.holder)
        replaced = entry.standing(at: wall).hasValue ? entry : nil
        return true
    }

    /// Lets the lease last until `end`.
    package func renewal(until end: WallTime) -> EntryUpdate {
        var update = marking(mark.lease.map { ItemMark.Lease(holder: $0.holder, end: end) })
        update.reportsPrevious = true
        return update
    }

    /// Stores the result.
    package func fill(with value: [UInt8], expiry: EntryUpdate.ExpiryChange) -> EntryUpdate {
        var update = EntryUpdate(key: key, condition: condition, value: value, behind: label, expiry: expiry)
        update.labelling = .leasing
        return update
    }

    /// Stores that the origin has no value, which loaders accept until `end`.
    package func fill(withAbsenceUntil end: WallTime) -> EntryUpdate {
        var marked = EntryLabel(tags: label.tags, basis: label.basis)
        marked.mark = .absence(end: end)
        return EntryUpdate(leasing: key, if: condition, nil, behind: marked)
    }

    /// Releases the lease, and records that the load has failed.
    package func failure(retryAt: WallTime) -> EntryUpdate {
        marking(FailedLoads(count: failureCount + 1, retryAt: retryAt).lease)
    }

    /// Releases the lease, and restores the value that it has replaced, if any.
    package var release: EntryUpdate {
        guard let replaced else {
            var update = EntryUpdate(key: key, condition: condition, value: .delete)
            update.labelling = .leasing
            return update
        }
        var restored = replaced.parsedLabel ?? label
        if restored.mark?.heldLease != nil { restored.mark = nil }
        return EntryUpdate(leasing: key, if: condition, replaced, behind: restored)
    }

    private func marking(_ lease: ItemMark.Lease?) -> EntryUpdate {
        var marked = replaced?.parsedLabel ?? label
        marked.mark = .item(ItemMark(writeStamp: token, isStale: mark.isStale, lease: lease))
        return EntryUpdate(leasing: key, if: condition, replaced, behind: marked)
    }

    private var condition: EntryUpdate.Condition {
        PlantedDefect.unconditionalFill.isPlanted ? .always : .ifVersion(version)
    }
}

extension EntryUpdate {
    /// Stores the value and the expiry of `entry`, or no value, behind a label.
    init(leasing key: [UInt8], if condition: Condition, _ entry: FoundEntry?, behind label: EntryLabel) {
        let expiry: WallTime? = if let entry { entry.expiry } else { EntryLabel.voidExpiry }
        self.init(
            key: key, condition: condition, value: entry?.value ?? [], behind: label,
            expiry: expiry.map { .at($0) } ?? .never)
        labelling = .leasing
    }
}
