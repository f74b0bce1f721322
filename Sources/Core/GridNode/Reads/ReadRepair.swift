import GridDeterminism
import GridPlacement
import GridReplication
import GridStore

/// Sends the newest entry that a read has found, with its original version, to the owners that answered without it.
struct ReadRepair: Sendable {
    /// A repair counts once more against the budget for each multiple of this size.
    private static let bytesPerRepair = 16 << 10

    private let replica: Replica
    private var budget: RateLimit

    init(replica: Replica, countPerSecond: Int) {
        self.replica = replica
        budget = RateLimit(countPerSecond: countPerSecond)
    }

    /// Returns how many owners are sent the entry.
    mutating func send(
        _ form: StoredForm, to stale: [UInt16], after read: ReadCoordinator.Read, at now: Moment,
        into effects: inout DataPlaneEffects
    ) -> UInt64 {
        // If the partition history has changed during the read, this node may have discarded an old entry, and
        // must not spread it.
        guard
            replica.historyCheck.isCurrent(read.historyCheckRevision)
                || !replica.historyCheck.isOld(form.metadata.version, at: now.wall)
        else { return 0 }
        // The elements of a large collection are left to anti-entropy.
        guard !form.isOutline else { return 0 }
        let form = PlantedDefect.restampedRepair.isPlanted ? restamped(form, at: now.wall) : form
        let (key, owners) = (read.query.key, read.ownership.table.owners(of: read.slot))
        let isLocal = read.ownership.isLocal(owners)
        if isLocal {
            _ = replica.merge(key: key.span, metadata: form.metadata, stored: form.bytes.span, at: now.wall)
        }
        // If this node may have forgotten the tombstone, the outbox must carry it, or it would report the
        // missing entry as evicted.
        let isHeld =
            isLocal
            && (form.metadata.isLive(at: now.wall)
                || !replica.store.mayHaveForgottenDeletion(of: form.metadata.version, at: now.wall))
        var count: UInt64 = 0
        for node in stale where owners.contains(node) && budget.take(at: now.instant) {
            guard let outbox = read.ownership.outboxes[Int(node)] else { continue }
            budget.spend(form.bytes.count / Self.bytesPerRepair)
            let admission =
                isHeld
                ? outbox.enqueue(key.span, in: read.slot, version: form.metadata.version, isRepetition: true)
                : outbox.enqueue(key, in: read.slot, carrying: form, isRepetition: true)
            effects.wake(outbox, after: admission)
            if admission != .full { count += 1 }
        }
        return count
    }

    /// The entry as ``PlantedDefect/restampedRepair`` passes it on.
    private func restamped(_ form: StoredForm, at wall: WallTime) -> StoredForm {
        let version = replica.nextVersion(at: wall)
        guard !form.metadata.isTombstone else {
            return StoredForm(metadata: .tombstone(version: version), bytes: [])
        }
        let metadata = EntryMetadata(
            version: version, expiry: form.metadata.expiry, encoding: form.metadata.encoding)
        return StoredForm(metadata: metadata, bytes: form.bytes)
    }
}
