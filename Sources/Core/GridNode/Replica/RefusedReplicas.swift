import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// Recovers the replicas that this node has refused because it was full and could not evict.
///
/// A slot with a refusal is incomplete (see ``SlotTable``), and counts as having evictions, so peers do not send the same entries
/// again. Once there is room, the node forgets the refusals, and anti-entropy brings the missing entries. A slot is complete
/// again after one `period` without a refusal.
final class RefusedReplicas: Sendable {
    /// Long enough for a check of anti-entropy, and for former owners to offer what they have kept.
    private static let period = Duration.seconds(30)

    private let state = Locked((refused: SlotSet(), reviewAt: Instant.zero))

    func noteRefusal(in slot: KeySlot, of replica: Replica) {
        state.withLock { state in
            state.refused.insert(slot)
            replica.slots.markIncomplete(slot)
        }
    }

    func review(of replica: Replica, at now: Instant) {
        guard replica.slots.incompleteCount > 0, Admission(of: replica.store).hasRoomForRefill else { return }
        let refused: SlotSet? = state.withLock { state in
            guard state.reviewAt <= now else { return nil }
            state.reviewAt = now + Self.period
            replica.slots.markComplete(except: state.refused)
            return exchange(&state.refused, with: SlotSet())
        }
        guard let refused else { return }
        for slot in refused.sorted { replica.store.forgetEvictions(in: slot) }
        replica.ownership.suspect(refused)
    }

    /// The stamp up to which evictions do not keep an entry out.
    ///
    /// An entry that the policy never evicts must not be dropped because other keys of its slot were evicted.
    func exclusion(
        for metadata: EntryMetadata, in slot: KeySlot, atLeast excluded: HybridTimestamp, at replica: Replica
    )
        -> HybridTimestamp
    {
        let isPinned =
            replica.store.evictionScope == .expiringKeys && metadata.expiry == nil && !metadata.isTombstone
        return isPinned && !replica.slots.isIncomplete(slot) ? .maximum : excluded
    }

    /// Merges into a store that cannot evict everything.
    @inline(never)
    func merge(
        _ key: Span<UInt8>, in slot: KeySlot, _ metadata: EntryMetadata, _ stored: Span<UInt8>,
        despiteEvictionsUpTo excluded: HybridTimestamp, into replica: Replica, at wall: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let (store, isIncomplete) = (replica.store, replica.slots.isIncomplete(slot))
        let outcome = try store.merge(
            stored, forKey: key, in: slot, metadata: metadata,
            despiteEvictionsUpTo: exclusion(for: metadata, in: slot, atLeast: excluded, at: replica), at: wall
        )
        // The store dropped the entry because it may be older than a refused one; report that to the sender as a refusal.
        if isIncomplete, outcome == .superseded, metadata.isLive(at: wall),
            store.metadata(forKey: key, in: slot) == nil, !store.isFlushed(metadata.version, ofKey: key)
        {
            throw .outOfMemory
        }
        return outcome
    }
}
