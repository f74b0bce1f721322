import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning

/// Checks whether this node may execute a request on its own copy, and holds what the check needs to know of the request.
///
/// A change runs the check under its shard lock. A read takes no lock, and runs it before and after it reads the store.
struct ExecutionGuard {
    /// How a request depends on the entry.
    enum Access {
        case read
        /// A read on which a change will depend, so that it must find what a change would.
        case orderedRead
        /// A read in a transaction, which waits for key locks and flushes.
        case isolatedRead
        case blindWrite
        case conditionalWrite

        var isWrite: Bool { self == .blindWrite || self == .conditionalWrite }

        var passesLocks: Bool { @inline(__always) get { self == .read || self == .orderedRead } }
    }

    /// Why the request cannot be executed now; if several apply, the first case counts.
    enum Obstacle: Comparable, Error {
        /// The deadline has passed, a flush or a refill is under way, or the replica query is outdated.
        case again
        /// A transaction over several primaries has locked the key.
        case locked
        /// The slot is not confirmed or, for a plain read, not up to date; see ``PrimaryState``.
        case unconfirmed
        /// The outcome depends on an entry that may have been evicted here.
        case evicted
        /// An earlier attempt may have made the change already.
        case inDoubt
    }

    /// The extra state of a request that has had a replica query, or an earlier attempt with an unknown outcome.
    final class Recovery {
        let findings: ReplicaQuery.Findings?
        let earlierAttempt: EarlierAttempt?
        let wall: WallTime
        let writeTimeout: Duration

        init(
            _ findings: ReplicaQuery.Findings?, _ earlierAttempt: EarlierAttempt?, at wall: WallTime,
            writeTimeout: Duration
        ) {
            self.findings = findings
            self.earlierAttempt = earlierAttempt
            self.wall = wall
            self.writeTimeout = writeTimeout
        }
    }

    /// Whether only the primary may execute the request; with the concern `local` any owner stamps blind writes
    /// and reads collections.
    var isOrdered = true
    /// No write gets a later stamp.
    var deadline = HybridTimestamp(packed: .max)
    /// The monotonic time; a caller without that clock passes zero, so that no key lock or flush hold counts as expired.
    var now = Instant.zero
    /// The transaction whose own locks do not count.
    var lockHolder: UInt64 = 0
    var recovery: Recovery?

    static var unordered: ExecutionGuard { @inline(__always) get { ExecutionGuard(isOrdered: false) } }

    /// Returns what stops the request, if anything.
    ///
    /// `held` is the version in the store. A request `lacksEntry` if it depends on an entry that may have been evicted.
    @inline(__always)
    func obstacle(
        to access: Access, ofKey key: Span<UInt8>, in slot: KeySlot, held: Version? = nil,
        lacksEntry: Bool = false, at replica: Replica
    ) -> Obstacle? {
        if !access.passesLocks, !replica.noteAttempt(onKey: key), isOrdered { return .again }
        if deadline.packed != .max, access.isWrite, replica.clock.latest >= deadline,
            !PlantedDefect.lateOrder.isPlanted
        {
            return .again
        }
        guard isOrdered else { return nil }
        if access == .conditionalWrite || access == .isolatedRead, replica.primaryState.isHeld(at: now) {
            return .again
        }
        if !access.passesLocks, _slowPath(!replica.locks.isEmpty),
            lockHolder != 0 || !PlantedDefect.ignoredLock.isPlanted,
            replica.locks.blocks(key, against: lockHolder, at: now)
        {
            return .locked
        }
        if let findings = recovery?.findings {
            let hasLostEntry = lacksEntry && findings.expectedKeys.contains([UInt8](copying: key))
            guard replica.primaryState.goes(by: findings.ownership), !hasLostEntry else { return .again }
        } else {
            guard
                replica.primaryState.confirmed.contains(slot)
                    || access == .read && !lacksEntry && replica.primaryState.upToDate.contains(slot)
            else { return .unconfirmed }
            if lacksEntry, !replica.slots.isAlone, !PlantedDefect.trustedMiss.isPlanted { return .evicted }
        }
        return recovery?.checkAttempts(access, ofKey: key, held: held, at: replica, now)
    }

    /// What stops a read; it `isOrdered` if a change will depend on it.
    @inline(__always)
    func obstacle(
        toReadOf key: Span<UInt8>, in slot: KeySlot, isOrdered: Bool, lacksEntry: Bool = false,
        at replica: Replica
    ) -> Obstacle? {
        guard isOrdered else { return obstacle(to: .read, ofKey: key, in: slot, at: replica) }
        return obstacle(toOrderedReadOf: key, in: slot, lacksEntry: lacksEntry, at: replica)
    }

    /// Not inlined, because the optimizer of Swift 6.3 crashes on both kinds of read in one function.
    @inline(never)
    private func obstacle(
        toOrderedReadOf key: Span<UInt8>, in slot: KeySlot, lacksEntry: Bool, at replica: Replica
    )
        -> Obstacle?
    {
        obstacle(to: .orderedRead, ofKey: key, in: slot, lacksEntry: lacksEntry, at: replica)
    }

    /// What stops a request for these keys, whatever their entries are.
    func obstacle(to access: Access, ofKeys keys: [[UInt8]], at replica: Replica) -> Obstacle? {
        keys.lazy.compactMap { obstacle(to: access, ofKey: $0.span, in: KeySlot(of: $0.span), at: replica) }
            .min()
    }
}

extension ExecutionGuard.Recovery {
    /// Checks whether an earlier attempt may have written the key, and remembers another member's version
    /// before a write replaces it.
    @inline(never)
    fileprivate func checkAttempts(
        _ access: ExecutionGuard.Access, ofKey key: Span<UInt8>, held: Version?, at replica: Replica,
        _ now: Instant
    ) -> ExecutionGuard.Obstacle? {
        let covered = replica.primaryState.covered
        if let attempt = earlierAttempt,
            attempt.mayHaveWritten(held) || attempt.mayHaveWritten(covered.version(ofKey: key))
        {
            return .inDoubt
        }
        // Another member's recent write may be the first attempt of a request whose retry has yet to arrive.
        if findings != nil, access.isWrite, let held, held.origin != replica.origin,
            wall < held.timestamp.wall + writeTimeout * 2
        {
            covered.note(held, ofKey: key, until: now + writeTimeout)
        }
        return nil
    }
}
