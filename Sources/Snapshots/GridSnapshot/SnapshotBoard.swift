private import GridCollections
import GridDeterminism
import GridIdentity
private import GridLink
import GridNode
import GridReplication
import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// The snapshot state that a member's tasks share, and the polls that fetch the state of the other members.
///
/// In this module, *hosts* are the members that own slots.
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
        /// Why the directory of members could not be used the last time.
        var directoryProblem: SnapshotError?
        var isRemovalFailureTold = false
        /// One for each caller that wants or coordinates a save.
        var intents: [SnapshotStanding.Intent] = []
        /// The latest snapshot that had begun when a background save was requested, and so may lack the caller's writes.
        var outdatedID: SnapshotID?
        var statistics = SnapshotStatistics()

        /// Whether the store belongs to a later release, and is left alone.
        var isForeign: Bool { directoryProblem?.kind == .newerFormat }

        /// Whether the store has worked lately, or was only overloaded.
        var isStoreUsable: Bool { directoryProblem?.isTransient ?? true }

        /// Returns `false` when another caller has this intent, or a higher one.
        mutating func take(_ intent: SnapshotStanding.Intent) -> Bool {
            guard intents.allSatisfy({ $0 < intent }) else { return false }
            intents.append(intent)
            return true
        }

        mutating func withdraw(_ intent: SnapshotStanding.Intent) {
            if let index = intents.firstIndex(of: intent) { intents.remove(at: index) }
        }
    }

    /// The hosts' answers to one poll.
    struct Round: Sendable {
        let syncStatus: SlotSyncStatus
        /// In the order of the hosts; `nil` for one that has not answered, or takes no part.
        let reports: [SnapshotReport?]
        /// The hosts that take no part in snapshots.
        let outsiders: [NodeID]

        var answered: [SnapshotReport] { reports.compactMap { $0 } }

        var intent: SnapshotStanding.Intent { answered.map(\.standing.intent).max() ?? .none }

        /// The base, if it is saved and all hosts have recorded the changes since.
        var base: BaseSnapshot? {
            let bases = reports.map { $0?.standing.base }
            guard let base = bases.first ?? nil, bases.allSatisfy({ $0?.id == base.id }) else { return nil }
            return bases.contains { $0?.isSaved == true } ? base : nil
        }

        /// Whether all hosts have answered, see the same placement, and satisfy `isSo`.
        func isUnanimous(_ isSo: (SnapshotReport) -> Bool) -> Bool {
            let placement = syncStatus.fingerprint
            return reports.allSatisfy { $0.map { $0.placement == placement && isSo($0) } ?? false }
        }
    }

    /// How long a member waits between two polls.
    static let pollInterval = Duration.milliseconds(20)
    /// How often a member checks whether something is due.
    static let tick = Duration.milliseconds(250)
    /// How long `insist` retries a failing store.
    private static let storeTimeout = Duration.seconds(30)
    /// The shorter retry time for a change record, which a member also writes while it shuts down.
    private static let recordTimeout = Duration.seconds(5)

    let host: any SnapshotHost
    let configuration: SnapshotConfiguration
    let snapshotOrigin: SnapshotOrigin

    private let state = Locked(State())

    init(on host: any SnapshotHost, _ configuration: SnapshotConfiguration) {
        self.host = host
        self.configuration = configuration
        snapshotOrigin = SnapshotOrigin(of: host.replica)
    }

    var current: State { state.withLock { $0 } }

    var shelf: SnapshotShelf? { configuration.store.map(SnapshotShelf.init) }

    var cluster: String { host.identity.cluster.rawValue }

    var isServing: Bool { state.withLock { $0.phase == .serving && !$0.isStopped } }

    /// An ID that is later than all that this member knows of.
    var nextID: SnapshotID { nextID(in: current) }

    @discardableResult
    func update<Output: Sendable>(_ change: (inout State) -> Output) -> Output {
        state.withLock { change(&$0) }
    }

    /// This member's report; the placement is read under the lock, so that it is consistent with the phase.
    var report: SnapshotReport {
        let replica = host.replica
        return update { state in
            var report = SnapshotReport(phase: state.phase)
            let syncStatus = SlotSyncStatus(of: replica)
            if let syncStatus, replica.isSteady {
                (report.placement, report.isDelivered) = (syncStatus.fingerprint, syncStatus.isDelivered)
            }
            if state.phase == .restored, report.placement != state.restoredUnder { report.phase = .restoring }
            report.isSynced = replica.slots.syncedCount >= replica.slots.ownedCount
            report.proposal = state.proposal ?? nextID(in: state)
            (report.hasChosen, report.choice) = (state.hasChosen, state.choice)
            (report.latestID, report.share) = (state.statistics.latestID, state.share)
            report.provenance = replica.snapshots.survivor == nil ? replica.snapshots.provenance : nil
            var standing = snapshotOrigin.standing(under: syncStatus)
            standing.intent = state.intents.max() ?? .none
            standing.limitInBytes = replica.store.memoryLimitInBytes
            report.standing = standing
            return report
        }
    }

    /// Asks all hosts for their reports; `nil` when this member owns no slots, or the query fails.
    func poll(_ request: SnapshotRequest = .nothing) async -> Round? {
        guard let syncStatus = SlotSyncStatus(of: host.replica),
            let replies = await host.findings(of: .snapshots(request.bytes))?.snapshotReplies
        else { return nil }
        let answers = syncStatus.hosts.map { member in replies.first { $0.node == member }?.bytes }
        let reports = answers.map { $0.flatMap(SnapshotReport.init) }
        let outsiders = syncStatus.hosts.indices.filter { answers[$0] != nil && reports[$0] == nil }
        return Round(
            syncStatus: syncStatus, reports: reports, outsiders: outsiders.map { syncStatus.hosts[$0] })
    }

    func note(latest id: SnapshotID?) {
        update { $0.statistics.latestID = [id, $0.statistics.latestID].compactMap { $0 }.max() }
    }

    /// Tells all members how many snapshots are held, and the operator if that has changed.
    func note(held: [SnapshotID]) async {
        if !held.isEmpty, held.count != current.statistics.heldCount { host.report(.held(held)) }
        _ = await poll(.noteHeld(count: held.count))
    }

    /// Writes this member's record of the keys changed since the base; `isFinal` says that the member has left.
    func publishChanges(since base: BaseSnapshot, isFinal: Bool = false) async throws(SnapshotError) {
        guard let shelf else { return }
        try await insist(until: host.now.instant + Self.recordTimeout) { [self] () throws(SnapshotError) in
            let time = isFinal ? nil : nextID
            guard let (changed, hosts) = snapshotOrigin.changes(since: base) else {
                throw SnapshotError(
                    .refused, "the changes since snapshot \(base.id) are not recorded any more")
            }
            try ChangeRecords(shelf: shelf, base: base.id).write(
                changed, of: host.replica.node, seeing: hosts, at: time)
        }
    }

    /// Runs `body` on a worker, and retries while the store is overloaded or, with `throughOutages`, unavailable.
    func insist<Output: Sendable>(
        throughOutages: Bool = false, until deadline: Instant? = nil,
        _ body: @escaping @Sendable () throws(SnapshotError) -> Output
    ) async throws(SnapshotError) -> Output {
        let end = min(host.now.instant + Self.storeTimeout, deadline ?? .distantFuture)
        var pause = Self.tick / 2
        while true {
            do {
                return try await host.attempt(body)
            } catch {
                // Only restores retry through outages, and a member that is shutting down no longer needs its restore.
                guard error.isTransient || throughOutages && error.kind == .unavailable,
                    host.now.instant < end,
                    current.closingSince == nil || !throughOutages
                else { throw error }
            }
            await host.sleep(for: pause)
            pause = min(pause * 2, Self.tick * 8)
        }
    }

    /// Counts a failure, and reports it unless it repeats the last one.
    func fail(_ error: SnapshotError) {
        let isNew = update { state in
            guard !state.isStopped else { return false }
            state.statistics.failureCount += 1
            return exchange(&state.statistics.problem, with: error.description) != error.description
        }
        if isNew { host.report(.failed(error)) }
    }

    /// Clears the recorded problem if it is `error`, because the failed operation has now succeeded.
    func recover(from error: SnapshotError?) {
        update { if $0.statistics.problem == error?.description { $0.statistics.problem = nil } }
    }

    func skip(_ error: SnapshotError) {
        update { $0.statistics.damagedCount += 1 }
        host.report(.damaged(error))
    }

    private func nextID(in state: State) -> SnapshotID {
        let (replica, known) = (host.replica, [state.statistics.latestID, state.share?.id])
        var hash = StableHash()
        hash.combine(replica.node.name)
        return SnapshotID(
            after: known.compactMap { $0 }.max(), at: replica.clock.stamp(at: host.now.wall).wall,
            ofCluster: cluster, writer: hash.value)
    }
}
