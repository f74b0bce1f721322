package import GridCache
import GridDriver
import GridIdentity
import GridLink
import GridNode
import GridReplication
import GridSnapshot

extension GridCache {
    /// Why this member is not ready, as `/readyz`, `gridctl` and the service manager are told; `nil` if it is.
    ///
    /// Until the member has synced its slots, this asks the other members whether they have anything to hand off.
    package var obstacleToReadiness: String? {
        get async {
            if let restore = snapshots.service?.statistics, restore.isRestoring, let id = restore.restoredID {
                return "the node is restoring snapshot \(id): \(restore.restorePercentage) %"
            }
            guard host.localObstacleToReadiness != nil else { return nil }
            let overview = host.overview
            // While this node is still discovering members, the known ones cannot answer for those in another zone.
            if overview.hasJoined, !overview.isFindingMembers,
                ReadinessRules.isNewCluster(await syncStatuses?.map(\.syncStatus))
            {
                replica.slots.skipCatchUp()
            }
            return host.localObstacleToReadiness
        }
    }
}
