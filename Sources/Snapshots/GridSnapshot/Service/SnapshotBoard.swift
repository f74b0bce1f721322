private import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
private import GridVersioning

/// Where a member stands with snapshots, and the way to ask the others where they do.
final class SnapshotBoard: Sendable {
    struct State: Sendable {
        var phase = SnapshotReport.Phase.starting
        var share: SnapshotReport.Share?
        var proposal: SnapshotID?
        var hasChosen = false
        var choice: SnapshotID?
        /// The placement under which the member has restored all that it owns.
        var restoredUnder: UInt64 = 0
        var closingSince: Instant?
        var isStopped = false
        var statistics = SnapshotStatistics()
    }

    /// What the hosts have answered to one question.
    struct Round: Sendable {
        let custody: SlotCustody
        /// In the order of the hosts; `nil` for one that has not answered, or takes no part.
        let reports: [SnapshotReport?]
        /// The hosts that take no part in snapshots.
        let outsiders: [NodeID]

        var answered: [SnapshotReport] { reports.compactMap { $0 } }

        /// Whether all hosts see the same placement, and their reports are like this.
        func isUnanimous(_ isSo: (SnapshotReport) -> Bool) -> Bool {
            let placement = custody.fingerprint
            return reports.allSatisfy { $0.map { $0.placement == placement && isSo($0) } ?? false }
        }
    }

    /// How long a member waits between two questions.
    static let pollInterval = Duration.milliseconds(20)

    let host: any SnapshotHost
    let configuration: SnapshotConfiguration

    private let state = Locked(State())

    init(on host: any SnapshotHost, _ configuration: SnapshotConfiguration) {
        self.host = host
        self.configuration = configuration
    }

    var current: State { state.withLock { $0 } }

    var shelf: SnapshotShelf? { configuration.store.map(SnapshotShelf.init) }

    @discardableResult
    func update<Output: Sendable>(_ change: (inout State) -> Output) -> Output {
        state.withLock { change(&$0) }
    }

    /// What this member tells the others; the placement is read within the lock, so that it belongs to the phase.
    var report: SnapshotReport {
        let (replica, wall) = (host.replica, host.now.wall)
        return update { state in
            var report = SnapshotReport(phase: state.phase)
            if let custody = SlotCustody(of: replica), replica.isSteady {
                (report.placement, report.isDelivered) = (custody.fingerprint, custody.isDelivered)
            }
            if state.phase == .restored, report.placement != state.restoredUnder { report.phase = .restoring }
            report.isSettled = replica.slots.settledCount >= replica.slots.ownedCount
            let following = state.statistics.latestID?.following ?? SnapshotID(rawValue: 0)
            report.proposal = state.proposal ?? max(SnapshotID(replica.clock.stamp(at: wall)), following)
            (report.hasChosen, report.choice) = (state.hasChosen, state.choice)
            (report.latestID, report.share) = (state.statistics.latestID, state.share)
            report.provenance = replica.snapshots.survivor == nil ? replica.snapshots.provenance : nil
            return report
        }
    }

    /// Asks all hosts; `nil` when this member is none.
    func poll(_ request: SnapshotRequest = .nothing) async -> Round? {
        var round = await ask(request)
        // What a member understands may be known only from a connection to it.
        if round?.outsiders.isEmpty == false, await host.findings(of: .custody) != nil {
            round = await ask(request)
        }
        return round
    }

    func note(latest id: SnapshotID?) {
        update { $0.statistics.latestID = [id, $0.statistics.latestID].compactMap { $0 }.max() }
    }

    /// Counts a failure, and tells it unless it repeats the last one.
    func fail(_ error: SnapshotError) {
        let isNews = update { state in
            guard !state.isStopped else { return false }
            state.statistics.failureCount += 1
            return exchange(&state.statistics.problem, with: error.description) != error.description
        }
        if isNews { host.report(.failed(error)) }
    }

    func skip(_ error: SnapshotError) {
        update { $0.statistics.damagedCount += 1 }
        host.report(.damaged(error))
    }

    private func ask(_ request: SnapshotRequest) async -> Round? {
        guard let custody = SlotCustody(of: host.replica),
            let replies = await host.findings(of: .snapshots(request.bytes))?.snapshotReplies
        else { return nil }
        let answers = custody.hosts.map { member in replies.first { $0.node == member }?.bytes }
        let reports = answers.map { $0.flatMap(SnapshotReport.init) }
        let outsiders = custody.hosts.indices.filter { answers[$0] != nil && reports[$0] == nil }
        return Round(custody: custody, reports: reports, outsiders: outsiders.map { custody.hosts[$0] })
    }
}
