import GridCommands
import GridIdentity
import GridReplication

/// The changes to this node's status and subscriber counts that have yet to be reported to each peer.
///
/// At most one report is in flight to a peer, so changes that come meanwhile share the next one. A peer that has not answered is
/// not waited for, and gets the full state again.
struct ReportQueue {
    enum Outcome {
        case taken
        /// The member serves no Redis clients. It gets no more until it asks.
        case unwanted
        case silent
    }

    private struct Peer {
        var topics: Set<Topic> = []
        /// The client hosts whose assignments have changed.
        var hosts: Set<String> = []
        var startsOver = true
        var asksForAll = true
        var isDue = true
        var latest = Outcome.taken
        /// Whether reports to the peer are suspended until ``retry()``.
        var isResting = false
        /// The ``version`` that the peer will have once it confirms the report in flight; `nil` if none is in flight.
        var sentVersion: UInt64?
        var confirmedVersion: UInt64 = 0
        /// The last message for which the peer had counted this node's subscribers when it confirmed.
        var counted: MessagePosition?
    }

    private static let maximumByteCount = 256 << 10

    /// The version of this node's state, which rises with each change.
    private(set) var version: UInt64 = 1

    private var peers: [NodeID: Peer] = [:]

    /// The latest version that all peers which accept reports have confirmed.
    var confirmedVersion: UInt64 {
        peers.values.lazy.filter { $0.latest == .taken }.map(\.confirmedVersion).min() ?? version
    }

    /// The peers that accept reports, or are assumed to until they answer; they send their own reports too.
    var listeners: [NodeID] { peers.filter { $1.latest == .taken }.map(\.key) }

    /// What those peers have counted for this node's subscribers before ``confirmedVersion``.
    var countedMessages: [DeliveryWaits.Awaited] {
        peers.compactMap { member, peer in
            guard peer.latest == .taken, let position = peer.counted else { return nil }
            return DeliveryWaits.Awaited(member: member, position: position)
        }
    }

    /// The ``listeners``, and the peers that are silent.
    var possibleListeners: [NodeID] { peers.filter { $1.latest != .unwanted }.map(\.key) }

    var needsRetry: Bool { peers.values.contains(where: \.isResting) }

    mutating func setPeers(_ members: Set<NodeID>) {
        peers = Dictionary(uniqueKeysWithValues: members.map { ($0, peers[$0] ?? Peer()) })
    }

    /// Records a change of the status, of the subscriber counts of these topics, or of the assignments of these hosts.
    mutating func noteChange(of topics: [Topic] = [], hosts: [String] = []) {
        version += 1
        for index in peers.indices where peers.values[index].latest != .unwanted {
            peers.values[index].isDue = true
            if !peers.values[index].startsOver { peers.values[index].topics.formUnion(topics) }
            if !peers.values[index].startsOver { peers.values[index].hosts.formUnion(hosts) }
        }
    }

    /// Schedules a full report for a member that has asked for one.
    mutating func startOver(with member: NodeID) {
        guard var peer = peers[member] else { return }
        (peer.startsOver, peer.isDue, peer.latest, peer.isResting) = (true, true, .taken, false)
        peers[member] = peer
    }

    mutating func retry() { for index in peers.indices { peers.values[index].isResting = false } }

    /// The reports to send now; ``end(with:_:)`` has to follow for each.
    mutating func takeDue(
        from sender: NodeID, _ status: ClientReport.Status, _ hub: ChannelHub,
        assignments: (_ hosts: Set<String>?) -> [MasterAssignment] = { _ in [] }
    )
        -> [(member: NodeID, report: ClientReport)]
    {
        let due = peers.filter { $1.isDue && $1.sentVersion == nil && !$1.isResting }.map(\.key)
        return due.compactMap { member in
            guard var peer = peers.removeValue(forKey: member) else { return nil }
            if peer.startsOver { peer.topics = hub.topics }
            var (counts, byteCount) = ([ClientReport.SubscriberCount](), 0)
            let topics = Array(peer.topics.prefix(ClientReport.maximumCount))
            for topic in topics where byteCount < Self.maximumByteCount {
                peer.topics.remove(topic)
                counts.append(topic.reporting(hub.listenerCount(of: topic)))
                byteCount += topic.name.count
            }
            var report = ClientReport(sender: sender, number: hub.makeReportNumber(), status: status)
            (report.startsOver, report.asksForAll) = (peer.startsOver, peer.asksForAll)
            (report.counts, report.isComplete) = (counts, peer.topics.isEmpty)
            report.assignments = assignments(peer.startsOver ? nil : peer.hosts)
            peer.hosts = []
            (peer.startsOver, peer.isDue) = (false, !peer.topics.isEmpty)
            peer.sentVersion = peer.isDue ? peer.confirmedVersion : version
            peers[member] = peer
            return (member, report)
        }
    }

    mutating func end(with member: NodeID, _ outcome: Outcome, counted: MessagePosition? = nil) {
        guard var peer = peers.removeValue(forKey: member) else { return }
        defer { peers[member] = peer }
        guard let sentVersion = peer.sentVersion.take() else { return }
        switch outcome {
        case .taken: (peer.confirmedVersion, peer.asksForAll, peer.counted) = (sentVersion, false, counted)
        // The peer has asked for a full report meanwhile, so it has begun to serve clients.
        case .unwanted where peer.startsOver: return
        case .unwanted: (peer.topics, peer.isDue) = ([], false)
        case .silent: (peer.topics, peer.startsOver, peer.isDue, peer.isResting) = ([], true, true, true)
        }
        peer.latest = outcome
    }
}
