package import GridCache
import GridDocument
import GridDriver
import GridIdentity
import GridLink
import GridMembership
import GridReplication

/// The response of `/v1/safe-to-stop`: whether the node can be stopped gracefully without any key losing replicas.
///
/// A node that is asked to stop hands off its slots first. That preserves every key's replica count if each other member has
/// synced all its slots, uses the same placement, and is not leaving.
struct SafetyReport {
    /// The node that is to be stopped.
    let nodeName: String
    let members: [Member]
    /// What each owner says; `nil` when one of them does not answer.
    let syncStatuses: [MemberSyncStatus]?
    /// How many copies each key is to have.
    let replicaCount: Int
    /// The members that left recently, as in a rolling upgrade, and will probably return.
    var latestLeavers: Set<String> = []
    /// About how long the handoff will take.
    var leaveTime = Duration.zero

    var document: DocumentValue {
        .map([
            .init("node", .text(nodeName)),
            .init("is_safe", .boolean(obstacles.isEmpty)),
            .init("obstacles", .list(obstacles.map(DocumentValue.text))),
            .init("remaining_members", .number(remaining.owners.count)),
            .init("remaining_copies", .number(remaining.count)),
            .init("estimated_leave_seconds", .number(Int(leaveTime.components.seconds))),
        ])
    }

    /// The replicas without the node.
    private var remaining: ReplicaCensus {
        ReplicaCensus(
            of: members.filter { $0.id.name != nodeName }, wantedCount: replicaCount,
            latestLeavers: latestLeavers)
    }

    /// Why the node should not be stopped now, a sentence for each reason.
    var obstacles: [String] {
        let remaining = remaining
        guard remaining.count > 0 else { return ["this is the only member: its entries would be lost"] }
        let shortage = remaining.shortage.map { ["each key would have \($0)"] } ?? []
        let suspected = remaining.owners.filter { $0.state == .suspect }
            .map { "'\($0.id.name)' is suspected of having failed" }
        guard let syncStatuses else {
            return suspected.isEmpty ? ["not all members replied; try again shortly"] : suspected
        }
        let placements = Set(syncStatuses.map(\.syncStatus.placement))
        let disagreement =
            placements.count > 1 || syncStatuses.contains(where: \.syncStatus.expectsChange)
            ? ["the members do not agree on the placement yet; try again shortly"] : []
        return shortage + suspected + syncStatuses.compactMap(obstacle) + disagreement
    }

    private func obstacle(in member: MemberSyncStatus) -> String? {
        let syncStatus = member.syncStatus
        if syncStatus.isLeaving { return "'\(member.node.name)' is leaving" }
        if syncStatus.hasOverflow {
            return "'\(member.node.name)' has writes that another owner has missed; try again shortly"
        }
        // The remaining checks do not apply to the node being stopped: the other owners have whatever it lacks.
        guard member.node.name != nodeName else { return nil }
        if syncStatus.lacksCopies {
            return "'\(member.node.name)' has refused replicas because it is out of memory"
        }
        if syncStatus.lacksRoom {
            return "'\(member.node.name)' may not evict, and has no memory for its share of this node's keys"
        }
        guard syncStatus.syncedSlotCount < syncStatus.ownedSlotCount else { return nil }
        return
            "'\(member.node.name)' has synced \(syncStatus.syncedSlotCount) of its "
            + "\(syncStatus.ownedSlotCount) slots"
    }
}

extension SafetyReport {
    init(of cache: GridCache, latestLeavers: Set<String> = []) async {
        self.init(
            nodeName: cache.memberName, members: cache.host.overview.members,
            syncStatuses: await cache.syncStatuses,
            replicaCount: Int(cache.host.identity.settings.replicaCount), latestLeavers: latestLeavers)
    }
}

extension GridCache {
    /// Why this member should not be stopped now, as `/v1/safe-to-stop` reports it.
    package var obstaclesToStopping: [String] {
        get async { await SafetyReport(of: self).obstacles }
    }
}
