package import GridDeterminism
package import GridIdentity
import GridPlacement
import GridReplication
package import GridStore
package import GridVersioning
private import Synchronization

/// The members that own slots, as this node sees them at one moment; guests make no difference to it.
package struct SlotSyncStatus: Sendable {
    /// In the same order at every member.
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

    /// The same at members that see the same hosts.
    package var fingerprint: UInt64 { StableHash(of: hosts).value }

    /// Whether the slots have not been placed anew since.
    package var isCurrent: Bool { !ownership.isReplaced.load(ordering: .acquiring) }

    package var ownedSlots: SlotSet { ownership.localSlots }

    package var primarySlots: SlotSet { SlotSet(ownership.primarySlots) }

    package var addresses: [NodeAddress] { ownership.addresses }

    /// Whether every change that was made here has reached the other owners.
    package var isDelivered: Bool { ownership.outboxes.allSatisfy { ($0?.missing.keyCount ?? 0) == 0 } }
}

extension StableHash {
    /// Begins with the name and the epoch of each member; snapshots store such hashes.
    package init(of members: [NodeID]) {
        self.init()
        for member in members {
            combine(member.name)
            combine(member.epoch)
        }
    }
}

extension Replica {
    /// Whether no change of the members waits to be placed.
    package var isSteady: Bool { !isPlacementDue }

    /// Takes what this node holds of its slots for all that there is.
    package func syncOwnedSlots() { slots.settleEverything() }

    /// Takes over the fences of a snapshot whose stamps end at `end`; returns `false` when that is too far ahead of the clock.
    package func adopt(
        _ flushes: FlushFences, _ fences: [TagFences.Fence], endingAt end: HybridTimestamp, at wall: WallTime
    ) -> Bool {
        observe(end, at: wall) && raise(flushes, at: wall) && tags.raise(fences, at: wall)
    }
}
