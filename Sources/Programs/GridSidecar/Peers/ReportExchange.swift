import GridCollections
import GridCommands
import GridDriver
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
import GridReplication
import GridRuntime

/// Sends this node's status and subscriber counts to the other members, and receives theirs; thread-safe.
///
/// It works on the node's first loop.
final class ReportExchange: @unchecked Sendable {
    // `@unchecked Sendable`: the variables are used on the first loop only.

    /// The table of Sentinel clients' masters, whose entries travel in the reports.
    struct Assignments: Sendable {
        /// Returns the entries of these hosts, or all.
        var list: @Sendable (_ hosts: Set<String>?) -> [MasterAssignment] = { _ in [] }
        /// Runs on any thread, before the sender gets its answer.
        var merge: @Sendable ([MasterAssignment]) -> Void = { _ in }
    }

    private static let retryInterval = Duration.seconds(1)

    private let node: NodeDriver
    private let hub: ChannelHub
    private let reports: PeerReports
    private let router: MessageRouter
    private let local = Locked(ClientReport.Status())
    private let hasHeardAll = Locked(false)
    private let assignments = Locked(Assignments())
    private var queue = ReportQueue()
    private var waiters = Queue<(version: UInt64, completion: @Sendable () -> Void)>()
    private var onChange: @Sendable () -> Void = {}
    private var isSendingDue = false
    private var isRetryDue = false

    private var plane: PlaneDriver { node.planes[0] }

    /// `reports` stores the reports that arrive from the other members.
    init(of node: NodeDriver, _ hub: ChannelHub, into reports: PeerReports, _ router: MessageRouter) {
        (self.node, self.hub, self.reports, self.router) = (node, hub, reports, router)
    }

    /// The members that have reported and are not suspected, and this node.
    var statuses: [NodeID: ClientReport.Status] {
        let alive = Set(node.overview.members.lazy.filter { $0.state == .alive }.map(\.id))
        var statuses = reports.statuses.filter { alive.contains($0.key) }
        statuses[localID] = status
        return statuses
    }

    /// The members that are not suspected, and whose first report is still to come; use it on the first loop.
    var unheardMembers: [NodeID] {
        let (possible, heard) = (Set(queue.possibleListeners), reports.statuses)
        return node.overview.members.filter { $0.state == .alive }.map(\.id).filter {
            possible.contains($0) && heard[$0] == nil
        }
    }

    var status: ClientReport.Status { local.withLock { $0 } }

    /// Whether the node has joined, and has heard from the members that were there before it.
    var isInformed: Bool { hasHeardAll.withLock { $0 } }

    /// This node's current ID, which changes when the node renews its epoch.
    var localID: NodeID {
        let ownership = node.replica.ownership
        return ownership.localIndex.map { ownership.table.members[Int($0)].id } ?? node.identity.node
    }

    /// Begins to report; `onChange` runs on the first loop whenever ``statuses`` may have changed.
    func start(with status: ClientReport.Status, onChange: @escaping @Sendable () -> Void) {
        local.withLock { $0 = status }
        plane.loop.submit { self.onChange = onChange }
        node.replica.clients.observeReports { [weak self] report in
            self?.receive(report)
            return self?.router.lastCounted(for: report.sender) ?? 0
        }
        node.observeOverview { [weak self] in self?.followMembers() }
        followMembers()
    }

    /// `completion` runs on any thread, when the other members know the present numbers of subscribers of these topics.
    func announce(_ topics: [Topic], _ completion: @escaping @Sendable () -> Void = {}) {
        let isTaken = plane.loop.submit { [self] in
            queue.noteChange(of: topics)
            waiters.append((queue.version, completion))
            sendSoon()
        }
        if !isTaken { completion() }
    }

    /// What the other members had counted for this node's subscribers at the last confirmation; for the first loop only.
    var countedMessages: [DeliveryWaits.Awaited] { queue.countedMessages }

    func carry(_ table: Assignments) { assignments.withLock { $0 = table } }

    /// Announces the assignments of these hosts together with a change of this node's status.
    ///
    /// `completion` runs on any thread, when the other members know both.
    func announce(
        hosts: [String], changing change: (@Sendable (inout ClientReport.Status) -> Void)? = nil,
        _ completion: @escaping @Sendable () -> Void = {}
    ) {
        let isTaken = plane.loop.submit { [self] in
            queue.noteChange(hosts: hosts)
            waiters.append((queue.version, completion))
            sendSoon()
            guard let change else { return }
            local.withLock { change(&$0) }
            onChange()
        }
        if !isTaken { completion() }
    }

    private func receive(_ report: ClientReport) {
        if !report.assignments.isEmpty { assignments.withLock { $0 }.merge(report.assignments) }
        guard reports.receive(report) || report.asksForAll else { return }
        plane.loop.submit { [self] in
            if report.asksForAll { queue.startOver(with: report.sender) }
            sendSoon()
            onChange()
        }
    }

    private func followMembers() {
        plane.loop.submit { [self] in
            let overview = node.overview
            let live = Set(overview.members.lazy.filter(\.state.isLive).map(\.id))
            let peers = live.intersection(node.replica.ownership.peers)
            queue.setPeers(peers)
            reports.keep(peers)
            let isReady = overview.hasJoined
            if local.withLock({ exchange(&$0.isReady, with: isReady) }) != isReady { queue.noteChange() }
            sendSoon()
            onChange()
        }
    }

    private func sendSoon() {
        guard !exchange(&isSendingDue, with: true) else { return }
        plane.loop.runAtIterationEnd { [self] in
            isSendingDue = false
            send()
        }
    }

    private func send() {
        let list = assignments.withLock { $0 }.list
        for (member, report) in queue.takeDue(from: localID, status, hub, assignments: list) {
            plane.perform(.member(member, .clientReport(report))) { [self] result in
                // A failed request is treated like a timeout.
                let (answer, counted) = ((try? result.get())?.answer, (try? result.get())?.counted)
                queue.end(
                    with: member, answer == nil ? .silent : answer == .adopted ? .taken : .unwanted,
                    counted: counted)
                sendSoon()
            }
        }
        if !isInformed, status.isReady, Set(queue.listeners).isSubset(of: reports.statuses.keys) {
            hasHeardAll.withLock { $0 = true }
            onChange()
        }
        let version = queue.confirmedVersion
        while let first = waiters.elements.first, first.version <= version {
            waiters.popFirst()?.completion()
        }
        guard queue.needsRetry, !exchange(&isRetryDue, with: true) else { return }
        _ = plane.loop.schedule(after: Self.retryInterval) { [self] isDue in
            guard isDue else { return }
            isRetryDue = false
            queue.retry()
            sendSoon()
        }
    }
}
