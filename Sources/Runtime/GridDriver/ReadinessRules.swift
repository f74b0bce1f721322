package import GridIdentity
import GridLink
package import GridNode
package import GridReplication

/// Whether a member has started up: it has joined its cluster, and has once held all keys of its slots.
///
/// Later changes of ownership do not matter: other owners answer meanwhile, and a whole cluster must not become unready because
/// one member has gone.
package enum ReadinessRules {
    /// Why the member is not ready, as far as it can tell without asking the others; `nil` if it is ready.
    package static func obstacle(in overview: NodeOverview, of replica: Replica, at address: NodeAddress)
        -> String?
    {
        if let obstacle = obstacleToJoining(in: overview, at: address) { return obstacle }
        guard !replica.slots.hasCaughtUp() else { return nil }
        return "the node has synced \(replica.slots.syncedCount) of its \(replica.slots.ownedCount) slots"
    }

    /// Why the member is not part of its cluster yet; `nil` if it is.
    package static func obstacleToJoining(in overview: NodeOverview, at address: NodeAddress) -> String? {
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
    package static func isNewCluster(_ syncStatuses: [SyncStatus]?) -> Bool {
        syncStatuses?.contains(where: \.wasSynced) == false
    }
}
