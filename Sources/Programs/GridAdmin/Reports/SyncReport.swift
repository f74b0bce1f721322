import GridCache
import GridDocument
import GridDriver
import GridIdentity
import GridReplication

/// Whether every key of the cluster has all its replicas, by what each live member says of itself.
struct SyncReport {
    let rows: [LoadReport.Row]
    let replicas: ReplicaCensus

    var document: DocumentValue {
        .map([
            .init("is_complete", .boolean(obstacles.isEmpty)),
            .init("is_new", .boolean(isNew)),
            .init("replicas", .number(replicas.count)), .init("replica_count", .number(replicas.wantedCount)),
            .init("missing_replicas", .number(replicas.missingCount)),
            .init("owned_slots", .number(syncStatuses.reduce(0) { $0 + $1.ownedSlotCount })),
            .init("synced_slots", .number(syncStatuses.reduce(0) { $0 + $1.syncedSlotCount })),
            .init("obstacles", .list(obstacles.map(DocumentValue.text))),
        ])
    }

    /// A sentence for each reason why replicas may be missing, starting with the members that have failed or did not answer.
    var obstacles: [String] {
        (replicas.shortage.map { ["each key has \($0)"] } ?? []) + obstaclesOfLiveMembers
    }

    private var obstaclesOfLiveMembers: [String] {
        guard !isNew else { return ["the cluster is new, and confirms its slots within about 10 s"] }
        let own = (rows.filter { $0.answer == nil } + rows.filter { $0.answer != nil }).compactMap(
            Self.obstacle)
        let isPlaced =
            Set(syncStatuses.map(\.placement)).count == 1 && !syncStatuses.contains(where: \.expectsChange)
        return own.isEmpty && !isPlaced ? ["the members do not agree on the placement yet"] : own
    }

    private var isNew: Bool {
        ReadinessRules.isNewCluster(syncStatuses.count == rows.count ? syncStatuses : nil)
    }

    private var syncStatuses: [SyncStatus] { rows.compactMap { $0.load?.health.syncStatus } }

    private static func obstacle(in row: LoadReport.Row) -> String? {
        let name = row.node.name.quotedForMessage
        guard let syncStatus = row.load?.health.syncStatus else { return "\(name) does not reply" }
        if syncStatus.syncedSlotCount < syncStatus.ownedSlotCount {
            return
                "\(name) has synced \(syncStatus.syncedSlotCount) of its \(syncStatus.ownedSlotCount) slots"
        }
        if syncStatus.lacksCopies { return "\(name) has refused replicas because it is out of memory" }
        return syncStatus.hasOverflow ? "\(name) has writes that another owner has missed" : nil
    }
}
