import GridDeterminism
import GridIdentity
import GridLink
import GridReplication

/// Tells the other former owners that their handoffs can wait, while one of them is sending slots that this node has yet to sync.
///
/// A member that has sent its own share would otherwise go on with the slots that a slower one has not come to, and both would send them.
struct HandoffPostponement: Sendable {
    /// Members of this node's zone are told to wait only in a handoff that lasts this long; a shorter one ends before their wait
    /// would.
    private static let longHandoffTime = Duration.seconds(1)

    /// Since when slots arrive without a long gap.
    private var beganAt = Instant.zero
    private var latestAt = Instant.zero
    private var dueAt = Instant.zero

    /// Notes that slots have arrived on a connection; if they come from this node's zone, other zones are told at once to wait.
    mutating func noteSlots(on link: LinkID, at replica: Replica, over rpc: inout PeerRPC, now: Moment) {
        if latestAt + Handoff.postponement < now.instant { beganAt = now.instant }
        latestAt = now.instant
        guard dueAt <= now.instant, replica.slots.syncedCount < replica.slots.ownedCount else { return }
        let sender = rpc.links.address(of: link)
        let isLong = beganAt + Self.longHandoffTime <= now.instant
        guard isLong || rpc.zone(at: sender)?.isLocal == true else { return }
        dueAt = now.instant + Handoff.postponement / 6
        let ownership = replica.ownership
        for member in ownership.hosts
        where member != ownership.localIndex && ownership.addresses[Int(member)] != sender
            && (isLong || !ownership.proximity.zone(of: member).isLocal)
        {
            rpc.tell(ownership.addresses[Int(member)], kind: DataKind.postponement, at: now) { _ in }
        }
    }
}
