import GridDeterminism
import GridReplication
import GridStore
import GridVersioning

/// Keeps tombstones beyond their grace period for members that take part and cannot be repaired.
///
/// A ``PartitionHistory`` protects only against members that were cut off. A member that gossips with the cluster while another
/// owner cannot reach it shares the history, and still holds deleted values. So a tombstone is dropped for its age only when
/// every member has answered a check that was made well after it, and has received the repairs.
struct TombstoneRetention: Sendable {
    private struct Peer: Sendable {
        let outbox: UInt32
        /// When the member was first seen in the placement; the partition history covers what it missed before.
        let since: WallTime
    }

    private var peers: [Peer] = []
    /// Up to when the members have agreed that every write has arrived.
    private var agreedAt = WallTime(milliseconds: 0)
    /// When a lagging member was last repaired, and until when tombstones are kept for it.
    ///
    /// If the member is declared dead, they stay for another three quarters of the grace period. By then it has been away long
    /// enough to discard its old entries when it returns.
    private var lag: (repairedAt: WallTime, heldUntil: WallTime)?

    mutating func noteAgreement(upTo stamp: HybridTimestamp) { agreedAt = max(agreedAt, stamp.wall) }

    /// Tells the store which tombstones to keep; returns the outboxes of the members that are due for a check.
    mutating func review(_ outboxes: [Outbox], of replica: Replica, at wall: WallTime) -> [Outbox] {
        let (period, oldAge) = (replica.historyCheck.period, replica.historyCheck.oldAge)
        let now = replica.clock.stamp(at: wall)
        peers = outboxes.map { outbox in
            peers.first { $0.outbox == outbox.number } ?? Peer(outbox: outbox.number, since: wall)
        }
        let repairs = zip(outboxes, peers).map { outbox, peer in
            max(agreedAt, peer.since, outbox.checkedAt(asOf: now, replica.directWrites))
        }
        if let held = lag, held.heldUntil <= wall { lag = nil }
        let earliest = (repairs + (lag.map { [$0.repairedAt] } ?? [])).min()
        if let earliest, repairs.contains(earliest), earliest + oldAge < wall {
            lag = (earliest, wall + oldAge + period * 2)
        }
        // The margin is for a tombstone that came here late, after the check.
        replica.store.keepDeletions(
            after: earliest.map { HybridTimestamp(wall: $0 - period * 2, counter: 0) })
        return zip(outboxes, repairs).filter { $1 + period * 2 < wall }.map(\.0)
    }
}
