package import GridDeterminism
package import GridIdentity
import GridPlacement
import GridReplication
package import GridVersioning

/// What this node tells owners about the writes that it accepted for them, and what it knows of its own copies.
extension Replica {
    /// Whether every write of the slot up to `stamp` is here, or was.
    package func isComplete(_ slot: KeySlot, upTo stamp: HybridTimestamp) -> Bool {
        completeness.covers(slot, upTo: stamp)
    }

    /// The latest stamp that a write can have that was made longer than `staleness` before `wall`, if clocks agree.
    package func latestStamp(before staleness: Duration, at wall: WallTime) -> HybridTimestamp {
        let bound = wall - max(staleness, .zero)
        return min(clock.stamp(at: wall), HybridTimestamp(wall: bound, counter: .max))
    }

    /// Has everything compared that this node holds of another member's slots, unless that was begun after `stamp` already.
    ///
    /// That includes leftovers: a member that has left may have handed its entries to this node, under another placement.
    func compare(with outbox: Outbox, since stamp: HybridTimestamp, at wall: WallTime) -> Outbox.Admission {
        let ownership = ownership
        guard let peer = ownership.table.index(of: outbox.peer) else { return .queued }
        return outbox.enqueue(
            comparing: ownership.shares(of: slots.drainingSlots)[Int(peer)].union(
                SlotSet(ownership.slots(sharedWith: peer))),
            since: stamp, at: clock.stamp(at: wall))
    }

    /// What this node says to the owner behind `outbox`.
    func watermark(for outbox: Outbox, at wall: WallTime) -> Watermark {
        // Read first: whoever joins through this node from now on stamps his writes later.
        let now = clock.stamp(at: wall)
        let ownership = ownership
        guard !isPlacementDue, ownership.outboxes.contains(where: { $0 === outbox }),
            let arrival = refusedCopies.arrival(at: now, { deliveredStamp(of: ownership, at: now) >= $0 })
        else { return .none }
        let (delivered, compared) = outbox.watermark(at: now, directWrites)
        return Watermark(
            placement: ownership.table.fingerprint, placedAt: max(ownership.placedAt, arrival),
            delivered: delivered, compared: compared)
    }

    /// How far the writes have got that this node accepted, or `nil` while nobody can say.
    func progress(at wall: WallTime) -> HorizonAgreement.Progress? {
        let now = clock.stamp(at: wall)
        let ownership = ownership
        let delivered = deliveredStamp(of: ownership, at: now)
        guard !isPlacementDue, let arrival = refusedCopies.arrival(at: now, { delivered >= $0 }) else {
            return nil
        }
        return HorizonAgreement.Progress(
            placement: ownership.table.fingerprint, placedAt: max(ownership.placedAt, arrival),
            delivered: delivered)
    }

    /// Up to which stamp everything that this node accepted has reached all owners.
    private func deliveredStamp(of ownership: Ownership, at now: HybridTimestamp) -> HybridTimestamp {
        ownership.outboxes.reduce(now) { least, outbox in
            outbox.map { min(least, $0.watermark(at: now, directWrites).delivered) } ?? least
        }
    }
}
