import GridDeterminism
import GridIdentity
import GridNode
import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// Decides whether a new member restores, and lets it serve when that is over.
///
/// Only a cluster in which no member has served a client restores, so a restore cannot undo a change. Every member refuses
/// clients until all have restored their slots under the same placement. A member that finds another one serving restores
/// nothing.
struct StartupRestore {
    /// How long a member waits for further members, if there are fewer than saved the snapshot.
    private static let gatheringTime = Duration.seconds(2)
    /// How long members may disagree on the placement, or be silent, before this one serves anyway.
    private static let timeout = Duration.seconds(30)
    /// A member that started this much earlier than all restoring members counts as a survivor of an earlier cluster.
    ///
    /// So does one that started before all of them and before the snapshot's last timestamp. The window allows for members that
    /// were started together but found each other late.
    private static let startWindow = Duration.seconds(10)

    private let board: SnapshotBoard
    private var restore: Restore?
    /// Whether it has tried to take the snapshot that others have chosen.
    private var hasFollowed = false
    private var restored = SlotSet()
    private var placement: (fingerprint: UInt64, since: Instant)?
    private var progressedAt: Instant

    private var host: any SnapshotHost { board.host }
    private var hooks: SnapshotHooks { host.replica.snapshots }
    private var hasChosen: Bool { board.current.hasChosen }

    /// A value that changes with every step of this member; after a step, the member polls again without a pause.
    private var progress: (SnapshotReport.Phase, hasChosen: Bool, slotCount: Int) {
        (board.current.phase, hasChosen, restored.count)
    }

    init(_ board: SnapshotBoard) {
        self.board = board
        progressedAt = board.host.now.instant
    }

    /// Returns when the member may serve, or is shutting down.
    mutating func carryOut() async {
        while board.current.closingSince == nil, !board.current.isStopped {
            let former = progress
            if let round = await board.poll(), await isOver(after: round) {
                restore?.finish()
                return
            }
            if progress == former { await host.sleep(for: SnapshotBoard.pollInterval) }
        }
    }

    private mutating func isOver(after round: SnapshotBoard.Round) async -> Bool {
        let (now, reports) = (host.now.instant, round.answered)
        if placement?.fingerprint != round.syncStatus.fingerprint {
            (placement, progressedAt) = ((round.syncStatus.fingerprint, now), now)
        }
        board.note(latest: reports.compactMap(\.latestID).max())
        if !round.outsiders.isEmpty || hooks.survivor != nil
            || reports.contains(where: { (.serving ... .closing).contains($0.phase) })
        {
            if restore == nil { hooks.provenance = reports.lazy.compactMap(\.provenance).first }
            if !hasChosen { host.report(.notRestored(reason: Self.reason(forIgnoring: round))) }
            return join(round)
        }
        // A cluster that is saving will be gone soon.
        if reports.contains(where: { $0.phase == .restoring || $0.phase > .closing }) { progressedAt = now }
        guard round.isUnanimous({ $0.phase < .serving }) else {
            guard now.elapsed(since: progressedAt) >= Self.timeout else { return false }
            if !hasChosen {
                host.report(
                    .notRestored(reason: "the members do not all answer, or disagree on who takes part"))
            }
            return join(round)
        }
        // A wait for further members is no disagreement, however long it takes.
        progressedAt = now
        guard await isAgreed(in: reports) else { return false }
        let missing = round.syncStatus.ownedSlots.subtracting(restored)
        guard let restore, !missing.isEmpty else {
            board.snapshotOrigin.descend(
                from: restore?.parent, mayLack: restore?.hasLackedRoom ?? false, among: [])
            board.update { ($0.phase, $0.restoredUnder) = (.restored, round.syncStatus.fingerprint) }
            return round.isUnanimous { $0.phase == .restored } && found(round)
        }
        guard mayBegin(restore, in: round, at: now) else { return false }
        if restored.isEmpty, !begin(restore, among: round.syncStatus.hosts) { return false }
        board.update { $0.phase = .restoring }
        restored.formUnion(await restore.read(missing))
        progressedAt = host.now.instant
        return false
    }

    /// Whether all members have chosen; if they disagree on whether a snapshot is too old, all of them take it.
    private mutating func isAgreed(in reports: [SnapshotReport]) async -> Bool {
        let favourite = reports.compactMap(\.choice).max()
        guard
            !hasChosen
                || favourite != board.current.choice && restored.isEmpty
                    && !exchange(&hasFollowed, with: true)
        else {
            return reports.allSatisfy(\.hasChosen)
        }
        restore = await SnapshotChoice(board).restore(preferring: favourite)
        board.update { [id = restore?.snapshot.id] in ($0.hasChosen, $0.choice) = (true, id) }
        return false
    }

    /// Waits for the expected members, because a member that begins alone reads all slots and may lack the memory for them.
    private func mayBegin(_ restore: Restore, in round: SnapshotBoard.Round, at now: Instant) -> Bool {
        guard restored.isEmpty, round.answered.allSatisfy({ $0.phase == .starting }) else { return true }
        let isGathered =
            round.syncStatus.hosts.count >= restore.snapshot.memberCount
            || now.elapsed(since: placement?.since ?? now) >= Self.gatheringTime
        return isGathered && round.syncStatus.memberCount >= board.configuration.minimumMemberCount
    }

    private mutating func begin(_ restore: Restore, among hosts: [NodeID]) -> Bool {
        let manifest = restore.snapshot.manifest
        guard
            host.replica.adopt(
                manifest.flushFences, manifest.tagFences, endingAt: manifest.end, at: host.now.wall)
        else {
            board.fail(
                SnapshotError(
                    .refused,
                    "snapshot \(manifest.id) is ahead of this member's clock; correct the clock, and start again"
                ))
            self.restore = nil
            return false
        }
        let first = WallTime(milliseconds: hosts.map(\.epoch).min() ?? 0)
        let bound = min(first, max(first - Self.startWindow, manifest.endTime))
        hooks.provenance = SnapshotHooks.Provenance(end: manifest.endTime, firstEpoch: bound.milliseconds)
        host.replica.changedKeys.record(since: manifest.end)
        // A store records the timestamps that it evicts only when it keeps digests, and a refill needs those timestamps.
        if hosts.count < restore.snapshot.memberCount {
            _ = host.replica.store.prepareDigests(at: host.now.wall)
        }
        return true
    }

    /// Starts to serve without completing a restore, and adopts the parent and base of the members that serve already.
    private func join(_ round: SnapshotBoard.Round) -> Bool {
        let serving = round.answered.filter { $0.phase >= .serving }
        return open(ifPlacedAs: nil) {
            let mayLack = serving.contains { $0.standing.mayLack }
            board.snapshotOrigin.descend(
                from: serving.compactMap(\.parent).max(), mayLack: mayLack, among: round.syncStatus.hosts)
            board.snapshotOrigin.adopt(serving.compactMap(\.standing.base).max { $0.id < $1.id })
        }
    }

    /// Starts to serve as a member of a new cluster, all of whose members have restored.
    private func found(_ round: SnapshotBoard.Round) -> Bool {
        let (syncStatus, mayLack) = (
            round.syncStatus, round.answered.contains { $0.standing.mayLack }
        )
        let whole = restore.flatMap { restore in
            round.isUnanimous { $0.parent == restore.snapshot.id } ? restore.snapshot : nil
        }
        return open(ifPlacedAs: syncStatus.fingerprint) {
            board.snapshotOrigin.descend(from: whole?.id, mayLack: mayLack, among: syncStatus.hosts)
            guard let whole, mayLack, syncStatus.hosts.count < whole.memberCount else {
                return board.snapshotOrigin.adopt(nil)
            }
            board.snapshotOrigin.note(.filledReplicas, under: syncStatus)
            board.snapshotOrigin.adopt(
                BaseSnapshot(
                    id: whole.id, memberCount: whole.memberCount, since: whole.manifest.end,
                    endsAt: host.now.wall + BaseSnapshot.lifetime, isSaved: true, needsRefill: true))
        }
    }

    /// Enters the phase `serving`, unless the placement has changed.
    ///
    /// A member that has joined since the poll may have been told that this one does not serve yet, and may be restoring.
    private func open(ifPlacedAs fingerprint: UInt64?, settlingOrigin: () -> Void) -> Bool {
        let replica = host.replica
        return board.update { state in
            guard fingerprint == nil || SlotSyncStatus(of: replica)?.fingerprint == fingerprint else {
                return false
            }
            settlingOrigin()
            // No member has anything to hand off that this member has not read from the snapshot itself.
            if state.phase == .restored, state.choice != nil,
                state.restoredUnder == SlotSyncStatus(of: replica)?.fingerprint
            {
                replica.syncOwnedSlots()
            }
            state.phase = .serving
            return true
        }
    }

    private static func reason(forIgnoring round: SnapshotBoard.Round) -> String {
        guard let outsider = round.outsiders.first else {
            return "the cluster is running, and hands off its entries"
        }
        return "\(outsider.name) is serving without snapshots"
    }
}
