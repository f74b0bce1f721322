import GridDeterminism
import GridNode
import GridReplication

/// The key locks of an ``OptimisticTransaction`` that takes them before it reads, and how long it may rely on them.
struct HeldLocks: Sendable {
    /// After a conflict a holder may add keys so many times in a row without releasing its locks, however long that takes.
    private static let uninterruptedGrowthCount = 3
    private static let spanAfterConflict = LockSpan(factor: 8)

    /// The ID under which the keys are locked.
    let holder: UInt64
    /// When the round began that has both locked and read the keys; `nil` if they were read in another way.
    private var lockedAt: Instant?
    /// Since when the locks have been kept while further keys were added, and how often that has happened.
    private var growth: (start: Instant, count: Int)?

    /// Returns `nil` if locks would not keep the client's transaction atomic.
    init?(for client: borrowing ClientState) {
        // Writes of concern `local` bypass locks, so on a single node only the version check keeps a script atomic against them.
        guard let replica = client.facilities.replica,
            !replica.slots.isAlone || client.writeConcern != .local
        else { return nil }
        holder = replica.locks.makeHolder()
    }

    /// The transaction that locks keys and reads them; unless it `isInOneRound`, its atomicity depends on no clock.
    ///
    /// Two rounds follow a conflict under locks, which may have run out, so they take longer ones.
    func reading(
        _ steps: [SlotTransaction.Step], requiring watched: [SlotTransaction.Requirement], isInOneRound: Bool,
        for client: borrowing ClientState
    ) -> CrossSlotTransaction {
        CrossSlotTransaction(
            requiring: watched, steps: steps, holder: holder, concern: .one,
            aim: isInOneRound ? .readOnLocking : .read, joining: client.facilities.slotJoining,
            lockingFor: isInOneRound ? .usual : Self.spanAfterConflict)
    }

    /// Notes when the keys were locked and read, if one round did both; returns whether the reads were atomic.
    mutating func noteReads(lockedAt start: Instant?, by timer: LockTimer) -> Bool {
        lockedAt = start
        return start == nil || timer.trustsLocks(askedForAt: start)
    }

    /// Notes that more has to be read; returns `false` if the locks must be released first.
    mutating func grow(afterConflict: Bool, for client: borrowing ClientState) -> Bool {
        let timer = client.facilities.lockTimer
        let (start, count) = growth ?? (lockedAt ?? timer.now(), 0)
        // A script that finds its keys one by one must let other writers in before they time out.
        let areKept =
            afterConflict && count < Self.uninterruptedGrowthCount || timer.trustsLocks(askedForAt: start)
        growth = areKept ? (start, count + 1) : nil
        return areKept
    }

    /// The transaction that carries out `steps` and releases `keys`; it renews the locks first if they are old.
    func committing(
        _ steps: [SlotTransaction.Step], requiring requirements: [SlotTransaction.Requirement],
        releasing keys: [[UInt8]], for client: borrowing ClientState
    ) -> CrossSlotTransaction {
        let isHeld = !steps.isEmpty && client.facilities.lockTimer.trustsLocks(askedForAt: lockedAt)
        return CrossSlotTransaction(
            requiring: requirements, steps: steps, heldKeys: keys, holder: holder,
            concern: client.writeConcern,
            aim: isHeld ? .commitHeld : .commit, joining: client.facilities.slotJoining)
    }

    /// Releases `keys` without changing them.
    func release(
        _ keys: [[UInt8]], for client: ClientState,
        then ending: @escaping @Sendable (inout ClientState) throws(CommandError) -> CommandOutcome
    ) -> CommandOutcome {
        let locks = CrossSlotTransaction(
            requiring: [], steps: [], heldKeys: keys, holder: holder, concern: .one,
            joining: client.facilities.slotJoining)
        return Coordination.timed(locks, isAbandoned: true, for: client) {
            _, _, client throws(CommandError) in
            try ending(&client)
        }
    }
}
