import GridDeterminism
import GridDocument
import GridRuntime

/// Formats a node's responses as text for people.
enum NodeReport {
    private static let slotCount = 16_384

    /// The output of `gridctl status`; `load` is the response of `/v1/load`, which covers all members.
    static func status(of cluster: DocumentNode, _ load: DocumentNode, hasColours: Bool = false) -> String {
        let members = cluster["members"].items
        let live = members.count { ["alive", "suspected"].contains($0["state"].text) }
        let obstacle = cluster["obstacle"].text
        let isHeldDown = cluster["is_held_down"].text == "true"
        let readiness =
            isHeldDown
            ? "yes, but declared dead too often: it owns no slots until it has been stable for a while"
            : "yes"
        let statistics = load["total"]
        let reads = statistics["hits"].count + statistics["misses"].count
        let (used, limit) = (statistics["memory_used_bytes"].count, statistics["memory_limit_bytes"].count)
        return """
            Cluster   \(cluster["cluster"].text), seen from \(cluster["node"].text)
            Ready     \(obstacle.isEmpty ? readiness : "no: \(obstacle)")
            Members   \(live) of \(members.count) live
            Slots     \(sync(load["sync"]))
            Entries   \(statistics["entries"].count), with replicas
            Memory    \(used >> 20) of \(limit >> 20) MiB
            Hits      \(percent(statistics["hits"].count, of: reads)) of \(reads) reads

            \(self.members(of: cluster).text(hasColours: hasColours))
            """
    }

    /// The sync state of the slots, which shows all of them as synced only if every key has all its replicas.
    private static func sync(_ report: DocumentNode) -> String {
        let (owned, synced) = (report["owned_slots"].count, report["synced_slots"].count)
        let progress = "\(synced) of \(owned) slot replicas synced"
        guard report["is_complete"].text != "true" else {
            let (count, wanted) = (report["replicas"].count, report["replica_count"].count)
            return progress + (count < wanted ? "; each key has \(count) of \(wanted) replicas" : "")
        }
        let obstacles = report["obstacles"].items.map(\.text)
        guard let first = obstacles.first else {
            return "unknown: this node is too old to tell for the cluster"
        }
        return (synced < owned ? "\(progress): " : "not complete: ") + first
            + (obstacles.count > 1 ? ", and \(obstacles.count - 1) more" : "")
    }

    static func snapshots(of state: DocumentNode) -> String {
        let (restored, latest) = (state["restored_id"].text, state["latest_id"].text)
        let progress = state["is_restoring"].text == "true" ? "\(state["restore_percent"].count) %" : "done"
        let time = WallTime(milliseconds: UInt64(clamping: state["latest_at_ms"].count)).timestamp
        // Quote the message, because it may contain arbitrary text from a path or an S3 server.
        let problem =
            state["problem"].text.isEmpty ? "none" : DocumentValue.text(state["problem"].text).jsonLine
        return """
            Restore   \(restored.isEmpty ? "none" : "\(restored), \(progress), \(state["restored_entries"].count) entries")
            Damaged   \(state["damaged_objects"].count) objects skipped
            Latest    \(latest.isEmpty ? "none" : "\(latest) of \(time)")
            Held      \(state["held"].count) snapshots
            Saving    \(state["is_saving"].text == "true" ? "yes" : "no")
            Problem   \(problem)
            """
    }

    static func members(of cluster: DocumentNode) -> TextTable {
        var table = TextTable("Name", "State", "Address", "Zone", "Weight", "Share")
        for member in cluster["members"].items {
            let isOnTrial = member["state"].text == "alive" && member["is_on_trial"].text == "true"
            let state = isOnTrial ? "quarantined" : member["state"].text
            table.append(
                member["name"].text, state, member["address"].text, member["zone"].text.orDash,
                member["weight"].text, percent(member["owned_slots"].count, of: slotCount))
        }
        return table
    }

    static func ring(of cluster: DocumentNode) -> String {
        var table = TextTable("Name", "Zone", "Primary", "Slots", "Share")
        for member in cluster["members"].items where member["owned_slots"].count > 0 {
            table.append(
                member["name"].text, member["zone"].text.orDash,
                percent(member["primary_slots"].count, of: slotCount), member["owned_slots"].text,
                percent(member["owned_slots"].count, of: slotCount))
        }
        return table.text()
    }

    /// Every number, and a table about replication.
    static func statistics(of statistics: DocumentNode) -> String {
        var numbers = TextTable("Name", "Value")
        if case .map(let fields) = statistics.content {
            for field in fields where !field.value.text.isEmpty {
                numbers.append(field.key, field.value.text)
            }
        }
        var peers = TextTable("Peer", "Lag p50 (s)", "Lag p99 (s)", "Lag max (s)", "Queued")
        for peer in statistics["replication"].items {
            peers.append(
                peer["peer"].text, peer["median_lag_seconds"].text, peer["high_lag_seconds"].text,
                peer["greatest_lag_seconds"].text, peer["waiting"].text)
        }
        return numbers.text() + "\n\n" + peers.text()
    }

    /// Whether a node can be stopped, and what is in the way.
    static func safety(of report: DocumentNode) -> String {
        let name = report["node"].text.quotedForMessage
        guard report["is_safe"].text == "true" else {
            return report["obstacles"].items.map { "not safe to stop \(name): \($0.text)" }.joined(
                separator: "\n")
        }
        let (members, copies) = (report["remaining_members"].count, report["remaining_copies"].count)
        let seconds = report["estimated_leave_seconds"].count
        return "safe to stop \(name): \(members) other members keep \(copies) replicas of each key"
            + (seconds > 0 ? "\nthe handoff will take about \(seconds) s" : "")
    }

    static func hotKeys(of statistics: DocumentNode, limit: Int = .max) -> String {
        var table = TextTable("Reads", "Key", "Sampled")
        for key in statistics["hot_keys"].items.prefix(limit) {
            let size = key["sample_size"].count
            table.append(
                percent(key["share_per_thousand"].count, of: 1_000),
                key["key"].text.quotedForMessage
                    + (key["database"].count > 0 ? " in database \(key["database"].count)" : ""),
                "\(key["sampled_reads"].count) of \(size)")
        }
        return table.text()
    }

    static func explanation(
        of key: String, _ report: DocumentNode, hasColours: Bool = false
    ) -> String {
        var table = TextTable("Owner", "State", "Zone", "Holds", "Version", "Bytes", "Expires in")
        for owner in report["owners"].items {
            let hasValue = isLive(owner["holds"].text)
            let timeToLive = owner["ttl_seconds"].text
            table.append(
                owner["name"].text, owner["state"].text, owner["zone"].text.orDash, owner["holds"].text,
                owner["version"].text.orDash,
                owner["holds"].text == "value" ? owner["value_bytes"].text : "-",
                hasValue ? (timeToLive.isEmpty ? "never" : "\(timeToLive) s") : "-")
        }
        return
            "\(key.quotedForMessage) is in slot \(report["slot"].text): \(verdict(on: report["owners"].items))\n\n"
            + table.text(hasColours: hasColours)
    }

    private static func isLive(_ holding: String) -> Bool { holding == "value" || holding == "collection" }

    /// Summarises what the owners hold of a key, in one phrase.
    private static func verdict(on owners: [DocumentNode]) -> String {
        let versions = Set(owners.map { $0["version"].text }.filter { !$0.isEmpty })
        let holds = owners.map { $0["holds"].text }
        if owners.isEmpty { return "the node has not joined a cluster yet" }
        if !holds.contains(where: isLive) {
            if holds.contains("removed") { return "it was deleted, or has expired" }
            return holds.contains("unknown")
                ? "no responding owner has a value"
                : "no owner has it; it was never stored, was evicted, or was removed and its "
                    + "tombstone is gone"
        }
        if versions.count > 1 {
            return "the owners hold different versions; they will converge on the newest"
        }
        return holds.allSatisfy(isLive)
            ? "all owners hold the same version" : "not every owner holds it yet"
    }

    static func percent(_ part: Int, of whole: Int) -> String {
        let tenths = whole == 0 ? 0 : (part * 1_000 + whole / 2) / whole
        return "\(tenths / 10).\(tenths % 10) %"
    }
}

extension String {
    /// The text, or a dash where there is none.
    fileprivate var orDash: String { isEmpty ? "-" : self }
}
