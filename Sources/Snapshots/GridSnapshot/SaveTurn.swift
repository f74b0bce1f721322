import GridDeterminism
private import GridIdentity
private import GridNode
import GridSnapshotFormat

/// One caller's wait for a snapshot that begins after its call; all callers that wait together, at whichever members, share one.
///
/// Of the members that want a save, the first in member order coordinates it. If two begin all the same, the later ID wins.
struct SaveTurn: Sendable {
    /// How long a caller waits for further callers, and for the other members to see its intent.
    private static let gatheringTime = Duration.milliseconds(100)
    /// How long a save waits for a handoff, or for a member that does not answer.
    private static let timeout = Duration.seconds(20)

    let shelf: SnapshotShelf
    let board: SnapshotBoard

    private var host: any SnapshotHost { board.host }

    func save() async throws(SnapshotError) -> SnapshotEvent.Summary {
        var begun: SnapshotID?
        var end = host.now.instant + Self.timeout
        board.update { $0.intents.append(.wantsSave) }
        defer { board.update { $0.withdraw(.wantsSave) } }
        while host.now.instant < end, let round = try await poll() {
            let shares = round.answered.compactMap(\.share)
            if let begun {
                if let id = round.answered.compactMap(\.parent).max(), id > begun,
                    shares.contains(where: { $0.id >= id })
                {
                    return try await board.insist { [host] () throws(SnapshotError) in
                        SnapshotEvent.Summary(of: try shelf.manifest(id), at: host.now.wall)
                    }
                }
                if shares.contains(where: { $0.stage == .writing }) || round.intent >= .saving {
                    end = host.now.instant + Self.timeout
                } else if let summary = try await coordinate(.saving, wanting: .wantsSave, after: round) {
                    return summary
                }
            }
            begun = begun ?? shares.map(\.id).max() ?? SnapshotID(rawValue: 0)
            await host.sleep(for: round.reports.count > 1 ? Self.gatheringTime : SnapshotBoard.pollInterval)
        }
        throw SnapshotError(
            .refused, "members are starting, stopping, silent or handing off; try again later")
    }

    /// Saves a base, and returns when the cluster has one or at the deadline; it supersedes a running background save.
    func saveBase(until deadline: Instant) async throws(SnapshotError) {
        board.update { $0.intents.append(.wantsBase) }
        defer { board.update { $0.withdraw(.wantsBase) } }
        while host.now.instant < deadline {
            await host.sleep(for: Self.gatheringTime)
            guard let round = try await poll(), round.base == nil,
                round.answered.contains(where: { $0.phase <= .serving })
            else { return }
            _ = try await coordinate(.savingBase, wanting: .wantsBase, after: round, until: deadline)
        }
    }

    /// `nil` when this member has stopped.
    private func poll() async throws(SnapshotError) -> SnapshotBoard.Round? {
        guard !board.current.isStopped, let round = await board.poll() else { return nil }
        guard let outsider = round.outsiders.first else { return round }
        throw SnapshotError(
            .refused, "\(outsider.name) takes no part in snapshots; upgrade it, and give it the snapshot URL")
    }

    /// `nil` when it is not this caller's turn, or a later save has taken the place of its own.
    private func coordinate(
        _ intent: SnapshotStanding.Intent, wanting wish: SnapshotStanding.Intent,
        after round: SnapshotBoard.Round, until deadline: Instant? = nil
    ) async throws(SnapshotError) -> SnapshotEvent.Summary? {
        guard round.intent == wish, round.isUnanimous({ $0.phase.mayWriteShare && $0.isSynced }),
            round.reports.firstIndex(where: { $0?.standing.intent == wish }) == round.syncStatus.position,
            board.update({ $0.take(intent) })
        else { return nil }
        defer { board.update { $0.withdraw(intent) } }
        return try await SaveCoordinator(on: shelf, board, after: round, until: deadline).save()
    }
}
