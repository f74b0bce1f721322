import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// Which values this node rules out, because it may have evicted a change that replaced them before every owner had it.
///
/// A veto is a packed timestamp, and zero for none. It applies to a key that this node lacks: another owner must drop a copy that
/// is no newer than the veto. Comparisons, handoffs and replica queries all use this type; see <doc:Replication>.
struct Vetoes {
    let replica: Replica

    /// The eviction stamp of a slot; zero if the slot is incomplete, because this node has refused keys that must not be evicted.
    func stamp(in slot: KeySlot) -> UInt64 {
        replica.slots.isIncomplete(slot) || !replica.store.hasEvicted(near: slot)
            ? 0 : replica.store.evictedStamp(in: slot)
    }

    /// The vetoes against one owner's copies of `slots`.
    func vetoes(against outbox: Outbox, in slots: SlotSet) -> [SlotStamp] {
        guard !slots.isEmpty, replica.store.hasEvicted else { return [] }
        let missed = outbox.missed
        return missed.slots.intersection(slots).sorted.compactMap { slot in
            let veto = missed.veto(in: slot, evictedStamp: stamp)
            return veto == 0 ? nil : SlotStamp(slot: slot, stamp: veto)
        }
    }

    /// The veto against any copy of a key that this node lacks.
    ///
    /// While the owners are not changing, `asksOwnersOnly` saves a look at the outboxes of all other members.
    func veto(ofKey key: [UInt8], in slot: KeySlot, asksOwnersOnly: Bool) -> UInt64 {
        guard replica.store.hasEvicted(near: slot) else { return 0 }
        let ownership = replica.ownership
        let others = asksOwnersOnly ? ownership.otherOwners(of: slot) : ownership.others
        return others.reduce(ownership.isPrimary(of: slot) ? vetoAfterLeave(in: slot) : 0) { veto, node in
            guard let outbox = ownership.outboxes[Int(node)] else { return veto }
            let waiting = outbox.latestChange(of: key)?.predecessor.timestamp.packed ?? 0
            return max(veto, waiting, outbox.missed.veto(in: slot, evictedStamp: stamp))
        }
    }

    /// The veto for an evicted change that only a leaving member has confirmed; a copy of that version itself stays valid.
    private func vetoAfterLeave(in slot: KeySlot) -> UInt64 {
        let evicted = stamp(in: slot)
        let isOpen = replica.recentLeaves.mayBeUnderWay(
            upTo: HybridTimestamp(packed: evicted), in: slot, at: replica.clock.latest.wall)
        return isOpen && evicted > 0 ? evicted - 1 : 0
    }

    /// The slots in which the veto against one owner must not end, because a third owner may lack an evicted change.
    ///
    /// That owner still holds the older value, and a repair would pass it on.
    func awaitingDelivery(against outbox: Outbox, at wall: WallTime) -> SlotSet {
        let open = vetoes(against: outbox, in: outbox.missed.slots)
        guard !open.isEmpty else { return SlotSet() }
        let (ownership, now) = (replica.ownership, replica.clock.stamp(at: wall))
        let delivered = ownership.outboxes.map { other in
            other === outbox ? nil : other?.watermark(at: now, replica.directWrites).delivered.packed
        }
        let awaiting = open.filter { veto in
            ownership.otherOwners(of: veto.slot).contains { delivered[Int($0)] ?? .max < veto.stamp }
        }
        return SlotSet(awaiting.map(\.slot))
    }

    /// Whether this node has a veto in the slot against any owner.
    func hasVeto(in slot: KeySlot) -> Bool {
        replica.store.hasEvicted(near: slot)
            && replica.ownership.outboxes.contains {
                $0?.missed.veto(in: slot, evictedStamp: stamp) ?? 0 != 0
            }
    }

    /// Whether this node may have a veto in any slot.
    var mayHaveAny: Bool {
        replica.store.hasEvicted && replica.ownership.outboxes.contains { $0?.missed.slots.isEmpty == false }
    }
}
