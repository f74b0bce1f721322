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

    /// Whether an operator wants nobody to send anything new here; the node serves as before.
    var isDrained: Bool {
        get { drained.load(ordering: .relaxed) }
        set { drained.store(newValue, ordering: .relaxed) }
    }

    /// Why the node should not be sent requests; `nil` when it should.
    ///
    /// As long as it has not received what it owns, the other members are asked whether there is anything to receive.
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
        // The members that it has found so far cannot speak for those in another zone.
        guard !cache.host.overview.isFindingMembers else { return obstacle }
        note(await cache.syncStatuses)
        return self.obstacle(cache.statistics)
    }

    /// Learns what all members say, if they do.
    ///
    /// Members that start together wait for what others might hand over to them; when none of them has ever had anything, there
    /// is nothing to wait for.
    func note(_ syncStatuses: [MemberSyncStatus]?) {
        guard let syncStatuses, !syncStatuses.contains(where: \.syncStatus.wasSynced) else { return }
        wasSynchronised.store(true, ordering: .relaxed)
    }

    /// What the node knows by itself.
    ///
    /// What it owns has to be here once. Later changes of ownership do not matter: other owners are asked meanwhile, and a
    /// whole cluster must not become unready because one member has gone.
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
