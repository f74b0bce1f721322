import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridSimulatedCluster
import GridStore

/// Checks that any two owners come to the same digest of every slot that they share.
///
/// Slots from which one of them has evicted entries are left out: their copies may differ for good.
struct DigestChecker {
    private let owners: [(name: String, ownership: Ownership, digests: SlotDigests)]

    /// Takes the digests of all `lives` as of `cutoff`.
    init(_ lives: [MemberLife], asOf cutoff: WallTime) {
        owners = lives.map { life in
            let isPrepared = life.replica.store.prepareDigests(entryBudget: .max, at: cutoff)
            precondition(isPrepared, "a budget without end suffices")
            return (
                ClusterLayout.memberName(life.member), life.replica.ownership,
                life.replica.store.digests(asOf: cutoff)
            )
        }
    }

    func check() -> String? {
        for (index, left) in owners.enumerated() {
            for right in owners[(index + 1)...] {
                guard let node = right.ownership.localIndex else { continue }
                let slot = left.ownership.slots(sharedWith: node).first { slot in
                    left.digests[slot] != right.digests[slot] && !left.digests.evicting.contains(slot)
                        && !right.digests.evicting.contains(slot)
                }
                if let slot {
                    return "\(left.name) and \(right.name) have different digests of slot \(slot.index)"
                }
            }
        }
        return nil
    }
}
