import GridCache
import GridDeterminism
import GridDocument
import GridDriver
import GridIdentity
import GridLink
import GridMembership

/// The response of `/v1/cluster`: the members as this node sees them, and the recent membership changes.
struct ClusterReport {
    let cache: GridCache
    let version: String
    /// Why the node should not be sent requests.
    let obstacle: String?
    let startedAt: WallTime
    let now: WallTime
    let history: [EventHistory.Entry]
    /// Included only for `?sync=true`, because a member that does not answer delays the response.
    var sync: SyncReport?

    var document: DocumentValue {
        let ring = cache.ring
        let shares = ring.shares
        return .map(
            [
                .init("cluster", .text("\(cache.host.identity.cluster)")),
                .init("node", .text(cache.memberName)),
                .init("address", .text(cache.address)),
                .init("version", .text(version)),
                .init("is_ready", .boolean(obstacle == nil)),
                .init("obstacle", obstacle.map(DocumentValue.text) ?? .literal("null")),
                .init("is_held_down", .boolean(cache.host.overview.condition.isHeldDown)),
                .init("started_at_ms", .number(startedAt.milliseconds)),
                .init("now_ms", .number(now.milliseconds)),
                .init("view", .text(String(cache.statistics.viewFingerprint, radix: 16))),
                .init("ring", .text(String(ring.fingerprint, radix: 16))),
                .init("members", .list(cache.members.map { Self.document(of: $0, shares[$0.name]) })),
                .init("unanswered_seeds", .list(cache.host.overview.unansweredSeeds.map { .text("\($0)") })),
                .init("events", .list(history.map(Self.document))),
                .init("snapshots", SnapshotRoute(cache: cache).document),
                .init("replica_count", .number(cache.host.identity.settings.replicaCount)),
            ] + (sync.map { [.init("sync", $0.document)] } ?? []))
    }

    private static func document(of member: GridCache.Member, _ share: GridCache.Ring.Share?) -> DocumentValue
    {
        .map([
            .init("name", .text(member.name)),
            .init("address", .text(member.address)),
            .init("zone", .text(member.zone)),
            .init("weight", .number(member.weight)),
            .init("state", .text(member.state.rawValue)),
            .init("is_on_trial", .boolean(member.isOnTrial)),
            .init("owned_slots", .number(share?.ownedSlotCount ?? 0)),
            .init("primary_slots", .number(share?.primarySlotCount ?? 0)),
        ])
    }

    private static func document(of entry: EventHistory.Entry) -> DocumentValue {
        .map([
            .init("at_ms", .number(entry.time.milliseconds)),
            .init("member", .text(entry.change.member.id.name)),
            .init("event", .text(entry.change.name)),
            .init("reason", reason(of: entry.change).map(DocumentValue.text) ?? .literal("null")),
        ])
    }

    private static func reason(of change: MemberChange) -> String? {
        if case .contested(_, let claimant) = change {
            return "also claimed by \(claimant.id.name) at \(claimant.address)"
        }
        return change.reason?.name
    }
}
