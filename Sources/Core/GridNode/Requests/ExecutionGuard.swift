import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning

/// The one rule for whether this node may decide a request from its own copy, and what the request brings along for it.
///
/// A change asks within the lock of its shard. A read takes no lock, and asks before and after it looks at the store.
struct ExecutionGuard {
    /// How a request depends on the entry.
    enum Access {
        case read
        /// A read in a transaction, which waits for key locks and flushes.
        case isolatedRead
        case blindWrite
        case conditionalWrite

        var isWrite: Bool { self == .blindWrite || self == .conditionalWrite }
    }

    /// Why nothing may be decided now; of several, the first one counts.
    enum Obstacle: Comparable, Error {
        /// The deadline has passed, a flush or a refill is under way, or the poll is outdated.
        case again
        /// A transaction over several primaries has locked the key.
        case locked
        /// The slot is not confirmed; see ``PrimaryState``.
        case unconfirmed
        /// The outcome depends on an entry that may have been evicted here.
        case evicted
        /// An earlier attempt may have made the change already.
        case inDoubt
    }

    /// What is known of a request that has needed other members.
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

    /// Whether only the primary may decide; with the concern `local` any owner stamps a blind write, and reads a collection.
    var isOrdered = true
    /// No write gets a later stamp.
    var deadline = HybridTimestamp(packed: .max)
    /// Zero for a caller without a monotonic clock, for whom no lock and no hold of a flush has run out.
    var now = Instant.zero
    /// The transaction whose own locks do not count.
    var lockHolder: UInt64 = 0
    var recovery: Recovery?

    static var unordered: ExecutionGuard { @inline(__always) get { ExecutionGuard(isOrdered: false) } }

    /// `held` is the version in the store; a request `lacksEntry` if it depends on one that may have been evicted.
    @inline(__always)
    func obstacle(
        to access: Access, ofKey key: Span<UInt8>, in slot: KeySlot, held: Version? = nil,
        lacksEntry: Bool = false, at replica: Replica
    ) -> Obstacle? {
        if access != .read, !replica.noteAttempt(onKey: key), isOrdered { return .again }
        if deadline.packed != .max, access.isWrite, replica.clock.latest >= deadline,
            !PlantedDefect.lateOrder.isPlanted
        {
            return .again
        }
        guard isOrdered else { return nil }
        if access == .conditionalWrite || access == .isolatedRead, replica.primaryState.isHeld(at: now) {
            return .again
        }
        if access != .read, _slowPath(!replica.locks.isEmpty),
            lockHolder != 0 || !PlantedDefect.ignoredLock.isPlanted,
            replica.locks.blocks(key, against: lockHolder, at: now)
        {
            return .locked
        }
        if let findings = recovery?.findings {
            let hasLostEntry = lacksEntry && findings.expectedKeys.contains([UInt8](copying: key))
            guard replica.primaryState.goes(by: findings.ownership), !hasLostEntry else { return .again }
        } else {
            guard replica.primaryState.confirmed.contains(slot) else { return .unconfirmed }
            if lacksEntry, !replica.slots.isAlone, !PlantedDefect.trustedMiss.isPlanted { return .evicted }
        }
        return recovery?.checkAttempts(access, ofKey: key, held: held, at: replica, now)
    }

    /// What stops a request for these keys, whatever their entries are.
    func obstacle(to access: Access, ofKeys keys: [[UInt8]], at replica: Replica) -> Obstacle? {
        keys.lazy.compactMap { obstacle(to: access, ofKey: $0.span, in: KeySlot(of: $0.span), at: replica) }
            .min()
    }
}

extension ExecutionGuard.Recovery {
    /// Looks for the trace of an earlier attempt, and keeps the one that a write is about to cover.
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
        // What another member has just written may be the first attempt of a request that is yet to come.
        if findings != nil, access.isWrite, let held, held.origin != replica.origin,
            wall < held.timestamp.wall + writeTimeout * 2
        {
            covered.note(held, ofKey: key, until: now + writeTimeout)
        }
        return nil
    }
}
