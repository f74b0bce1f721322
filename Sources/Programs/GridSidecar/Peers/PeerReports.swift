import GridCollections
import GridCommands
import GridIdentity
import GridReplication

/// The status and subscriber counts that the other members have reported; thread-safe.
final class PeerReports: Sendable {
    private struct Record {
        var number: UInt64
        var status: ClientReport.Status
        var counts: [Topic: Int] = [:]
    }

    /// The subscribers of all other members together.
    private struct Totals {
        var channels: [Topic: Int] = [:]
        var patterns: [GlobPattern: Int] = [:]

        mutating func add(_ difference: Int, to topic: Topic) {
            func sum(_ count: Int?) -> Int? {
                (count ?? 0) + difference > 0 ? (count ?? 0) + difference : nil
            }
            guard topic.kind == .pattern else { return channels[topic] = sum(channels[topic]) }
            let pattern = GlobPattern(topic.name)
            patterns[pattern] = sum(patterns[pattern])
        }

        mutating func remove(_ counts: [Topic: Int]) {
            for (topic, count) in counts { add(-count, to: topic) }
        }
    }

    private struct State {
        var records: [NodeID: Record] = [:]
        var totals = Totals()
    }

    private let state = Locked(State())

    /// Applies a report unless it is outdated; returns whether the status of the sender has changed.
    func receive(_ report: ClientReport) -> Bool {
        state.withLock { state in
            guard state.records[report.sender]?.number ?? 0 < report.number else { return false }
            let former = state.records[report.sender]?.status
            var counts = state.records.removeValue(forKey: report.sender)?.counts ?? [:]
            if report.startsOver { state.totals.remove(exchange(&counts, with: [:])) }
            for entry in report.counts {
                guard let topic = Topic(entry) else { continue }
                state.totals.add(entry.count - (counts[topic] ?? 0), to: topic)
                counts[topic] = entry.count > 0 ? entry.count : nil
            }
            state.records[report.sender] = Record(
                number: report.number, status: report.status, counts: counts)
            return former != report.status
        }
    }

    /// Drops the reports of all members that are not in `members`.
    func keep(_ members: Set<NodeID>) {
        state.withLock { state in
            for member in state.records.keys where !members.contains(member) {
                state.totals.remove(state.records.removeValue(forKey: member)?.counts ?? [:])
            }
        }
    }

    var statuses: [NodeID: ClientReport.Status] { state.withLock { $0.records.mapValues(\.status) } }

    /// How many times the other members would deliver a message to the channel.
    func receiverCount(of channel: Topic) -> Int {
        state.withLock { state in
            var count = state.totals.channels[channel] ?? 0
            guard channel.kind == .channel else { return count }
            let name = channel.name
            for (pattern, more) in state.totals.patterns where pattern.matches(name.span) { count += more }
            return count
        }
    }

    func listenerCount(of channel: Topic) -> Int { state.withLock { $0.totals.channels[channel] ?? 0 } }

    /// The channels or patterns of a kind that have a subscriber at another member.
    func names(_ kind: Topic.Kind) -> [[UInt8]] {
        state.withLock { state in
            kind == .pattern
                ? state.totals.patterns.keys.map(\.bytes)
                : state.totals.channels.keys.filter { $0.kind == kind }.map(\.name)
        }
    }
}

extension Topic {
    private static let kinds: [Kind] = [.channel, .pattern, .shardChannel]

    /// `nil` for a kind of a newer release.
    fileprivate init?(_ entry: ClientReport.SubscriberCount) {
        guard entry.kind < Self.kinds.count else { return nil }
        self.init(Self.kinds[Int(entry.kind)], entry.name)
    }

    func reporting(_ count: Int) -> ClientReport.SubscriberCount {
        ClientReport.SubscriberCount(
            kind: UInt8(Self.kinds.firstIndex(of: kind) ?? 0), name: name, count: count)
    }
}
