import GridDeterminism
import GridNode
private import GridStore

/// What a member does that was told to end: if all were, they stop taking writes together and save instead of handing off.
///
/// Each step is taken when all hosts have taken the one before. So every acknowledged change is at its primary when that is read.
struct Closing {
    /// How long after its own signal a member waits for those of the others.
    private static let gatheringTime = Duration.seconds(1)
    /// How long requests may take that were accepted before the users were refused.
    private static let answerTime = Duration.milliseconds(100)
    /// How long a handoff or a replication that is under way is waited for, at most.
    private static let patience = Duration.seconds(4)

    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    private let since: Instant
    private let beganAt: Instant
    private let deadline: Instant

    private var host: any SnapshotHost { board.host }

    private var isOverdue: Bool {
        host.now.instant.elapsed(since: beganAt)
            >= min(Self.patience, board.configuration.shutdownTimeout / 4)
    }

    init(since: Instant, on shelf: SnapshotShelf, _ board: SnapshotBoard) {
        self.since = since
        self.shelf = shelf
        self.board = board
        beganAt = board.host.now.instant
        deadline = beganAt + board.configuration.shutdownTimeout
    }

    /// Returns `false` when the member has to hand its slots over, because others stay.
    func carryOut() async -> Bool {
        while host.now.instant < deadline, !board.current.isStopped, let round = await board.poll() {
            let phase = board.current.phase
            if phase == .resigned, let id = agreedID(in: round) {
                await save(id, under: round.custody)
                return true
            }
            if !round.outsiders.isEmpty
                || round.answered.contains(where: {
                    $0.phase <= .serving || phase == .resigned && $0.phase == .leaving
                })
            {
                guard phase == .closing, round.outsiders.isEmpty,
                    host.now.instant < since + Self.gatheringTime
                else { return handOver() }
            } else if await advance(from: phase, after: round) {
                continue
            }
            await host.sleep(for: SnapshotBoard.pollInterval)
        }
        board.fail(
            SnapshotError(.unavailable, "the members did not stop together within snapshot.shutdown_timeout"))
        return handOver()
    }

    private func handOver() -> Bool {
        board.update { $0.phase = .leaving }
        host.replica.snapshots.hold = .none
        return false
    }

    private func advance(from phase: SnapshotReport.Phase, after round: SnapshotBoard.Round) async -> Bool {
        if phase == .closing,
            round.isUnanimous({ $0.phase > .closing || $0.phase == .closing && ($0.isSettled || isOverdue) })
        {
            host.replica.snapshots.hold = .saving
            if round.custody.memberCount > 1 { await host.sleep(for: Self.answerTime) }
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

    private func save(_ id: SnapshotID, under custody: SlotCustody) async {
        board.update { ($0.phase, $0.share) = (.saving, SnapshotReport.Share(id: id)) }
        await ShareWriter(id, under: custody, finalUntil: deadline, on: shelf, board).carryOut()
        if custody.position == 0 {
            do {
                _ = try await SaveCoordinator(shelf: shelf, board: board).complete(
                    id, under: custody, asking: .nothing, until: deadline)
            } catch {
                board.fail(error)
            }
        }
        // The end of a member would start a handoff among those that are still writing.
        while host.now.instant < deadline, let round = await board.poll(),
            round.answered.contains(where: {
                $0.phase == .resigned || $0.phase == .saving && $0.share?.stage == .writing
            })
        {
            await host.sleep(for: SnapshotBoard.pollInterval)
        }
    }
}
