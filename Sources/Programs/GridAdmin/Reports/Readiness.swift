package import GridCache
import GridDriver
import GridIdentity
import GridLink
import GridNode
import GridReplication
import GridSnapshot

/// Whether a member has started up: it has joined its cluster, and has once held all keys of its slots.
///
/// Later changes of ownership do not matter: other owners answer meanwhile, and a whole cluster must not become unready because
/// one member has gone.
enum Readiness {
    /// Why the member is not part of its cluster yet; `nil` if it is.
    static func obstacleToJoining(in overview: NodeOverview, at address: NodeAddress) -> String? {
        if let problem = overview.addressProblem, problem != .unreachable {
            return problem.explanation(of: address) + "; correct local_address"
        }
        if let refusal = overview.refusal {
            return "the seed \(refusal.seed) refuses this node: \(refusal.reason.explanation)"
        }
        guard !overview.hasJoined else { return nil }
        guard overview.isReady, overview.awaitedMemberCount > 0 else {
            return "the node has not joined its cluster yet"
        }
        let (seen, awaited) = (overview.liveMemberCount, overview.awaitedMemberCount)
        return "the node sees \(seen) of the \(seen + awaited) members that min_initial_members requires"
    }

    /// Whether all members have answered, and none of them has ever been synced.
    ///
    /// Members that start together each wait for a handoff from the others, although there is nothing to wait for.
    static func isNewCluster(_ syncStatuses: [SyncStatus]?) -> Bool {
        syncStatuses?.contains(where: \.wasSynced) == false
    }
}

extension GridCache {
    /// Why this member is not ready, as `/readyz`, `gridctl` and the service manager are told; `nil` if it is.
    ///
    /// Until the member has synced its slots, this asks the other members whether they have anything to hand off.
    package var obstacleToReadiness: String? {
        get async {
            if let restore = snapshots.service?.statistics, restore.isRestoring, let id = restore.restoredID {
                return "the node is restoring snapshot \(id): \(restore.restorePercentage) %"
            }
            let overview = host.overview
            if let obstacle = Readiness.obstacleToJoining(in: overview, at: host.identity.address) {
                return obstacle
            }
            if replica.slots.hasCaughtUp() { return nil }
            // While this node is still discovering members, the known ones cannot answer for those in another zone.
            if !overview.isFindingMembers, Readiness.isNewCluster(await syncStatuses?.map(\.syncStatus)) {
                replica.slots.skipCatchUp()
                return nil
            }
            return "the node has synced \(replica.slots.syncedCount) of its \(replica.slots.ownedCount) slots"
        }
    }
}
