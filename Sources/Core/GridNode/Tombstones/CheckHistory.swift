import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridVersioning

/// Tells since when this node has compared its copies with those of the other owners, so that none lacks a deletion from before.
///
/// A check counts once its repairs have been delivered and no change is missed any more. It takes two: a repair may give an owner an
/// outdated value after its check with the one that has the tombstone. Each check includes the slots that were suspected before it. Later
/// suspicions do not count against it, since full nodes under load nearly always have some.
struct CheckHistory: Sendable {
    private struct Peer: Sendable {
        let outbox: Outbox
        var formerCheck = WallTime(milliseconds: 0)
        var latestCheck = WallTime(milliseconds: 0)
    }

    /// The members that share slots with this node, and that it is to ask.
    private var peers: [Peer] = []
    private var placedAt = HybridTimestamp.zero

    /// Returns the time since which this node has completed two checks with each of those members.
    mutating func review(_ ownership: Ownership, of replica: Replica, at wall: WallTime) -> WallTime {
        let now = replica.clock.stamp(at: wall)
        let sharing = ownership.others.filter { !ownership.slots(sharedWith: $0).isEmpty }
        if exchange(&placedAt, with: ownership.placedAt) != ownership.placedAt {
            peers = sharing.filter { ownership.localIndex ?? 0 < $0 }.compactMap {
                ownership.outboxes[Int($0)]
            }
            .map { Peer(outbox: $0) }
        }
        // Of two members, the later one in the placement sends checks only when it suspects slots or knows of missed changes.
        for case let outbox? in sharing.map({ ownership.outboxes[Int($0)] })
        where outbox.needsCheck && !peers.contains(where: { $0.outbox === outbox }) {
            peers.append(Peer(outbox: outbox))
        }
        for index in peers.indices where peers[index].outbox.missed.slots.isEmpty {
            let checkedAt = peers[index].outbox.checkedAt(asOf: now, replica.directWrites)
            guard checkedAt > peers[index].latestCheck else { continue }
            (peers[index].formerCheck, peers[index].latestCheck) = (peers[index].latestCheck, checkedAt)
        }
        return peers.map(\.formerCheck).min() ?? wall
    }

    /// Some of the outboxes that have not had two checks since `bound`.
    func outboxes(checkedBefore bound: WallTime) -> [Outbox] {
        peers.filter { $0.formerCheck < bound }.prefix(CheckSchedule.membersAtOnce).map(\.outbox)
    }
}
