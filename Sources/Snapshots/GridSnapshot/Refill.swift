import GridDeterminism
private import GridIdentity
import GridNode
import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// Reads the base again when more members have joined, so that members that start one at a time get all of a snapshot.
///
/// The cluster serves meanwhile, so the members read only unchanged keys, in two rounds. First the primaries read: the
/// ``ChangeRecords`` have the earlier changes, and a primary executes the later ones itself. Then the members exchange new
/// records, and the other owners read; any later change reaches them by replication.
struct Refill {
    /// How long the membership must be stable before a refill with fewer members than saved the base.
    private static let steadyTime = Duration.seconds(20)
    /// How long a member may be silent during a refill.
    private static let timeout = Duration.seconds(30)

    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    private var placement: (fingerprint: UInt64, since: Instant)?

    private var host: any SnapshotHost { board.host }

    init(on shelf: SnapshotShelf, _ board: SnapshotBoard) {
        self.shelf = shelf
        self.board = board
    }

    /// Refills whenever that is due, and ends the base when its time is over; returns when the member stops serving.
    mutating func carryOut() async {
        while board.isServing {
            if let base = board.snapshotOrigin.base {
                if base.endsAt <= host.now.wall || host.replica.snapshots.survivor != nil {
                    board.snapshotOrigin.drop(base)
                } else if base.needsRefill, isDue(from: base) {
                    await refill(from: base)
                }
            }
            await host.sleep(for: SnapshotBoard.tick)
        }
    }

    private mutating func isDue(from base: BaseSnapshot) -> Bool {
        guard let syncStatus = SlotSyncStatus(of: host.replica) else { return false }
        let now = host.now.instant
        if placement?.fingerprint != syncStatus.fingerprint { placement = (syncStatus.fingerprint, now) }
        return board.snapshotOrigin.standing(under: syncStatus).refillStep == .none
            && (syncStatus.hosts.count >= base.memberCount
                || now.elapsed(since: placement?.since ?? now) >= Self.steadyTime)
    }

    private func refill(from base: BaseSnapshot) async {
        guard let round = await board.poll() else { return }
        guard round.outsiders.isEmpty, !round.answered.contains(where: { Self.lacks(base, $0) }) else {
            return board.snapshotOrigin.drop(base)
        }
        guard round.isUnanimous({ $0.phase == .serving && $0.isSynced }) else { return }
        do throws(SnapshotError) {
            let isDone = try await refill(from: base, under: round.syncStatus)
            if isDone, round.syncStatus.hosts.count >= base.memberCount { board.snapshotOrigin.drop(base) }
        } catch {
            if board.isServing { board.fail(error) }
            board.snapshotOrigin.drop(base)
        }
    }

    /// Returns `false` when the members have changed meanwhile.
    private func refill(from base: BaseSnapshot, under syncStatus: SlotSyncStatus)
        async throws(SnapshotError) -> Bool
    {
        let (shelf, store) = (shelf, host.replica.store)
        let snapshot = try await board.insist(throughOutages: true) { [board] () throws(SnapshotError) in
            try shelf.snapshot(of: shelf.manifest(base.id), skip: board.skip)
        }
        _ = await host.work {
            // The new owners have these entries by now, and slot cleanup would free their memory too late.
            store.removeAll(
                in: SlotSet.all.subtracting(syncStatus.ownedSlots),
                stampedBefore: snapshot.manifest.endTime + .milliseconds(1))
            // Evicting a restored entry has lost no change, so that eviction must not make this member refuse a later handoff.
            for slot in SlotSet.all.sorted where store.evictedStamp(in: slot) <= snapshot.manifest.end.packed
            {
                store.forgetEvictions(in: slot)
            }
        }
        let restore = Restore(of: snapshot, on: shelf, board)
        let primarySlots = syncStatus.primarySlots
        for (step, slots) in [
            (SnapshotStanding.RefillStep.begun, primarySlots),
            (.filledPrimaries, syncStatus.ownedSlots.subtracting(primarySlots)),
        ] {
            try await board.publishChanges(since: base)
            guard try await reach(step, under: syncStatus, base) else { return false }
            let changed = try await ChangeRecords(shelf: shelf, base: base.id).read(
                of: syncStatus.hosts, after: base.id
            ) {
                read throws(SnapshotError) in try await board.insist(throughOutages: true, read)
            }
            guard let changed else { throw Self.failure(of: base, "a member has crashed") }
            try await restore.refill(slots, except: changed, under: syncStatus)
        }
        guard try await reach(.filledReplicas, under: syncStatus, base) else { return false }
        restore.finish()
        return true
    }

    /// Tells the others of a step and waits until all have taken it; returns `false` when the members have changed.
    private func reach(
        _ step: SnapshotStanding.RefillStep, under syncStatus: SlotSyncStatus, _ base: BaseSnapshot
    ) async throws(SnapshotError) -> Bool {
        guard syncStatus.isCurrent else { return restart(under: syncStatus) }
        board.snapshotOrigin.note(step, under: syncStatus)
        var heardAt = host.now.instant
        while board.isServing, host.now.wall < base.endsAt {
            guard let round = await board.poll(), syncStatus.isCurrent else {
                return restart(under: syncStatus)
            }
            if round.isUnanimous({ $0.standing.refillStep >= step }) { return true }
            guard !round.answered.contains(where: { Self.lacks(base, $0) }) else { break }
            if round.isUnanimous({ _ in true }) { heardAt = host.now.instant }
            guard host.now.instant.elapsed(since: heardAt) < Self.timeout else { break }
            await host.sleep(for: SnapshotBoard.pollInterval)
        }
        guard board.isServing else { return false }
        throw Self.failure(of: base, "a member is silent or has given up")
    }

    private func restart(under syncStatus: SlotSyncStatus) -> Bool {
        board.snapshotOrigin.note(.none, under: syncStatus)
        return false
    }

    private static func lacks(_ base: BaseSnapshot, _ report: SnapshotReport) -> Bool {
        report.phase >= .serving && report.standing.base?.id != base.id
            && report.standing.refillStep != .filledReplicas
    }

    private static func failure(of base: BaseSnapshot, _ reason: String) -> SnapshotError {
        SnapshotError(.refused, "the rest of snapshot \(base.id) is not restored, because \(reason)")
    }
}
