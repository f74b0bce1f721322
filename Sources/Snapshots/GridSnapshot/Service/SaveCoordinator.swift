import GridDeterminism
import GridIdentity
private import GridLink
import GridNode
private import GridStore
private import GridVersioning

/// Has every host write its share of a snapshot, and then writes the manifest.
struct SaveCoordinator: Sendable {
    /// How long a save waits for a handoff, or for a member that does not answer.
    private static let patience = Duration.seconds(20)
    private static let longestPollInterval = Duration.milliseconds(500)

    let shelf: SnapshotShelf
    let board: SnapshotBoard

    private var host: any SnapshotHost { board.host }

    /// Saves while the cluster serves.
    func save() async throws(SnapshotError) -> SnapshotEvent.Summary {
        let round = try await awaitQuiet()
        let (shelf, keptCount) = (shelf, board.configuration.keptCount)
        let latest = try await host.attempt { () throws(SnapshotError) in try shelf.checkFormat() }
        let id =
            (round.answered.map(\.proposal) + [latest?.following].compactMap { $0 }).max()
            ?? board.report.proposal
        do {
            return try await complete(
                id, under: round.custody, asking: .write(id, placement: round.custody.fingerprint), until: nil
            )
        } catch {
            // What failed attempts leave behind would keep a full disk full.
            _ = try? await host.attempt { () throws(SnapshotError) in
                try shelf.keepLatest(keptCount, removingLeftoversBefore: id.following)
            }
            throw error
        }
    }

    /// Waits for the shares, and writes the manifest; with a `deadline` it is that of a clean shutdown.
    func complete(
        _ id: SnapshotID, under custody: SlotCustody, asking request: SnapshotRequest,
        until deadline: Instant?
    ) async throws(SnapshotError) -> SnapshotEvent.Summary {
        let writtenByteCount = try await awaitShares(id, under: custody, asking: request, until: deadline)
        let (replica, shelf, keptCount) = (host.replica, shelf, board.configuration.keptCount)
        var draft = SnapshotManifest(id: id, clusterName: host.identity.cluster.rawValue)
        (draft.isFinal, draft.memberCount) = (deadline != nil, custody.hosts.count)
        let manifest = try await host.attempt { [draft, host] () throws(SnapshotError) in
            var manifest = draft
            // They are read last, so that they cover what was flushed or invalidated during the save.
            manifest.flushFences = replica.store.flushFences
            manifest.tagFences = (0..<TagFences.segmentCount).flatMap(replica.tags.fences.fences)
            manifest.end = replica.clock.stamp(at: host.now.wall)
            try shelf.complete(&manifest, members: custody.hosts)
            return manifest
        }
        let summary = SnapshotEvent.Summary(
            id: id, entryCount: manifest.entryCount, byteCount: manifest.byteCount,
            duration: host.now.wall.elapsed(since: id.time))
        host.report(.saved(summary, writtenByteCount: writtenByteCount, isFinal: manifest.isFinal))
        if deadline == nil { _ = await board.poll(.note(id)) }
        do {
            try await host.attempt { () throws(SnapshotError) in
                try shelf.keepLatest(keptCount, removingLeftoversBefore: id.following)
            }
        } catch {
            board.fail(error)
        }
        return summary
    }

    /// Waits until every host has all that it owns, and none is saving.
    private func awaitQuiet() async throws(SnapshotError) -> SnapshotBoard.Round {
        var end = host.now.instant + Self.patience
        while host.now.instant < end, !board.current.isStopped, let round = await board.poll() {
            if let outsider = round.outsiders.first {
                throw SnapshotError(
                    .refused,
                    "\(outsider.name) takes no part in snapshots; upgrade it, and give it the snapshot URL")
            }
            if round.answered.contains(where: { $0.share?.stage == .writing }) {
                end = host.now.instant + Self.patience
            } else if round.isUnanimous({ $0.phase == .serving && $0.isSettled }) {
                return round
            }
            await host.sleep(for: SnapshotBoard.pollInterval * 5)
        }
        throw SnapshotError(
            .refused, "members are starting, stopping, silent or handing off; try again later")
    }

    /// Returns how much was written.
    private func awaitShares(
        _ id: SnapshotID, under custody: SlotCustody, asking request: SnapshotRequest,
        until deadline: Instant?
    ) async throws(SnapshotError) -> Int {
        var (written, heardAt, interval) = (
            [Int?](repeating: nil, count: custody.hosts.count), host.now.instant, SnapshotBoard.pollInterval
        )
        while !board.current.isStopped, let round = await board.poll(request) {
            var absentee: NodeID?
            for (position, member) in custody.hosts.enumerated() where written[position] == nil {
                let index = round.custody.hosts.firstIndex(of: member)
                guard let share = index.flatMap({ round.reports[$0]?.share }), share.id == id else {
                    // A member may end as soon as all have written.
                    if deadline != nil,
                        try await host.attempt({ [shelf] () throws(SnapshotError) in
                            try shelf.hasShare(id, of: position)
                        })
                    {
                        written[position] = 0
                    } else if index == nil {
                        throw SnapshotError(.refused, "\(member.name) has gone during the save")
                    } else {
                        absentee = member
                    }
                    continue
                }
                guard share.stage != .failed else {
                    throw SnapshotError(.unavailable, "\(member.name): \(share.problem)")
                }
                if share.stage == .written { written[position] = share.writtenByteCount }
            }
            guard written.contains(nil) else { return written.reduce(0) { $0 + ($1 ?? 0) } }
            let now = host.now.instant
            if absentee == nil { heardAt = now }
            if let absentee, now.elapsed(since: heardAt) >= Self.patience {
                throw SnapshotError(.refused, "\(absentee.name) does not write its share")
            }
            if let deadline, deadline <= now {
                throw SnapshotError(
                    .unavailable, "the snapshot was not written within snapshot.shutdown_timeout")
            }
            await host.sleep(for: interval)
            if deadline == nil { interval = min(interval * 5 / 4, Self.longestPollInterval) }
        }
        throw .stopped
    }
}
