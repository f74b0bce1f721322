package import GridDeterminism
package import GridIdentity
import GridPlacement
import GridReplication
package import GridStore
package import GridVersioning
private import Synchronization

/// The members that own slots (the hosts), as this node sees them at one moment; members of weight 0 (guests) do not count.
package struct SlotSyncStatus: Sendable {
    /// The members that own slots, in the same order at every member.
    package let hosts: [NodeID]
    /// This node's index among the hosts.
    package let position: Int
    /// How many members there are, guests included.
    package let memberCount: Int

    private let ownership: Ownership

    /// `nil` before the node has joined, and for a guest.
    package init?(of replica: Replica) {
        ownership = replica.ownership
        let indexes = ownership.hosts
        guard let position = ownership.localIndex.flatMap(indexes.firstIndex) else { return nil }
        self.position = position
        hosts = ownership.nodes(indexes)
        memberCount = ownership.table.members.count
    }

    /// A hash of the hosts, which is equal at members that see the same ones.
    package var fingerprint: UInt64 { StableHash(of: hosts).value }

    /// Whether the placement is still the current one.
    package var isCurrent: Bool { !ownership.isReplaced.load(ordering: .acquiring) }

    package var ownedSlots: SlotSet { ownership.localSlots }

    package var primarySlots: SlotSet { SlotSet(ownership.primarySlots) }

    package var addresses: [NodeAddress] { ownership.addresses }

    /// Whether every change that was made here has reached the other owners.
    package var isDelivered: Bool { ownership.outboxes.allSatisfy { ($0?.missing.keyCount ?? 0) == 0 } }
}

extension Replica {
    /// Whether the placement reflects every known change of the membership.
    package var isSteady: Bool { !isPlacementDue }

    /// Marks all owned slots as synced, without waiting for a handoff.
    package func syncOwnedSlots() { slots.settleEverything() }

    /// Takes over the fences of a snapshot whose stamps end at `end`; returns `false` when that is too far ahead of the clock.
    package func adopt(
        _ flushes: FlushFences, _ fences: [TagFences.Fence], endingAt end: HybridTimestamp, at wall: WallTime
    ) -> Bool {
        observe(end, at: wall) && raise(flushes, at: wall) && tags.raise(fences, at: wall)
    }
}
