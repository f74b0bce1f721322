import GridCollections
import GridCommands
import GridIdentity
import GridNode
import GridReplication

/// The status and subscriber counts that the other members have reported; thread-safe.
final class PeerReports: Sendable {
    private struct Record {
        var number: UInt64
        var status: ClientReport.Status
        var counts: [Topic: Int] = [:]
        /// Whether the reports go back to one that started over.
        var hasStart = false
        /// Whether `counts` has every topic.
        var isComplete = false
    }

    /// The subscribers of each topic, by their members.
    private struct Totals {
        var channels: [Topic: [NodeID: Int]] = [:]
        var patterns: [GlobPattern: [NodeID: Int]] = [:]

        mutating func set(_ count: Int, of topic: Topic, at member: NodeID) {
            func update(_ counts: inout [NodeID: Int]?) {
                var changed = counts.take() ?? [:]
                changed[member] = count > 0 ? count : nil
                if !changed.isEmpty { counts = changed }
            }
            if topic.kind == .pattern {
                update(&patterns[GlobPattern(topic.name)])
            } else {
                update(&channels[topic])
            }
        }

        mutating func remove(_ counts: [Topic: Int], of member: NodeID) {
            for topic in counts.keys { set(0, of: topic, at: member) }
        }
    }

    private struct State {
        var records: [NodeID: Record] = [:]
        var totals = Totals()
        var revision: UInt64 = 0
    }

    private let state = Locked(State())

    /// Applies a report unless it is outdated; returns whether the status of the sender has changed.
    func receive(_ report: ClientReport) -> Bool {
        state.withLock { state in
            guard state.records[report.sender]?.number ?? 0 < report.number else { return false }
            let former = state.records[report.sender]?.status
            let wasComplete = state.records[report.sender]?.isComplete
            let hasStart = report.startsOver || state.records[report.sender]?.hasStart == true
            var counts = state.records.removeValue(forKey: report.sender)?.counts ?? [:]
            if report.startsOver { state.totals.remove(exchange(&counts, with: [:]), of: report.sender) }
            for entry in report.counts {
                guard let topic = Topic(entry) else { continue }
                state.totals.set(entry.count, of: topic, at: report.sender)
                counts[topic] = entry.count > 0 ? entry.count : nil
            }
            let isComplete = hasStart && report.isComplete
            if isComplete != wasComplete { state.revision += 1 }
            state.records[report.sender] = Record(
                number: report.number, status: report.status, counts: counts, hasStart: hasStart,
                isComplete: isComplete)
            return former != report.status
        }
    }

    /// Drops the reports of all members that are not in `members`.
    func keep(_ members: Set<NodeID>) {
        state.withLock { state in
            for member in state.records.keys where !members.contains(member) {
                state.totals.remove(state.records.removeValue(forKey: member)?.counts ?? [:], of: member)
                state.revision += 1
            }
        }
    }

    var statuses: [NodeID: ClientReport.Status] { state.withLock { $0.records.mapValues(\.status) } }

    /// The members of which every subscriber is known.
    var completeMembers: [NodeID] { state.withLock { $0.records.compactMap { $1.isComplete ? $0 : nil } } }

    /// Rises whenever ``completeMembers`` changes.
    var revision: UInt64 { state.withLock { $0.revision } }

    /// How many times the other members would deliver a message to the channel, and which of them.
    func countReceivers(of channel: Topic) -> (count: Int, peers: [Recipients.Peer]) {
        state.withLock { state in
            var counts = state.totals.channels[channel] ?? [:]
            let name = channel.name
            for (pattern, more) in state.totals.patterns
            where channel.kind == .channel && pattern.matches(name.span) {
                counts.merge(more, uniquingKeysWith: +)
            }
            let peers = counts.keys.map { Recipients.Peer($0, reportNumber: state.records[$0]?.number ?? 0) }
            return (counts.values.reduce(0, +), peers)
        }
    }

    func listenerCount(of channel: Topic) -> Int {
        state.withLock { $0.totals.channels[channel]?.values.reduce(0, +) ?? 0 }
    }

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
