import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridVersioning

/// Computes the watermarks, which tell owners how far this node's writes have been delivered to them.
struct Watermarks {
    let replica: Replica

    /// Queues a comparison of all that this node holds of a member's slots, unless one has begun since `stamp`.
    ///
    /// That includes slots that this node does not own: a member that has left may have handed their entries to it under another
    /// placement.
    func compare(with outbox: Outbox, since stamp: HybridTimestamp, at wall: WallTime) -> Outbox.Admission {
        let ownership = replica.ownership
        guard let peer = ownership.table.index(of: outbox.peer) else { return .queued }
        return outbox.enqueue(
            comparing: ownership.shares(of: replica.slots.drainingSlots)[Int(peer)].union(
                SlotSet(ownership.slots(sharedWith: peer))),
            since: stamp, at: replica.clock.stamp(at: wall))
    }

    /// The watermark for the owner behind `outbox`.
    func watermark(for outbox: Outbox, at wall: WallTime) -> Watermark {
        // Read the clock first: a member that joins through this node afterwards gives its writes later timestamps.
        let now = replica.clock.stamp(at: wall)
        let ownership = replica.ownership
        guard !replica.isPlacementDue, ownership.outboxes.contains(where: { $0 === outbox }),
            let arrival = replica.refusedCopies.arrival(
                at: now, { deliveredStamp(of: ownership, at: now) >= $0 })
        else { return .none }
        let (delivered, compared) = outbox.watermark(at: now, replica.directWrites)
        return Watermark(
            placement: ownership.table.fingerprint, placedAt: max(ownership.placedAt, arrival),
            delivered: delivered, compared: compared)
    }

    /// How far this node's writes have been delivered; `nil` while a placement is due or refused copies are in transit.
    func progress(at wall: WallTime) -> HorizonAgreement.Progress? {
        let now = replica.clock.stamp(at: wall)
        let ownership = replica.ownership
        let delivered = deliveredStamp(of: ownership, at: now)
        guard !replica.isPlacementDue,
            let arrival = replica.refusedCopies.arrival(at: now, { delivered >= $0 })
        else {
            return nil
        }
        return HorizonAgreement.Progress(
            placement: ownership.table.fingerprint, placedAt: max(ownership.placedAt, arrival),
            delivered: delivered)
    }

    /// Up to which stamp everything that this node accepted has reached all owners.
    func deliveredStamp(of ownership: Ownership, at now: HybridTimestamp) -> HybridTimestamp {
        ownership.outboxes.reduce(now) { least, outbox in
            outbox.map { min(least, $0.watermark(at: now, replica.directWrites).delivered) } ?? least
        }
    }
}
