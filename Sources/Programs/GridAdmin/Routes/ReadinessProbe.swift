import GridCache
import GridDriver
import GridNode
import GridReplication
import GridSnapshot
private import Synchronization

/// Whether a node should be sent requests.
final class ReadinessProbe: Sendable {
    private let isEnding = Atomic<Bool>(false)
    private let drained = Atomic<Bool>(false)
    private let wasSynchronised = Atomic<Bool>(false)

    func announceEnd() { isEnding.store(true, ordering: .relaxed) }

    /// Whether an operator has drained the node; it then reports itself as not ready but keeps serving.
    var isDrained: Bool {
        get { drained.load(ordering: .relaxed) }
        set { drained.store(newValue, ordering: .relaxed) }
    }

    /// Why the node should not be sent requests; `nil` when it should.
    ///
    /// Until this node has synced its slots, it asks the other members whether they have anything to hand off.
    func obstacle(of cache: GridCache) async -> String? {
        if let refusal = cache.host.overview.refusal, !isEnding.load(ordering: .relaxed) {
            return "the seed \(refusal.seed) refuses this node: \(refusal.reason.explanation)"
        }
        if let snapshots = cache.snapshots.service?.statistics, snapshots.isRestoring,
            let id = snapshots.restoredID
        {
            return "the node is restoring snapshot \(id): \(snapshots.restorePercentage) %"
        }
        if cache.replica.slots.wasComplete { wasSynchronised.store(true, ordering: .relaxed) }
        let obstacle = obstacle(cache.statistics)
        guard obstacle != nil, cache.statistics.isReady, !wasSynchronised.load(ordering: .relaxed) else {
            return obstacle
        }
        // While this node is still discovering members, the known ones cannot answer for those in another zone.
        guard !cache.host.overview.isFindingMembers else { return obstacle }
        note(await cache.syncStatuses)
        return self.obstacle(cache.statistics)
    }

    /// Marks this node as synced if all members have answered and none of them has ever been synced.
    ///
    /// Members that start together each wait for a handoff from the others. If none of them has ever held data, there is nothing
    /// to wait for.
    func note(_ syncStatuses: [MemberSyncStatus]?) {
        guard let syncStatuses, !syncStatuses.contains(where: \.syncStatus.wasSynced) else { return }
        wasSynchronised.store(true, ordering: .relaxed)
    }

    /// Why the node is not ready, judged from its own state alone; `nil` if it is ready.
    ///
    /// The node must have synced all its slots once. Later changes of ownership do not matter: other owners answer meanwhile, and
    /// a whole cluster must not become unready because one member has gone.
    func obstacle(_ statistics: GridCache.Statistics) -> String? {
        if isEnding.load(ordering: .relaxed) { return "the node is shutting down" }
        if isDrained { return "the node is drained" }
        guard statistics.isReady else { return "the node has not joined its cluster yet" }
        guard statistics.awaitedMemberCount == 0 else {
            let (seen, awaited) = (statistics.liveMemberCount, statistics.awaitedMemberCount)
            return "the node sees \(seen) of the \(seen + awaited) members that min_initial_members requires"
        }
        if statistics.syncedSlotCount == statistics.ownedSlotCount {
            wasSynchronised.store(true, ordering: .relaxed)
        }
        guard !wasSynchronised.load(ordering: .relaxed) else { return nil }
        return
            "the node has synced \(statistics.syncedSlotCount) of its \(statistics.ownedSlotCount) slots"
    }
}
