import GridDeterminism
private import GridIdentity
import GridNode
import GridSnapshotFormat
private import GridStore

/// Runs when a member shuts down: if all members do, they stop taking writes together and save instead of handing off.
///
/// A member takes each step only when all have taken the one before. So every acknowledged change has reached its primary before
/// that primary writes its share.
struct ShutdownSave {
    /// How long after its own shutdown signal a member waits for the others to get theirs.
    private static let gatheringTime = Duration.seconds(1)
    /// How long the member lets accepted requests finish after it has begun to refuse clients.
    private static let answerTime = Duration.milliseconds(100)
    /// The longest wait for a handoff or for replication that is under way.
    private static let handoffTimeout = Duration.seconds(4)
    /// The percentage of their memory limits that the remaining members are assumed to be able to fill.
    private static let usablePercentage = 80

    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    private let since: Instant
    private let beganAt: Instant
    private let deadline: Instant

    private var host: any SnapshotHost { board.host }

    private var isOverdue: Bool {
        host.now.instant.elapsed(since: beganAt)
            >= min(Self.handoffTimeout, board.configuration.shutdownTimeout / 4)
    }

    init(since: Instant, on shelf: SnapshotShelf, _ board: SnapshotBoard) {
        self.since = since
        self.shelf = shelf
        self.board = board
        beganAt = board.host.now.instant
        deadline = beganAt + board.configuration.shutdownTimeout
    }

    func carryOut() async -> SnapshotService.Ending {
        var isPrepared = false
        while host.now.instant < deadline, !board.current.isStopped, let round = await board.poll(.measure) {
            let phase = board.current.phase
            if phase == .resigned, let id = agreedID(in: round) {
                await save(id, after: round)
                return .saved
            }
            if !round.outsiders.isEmpty
                || round.answered.contains(where: {
                    $0.phase <= .serving || phase == .resigned && $0.phase == .leaving
                })
            {
                guard phase == .closing, round.outsiders.isEmpty else { return handoff() }
                if host.now.instant >= since + Self.gatheringTime {
                    guard !exchange(&isPrepared, with: true) else {
                        return handoff(isUnhurried: Self.isSuccession(round))
                    }
                    await prepareHandoff(after: round)
                    continue
                }
            } else if await advance(from: phase, after: round) {
                continue
            }
            await host.sleep(for: SnapshotBoard.pollInterval)
        }
        board.fail(
            SnapshotError(.unavailable, "the members did not stop together within snapshot.shutdown_timeout"))
        return handoff()
    }

    private func handoff(isUnhurried: Bool = false) -> SnapshotService.Ending {
        board.update { $0.phase = .leaving }
        host.replica.snapshots.hold = .none
        let now = host.now.instant
        return .handOff(extraTime: isUnhurried && now < deadline ? deadline.elapsed(since: now) : .zero)
    }

    /// Lets replacement members finish joining, and saves a base if the members that stay have no room for all entries.
    private func prepareHandoff(after round: SnapshotBoard.Round) async {
        let end = beganAt + board.configuration.shutdownTimeout / 4
        var round = round
        while Self.isSuccession(round), !round.isUnanimous({ $0.phase >= .serving && $0.isSynced }) {
            await host.sleep(for: SnapshotBoard.pollInterval)
            guard host.now.instant < end, let next = await board.poll(.measure) else { return }
            round = next
        }
        let standings = round.reports.compactMap(\.?.standing)
        let room = round.answered.filter { $0.phase <= .serving }.reduce(0) {
            $0 + $1.standing.limitInBytes
        }
        // If every member owns every slot, the handoff adds nothing to the others, so no base is needed.
        guard standings.count == round.reports.count, round.base == nil, round.syncStatus.ownedSlots != .all,
            standings.reduce(0, { $0 + $1.usedByteCount }) > room / 100 * Self.usablePercentage,
            board.current.isStoreUsable
        else { return }
        do { try await SaveTurn(shelf: shelf, board: board).saveBase(until: end) } catch {
            if error.kind != .refused { board.fail(error) }
        }
    }

    /// Whether all members answer and at least half of them are shutting down, so that an unfinished handoff would lose much.
    private static func isSuccession(_ round: SnapshotBoard.Round) -> Bool {
        round.answered.count == round.reports.count
            && 2 * round.answered.count { $0.phase > .serving } >= round.reports.count
    }

    private func advance(from phase: SnapshotReport.Phase, after round: SnapshotBoard.Round) async -> Bool {
        if phase == .closing,
            round.isUnanimous({ $0.phase > .closing || $0.phase == .closing && ($0.isSynced || isOverdue) })
        {
            host.replica.snapshots.hold = .saving
            if round.syncStatus.memberCount > 1 { await host.sleep(for: Self.answerTime) }
            board.update { $0.phase = .frozen }
            return true
        }
        guard phase == .frozen, round.isUnanimous({ $0.phase >= .frozen && ($0.isDelivered || isOverdue) })
        else { return false }
        host.replica.resign()
        host.replica.store.waitForWriters()
        let proposal = board.report.proposal
        board.update { ($0.phase, $0.proposal) = (.resigned, proposal) }
        return true
    }

    private func agreedID(in round: SnapshotBoard.Round) -> SnapshotID? {
        if let saver = round.answered.first(where: { $0.phase == .saving }) { return saver.share?.id }
        return round.isUnanimous { $0.phase == .resigned && ($0.isDelivered || isOverdue) }
            ? round.answered.map(\.proposal).max() : nil
    }

    private func save(_ id: SnapshotID, after round: SnapshotBoard.Round) async {
        let syncStatus = round.syncStatus
        board.update { ($0.phase, $0.share) = (.saving, SnapshotReport.Share(id: id)) }
        await ShareWriter(id, under: syncStatus, finalUntil: deadline, on: shelf, board).carryOut()
        if syncStatus.position == 0 {
            do {
                try await SaveCoordinator(on: shelf, board, after: round, until: deadline).saveFinal(id)
            } catch {
                board.fail(error)
            }
        }
        // Wait for the others: if this member exited now, those that are still writing would start a handoff.
        while host.now.instant < deadline, let round = await board.poll(),
            round.answered.contains(where: {
                $0.phase == .resigned || $0.phase == .saving && $0.share?.stage == .writing
            })
        {
            await host.sleep(for: SnapshotBoard.pollInterval)
        }
    }
}
