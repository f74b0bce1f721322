import GridDeterminism
import GridDocument
import GridIdentity
import GridRuntime

/// What `doctor` finds in the answers about a cluster and about each of its members.
struct Diagnosis {
    struct Finding: Equatable {
        /// A stable name for programs.
        let check: String
        let problem: String
        let remedy: String
    }

    private static let maximumClockOffsetInMilliseconds = 100
    private static let certificateWarningInMilliseconds = 14 * 86_400_000
    /// The largest ratio between two capacities that still counts as even.
    private static let tolerance = 1.25
    private static let namedMemberCount = 5

    private let cluster: DocumentNode
    private let load: DocumentNode
    /// The members that have replied with their figures, and those of them that also report a program version, unlike embedded ones.
    private let members: [DocumentNode]
    private let programs: [DocumentNode]
    /// The members that own slots, grouped by zone.
    private let zones: [String: [DocumentNode]]
    private let weights: [String: Int]

    /// Takes the answers at `/v1/cluster` and `/v1/load`.
    init(cluster: DocumentNode, load: DocumentNode) {
        (self.cluster, self.load) = (cluster, load)
        let weights = Dictionary(cluster["members"].items.map { ($0["name"].text, $0["weight"].count) }) {
            $1
        }
        self.weights = weights
        members = load["members"].items.filter { $0["status"].text == "answered" }
        programs = members.filter { !$0["version"].text.isEmpty }
        zones = Dictionary(grouping: members.filter { weights[$0["name"].text] != 0 }) { $0["zone"].text }
    }

    var findings: [Finding] {
        guard !load["sync"]["is_complete"].text.isEmpty else {
            return [
                Finding(
                    check: "versions", problem: "This node is too old to ask the members.",
                    remedy: "Upgrade it, or ask another one.")
            ]
        }
        return joining + membership + differences + layout + memory + upkeep
    }

    var text: String {
        guard findings.isEmpty else {
            return findings.map { "\($0.problem)\n  \($0.remedy)" }.joined(separator: "\n\n")
        }
        let embeddedCount = members.count - programs.count
        return "Found no problem in \(members.count) \(members.count == 1 ? "member" : "members")."
            + (embeddedCount > 0
                ? " Of \(embeddedCount) embedded ones, only slots and memory were checked." : "")
    }

    var document: DocumentValue {
        let list = findings.map {
            DocumentValue.map([
                .init("check", .text($0.check)), .init("problem", .text($0.problem)),
                .init("remedy", .text($0.remedy)),
            ])
        }
        return .map([.init("members", .number(members.count)), .init("findings", .list(list))])
    }

    private var owners: [DocumentNode] { zones.sorted { $0.key < $1.key }.flatMap(\.value) }

    private var replicaCount: Int { cluster["replica_count"].count }

    /// What keeps the node that is asked, or others, from being found.
    private var joining: [Finding] {
        var findings: [Finding] = []
        if cluster["is_ready"].text == "false" {
            findings.append(
                Finding(
                    check: "ready", problem: "This node is not ready: \(cluster["obstacle"].text).",
                    remedy: "Stop no other node until it is; its log has the details."))
        }
        let seeds = cluster["unanswered_seeds"].items.map(\.text.quotedForMessage)
        if !seeds.isEmpty {
            findings.append(
                Finding(
                    check: "seeds",
                    problem: "No member has been found at the seeds \(seeds.joined(separator: ", ")).",
                    remedy:
                        "Start them, or correct seed_addrs; a node that runs there may serve apart from this cluster."
                ))
        }
        let misaddressed = Set(
            members.filter { $0["is_address_wrong"].text == "true" }.map { $0["name"].text })
        return findings + loopbackAddresses
            + cluster["members"].items.filter { misaddressed.contains($0["name"].text) }.map {
                Finding(
                    check: "addresses",
                    problem:
                        "\($0["name"].text.quotedForMessage) cannot reach itself at its address \($0["address"].text.quotedForMessage).",
                    remedy:
                        "Set its local_address to an address of its host; clients that are sent there fail.")
            }
    }

    /// Such a member reaches itself, and the others answer on its connections, so only clients notice.
    private var loopbackAddresses: [Finding] {
        let live = cluster["members"].items.filter { $0["state"].text == "alive" }
        let local = live.filter { NodeAddress($0["address"].text)?.isLoopback == true }
        return Self.finding(
            "addresses", "At a loopback address, unlike the other members",
            local.count < live.count ? local : [],
            "Set their local_address to an address that other hosts reach; clients that are sent there fail.")
    }

    private var membership: [Finding] {
        let (all, asked) = (cluster["members"].items, load["members"].items)
        let absent =
            Self.finding(
                "members", "Dead", all.filter { $0["state"].text == "dead" },
                "Restart them. Run 'gridctl forget NAME' only for one that is gone for good, and not just cut off."
            )
            + Self.finding(
                "members", "Quarantined after repeated failures",
                all.filter { $0["state"].text == "alive" && $0["is_on_trial"].text == "true" },
                "Find the cause in their logs.")
            + Self.finding(
                "members", "No reply from", asked.filter { $0["status"].text == "silent" },
                "Check their hosts and the network; nothing else was checked for them.")
        guard absent.isEmpty, load["sync"]["is_new"].text != "true",
            let obstacle = load["sync"]["obstacles"].items.first
        else { return absent }
        return [
            Finding(
                check: "sync", problem: "Some keys may lack a replica: \(obstacle.text).",
                remedy: "Stop no node until 'gridctl status' shows all slots as synced.")
        ]
    }

    private var differences: [Finding] {
        func difference(
            _ check: String, _ subject: String, _ remedy: String, _ value: (DocumentNode) -> String?
        ) -> Finding? {
            let groups = Dictionary(grouping: programs.filter { value($0) != nil }) { value($0) ?? "" }
            guard groups.count > 1 else { return nil }
            let parts = groups.sorted { $0.key < $1.key }.map {
                "\($0.key.quotedForMessage) on \(Self.names($0.value))"
            }
            return Finding(
                check: check, problem: "\(subject) differs: \(parts.joined(separator: "; ")).", remedy: remedy
            )
        }
        func settings(of member: DocumentNode) -> [DocumentField] {
            if case .map(let fields) = member["settings"].content { fields } else { [] }
        }
        let versions = difference("versions", "The version", "Finish the upgrade.") { $0["version"].text }
        let names = Set(programs.flatMap(settings).map(\.key)).sorted()
        return [versions].compactMap(\.self)
            + names.compactMap { name in
                difference(
                    "settings", "The setting \(name.clippedForMessage)", "Give all members the same value."
                ) { member in
                    settings(of: member).first { $0.key == name }?.value.text
                }
            }
    }

    private var layout: [Finding] {
        guard zones.count > 1 else { return weighting(of: owners) }
        let unzoned = Self.finding(
            "zones", "Without a zone", zones[""] ?? [],
            "Set zone; until then they count as a zone of their own.")
        let ordered = zones.sorted { $0.key < $1.key }
        let sizes = ordered.map { Self.sum("memory_limit_bytes", of: $0.value) }
        guard unzoned.isEmpty, Self.areUneven(sizes) else {
            return unzoned + ordered.flatMap { weighting(of: $0.value) }
        }
        let parts = zip(ordered, sizes).map { "\($0.key.quotedForMessage) has \(Int($1) >> 20) MiB" }
        return [
            Finding(
                check: "zones", problem: "The zones are uneven: \(parts.joined(separator: ", ")).",
                remedy:
                    "Replicas are spread over the zones, so the smallest evicts first. Give each as much memory."
            )
        ]
    }

    /// Finds members with too little memory for their weight, since slots are assigned in proportion to weight.
    private func weighting(of members: [DocumentNode]) -> [Finding] {
        let shares = members.map {
            Double($0["memory_limit_bytes"].count) / Double(weights[$0["name"].text] ?? 1)
        }
        guard Self.areUneven(shares) else { return [] }
        return Self.finding(
            "memory", "Less memory for their weight than others",
            zip(members, shares).filter { $1 == shares.min() }.map(\.0),
            "They evict first. Raise their storage.max_memory_mb, or set weight in proportion to the memory.")
    }

    private var memory: [Finding] {
        let refusing = Self.finding(
            "memory", "Unable to take over from a member that leaves or fails",
            members.filter { $0["can_take_over"].text == "false" },
            "Their eviction policy keeps what they hold. Raise storage.max_memory_mb, or add a node.")
        let (used, limit) = (
            Self.sum("memory_used_bytes", of: owners), Self.sum("memory_limit_bytes", of: owners)
        )
        let largest = Double(owners.map { $0["memory_limit_bytes"].count }.max() ?? 0)
        // A cache that evicts anyway is meant to be full.
        guard refusing.isEmpty, owners.count > replicaCount, load["total"]["evictions"].count == 0,
            used > limit - largest
        else { return refusing }
        return [
            Finding(
                check: "memory",
                problem:
                    "Losing a node would evict entries: \(Int(used) >> 20) MiB are in use, and \(Int(limit - largest) >> 20) MiB would remain.",
                remedy: "Raise storage.max_memory_mb, or add a node.")
        ]
    }

    private var upkeep: [Finding] {
        let late = programs.filter {
            $0["leave_limit_seconds"].count > 0
                && $0["estimated_leave_seconds"].count > $0["leave_limit_seconds"].count
        }
        let leaveSeconds = late.map { $0["estimated_leave_seconds"].count }.max() ?? 0
        let skewed = programs.filter {
            abs($0["clock_offset_ms"].count) > Self.maximumClockOffsetInMilliseconds
        }
        let offset = skewed.map { abs($0["clock_offset_ms"].count) }.max() ?? 0
        let end = load["now_ms"].count + Self.certificateWarningInMilliseconds
        let expiring = programs.filter { (1..<max(1, end)).contains($0["certificate_expires_at_ms"].count) }
        let expiry = WallTime(
            milliseconds: UInt64(expiring.map { $0["certificate_expires_at_ms"].count }.min() ?? 0))
        return Self.finding(
            "leave", "Too little time for a handoff of about \(leaveSeconds) s", late,
            "Raise max_leave_time or leave_timeout, and the grace period of the service manager.")
            + Self.finding(
                "clocks", "Up to \(offset) ms off the clock of \(cluster["node"].text.quotedForMessage)",
                skewed,
                "Repair time synchronisation; writes are ordered by the clocks.")
            + Self.finding(
                "certificates",
                "A certificate with less than 14 days left (the first until \(expiry.timestamp))", expiring,
                "Renew it, and send SIGHUP; the log event certificate.expiring names the port.")
            + Self.finding(
                "snapshots", "Unable to save snapshots",
                programs.filter { $0["is_snapshot_failing"].text == "true" },
                "'gridctl snapshot status' at their address gives the reason.")
    }

    /// One finding for all of `members`; none without any.
    private static func finding(
        _ check: String, _ problem: String, _ members: [DocumentNode], _ remedy: String
    ) -> [Finding] {
        members.isEmpty
            ? [] : [Finding(check: check, problem: "\(problem): \(names(members)).", remedy: remedy)]
    }

    private static func names(_ members: [DocumentNode]) -> String {
        members.prefix(namedMemberCount).map { $0["name"].text.quotedForMessage }.joined(separator: ", ")
            + (members.count > namedMemberCount ? " and \(members.count - namedMemberCount) more" : "")
    }

    private static func sum(_ field: String, of members: [DocumentNode]) -> Double {
        members.reduce(0) { $0 + Double($1[field].count) }
    }

    private static func areUneven(_ sizes: [Double]) -> Bool {
        (sizes.max() ?? 0) > (sizes.min() ?? 0) * tolerance
    }
}
