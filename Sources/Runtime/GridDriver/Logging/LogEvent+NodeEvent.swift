import GridDeterminism
package import GridIdentity
import GridLink
package import GridMembership
import GridNode
import GridTransport

extension LogEvent {
    /// The log line for a node event, or `nil` if the event is logged elsewhere.
    init?(_ reported: NodeEvent) {
        switch reported {
        case .started, .failed: return nil
        case .ready(let memberCount):
            self = LogEvent(.info, "node.ready").with("members", memberCount)
        case .refused(let stranger):
            self = LogEvent(stranger)
        case .distrusted(let peer):
            self = LogEvent(peer)
        case .foreign(let peer):
            self = LogEvent(peer)
        case .crowded(let address):
            let event = LogEvent(.warn, "link.refused").with("reason", "too_many_connections")
            self = address.map { event.with("remote", $0) } ?? event
        case .notAccepted(let failure):
            self = LogEvent(.error, "link.not_accepted").with("reason", failure)
        case .traced(let request):
            self = LogEvent(.debug, "peer.asked").with("member", request.sender.name)
                .with("request", request.kind.rawValue).with(request.trace)
        case .keptOut(let refusal):
            self = LogEvent(.error, "node.refused").with("seed", refusal.seed).with(
                "reason", refusal.reason.explanation
            )
            .with(
                "remedy", "the node stays unready and keeps trying; correct the setting, or remove the seed")
        case .misaddressed(let address, let problem):
            let outcome =
                problem == .unreachable
                ? "clients and members that are sent there fail" : "until then the node stays unready"
            self = LogEvent(.error, "node.wrong_address").with("address", address)
                .with("reason", problem.explanation(of: address))
                .with("remedy", "set local_address to an address of this host; \(outcome)")
        case .clockCorrected(by: .zero):
            self = LogEvent(.info, "clock.recovered")
        case .clockCorrected(let correction):
            self = LogEvent(.warn, "clock.behind").with("correction_ms", correction.wholeMilliseconds)
                .with(
                    "remedy",
                    "the node follows the time of the others; check time synchronization on all machines")
        case .snapshot(let event):
            guard let line = LogEvent(event) else { return nil }
            self = line
        case .lacksCopies(true):
            self = LogEvent(.warn, "node.out_of_memory")
                .with(
                    "reason", "the eviction policy allows no eviction, so replicas of some keys were refused"
                )
                .with("remedy", "raise storage.max_memory_mb, add a node or delete keys")
        case .lacksCopies(false):
            self = LogEvent(.info, "node.memory_recovered")
        case .unfinished(let handoff) where handoff.refusedSlotCount > 0:
            self = LogEvent(.warn, "node.hand_over_unfinished").with("member", handoff.owner.name)
                .with("keys", handoff.keyCount).with("slots", handoff.slotCount + handoff.refusedSlotCount)
                .with("remedy", "entries with no other replica are lost; the member is out of memory")
        case .unfinished(let handoff):
            self = LogEvent(.warn, "node.hand_over_unfinished").with("member", handoff.owner.name)
                .with("keys", handoff.keyCount).with("slots", handoff.slotCount)
                .with(
                    "remedy", "entries with no other replica are lost; raise leave_timeout or max_leave_time")
        case .troubled(let report):
            self = LogEvent(report)
        case .changed(let change):
            self = LogEvent(change)
        }
    }

    /// The line for a node that begins to serve although no seed has replied.
    package init(aloneWithSeeds seeds: [NodeAddress]) {
        self = LogEvent(.warn, "node.alone").with(
            "seeds", seeds.map { "\($0)" }.joined(separator: ",")
        ).with(
            "reason",
            "no seed replied, so this node runs as a single-node cluster; it keeps retrying and joins when "
                + "a seed replies"
        )
    }

    /// The line for a node that is in hold-down because it was declared dead too often.
    package init(heldDown member: Member) {
        self = LogEvent(.warn, "node.held_down").with("node", member.id.name).with(
            "reason",
            "this node was declared dead several times; it owns no slots until it has been stable for a while"
        )
    }

    /// The key by which repetitions of an event are suppressed, or `nil` if every occurrence is logged.
    static func repeatedKind(of reported: NodeEvent) -> String? {
        switch reported {
        case .refused(let stranger):
            // The key omits the port, which differs for each connection.
            return "refused \(reason(of: stranger.refusal)) \(stranger.remoteAddress?.host ?? "")"
        case .troubled(let report):
            switch report.trouble {
            case .refusedByPeer(let notice):
                return "refused by peer \(reason(of: notice.refusal)) \(report.address)"
            case .refusedPeer(let refusal):
                return "refused peer \(reason(of: refusal)) \(report.address)"
            case .damaged:
                return "damaged \(report.address)"
            }
        case .distrusted(let peer):
            return repeatedKind(of: peer)
        case .foreign(let peer):
            return "foreign \(peer.address)"
        case .crowded(let address):
            return "crowded \(address?.host ?? "")"
        case .notAccepted:
            return "not accepted"
        case .started, .clockCorrected, .keptOut, .misaddressed, .ready, .changed, .traced, .unfinished,
            .lacksCopies, .snapshot, .failed:
            return nil
        }
    }

    private init(_ report: LinkReport) {
        switch report.trouble {
        case .refusedByPeer(let notice):
            let reason = Self.reason(of: notice.refusal)
            var event = LogEvent(.warn, "link.refused_by_peer").with("reason", reason)
                .with("address", report.address).with("cluster", report.cluster)
            if let cluster = notice.cluster { event = event.with("peer_cluster", cluster) }
            if notice.refusal == .unsupportedVersion, let version = notice.version {
                event = event.with("protocol", Self.text(of: .current))
                    .with("peer_protocol", Self.text(of: version))
            }
            self = event.with(report.conflict)
                .with("remedy", Self.remedy(for: notice.refusal, report))
        case .refusedPeer(let refusal):
            self = LogEvent(.warn, "link.refused").with("reason", Self.reason(of: refusal))
                .with("address", report.address).with("cluster", report.cluster).with(report.conflict)
                .with("remedy", Self.remedy(for: refusal, report))
        case .damaged:
            self = LogEvent(.warn, "link.damaged").with("address", report.address)
        }
    }

    private static func text(of version: ProtocolVersion) -> String { "\(version.major).\(version.minor)" }

    /// The advice to the operator when a link to a seed or member is refused.
    private static func remedy(for refusal: LinkRefusal, _ report: LinkReport) -> String {
        let address = report.address
        return switch refusal {
        case .otherCluster:
            "not joined: give both nodes the same cluster_name, or remove \(address) from seed_addrs"
        case .unsupportedVersion:
            "not joined: \(LinkRefusal.upgradePath)"
        case .sameNode:
            "\(address) is this node itself: remove it from seed_addrs"
        case .malformedHello:
            "not joined: check that \(address) is the peer port of a gridcached"
        case .otherSettings:
            "not joined: \(remedy(for: report.conflict))"
        case .otherCertificate:
            "not joined: \(certificateRemedy)"
        }
    }

    private init(_ stranger: RefusedStranger) {
        var event = LogEvent(.warn, "link.refused").with("reason", Self.reason(of: stranger.refusal))
        if let remote = stranger.remoteAddress { event = event.with("remote", remote) }
        if let claimed = stranger.claimedIdentity {
            event = event.with("node", claimed.node.name).with("cluster", claimed.cluster)
                .with("address", claimed.address)
        }
        if stranger.refusal == .otherSettings {
            event = event.with(stranger.conflict).with("remedy", Self.remedy(for: stranger.conflict))
        }
        if stranger.refusal == .unsupportedVersion { event = event.with("remedy", LinkRefusal.upgradePath) }
        if stranger.refusal == .otherCertificate { event = event.with("remedy", Self.certificateRemedy) }
        self = event
    }

    /// The line with both values of each setting that differs.
    private func with(_ conflict: SettingsConflict?) -> LogEvent {
        var event = self
        for difference in conflict?.differences ?? [] {
            let name =
                switch difference.setting {
                case .replicaCount: "replica_count"
                case .virtualNodeCount: "virtual_nodes"
                case .maximumValueByteCount: "max_value_bytes"
                }
            event = event.with(name, difference.local).with("peer_\(name)", difference.peer)
        }
        return event
    }

    /// The advice to the operator about settings that differ; it names all candidates if `conflict` is `nil`.
    private static func remedy(for conflict: SettingsConflict?) -> String {
        let settings = conflict?.differences.map(\.setting) ?? SettingsConflict.Setting.allCases
        let names = settings.map { setting in
            switch setting {
            case .replicaCount: "replica_count"
            case .virtualNodeCount: "virtual_nodes"
            case .maximumValueByteCount: "storage.max_value_mb"
            }
        }
        return "give all members the same \(names.joined(separator: ", "))"
    }

    private init(_ change: MemberChange) {
        let level: LogLevel =
            switch change {
            case .contested: .error
            case .suspected, .died, .renewed: .warn
            case .joined, .refuted, .left, .returned, .replaced, .updated: .info
            }
        let member = change.member
        var event = LogEvent(level, "member.\(change.name)").with("member", member.id.name)
            .with("epoch", member.id.epoch).with("address", member.address)
        switch change {
        case .suspected(_, let reason), .died(_, let reason):
            event = event.with("reason", reason.name)
        case .replaced(_, let previous): event = event.with("previous_epoch", previous.epoch)
        case .renewed(_, let former):
            event = event.with("previous_epoch", former.epoch)
                .with(
                    "reason",
                    member.id.epoch == former.epoch &+ 1
                        ? "an earlier process of this node started with a clock that was ahead"
                        : "an operator has forgotten this node or one on its side, so it has discarded its entries"
                )
        case .contested(_, let claimant):
            let shared = claimant.id.hasSameName(as: member.id) ? "names" : "addresses"
            event = event.with("claimant", claimant.id.name).with("claimant_address", claimant.address)
                .with("claimant_epoch", claimant.id.epoch)
                .with("remedy", "give the two processes different \(shared)")
        case .joined, .refuted, .returned, .left, .updated: break
        }
        if member.isOnTrial { event = event.with("trial", true) }
        self = event
    }

    private static func reason(of refusal: LinkRefusal) -> String {
        switch refusal {
        case .unsupportedVersion: "unsupported_version"
        case .otherCluster: "other_cluster"
        case .sameNode: "same_node"
        case .malformedHello: "malformed_hello"
        case .otherSettings: "other_settings"
        case .otherCertificate: "other_certificate"
        }
    }
}
